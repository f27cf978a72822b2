package node

import (
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/urfave/cli/v2"

	"hedgehog/cluster/peer"
)

func TestNodesOfOneUserShareASecret(t *testing.T) {
	config := filepath.Join(t.TempDir(), "config")
	t.Setenv("XDG_CONFIG_HOME", config)
	secrets := make([]peer.Secret, 20)
	var starting sync.WaitGroup
	for i := range secrets { // at the same moment
		starting.Go(func() {
			var err error
			if secrets[i], err = userSecret("unused"); err != nil {
				t.Error(err)
			}
		})
	}
	starting.Wait()
	for _, s := range secrets {
		if s != secrets[0] || s == (peer.Secret{}) {
			t.Error("two nodes have different secrets")
		}
	}
	for path, want := range map[string]fs.FileMode{"hedgehog": 0o700, "hedgehog/cluster-secret": 0o600} {
		info, err := os.Stat(filepath.Join(config, path))
		if err != nil || info.Mode().Perm() != want {
			t.Errorf("%s: mode %v, %v; want %v", path, info.Mode(), err, want)
		}
	}
	if files, err := os.ReadDir(filepath.Join(config, "hedgehog")); err != nil || len(files) != 1 {
		t.Errorf("%v are left in the directory, %v; want the secret alone", files, err)
	}
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	if other, err := userSecret("unused"); err != nil || other == secrets[0] {
		t.Errorf("another user has the same secret, %v", err)
	}
}

func TestSecretIsInTheDataDirectoryWithoutAHome(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for name, config := range map[string]string{"no home": "", "a home that cannot be written": file} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("HOME", "")
			t.Setenv("XDG_CONFIG_HOME", config)
			data := filepath.Join(t.TempDir(), "data")
			made, err := userSecret(data)
			if err != nil {
				t.Fatal(err)
			}
			if kept, err := readClusterSecret(filepath.Join(data, "cluster-secret")); err != nil || kept != made {
				t.Errorf("the data directory has another secret, %v", err)
			}
		})
	}
}

func TestSecretsComeFromTheEnvironmentOrAFile(t *testing.T) {
	c := cli.NewContext(cli.NewApp(), nil, nil)
	t.Setenv("HEDGEHOG_TEST_SECRET", "hush")
	if got, err := readSecret(c, "HEDGEHOG_TEST_SECRET"); err != nil || string(got) != "hush" {
		t.Errorf("of the environment: %q, %v", string(got), err)
	}
	t.Setenv("HEDGEHOG_TEST_SECRET", "")
	path := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(path, []byte("hush\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("HEDGEHOG_TEST_SECRET_FILE", path)
	if got, err := readSecret(c, "HEDGEHOG_TEST_SECRET"); err != nil || string(got) != "hush" {
		t.Errorf("of a file: %q, %v", string(got), err)
	}
}

package integration_test

import (
	"path/filepath"
	"strings"
	"testing"

	"hedgehog/cluster/peer"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/exchange/human"
)

func TestKeygenPrintsAValidSecret(t *testing.T) {
	r := programtest.Run(t.Context(), "cluster", "keygen")
	if _, err := peer.ParseSecret(r.Stdout); r.Code != program.ExitOK || err != nil {
		t.Errorf("exit code %d, prints a secret that is refused: %v", r.Code, err)
	}
	if !strings.Contains(r.Stderr, "umask 077") || strings.Contains(r.Stderr, strings.TrimSpace(r.Stdout)) {
		t.Errorf("the standard error stream is %q", r.Stderr)
	}
	if again := programtest.Run(t.Context(), "cluster", "keygen"); again.Stdout == r.Stdout {
		t.Error("two secrets are the same")
	}
}

func TestKeygenWritesAPrivateFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "secret")
	said := programtest.MustRun(t, "cluster", "keygen", "--out", path)
	secret, err := peer.ReadSecretFile(path, human.DecodeText)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(said, secret.ClusterID()) || strings.Contains(said, secret.Text()) {
		t.Errorf("says %q", said)
	}
	r := programtest.Run(t.Context(), "cluster", "keygen", "--out", path)
	programtest.CheckFailure(t, r, program.ExitFailure, "--out "+path+": the file exists and may hold a secret that is in use: choose another name or remove it")
	if after, err := peer.ReadSecretFile(path, human.DecodeText); err != nil || after != secret {
		t.Errorf("the secret is another one afterwards, %v", err)
	}
}

package integration_test

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/exchange/exchangetest"
	"hedgehog/node/api"
	"hedgehog/node/member/backup"
)

// serviceUser is the user and the group of a node that does not run as root.
const serviceUser = 65534

// serviceDirectory returns an empty data directory of serviceUser.
func serviceDirectory(t *testing.T) string {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	dir := t.TempDir()
	if err := os.Chown(dir, serviceUser, serviceUser); err != nil {
		t.Fatal(err)
	}
	return dir
}

// foreignFiles returns the files in dir that do not belong to serviceUser.
func foreignFiles(t *testing.T, dir string) (paths []string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		var file syscall.Stat_t
		if syscall.Lstat(path, &file) != nil || file.Uid != serviceUser || file.Gid != serviceUser {
			paths = append(paths, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return paths
}

func TestRootLeavesTheDataDirectoryToItsOwner(t *testing.T) {
	dir, tested := serviceDirectory(t), make(map[string]bool)
	check := func(name, dir string) {
		t.Helper()
		tested["hedgehog "+name] = true
		for _, path := range foreignFiles(t, dir) {
			t.Errorf("%s leaves %s to root", name, path)
			_ = os.Lchown(path, serviceUser, serviceUser) // so that the next command is not blamed
		}
	}
	sudo := func(code int, dir, name string, args ...string) string {
		t.Helper()
		r := programtest.Run(t.Context(), slices.Concat(strings.Fields(name), args, []string{"--data-dir", dir})...)
		if r.Code != code {
			t.Errorf("%s: exit code %d, want %d: %s", name, r.Code, code, r.Stderr)
		}
		check(name, dir)
		return r.Stdout
	}
	const ok, failure = program.ExitOK, program.ExitFailure

	var invitation api.Invitation
	commandtest.MustDecode(t, sudo(ok, dir, "cluster init", "--name", "a", "--address", commandtest.NodeAddress(t), "--json"), &invitation)
	n, _ := start(t, "--data-dir", dir, "--profile", "local")
	sudo(ok, serviceDirectory(t), "join", invitation.Token, "--name", "b", "--address", commandtest.NodeAddress(t))
	stop(t, n)
	n, _ = start(t, "--data-dir", dir, "--profile", "local")
	backups := filepath.Join(dir, "backups")
	for range time.Tick(5 * time.Millisecond) { // the node writes one when it starts
		if files, err := backup.List(backups); err != nil || len(files) > 0 {
			break
		}
	}
	stop(t, n)
	check("node", dir)
	sudo(ok, serviceDirectory(t), "restore", backups, "--yes")
	sudo(ok, dir, "cluster recover", "--yes")
	sudo(ok, dir, "cluster reset", "--yes")
	sudo(ok, dir, "config show")
	closed := commandtest.ClosedAddress(t)
	sudo(failure, dir, "doctor", "--node", closed)

	dir = serviceDirectory(t)
	sudo(ok, dir, "data import", exchangetest.FirstDay.File(t))
	sudo(ok, dir, "data list")
	sudo(ok, dir, "data export", "trades", "XRPETH", "--output", filepath.Join(dir, "trades.csv"))
	sudo(ok, dir, "backtest", "XRPETH")
	sudo(ok, dir, "optimize", "XRPETH", "--param", "chunks=1,3")
	sudo(ok, dir, "optimize list")
	sudo(failure, dir, "optimize show", "XRPETH-00000000")
	sudo(ok, dir, "data prune", "--keep", "90d")

	dir = serviceDirectory(t)
	x := programtest.Start(t, "exchange", "--listen", "127.0.0.1:0", "--data-dir", dir)
	url := x.Await("simulated exchange listening")["url"].(string)
	sudo(failure, serviceDirectory(t), "data download", "XRPUSDT", "--from", "2020-01-01", "--to", "2020-01-02", "--rest-url", url, "--base-url", url)
	sudo(failure, serviceDirectory(t), "data fill", "XRPUSDT", "--rest-url", url)
	stop(t, x)
	check("exchange", dir)

	programtest.EachCommand(program.NewApp(io.Discard, io.Discard).Commands, "hedgehog", func(name string, c *cli.Command) {
		if !tested[name] && slices.ContainsFunc(c.Flags, func(f cli.Flag) bool { return f.Names()[0] == "data-dir" }) {
			t.Errorf("%s has a data directory: add it to this test", name)
		}
	})
}

func TestRootKeepsTheFilesThatItHadBefore(t *testing.T) {
	dir := serviceDirectory(t)
	key := filepath.Join(dir, "keys", "key")
	if err := os.Mkdir(filepath.Dir(key), 0o700); err != nil {
		t.Fatal(err)
	}
	programtest.MustRun(t, "cluster", "keygen", "--out", key)
	if err := errors.Join(os.Chown(filepath.Dir(key), serviceUser, serviceUser), os.Chmod(dir, 0o700)); err != nil {
		t.Fatal(err)
	}
	programtest.MustRun(t, "cluster", "init", "--address", commandtest.NodeAddress(t), "--data-dir", dir)
	if got := foreignFiles(t, dir); !slices.Equal(got, []string{key}) {
		t.Errorf("root has %q, want only %s", got, key)
	}
	findings, _ := examine(t, "--node", commandtest.ClosedAddress(t), "--data-dir", dir)
	check(t, findings, "data directory", "problem", key, "chown")
}

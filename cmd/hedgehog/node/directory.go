package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cluster/invite"
	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/node/member"
)

const (
	// lockTimeout is how long a node waits for others that start in the same working directory.
	lockTimeout = 30 * time.Second
	// dialTimeout limits a connection that only tries an address.
	dialTimeout = 3 * time.Second
)

// lockWorkingDirectory makes nodes without --data-dir start one after the other, so that each sees which directories and
// ports the others have taken. If the lock is unavailable, the node starts without it: the database has a lock of its own.
func lockWorkingDirectory(c *cli.Context) (unlock func()) {
	if c.IsSet("data-dir") {
		return func() {}
	}
	dir, err := os.Open(".")
	if err != nil {
		return func() {}
	}
	_ = command.Poll(c.Context, lockTimeout, func(context.Context) error {
		if err := syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); errors.Is(err, syscall.EWOULDBLOCK) {
			return err
		}
		return nil
	})
	return func() { _ = dir.Close() }
}

// checkConfiguredDirectory returns an error if the configuration file names a data directory that this user may not write to or
// create, as the Debian package's does for all but its service. access is syscall.Access.
func checkConfiguredDirectory(file command.ConfigFile, dir string, access func(path string, mode uint32) error) error {
	const write = 2
	if s, set := file.Settings["HEDGEHOG_DATA_DIR"]; !set || s.Value != dir {
		return nil
	}
	err := access(dir, write)
	if errors.Is(err, os.ErrNotExist) {
		err = access(filepath.Dir(dir), write)
	}
	if !errors.Is(err, os.ErrPermission) {
		return nil
	}
	advice := "change data-dir there, or the directory's owner"
	if file.Path == command.DefaultConfigFile {
		advice = "that file configures the system service; to start it: sudo systemctl enable --now hedgehog\n" +
			"for a personal node on the simulated exchange, ignore the file: export " + command.ConfigVariable + "= && hedgehog node\n" +
			"to run both, see docs/reference/without-setup.md#a-personal-node-beside-the-service"
	}
	return fmt.Errorf("you have no permission to write to the data directory %s, which %s sets\n%s", dir, file.Path, advice)
}

// chooseDirectory gives a joining node a data directory that is named after it, if the default one belongs to another node.
// early is the result of startsEarly.
func chooseDirectory(c *cli.Context, early bool) error {
	named, usual := local.NamedDirectory(c), c.String("data-dir")
	if named == "" || !c.IsSet("join") {
		return nil
	}
	// A directory of an early release has a cluster but no name, and may be this node's.
	if cluster, _ := member.ClusterOf(usual); local.Owner(usual) != "" || early && cluster == "" {
		return c.Set("data-dir", named)
	}
	return nil
}

// startsEarly reports whether the node joins one at the default gossip port that does not run yet. The default
// directory and ports are then left to that node.
func startsEarly(c *cli.Context) bool {
	if !slices.Contains(joinedPorts(c), defaultGossipPort) {
		return false
	}
	ctx, cancel := context.WithTimeout(c.Context, dialTimeout)
	defer cancel()
	return invite.CheckTCP(ctx, local.Loopback(defaultGossipPort)) != nil
}

// joinedPorts returns the gossip ports in --join that belong to other nodes of this machine. With --bootstrap-expect
// there are none, since each of them may be meant for this node.
func joinedPorts(c *cli.Context) (ports []uint16) {
	if c.Uint64("bootstrap-expect") > 1 {
		return nil
	}
	for _, address := range command.List(c, "join") {
		if host, _, _ := net.SplitHostPort(address); host == local.LoopbackHost || host == "localhost" {
			ports = append(ports, portOf(address))
		}
	}
	return ports
}

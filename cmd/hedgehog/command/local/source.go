package local

import (
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"sync"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange"
	"hedgehog/node/member"
)

// NodeFlag returns the flag --node for commands that also have --data-dir. UsesNode reads its variable, so that it
// can tell the two apart.
func NodeFlag(usage string) cli.Flag {
	return &cli.StringFlag{Name: "node", Usage: usage, DefaultText: command.NodeVariable + ", unless a directory is given"}
}

// UsesNode reports whether a command with --data-dir uses the node of command.Client instead of that directory. It
// is the only place that decides this.
//
// A flag comes before the environment, and that before the configuration file. Of two flags --node wins, and of two
// variables or settings the directory. Files of --file need no node.
func UsesNode(c *cli.Context) bool {
	file := command.LoadedConfigFile(c).Settings
	_, dirInFile := file[dataDirVariable]
	_, nodeInFile := file["HEDGEHOG_HTTP"] // the file is that of a node, which need not be running
	switch {
	case c.IsSet("file"):
		return false
	case c.IsSet("node"):
		return true
	case c.IsSet("data-dir") && !dirInFile, command.NodeAddress(c) == "":
		return false
	case os.Getenv(command.NodeVariable) == "" && (dirInFile || nodeInFile):
		return false
	default:
		stopped, _ := once(c, "stopped", func() (bool, error) { return isStoppedCluster(c), nil })
		return !stopped
	}
}

// isStoppedCluster reports whether the command's node is down, and the default directory belongs to its cluster.
func isStoppedCluster(c *cli.Context) bool {
	address, err := url.Parse(command.NodeAddress(c))
	cluster, _ := member.ClusterOf(c.String("data-dir")) // there may be no such directory
	if err != nil || cluster == "" || cluster != command.RememberedCluster(address.Host) {
		return false
	}
	_, err = command.Identify(c, command.NodeAddress(c))
	return err != nil
}

// once returns the first result of f during a command, which must not change its source halfway.
func once[T any](c *cli.Context, key string, f func() (T, error)) (T, error) {
	if _, known := c.App.Metadata[key]; !known {
		c.App.Metadata[key] = sync.OnceValues(f)
	}
	return c.App.Metadata[key].(func() (T, error))()
}

// Directory returns the data directory whose database a command reads. If the command uses a node, and has no flag for
// a directory, it is the directory of that node, which must be on this machine.
func Directory(c *cli.Context) (string, error) {
	if !UsesNode(c) || hasDirectoryFlag(c) {
		return c.String("data-dir"), nil
	}
	return once(c, "directory", func() (string, error) { return directoryOfNode(c) })
}

// hasDirectoryFlag reports whether --data-dir comes from the command line.
func hasDirectoryFlag(c *cli.Context) bool {
	return c.IsSet("data-dir") && c.String("data-dir") != command.Getenv(c, dataDirVariable)
}

func directoryOfNode(c *cli.Context) (string, error) {
	node, err := command.Client(c)
	if err != nil {
		return "", err
	}
	status, err := node.Status(c.Context)
	if err != nil {
		return "", fmt.Errorf("%w; to use a directory instead, add --data-dir", err)
	}
	session, err := node.Session(c.Context)
	if err != nil {
		return "", err
	}
	// This machine may have a directory with the same path.
	r, announced := readRunning(status.DataDir)
	cluster, err := member.ClusterOf(status.DataDir)
	if announced && r.Node == status.Node && cluster == session.ClusterID {
		return status.DataDir, nil
	}
	advice := "run the command on its machine"
	if errors.Is(err, fs.ErrPermission) {
		advice = "run the command as its user"
	}
	return "", fmt.Errorf("cannot read the directory %.200s of %s: %s, use the workbench in its web UI, or choose a directory with --data-dir",
		status.DataDir, NodeSource(c), advice)
}

// NodeSource names the node of a command for its output: "node n1 at http://127.0.0.1:8081".
func NodeSource(c *cli.Context) string {
	address := exchange.RedactURL(command.NodeAddress(c))
	s, err := command.Identify(c, command.NodeAddress(c))
	if err == nil && s.Node != "" {
		return fmt.Sprintf("node %.63s at %s", s.Node, address)
	}
	return "the cluster at " + address // another of its nodes may answer
}

// DirectorySource names the result of Directory for a command's output: "node n1's directory .cluster/n1".
func DirectorySource(c *cli.Context) string {
	dir, _ := Directory(c) // the command has read it
	if node := Owner(dir); node != "" {
		return fmt.Sprintf("node %.63s's directory %s", node, dir)
	}
	return "the directory " + dir
}

// NoteSource names the source of output that has no place for it, such as CSV, unless the command line names it.
func NoteSource(c *cli.Context, source string) {
	if !c.IsSet("node") && !c.IsSet("file") && !hasDirectoryFlag(c) {
		_, _ = fmt.Fprintln(c.App.ErrWriter, "note: the data is from", source)
	}
}

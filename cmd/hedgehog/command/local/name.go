package local

import (
	"cmp"
	"os"

	"github.com/urfave/cli/v2"

	"hedgehog/cluster/peer"
	"hedgehog/node"
	"hedgehog/node/member"
)

// UseSavedName completes --name and --data-dir from each other.
//
// Without --name, it uses the name that the node of --data-dir has in its cluster. That of the host may have changed. It
// does not do that for a copy from another machine, where the node may still run. With --name, it calls
// UseNamedDirectory.
func UseSavedName(c *cli.Context) error {
	if c.IsSet("name") {
		return UseNamedDirectory(c)
	}
	name, here, err := member.SavedName(c.String("data-dir"))
	if err != nil || name == "" || !here {
		return err
	}
	return c.Set("name", name)
}

// UseNamedDirectory sets --data-dir to the NamedDirectory, if that exists.
func UseNamedDirectory(c *cli.Context) error {
	dir := NamedDirectory(c)
	if info, err := os.Stat(dir); err == nil && info.IsDir() {
		return c.Set("data-dir", dir)
	}
	return nil
}

// NamedDirectory returns the data directory that is named after --name, such as .hedgehog-b. It returns "" if the node
// cannot have one: --name is not given, --data-dir is given, or the default directory is its own.
func NamedDirectory(c *cli.Context) string {
	name, usual := c.String("name"), node.DefaultConfig().DataDir
	if c.IsSet("data-dir") || !c.IsSet("name") || peer.CheckName(name) != nil || Owner(usual) == name {
		return ""
	}
	return usual + "-" + name
}

// Owner returns the name of the node that a data directory belongs to, "" if that is not known.
func Owner(dataDir string) string {
	// The node reports the errors when it opens the directory.
	name, _, _ := member.SavedName(dataDir)
	saved, _ := member.ReadSaved(dataDir)
	return cmp.Or(name, saved.Settings["name"], ReadPorts(dataDir).Node)
}

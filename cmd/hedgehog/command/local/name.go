package local

import (
	"github.com/urfave/cli/v2"

	"hedgehog/node/member"
)

// UseSavedName sets --name, if it is not given, to the name that the node of --data-dir has in its cluster. That of
// the host may have changed. It does not do that for a copy from another machine, where the node may still run.
func UseSavedName(c *cli.Context) error {
	if c.IsSet("name") {
		return nil
	}
	name, here, err := member.SavedName(c.String("data-dir"))
	if err != nil || name == "" || !here {
		return err
	}
	return c.Set("name", name)
}

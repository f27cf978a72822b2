package command

import (
	"fmt"
	"sync/atomic"

	"github.com/urfave/cli/v2"

	"hedgehog/node/api"
)

// Fetch makes a node copy the history that it lacks, shows the progress, and returns what is still missing.
func Fetch(c *cli.Context, node *api.Client, r api.FetchRequest) ([]api.Gap, error) {
	var copied atomic.Int64
	defer ShowProgress(c, func() string { return fmt.Sprintf("fetching missing %s: %d copied", r.Kind, copied.Load()) })()
	gaps, err := node.Fetch(c.Context, r, copied.Store)
	if err != nil && c.Context.Err() != nil {
		return nil, fmt.Errorf("interrupted after fetching %d %s: the node keeps them, so run the command again to continue", copied.Load(), r.Kind)
	}
	return gaps, err
}

// Warn prints warnings to standard error.
func Warn(c *cli.Context, warnings ...string) {
	for _, text := range warnings {
		_, _ = fmt.Fprintln(c.App.ErrWriter, "warning:", text)
	}
}

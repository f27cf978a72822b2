package cluster

import (
	"fmt"
	"io"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/exchange/human"
	"hedgehog/node"
)

func resetCommand() *cli.Command {
	return &cli.Command{
		Name:  "reset",
		Usage: "discard a stopped node's copy of the cluster's state, so that it can join again",
		Description: "Use it when a node says so: its state differs from the majority's, the cluster was recovered or\n" +
			"restored without it, or it has created a second cluster. The node loses its copy of the settings,\n" +
			"positions and tokens, and gets the cluster's when it joins again. Its trades, candles, orders,\n" +
			"backups and secret stay. Never reset the only node that has the state. Example:\n\n" +
			"  hedgehog cluster reset --data-dir /var/lib/hedgehog",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "data-dir", Usage: "the node's data directory `DIR`", Value: node.DefaultConfig().DataDir, EnvVars: []string{"HEDGEHOG_DATA_DIR"}},
			&cli.StringFlag{Name: "name", Usage: "without --data-dir, the `NAME` of a node that has chosen its own directory", EnvVars: []string{"HEDGEHOG_NAME"}},
			command.YesFlag(),
			command.JSONFlag(),
		},
		Action: func(c *cli.Context) error {
			if err := command.NoArguments(c); err != nil {
				return err
			}
			if err := local.UseNamedDirectory(c); err != nil {
				return err
			}
			done := reset{DataDir: c.String("data-dir")}
			err := node.Reset(c.Context, done.DataDir, func(s node.ResetState) error {
				done.Members, done.Symbols = s.Members, s.Symbols
				return command.Confirm(c, done.warning(), "reset")
			})
			if err != nil {
				return fmt.Errorf("reset %s: %w", done.DataDir, err)
			}
			return command.Print(c, done, func(w io.Writer) {
				_, _ = fmt.Fprintf(w, "%s has no cluster any more. Start its node again; if the node has never met the others, add --join.\n", done.DataDir)
			})
		},
	}
}

// reset is the output of cluster reset.
type reset struct {
	DataDir string   `json:"data_dir"`
	Members []string `json:"members"` // of the discarded state
	Symbols int      `json:"symbols"`
}

func (r reset) warning() string {
	text := fmt.Sprintf("This discards the cluster's state in %s, with the settings and positions of %s.", r.DataDir, human.Count(r.Symbols, "symbol"))
	if len(r.Members) < 2 {
		return text + " No other member has a copy."
	}
	return text + " Another of its members must have a copy: " + strings.Join(r.Members, ", ") + "."
}

package cluster

import (
	"fmt"
	"io"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/join"
	"hedgehog/node/api"
)

// refreshInterval is the time between two refreshes of a watched view.
const refreshInterval = time.Second

// Command returns "hedgehog cluster".
func Command() *cli.Command {
	return &cli.Command{
		Name:  "cluster",
		Usage: "show and manage the cluster",
		Description: "Each assigned symbol is owned by one node of the cluster. The owner runs what you have started\n" +
			"for the symbol: its stream, storage, candles and strategies. If a node fails, others take over\n" +
			"its symbols. Any node answers these commands.\n\n" +
			"To try it on one machine, start each node in its own terminal:\n\n" +
			"  hedgehog node --name a\n" +
			"  hedgehog node --name b --join 127.0.0.1:7946\n" +
			"  hedgehog node --name c --join 127.0.0.1:7946\n\n" +
			"With several machines, on the first:\n\n" +
			"  hedgehog cluster init\n" +
			"  hedgehog node\n\n" +
			"On the others, with the token that init has printed:\n\n" +
			"  hedgehog join TOKEN\n" +
			"  hedgehog node\n\n" +
			"Then, on any of them:\n\n" +
			"  hedgehog cluster assign BTCUSDT ETHUSDT XRPUSDT --start\n" +
			"  hedgehog cluster watch",
		Subcommands: []*cli.Command{
			join.InitCommand(),
			inviteCommand(),
			statusCommand(),
			nodesCommand(),
			symbolsCommand(),
			eventsCommand(),
			watchCommand(),
			assignCommand(),
			unassignCommand(),
			pinCommand(),
			unpinCommand(),
			drainCommand(),
			undrainCommand(),
			rebalanceCommand(),
			upgradeCommand(),
			removeCommand(),
			readmitCommand(),
			transferLeaderCommand(),
			recoverCommand(),
			resetCommand(),
			rotateSecretCommand(),
			keygenCommand(),
		},
	}
}

// view describes a command that shows a part of the cluster's state.
type view struct {
	name, usage string
	args        string // empty if it takes none
	description string
	flags       []cli.Flag
	watched     bool // always refreshes, as the others do with --watch
	// read queries the node and returns the JSON document, and the function that writes
	// the same as text.
	read func(c *cli.Context, node *api.Client) (document any, text func(io.Writer), err error)
}

func viewCommand(v view) *cli.Command {
	flags := v.flags
	if !v.watched {
		flags = append(flags, &cli.BoolFlag{Name: "watch", Usage: "refresh every second until interrupted", DisableDefaultText: true})
	}
	return &cli.Command{
		Name:        v.name,
		Usage:       v.usage,
		ArgsUsage:   v.args,
		Description: v.description,
		Flags:       command.ClientFlags(flags...),
		Action: func(c *cli.Context) error {
			if v.args == "" {
				if err := command.NoArguments(c); err != nil {
					return err
				}
			}
			node, err := command.Client(c)
			if err != nil {
				return err
			}
			if v.watched || c.Bool("watch") {
				return watch(c, node, v)
			}
			return show(c, c.App.Writer, node, v)
		},
	}
}

// show reads the view and writes it to w.
func show(c *cli.Context, w io.Writer, node *api.Client, v view) error {
	document, text, err := v.read(c, node)
	if err != nil {
		return err
	}
	return command.Write(w, c.Bool("json"), document, text)
}

// watch refreshes the view every second until it is interrupted, on a terminal in place.
// It fails only if the first refresh fails: people watch a cluster to see nodes fail.
func watch(c *cli.Context, node *api.Client, v view) error {
	clear := ""
	if command.IsTerminal(c.App.Writer) && !c.Bool("json") {
		clear = "\x1b[H\x1b[J" // cursor to the top left, clear the screen
	}
	ticker := time.NewTicker(refreshInterval)
	defer ticker.Stop()
	for shown := false; ; shown = true {
		frame := command.Screen{Width: command.Width(c.App.Writer)} // avoids flicker
		err := show(c, &frame, node, v)
		switch {
		case c.Context.Err() != nil:
			return nil
		case err != nil && !shown:
			return err
		case err != nil:
			command.Control(c.App.ErrWriter, clear)
			fmt.Fprintf(c.App.ErrWriter, "hedgehog: %v; trying again\n", err)
		default:
			command.Control(c.App.Writer, clear)
			if _, err := frame.WriteTo(c.App.Writer); err != nil {
				return fmt.Errorf("print: %w", err)
			}
		}
		select {
		case <-ticker.C:
		case <-c.Context.Done():
			return nil
		}
	}
}

package top

import (
	"io"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
)

// Command returns "hedgehog top".
func Command() *cli.Command {
	return &cli.Command{
		Name:  "top",
		Usage: "show and control the cluster live on the terminal",
		Description: "It shows nodes, symbols with their node, price and profit, and events. Keys start, stop and halt\n" +
			"trading, assign symbols and drain nodes, after a confirmation; ? lists them. If the node\n" +
			"stops answering, another node is used. With a single node, it leaves out nodes and elections.\n" +
			"NO_COLOR=1 disables colors.\n\n" +
			"With --once or --json it prints the current state and exits. Examples:\n\n" +
			"  hedgehog top\n" +
			"  hedgehog top --node http://127.0.0.1:8082\n" +
			"  hedgehog top --once\n" +
			"  hedgehog top --json",
		Flags: command.ClientFlags(&cli.BoolFlag{Name: "once", Usage: "print the current state and exit", DisableDefaultText: true}),
		Action: func(c *cli.Context) error {
			if err := command.NoArguments(c); err != nil {
				return err
			}
			once := c.Bool("once") || c.Bool("json")
			if !once && !command.IsTerminal(c.App.Writer) {
				return command.UsageErrorf(c, "the output is not a terminal: use --once or --json")
			}
			node, err := command.Client(c)
			if err != nil {
				return err
			}
			node.OnMissing(nil) // the screen shows them
			if !once {
				return Run(c.Context, Config{Client: node, Zone: command.Zone(c), Output: command.Raw(c.App.Writer)})
			}
			seen, err := Once(c.Context, node, command.Zone(c))
			if err != nil {
				return err
			}
			return command.Print(c, seen, func(w io.Writer) { seen.Write(w, command.Zone(c)) })
		},
	}
}

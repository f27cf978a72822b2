package query

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/node/api"
)

// WhyCommand returns the command that explains the state of strategies.
func WhyCommand() *cli.Command {
	return &cli.Command{
		Name:      "why",
		Usage:     "explain why strategies wait, buy or sell",
		ArgsUsage: "SYMBOL|NAME",
		Description: "Shows each strategy's blockers, its last decision with the values of its conditions, and when it decides\n" +
			"next. For a symbol, it also explains the latest positions. NAME is a strategy, basket or portfolio. Example:\n\n" +
			"  hedgehog why XRPUSDT",
		Flags: append([]cli.Flag{&cli.StringFlag{Name: "book", Usage: "explain only the strategy `NAME`"}}, command.ClientFlags()...),
		Action: func(c *cli.Context) error {
			if c.NArg() != 1 {
				return command.UsageErrorf(c, "name one symbol, strategy, basket or portfolio, as in 'hedgehog why XRPUSDT'")
			}
			node, err := command.Client(c)
			if err != nil {
				return err
			}
			why, err := node.Why(c.Context, c.Args().First())
			if err != nil {
				return err
			}
			if book := c.String("book"); book != "" {
				if why.Books = slices.DeleteFunc(why.Books, func(b api.BookWhy) bool { return b.Book != book }); len(why.Books) == 0 {
					return fmt.Errorf("%s has no strategy %q: omit --book to see all", c.Args().First(), book)
				}
			}
			var table strings.Builder
			err = command.Write(&table, c.Bool("json"), why, func(w io.Writer) { fmt.Fprint(w, why.Text(command.Zone(c))) })
			for line := range strings.Lines(table.String()) {
				fmt.Fprintln(c.App.Writer, strings.TrimRight(line, " \n")) // empty cells are padded
			}
			return err
		},
	}
}

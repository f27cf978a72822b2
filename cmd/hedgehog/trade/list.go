package trade

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/node/api"
)

func yes(b bool) string {
	if b {
		return "yes"
	}
	return "-"
}

// listing describes a command that lists the symbols with something switched on.
type listing struct {
	of     string // what is listed: "streaming"
	on     func(api.Settings) bool
	start  string // the command that switches it on
	header []any
	cells  func(api.Settings, command.Params) []any
	// footer, if set, writes a line about the symbols that are not listed. It is left out for JSON and for named symbols.
	footer func(c *cli.Context, node *api.Client, listed []api.Settings)
}

// listCommand returns the command. Symbols in its arguments are listed in any case.
func listCommand(l listing) *cli.Command {
	return &cli.Command{
		Name:      "list",
		Usage:     "list the symbols for which " + l.of + " is on",
		ArgsUsage: "[SYMBOL…]",
		Description: "Symbols in the arguments are listed even if " + l.of + " is off. JSON has all settings of each.\n" +
			"Example:\n\n" +
			"  " + strings.TrimSuffix(l.start, "start") + "list XRPUSDT --json",
		Flags: command.ClientFlags(),
		Action: func(c *cli.Context) error {
			symbols, err := command.Symbols(c)
			if err != nil {
				return err
			}
			node, err := command.Client(c)
			if err != nil {
				return err
			}
			listed, err := l.read(c.Context, node, symbols)
			if len(listed) == 0 && err != nil {
				return err
			}
			printErr := command.Print(c, listed, func(w io.Writer) { l.write(w, listed, command.ParamsAt(c.Context, node)) })
			if l.footer != nil && len(symbols) == 0 && !c.Bool("json") {
				l.footer(c, node, listed)
			}
			return errors.Join(printErr, err)
		},
	}
}

func (l listing) read(ctx context.Context, node *api.Client, symbols []string) ([]api.Settings, error) {
	if len(symbols) > 0 {
		return readEach(ctx, node, symbols)
	}
	active, err := node.Symbols(ctx, true)
	if err != nil {
		return nil, err
	}
	listed := make([]api.Settings, 0, len(active))
	for _, s := range active {
		if l.on(s) {
			listed = append(listed, s)
		}
	}
	return listed, nil
}

// readEach returns the settings of the symbols and the errors of those that have none.
func readEach(ctx context.Context, node *api.Client, symbols []string) ([]api.Settings, error) {
	var list []api.Settings
	var errs []error
	for _, symbol := range symbols {
		s, err := node.Symbol(ctx, symbol)
		switch {
		case errors.Is(err, api.ErrUnreachable), ctx.Err() != nil:
			return nil, err
		case err != nil:
			errs = append(errs, withSymbol(symbol, err))
		default:
			list = append(list, s)
		}
	}
	return list, errors.Join(errs...)
}

func (l listing) write(w io.Writer, listed []api.Settings, params command.Params) {
	if len(listed) == 0 {
		fmt.Fprintf(w, "%s is off for all symbols; to start it: %s SYMBOL\n", l.of, l.start)
		return
	}
	command.Row(w, append([]any{"SYMBOL"}, l.header...)...)
	for _, s := range listed {
		command.Row(w, append([]any{s.Symbol}, l.cells(s, params)...)...)
	}
}

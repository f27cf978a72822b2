package trade

import (
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/node/api"
)

// StreamCommand returns "hedgehog stream".
func StreamCommand() *cli.Command {
	on := func(on bool) func(*cli.Context) (api.Change, error) { return fixed(api.Change{Streaming: &on}) }
	return &cli.Command{
		Name:        "stream",
		Usage:       "stream the trades of symbols",
		Description: "A node receives the trades of a streamed symbol as they happen. Trading, collecting and\ncandles need them.",
		Subcommands: []*cli.Command{
			changeCommand(change{name: "start", usage: "start streaming trades; persists across restarts",
				example: "hedgehog stream start XRPUSDT BTCUSDT", to: on(true), done: always("streaming is on")}),
			changeCommand(change{name: "stop", usage: "stop streaming trades",
				example: "hedgehog stream stop XRPUSDT", to: on(false), done: always("streaming is off"), warn: warnIfHeld}),
			listCommand(listing{of: "streaming", on: func(s api.Settings) bool { return s.Streaming },
				start: "hedgehog stream start", header: []any{"STREAMING"},
				cells: func(s api.Settings, _ command.Params) []any { return []any{yes(s.Streaming)} }}),
		},
	}
}

// warnIfHeld warns if a symbol that is no longer streamed has coins, whose exits then see fewer prices.
func warnIfHeld(c *cli.Context, node *api.Client, symbol string) {
	if holders := booksWithCoins(c.Context, node, symbol); len(holders) > 0 {
		command.Warn(c, fmt.Sprintf("%s has coins in %s. Without the stream, scripts do not decide, and exits that the node watches, "+
			"such as trailing stops, can miss prices. To undo it: hedgehog stream start %[1]s", symbol, strings.Join(holders, " and ")))
	}
}

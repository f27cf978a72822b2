package trade

import (
	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/node/api"
)

// AggregateCommand returns "hedgehog aggregate".
func AggregateCommand() *cli.Command {
	on := func(on bool) func(*cli.Context) (api.Change, error) { return fixed(api.Change{Aggregating: &on}) }
	return &cli.Command{
		Name:        "aggregate",
		Usage:       "build candles from the trades of symbols",
		Description: "Candles of 1, 5, 15, 60, 240 and 1440 minutes are built from the streamed trades.\nTo store them use hedgehog collect start SYMBOL --topic ohlc.",
		Subcommands: []*cli.Command{
			changeCommand(change{name: "start", usage: "start building candles; persists across restarts",
				example: "hedgehog aggregate start XRPUSDT", to: on(true), done: always("building candles is on")}),
			changeCommand(change{name: "stop", usage: "stop building candles",
				example: "hedgehog aggregate stop XRPUSDT", to: on(false), done: always("building candles is off")}),
			listCommand(listing{of: "building candles", on: func(s api.Settings) bool { return s.Aggregating },
				start: "hedgehog aggregate start", header: []any{"CANDLES"},
				cells: func(s api.Settings, _ command.Params) []any { return []any{yes(s.Aggregating)} }}),
		},
	}
}

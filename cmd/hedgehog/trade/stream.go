package trade

import (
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
				example: "hedgehog stream stop XRPUSDT", flags: []cli.Flag{command.DryRunFlag()}, to: on(false), done: always("streaming is off")}),
			listCommand(listing{of: "streaming", on: func(s api.Settings) bool { return s.Streaming },
				start: "hedgehog stream start", header: []any{"STREAMING"},
				cells: func(s api.Settings, _ command.Params) []any { return []any{yes(s.Streaming)} }}),
		},
	}
}

package trade

import (
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/node/api"
)

// collectTopics are the values of --topic, in the order of api.Collecting.
var collectTopics = [...]string{"trade_events", "orders", "ohlc"}

// CollectCommand returns "hedgehog collect".
func CollectCommand() *cli.Command {
	topics := func() []cli.Flag {
		return []cli.Flag{&cli.StringSliceFlag{Name: "topic",
			Usage: "only `TOPIC` trade_events, orders or ohlc; can be repeated", DefaultText: "all three"}}
	}
	return &cli.Command{
		Name:        "collect",
		Usage:       "store trades, orders and candles of symbols",
		Description: "Trades, the bot's own orders and candles are stored in the node's database.",
		Subcommands: []*cli.Command{
			changeCommand(change{name: "start", usage: "start storing data; persists across restarts",
				example: "hedgehog collect start XRPUSDT\n  hedgehog collect start XRPUSDT --topic trade_events --topic ohlc",
				flags:   topics(), to: collecting(true), done: collected}),
			changeCommand(change{name: "stop", usage: "stop storing data",
				example: "hedgehog collect stop XRPUSDT\n  hedgehog collect stop XRPUSDT --topic ohlc",
				flags:   topics(), to: collecting(false), done: collected}),
			listCommand(listing{of: "collecting", on: func(s api.Settings) bool { return s.Collecting.Any() },
				start: "hedgehog collect start", header: []any{"TRADE_EVENTS", "ORDERS", "OHLC"},
				cells: func(s api.Settings, _ command.Params) []any {
					return []any{yes(s.Collecting.TradeEvents), yes(s.Collecting.Orders), yes(s.Collecting.OHLC)}
				}}),
		},
	}
}

// collecting returns the change that switches the topics in --topic on or off, or all
// topics without the flag.
func collecting(on bool) func(*cli.Context) (api.Change, error) {
	return func(c *cli.Context) (api.Change, error) {
		topics := command.List(c, "topic")
		if len(topics) == 0 {
			topics = collectTopics[:]
		}
		var what api.Change
		for _, topic := range topics {
			switch strings.ToLower(topic) {
			case "trade_events":
				what.CollectTrades = &on
			case "orders":
				what.CollectOrders = &on
			case "ohlc":
				what.CollectOHLC = &on
			default:
				return api.Change{}, command.UsageErrorf(c, "--topic %q: want one of %s", topic, strings.Join(collectTopics[:], ", "))
			}
		}
		return what, nil
	}
}

// collected describes what is collected of a symbol.
func collected(s api.Settings) string {
	var topics []string
	for i, on := range [...]bool{s.Collecting.TradeEvents, s.Collecting.Orders, s.Collecting.OHLC} {
		if on {
			topics = append(topics, collectTopics[i])
		}
	}
	if len(topics) == 0 {
		return "collecting is off"
	}
	return "collecting is on for " + strings.Join(topics, ", ")
}

package query

import (
	"fmt"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange"
	"hedgehog/node/api"
)

// TradesCommand returns "hedgehog trades".
func TradesCommand() *cli.Command {
	return &cli.Command{
		Name:      "trades",
		Usage:     "show a symbol's latest market trades; for your own, see positions",
		ArgsUsage: "SYMBOL",
		Description: "The newest stored market trades, oldest first. For your own trades, use hedgehog positions --all\n" +
			"or hedgehog fills. Example:\n\n  hedgehog trades XRPUSDT --limit 5",
		Flags: command.ClientFlags(command.PageFlags(20)...),
		Action: rows[exchange.TradeEvent]{
			symbol: func(c *cli.Context) (string, error) {
				if !c.Args().Present() {
					return "", command.UsageErrorf(c, "no symbol given: this shows a market's trades; for your own, use hedgehog positions --all")
				}
				return command.RequireSymbol(c)
			},
			time: func(t exchange.TradeEvent) exchange.Micros { return t.TradeTime },
			read: func(c *cli.Context, node *api.Client, symbol string, limit int, page api.Page) ([]exchange.TradeEvent, error) {
				return node.TradesPage(c.Context, symbol, limit, page)
			},
			none: func(symbol string) string {
				return fmt.Sprintf("no trades stored; to store them: hedgehog stream start %s && hedgehog collect start %[1]s", symbol)
			},
			header: []any{"TIME", "TRADE", "PRICE", "QUANTITY"},
			cells: func(t exchange.TradeEvent, zone *time.Location) []any {
				return []any{command.FormatTime(t.TradeTime, zone), t.ID, t.Price, t.Quantity}
			},
		}.print,
	}
}

// CandlesCommand returns "hedgehog candles".
func CandlesCommand() *cli.Command {
	return &cli.Command{
		Name:        "candles",
		Usage:       "show the candles of a symbol",
		ArgsUsage:   "SYMBOL",
		Description: "The newest stored candles, oldest first. Example:\n\n  hedgehog candles XRPUSDT --timeframe 15m",
		Flags: command.ClientFlags(command.PageFlags(20,
			command.TimeframeFlag("show"),
			&cli.IntFlag{Name: "minutes", Usage: "the timeframe in `MINUTES`: 1, 5, 15, 60, 240 or 1440", Value: 1},
		)...),
		Action: rows[exchange.Candle]{
			symbol: command.RequireSymbol,
			time:   func(k exchange.Candle) exchange.Micros { return k.StartTime },
			read: func(c *cli.Context, node *api.Client, symbol string, limit int, page api.Page) ([]exchange.Candle, error) {
				minutes, err := command.Minutes(c)
				if err != nil {
					return nil, err
				}
				if !slices.Contains(exchange.CandleMinutes[:], minutes) {
					return nil, command.UsageErrorf(c, "--minutes %d: want 1, 5, 15, 60, 240 or 1440", minutes)
				}
				return node.CandlesPage(c.Context, symbol, minutes, limit, page)
			},
			none: func(symbol string) string {
				return fmt.Sprintf("no closed candles are stored for this timeframe; to build and store them: hedgehog aggregate start %s && hedgehog collect start %[1]s", symbol)
			},
			header: []any{"START", "OPEN", "HIGH", "LOW", "CLOSE", "VOLUME", "TRADES"},
			layout: command.Layout{Minor: []string{"TRADES", "VOLUME"}},
			cells: func(k exchange.Candle, zone *time.Location) []any {
				return []any{command.FormatMinute(k.StartTime, zone), k.Open, k.High, k.Low, k.Close, k.Volume, k.Trades}
			},
		}.print,
	}
}

package query

import (
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange"
	"hedgehog/node/api"
)

// OrdersCommand returns "hedgehog orders".
func OrdersCommand() *cli.Command {
	return &cli.Command{
		Name:      "orders",
		Usage:     "show orders",
		ArgsUsage: "[SYMBOL]",
		Description: "The newest stored orders of a symbol, or of all symbols, newest first. A warning follows for each order\n" +
			"that the exchange does not have but may still accept. Example:\n\n" +
			"  hedgehog orders XRPUSDT --open",
		Flags: command.ClientFlags(command.PageFlags(50, &cli.BoolFlag{Name: "open", Usage: "only orders that can still fill", DisableDefaultText: true})...),
		Action: rows[exchange.Order]{
			after: func(c *cli.Context, node *api.Client, symbol string) {
				warnOfUnanswered(c, node, symbol)
				noteWatched(c, node, symbol)
			},
			symbol: command.OptionalSymbol,
			time:   func(o exchange.Order) exchange.Micros { return o.Time },
			read: func(c *cli.Context, node *api.Client, symbol string, limit int, page api.Page) ([]exchange.Order, error) {
				return node.OrdersPage(c.Context, symbol, c.Bool("open"), limit, page)
			},
			none: func(string) string {
				return "no orders found; " + command.NothingYet
			},
			header: []any{"TIME", "SYMBOL", "SIDE", "PRICE", "QUANTITY", "FILLED", "STATUS", "ORDER", "CLIENT ORDER"},
			layout: command.Layout{Minor: []string{"CLIENT ORDER", "ORDER"}, Text: []string{"PRICE"}, Major: []string{"FILLED", "TIME"}},
			cells: func(o exchange.Order, zone *time.Location) []any {
				return []any{command.FormatTime(o.Time, zone), o.Symbol, o.Side, command.FormatPrice(&o), o.OriginalQuantity, o.ExecutedQuantity, o.Status, o.ID, o.ClientID}
			},
		}.print,
	}
}

// warnOfUnanswered warns of the orders that the exchange has never shown, which are therefore not stored.
func warnOfUnanswered(c *cli.Context, node *api.Client, symbol string) {
	positions, _ := node.Unanswered(c.Context) // it is only a warning
	for _, p := range positions {
		if symbol == "" || p.Symbol == symbol {
			command.Warn(c, p.Unanswered...)
		}
	}
}

// noteWatched names the safety orders of perpetuals, which a list of open orders lacks.
func noteWatched(c *cli.Context, node *api.Client, symbol string) {
	isSpot := symbol != "" && !exchange.IsPerpetual(symbol)
	if !c.Bool("open") || isSpot {
		return
	}
	positions, _ := node.Positions(c.Context, symbol, false) // it is only a note
	for _, p := range positions {
		if watched := command.FormatWatched(p); watched != "" {
			_, _ = fmt.Fprintln(c.App.ErrWriter, "note: "+watched)
		}
	}
}

// FillsCommand returns "hedgehog fills".
func FillsCommand() *cli.Command {
	return &cli.Command{
		Name:        "fills",
		Usage:       "show the fills of a symbol's orders",
		ArgsUsage:   "SYMBOL",
		Description: "The newest stored fills, newest first, with their fees. Example:\n\n  hedgehog fills XRPUSDT --limit 5",
		Flags:       command.ClientFlags(command.PageFlags(50)...),
		Action: rows[exchange.Fill]{
			symbol: command.RequireSymbol,
			time:   func(f exchange.Fill) exchange.Micros { return f.Time },
			read: func(c *cli.Context, node *api.Client, symbol string, limit int, page api.Page) ([]exchange.Fill, error) {
				return node.FillsPage(c.Context, symbol, limit, page)
			},
			none: func(symbol string) string {
				return fmt.Sprintf("no fills found; to see open orders: hedgehog orders %s --open", symbol)
			},
			header: []any{"TIME", "SIDE", "PRICE", "QUANTITY", "FEE", "ORDER", "TRADE"},
			layout: command.Layout{Minor: []string{"TRADE", "ORDER"}},
			cells: func(f exchange.Fill, zone *time.Location) []any {
				return []any{command.FormatTime(f.Time, zone), f.Side, f.Price, f.Quantity, f.Commission.String() + " " + f.CommissionAsset, f.OrderID, f.TradeID}
			},
		}.print,
	}
}

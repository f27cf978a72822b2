package trade

import (
	"fmt"
	"io"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
)

func positionsCommand() *cli.Command {
	return &cli.Command{
		Name:      "positions",
		Usage:     "show positions",
		ArgsUsage: "[SYMBOL]",
		Description: "The open positions of a symbol, or of all. STOP-LOSS says who sells a position when the price falls: an\n" +
			"order at the exchange, or a node that watches the price. To sell one: hedgehog position close. Example:\n\n" +
			"  hedgehog trade positions XRPUSDT --all",
		Flags: command.ClientFlags(&cli.BoolFlag{Name: "all", Usage: "closed positions too", DisableDefaultText: true}),
		Action: func(c *cli.Context) error {
			symbol, err := command.OptionalSymbol(c)
			if err != nil {
				return err
			}
			node, err := command.Client(c)
			if err != nil {
				return err
			}
			positions, err := node.Positions(c.Context, symbol, c.Bool("all"))
			if err != nil {
				return err
			}
			return command.Print(c, positions, func(w io.Writer) {
				if len(positions) == 0 {
					fmt.Fprintln(w, "there are no positions; to start trading: hedgehog trade start SYMBOL")
					return
				}
				writePositions(w, positions, command.Zone(c))
			})
		},
	}
}

// writePositions writes a table of positions.
func writePositions(w io.Writer, positions []*api.Position, zone *time.Location) {
	now := exchange.MicrosOf(time.Now())
	command.Row(w, "POSITION", "STATE", "HELD", "AVERAGE PRICE", "ORDERS", "STOP-LOSS", "PROFIT", "OPENED", "CLOSED")
	for _, p := range positions {
		profit := "-"
		if p.End != 0 {
			profit = human.Money(p.Profit())
		}
		command.Row(w, command.PositionID(&p.Position), command.FormatStage(&p.Position), p.Held, p.AveragePrice().Round(exchange.UnitPlaces),
			command.FormatOrders(&p.Position), command.FormatProtection(p.Protection, now), profit, command.FormatTime(p.Start, zone), command.FormatTime(p.End, zone))
	}
}

package account

import (
	"context"
	"fmt"
	"io"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/node/api"
)

const lostCoins = "A restored cluster does not know the purchases of strategies that were started after the backup. hedgehog status\n" +
	"reports such coins as \"coins differ\". "

func adoptCommand() *cli.Command {
	return claimCommand("adopt", "create a position from coins that no strategy holds after a restore",
		"This command moves them to the symbol's strategy \"manual\", at their cost,\n"+
			"and cancels the lost strategy's open orders, including its stop-losses. The exits of \"manual\" apply at once.\n"+
			"Example:\n\n"+
			"  hedgehog position adopt XRPUSDT\n"+
			"  hedgehog trade settings XRPUSDT --book manual --stop-loss 5%", (*api.Client).AdoptCoins)
}

func releaseCommand() *cli.Command {
	return claimCommand("release", "stop managing coins that no strategy holds after a restore",
		"After this command, Hedgehog neither reports nor sells them. It\n"+
			"cancels the lost strategy's open orders, including its stop-losses. Example:\n\n"+
			"  hedgehog position release XRPUSDT", (*api.Client).ReleaseCoins)
}

func claimCommand(name, usage, description string, send func(*api.Client, context.Context, string) (api.Claim, error)) *cli.Command {
	return &cli.Command{
		Name: name, Usage: usage, ArgsUsage: "SYMBOL", Description: lostCoins + description, Flags: command.ClientFlags(),
		Action: func(c *cli.Context) error {
			symbol, err := command.RequireSymbol(c)
			if err != nil {
				return err
			}
			node, err := command.Client(c)
			if err != nil {
				return err
			}
			claim, err := send(node, c.Context, symbol)
			if err != nil {
				return orInterrupted(c, err, "hedgehog status")
			}
			return command.Print(c, claim, func(w io.Writer) { writeClaim(w, &claim) })
		},
	}
}

func writeClaim(w io.Writer, c *api.Claim) {
	switch {
	case c.Position != nil:
		fmt.Fprintf(w, "%s: holds %s %s, bought for %s %s\n", command.PositionID(c.Position), c.Quantity, c.BaseAsset, c.Cost, c.QuoteAsset)
	case c.Quantity.IsZero():
		fmt.Fprintf(w, "%s: no coins are left\n", c.Symbol)
	default:
		fmt.Fprintf(w, "%s: released %s %s; Hedgehog no longer manages them\n", c.Symbol, c.Quantity, c.BaseAsset)
	}
	if c.Missing.Sign() > 0 {
		fmt.Fprintf(w, "%s %s were missing from the account\n", c.Missing, c.BaseAsset)
	}
	if c.Canceled > 0 {
		fmt.Fprintf(w, "orders cancelled: %d\n", c.Canceled)
	}
	if c.Selling {
		fmt.Fprintln(w, "it is sold at the market price now, because of hedgehog halt --sell; to wait for that and see the result, run that command again")
	} else if c.Position != nil {
		fmt.Fprintf(w, "to protect it: hedgehog trade settings %s --book manual --stop-loss 5%%\nto sell it: hedgehog position close %s\n", c.Symbol, command.PositionID(c.Position))
	}
}

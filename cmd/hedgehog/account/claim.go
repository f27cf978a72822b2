package account

import (
	"context"
	"fmt"
	"io"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange/human"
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
			"  hedgehog trade settings XRPUSDT --book manual --stop-loss PERCENT", (*api.Client).AdoptCoins)
}

func releaseCommand() *cli.Command {
	release := claimCommand("release", "stop managing a position, or coins that no strategy holds after a restore",
		"After this command, Hedgehog neither reports nor sells them. It\n"+
			"cancels the lost strategy's open orders, including its stop-losses.\n\n"+
			"With a position, it cancels its orders and ends it without a sale. Use that if you have sold its coins yourself, or\n"+
			"want to keep them. They count at the prices of your sales in the symbol, or else at their cost. The strategy buys\n"+
			"nothing until you start it again. A portfolio with --drift or --every rebalances what is left, which can sell its\n"+
			"other coins. Examples:\n\n"+
			"  hedgehog position release XRPUSDT\n"+
			"  hedgehog position release XRPUSDT/grid/3", (*api.Client).ReleaseCoins)
	ofSymbol := release.Action
	release.ArgsUsage, release.Action = "SYMBOL|POSITION", func(c *cli.Context) error {
		if request, err := api.ParsePosition(c.Args().First()); err == nil && c.NArg() == 1 {
			return releasePosition(c, request)
		}
		return ofSymbol(c)
	}
	return release
}

func releasePosition(c *cli.Context, request api.PositionRequest) error {
	request.Release = true
	node, positions, look, err := endPosition(c, &request)
	if err != nil {
		return err
	}
	if err := await(c, node, positions, saleTimeout, "to be released", func(f *followed) bool { return f.held().IsZero() }); err != nil {
		return orInterrupted(c, fmt.Errorf("it is being released: %w; check with: %s", err, look), look)
	}
	p := positions[0].latest
	if !positions[0].held().IsZero() {
		return fmt.Errorf("%s is not released yet, since its orders are open or the account cannot be read. The cluster keeps trying; check with: %s", request, look)
	}
	return command.Print(c, p, func(w io.Writer) {
		_, _ = fmt.Fprintf(w, "%s: released %s %s, with a profit of %s; its strategy buys nothing until you start it again\n",
			request, p.Withdrawn.Sub(positions[0].before.Withdrawn), p.BaseAsset, human.Money(p.Profit()))
	})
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
	case c.Own:
		_, _ = fmt.Fprintf(w, "%s: released what is left of the coins; to have them managed again, start a strategy with --own\n", c.Symbol)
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
		fmt.Fprintf(w, "to protect it: hedgehog trade settings %s --book manual --stop-loss PERCENT\nto sell it: hedgehog position close %s\n", c.Symbol, command.PositionID(c.Position))
	}
}

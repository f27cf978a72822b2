package trade

import (
	"fmt"
	"io"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange/registry"
	"hedgehog/strategy"
)

func allowRealMoneyCommand() *cli.Command {
	return &cli.Command{
		Name:  "allow-real-money",
		Usage: "allow orders with real money",
		Description: "A cluster with the key of a real account buys nothing until you allow it once for that account.\n" +
			"Set the risk limits first: hedgehog limits set.\n\n" +
			"It refuses binance-futures for now: use binance-futures-demo and 'hedgehog exchange verify'.\n\n" +
			"At OKX it needs --unverified: Hedgehog relies on behaviour that OKX does not document, and no user\n" +
			"has confirmed it yet with 'hedgehog exchange verify --exchange okx-demo --orders'. Examples:\n\n" +
			"  hedgehog trade allow-real-money\n" +
			"  hedgehog trade allow-real-money --unverified",
		Flags: command.ClientFlags(command.YesFlag(),
			&cli.BoolFlag{Name: "unverified", Usage: "allow it although nobody has verified Hedgehog at the exchange", DisableDefaultText: true}),
		Action: func(c *cli.Context) error {
			if err := command.NoArguments(c); err != nil {
				return err
			}
			node, err := command.Client(c)
			if err != nil {
				return err
			}
			account, err := node.Account(c.Context)
			if err != nil {
				return err
			}
			if account.Money != strategy.RealMoney {
				return fmt.Errorf("the cluster has no account with real money: it trades with %s", account.Money.Label())
			}
			if registry.RealFutures(account.Exchange) {
				return registry.ErrRealFutures
			}
			name := fmt.Sprintf("account %s at %s", account.ID, account.Exchange)
			if account.Fees != nil {
				name += fmt.Sprintf(" (fees: %s)", account.Fees)
			}
			if !account.RealMoneyAllowed {
				text, allow := "This allows orders with REAL MONEY on "+name+".", node.AllowRealMoney
				if account.Unverified {
					if !c.Bool("unverified") {
						return fmt.Errorf("nobody has verified Hedgehog at %[1]s yet, so two nodes might trade the same symbol, or a stop-loss might fail: "+
							"run 'hedgehog exchange verify --exchange %[1]s-demo --orders' with the key of a demo account, then accept the risk with --unverified", account.Exchange)
					}
					text, allow = text+" Nobody has verified Hedgehog there yet.", node.AllowUnverifiedRealMoney
				}
				if err := command.Confirm(c, text, "REAL MONEY"); err != nil {
					return err
				}
				if account, err = allow(c.Context); err != nil {
					return err
				}
			}
			return command.Print(c, account, func(w io.Writer) {
				fmt.Fprintf(w, "orders with REAL MONEY are allowed on %s\n", name)
			})
		},
	}
}

package account

import (
	"fmt"
	"io"
	"slices"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/node/api"
)

// BalanceCommand returns "hedgehog balance".
func BalanceCommand() *cli.Command {
	return &cli.Command{
		Name:  "balance",
		Usage: "show the balances of the exchange account",
		Description: "FREE can be spent, IN ORDERS is reserved for open orders, and IN POSITIONS is what the strategies\n" +
			"have bought. To compare the positions with the account: hedgehog reconcile. Example:\n\n" +
			"  hedgehog balance",
		Flags: command.ClientFlags(),
		Action: func(c *cli.Context) error {
			if err := command.NoArguments(c); err != nil {
				return err
			}
			node, err := command.Client(c)
			if err != nil {
				return err
			}
			balances, err := node.Balances(c.Context)
			if err != nil {
				return err
			}
			return command.Print(c, balances, func(w io.Writer) {
				if len(balances) == 0 {
					fmt.Fprintln(w, "the account is empty")
					return
				}
				header := []any{"ASSET", "FREE", "IN ORDERS", "IN POSITIONS"}
				if slices.ContainsFunc(balances, func(b api.Balance) bool { return !b.Margin.IsZero() }) {
					header = append(header, "MARGIN")
				}
				command.Row(w, header...)
				for _, b := range balances {
					command.Row(w, []any{b.Asset, b.Free, b.Locked, b.Books, b.Margin}[:len(header)]...)
				}
			})
		},
	}
}

// ReconcileCommand returns "hedgehog reconcile".
func ReconcileCommand() *cli.Command {
	return &cli.Command{
		Name:  "reconcile",
		Usage: "compare positions and orders with the exchange account",
		Description: "It runs the reconciliation that the cluster does every five seconds, and changes nothing. If it finds\n" +
			"something, it waits up to 15 seconds to see whether it persists. The exit code is 1 if a difference\n" +
			"needs your attention. Harmless differences, such as deposits, are listed too. Example:\n\n" +
			"  hedgehog reconcile",
		Flags: command.ClientFlags(),
		Action: func(c *cli.Context) error {
			if err := command.NoArguments(c); err != nil {
				return err
			}
			node, err := command.Client(c)
			if err != nil {
				return err
			}
			differences, err := node.Reconcile(c.Context)
			if err != nil {
				return err
			}
			if err := command.Print(c, differences, func(w io.Writer) { writeDifferences(w, differences) }); err != nil {
				return err
			}
			problems := 0
			for _, d := range differences {
				if d.Problem {
					problems++
				}
			}
			if problems > 0 {
				return fmt.Errorf("the account differs from the positions and orders; problems: %d", problems)
			}
			return nil
		},
	}
}

func writeDifferences(w io.Writer, differences []api.Difference) {
	if len(differences) == 0 {
		fmt.Fprintln(w, "positions and orders match the account")
		return
	}
	command.Row(w, "PROBLEM", "WHERE", "DIFFERENCE", "EXPLANATION")
	for _, d := range differences {
		problem, where := "-", d.Asset
		if d.Problem {
			problem = "yes"
		}
		if d.Order != "" {
			where = d.Symbol + " " + d.Order
		}
		command.Row(w, problem, where, d.Amount, d.Text)
	}
}

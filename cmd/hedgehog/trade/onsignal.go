package trade

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/settings"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
)

// signalFlags returns the flags of a basket that waits for signals. The start command has them only to name the command that works.
func signalFlags() []cli.Flag {
	return []cli.Flag{&cli.BoolFlag{Name: "on-signal", Hidden: true}, &cli.StringFlag{Name: "max-delay", Hidden: true}}
}

// refuseOnSignal returns an error with the command that starts a basket in place of single strategies.
func refuseOnSignal(c *cli.Context, node *api.Client, symbols []string) error {
	id := cmp.Or(c.String("strategy"), dca.Definition.Name)
	budget := strategy.DefaultSettings(id).Budget
	if c.IsSet("budget") {
		var err error
		if budget, err = human.ParseNumber(c.String("budget")); err != nil {
			return command.UsageErrorf(c, "--budget %.50q: %v", c.String("budget"), err)
		}
	}
	name, err := freeName(c, node, cmp.Or(c.String("book"), "deals"))
	if err != nil {
		return err
	}
	budget = budget.Mul(decimal.NewFromInt(int64(len(symbols)))) // that of a basket is for all symbols together
	words := []string{"hedgehog basket start", name, "--strategy", id, "--budget", budget.String(),
		"--symbols", strings.Join(symbols, ","), "--on-signal"}
	shared := command.ClientFlags(append(settings.BasketFlags(), signalFlags()[1], command.DryRunFlag())...)
	var lost []string
	words = append(words, command.TypedFlags(c, func(flag string) bool {
		if slices.Contains([]string{"strategy", "budget", "book", "on-signal", "yes", "confirm"}, flag) {
			return false
		}
		if !command.HasFlag(shared, flag) {
			lost = append(lost, "--"+flag)
		}
		return command.HasFlag(shared, flag)
	})...)
	note := ""
	if len(lost) > 0 {
		note = ", and that has no " + strings.Join(lost, " or ")
	}
	return fmt.Errorf("%w\nto start one: %s", command.UsageErrorf(c, "only a basket waits for signals%s", note), strings.Join(words, " "))
}

// freeName returns a name, with a number if a basket or a strategy has it. Otherwise the suggested command would change that one.
func freeName(c *cli.Context, node *api.Client, name string) (string, error) {
	baskets, err := node.Baskets(c.Context)
	if err != nil {
		return "", err
	}
	symbols, err := node.Symbols(c.Context, false)
	if err != nil {
		return "", err
	}
	taken := make(map[string]bool)
	for _, b := range baskets {
		taken[b.Name] = true
	}
	for _, s := range symbols {
		for _, book := range s.Books {
			taken[book.Book] = true
		}
	}
	free := name
	for i := 2; taken[free]; i++ {
		free = fmt.Sprint(name, i)
	}
	return free, nil
}

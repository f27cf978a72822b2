package basket

import (
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/strategy/portfolio"
)

// checkPortfolioStart refuses "portfolio start --strategy". It would start a basket, which buys without a signal.
func checkPortfolioStart(c *cli.Context, name string) error {
	group := c.Lineage()[2].Args().First() // as the user has typed it
	if group != "portfolio" || !c.IsSet("strategy") || c.String("strategy") == portfolio.Name {
		return nil
	}
	if c.Bool("on-signal") { // that basket buys nothing without a signal
		return nil
	}
	return fmt.Errorf("%w\nto let the strategy buy by itself, without signals: %s",
		command.UsageErrorf(c, "a portfolio follows weights and signals, and has no strategy: leave out --strategy"), asBasket(c, name))
}

// asBasket returns the command that starts a basket with the symbols of a portfolio, and the flags that both have.
func asBasket(c *cli.Context, name string) string {
	words := []string{"hedgehog basket start", name}
	symbols := slices.Concat(c.Args().Tail(), list(c, "symbols"))
	for _, weight := range list(c, "weights") {
		symbol, _, _ := strings.Cut(weight, "=")
		if !slices.Contains(symbols, symbol) {
			symbols = append(symbols, symbol)
		}
	}
	if len(symbols) > 0 {
		words = append(words, "--symbols", strings.Join(symbols, ","))
	}
	ofPortfolios := append(WeightFlags(), maxDelayFlag())
	isShared := func(flag string) bool { return !command.HasFlag(ofPortfolios, flag) }
	return strings.Join(append(words, command.TypedFlags(c, isShared)...), " ")
}

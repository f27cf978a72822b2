package backtest

import (
	"maps"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/settings"
	"hedgehog/node/api"
	"hedgehog/node/history/backtests/load"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/manual"
)

// addOwn adds the coins of --own to a request with a strategy.
func addOwn(c *cli.Context, r *load.Request) error {
	switch {
	case !c.IsSet("own"):
		return nil
	case len(r.Symbols) == 0:
		return command.UsageErrorf(c, "--own: a basket with a strategy begins only with cash: test each coin on its own, or a portfolio")
	case r.Strategies[0].Name == manual.Name && c.IsSet("budget"):
		return command.UsageErrorf(c, "manual buys nothing, so its budget is what the coins have cost: leave out --budget")
	}
	text := strings.Join(c.StringSlice("own"), " ")
	own, err := settings.OwnByAsset(c, []string{r.Symbols[0] + "=" + text})
	if err != nil {
		const want = "a quantity such as 0.05, or 0.05@60000 with the price that you paid for one coin"
		return command.UsageErrorf(c, "--own %.50q: want %s", text, want)
	}
	r.Own = own
	return nil
}

// addOwnAssets adds the coins of --own to the request of a portfolio.
func addOwnAssets(c *cli.Context, names api.Names, r *load.Request) error {
	byName, err := settings.OwnByAsset(c, command.List(c, "own"))
	if err != nil || byName == nil {
		return err
	}
	r.Own = make(map[string]strategy.Coins)
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		symbol, err := names.Symbol(name)
		if err != nil {
			return command.UsageErrorf(c, "--own %v", err)
		}
		if _, twice := r.Own[symbol]; twice {
			return command.UsageErrorf(c, "--own %.50q: want each asset once", name)
		}
		r.Own[symbol] = byName[name]
	}
	return nil
}

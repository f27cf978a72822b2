package command

import (
	"errors"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/exchange/sim"
)

// NoArguments returns a usage error if there are arguments.
func NoArguments(c *cli.Context) error {
	if !c.Args().Present() {
		return nil
	}
	hint := argumentHint(c)
	if _, _, isSymbol := exchange.SplitSymbol(strings.ToUpper(c.Args().First())); isSymbol {
		hint = forSymbols(c.Command.HelpName)
	}
	return UsageErrorf(c, "unexpected argument %q%s", c.Args().First(), hint)
}

// Symbols returns the arguments, all of which must be symbols; see Symbol.
func Symbols(c *cli.Context) ([]string, error) {
	symbols := make([]string, 0, c.NArg())
	for _, arg := range c.Args().Slice() {
		symbol, err := Symbol(c, arg)
		if err != nil {
			return nil, err
		}
		symbols = append(symbols, symbol)
	}
	return symbols, nil
}

// RequireSymbols is Symbols for commands that need at least one.
func RequireSymbols(c *cli.Context) ([]string, error) {
	symbols, err := Symbols(c)
	if err == nil && len(symbols) == 0 {
		err = UsageErrorf(c, "no symbol given")
	}
	return symbols, err
}

// RequireSymbol returns the only argument, which must be a symbol.
func RequireSymbol(c *cli.Context) (string, error) {
	if c.NArg() > 1 {
		if stray, ok := errors.AsType[*UsageError](CheckWords(c, 0)); ok {
			return "", stray
		}
		return "", UsageErrorf(c, "want one symbol, not %d", c.NArg())
	}
	symbols, err := RequireSymbols(c)
	if err != nil {
		return "", err
	}
	return symbols[0], nil
}

// OptionalSymbol is RequireSymbol, but returns "" if there are no arguments.
func OptionalSymbol(c *cli.Context) (string, error) {
	if !c.Args().Present() {
		return "", nil
	}
	return RequireSymbol(c)
}

// OptionalName is OptionalSymbol, but leaves the name of an asset as it is.
func OptionalName(c *cli.Context) (string, error) {
	if c.NArg() != 1 {
		return OptionalSymbol(c)
	}
	return Spelling(c, c.Args().First())
}

// List returns the values of a flag that can be repeated and can have a list of values. A flag without
// any has the value "", so that it is refused.
func List(c *cli.Context, flag string) []string {
	var values []string
	for _, text := range c.StringSlice(flag) {
		list := human.SplitList(text)
		if len(list) == 0 {
			list = []string{""}
		}
		values = append(values, list...)
	}
	return values
}

// Without returns the assets and symbols in the flag --without of baskets. It returns an empty list, not nil, for "".
func Without(c *cli.Context) ([]string, error) {
	names := []string{}
	for _, text := range List(c, "without") {
		if text == "" {
			continue
		}
		name, err := human.ParseSymbol(text)
		if err != nil {
			return nil, UsageErrorf(c, "--without %.50q: want an asset such as WBTC, or a symbol such as WBTCUSDT", text)
		}
		names = append(names, name)
	}
	return names, nil
}

// SymbolList is List for the symbols that a simulated exchange is to have. Their names keep hyphens and
// underscores.
func SymbolList(c *cli.Context, flag string) ([]string, error) {
	var symbols []string
	for _, value := range List(c, flag) {
		symbol, err := human.FindSymbol(value, func(string) bool { return true })
		if err != nil {
			return nil, UsageErrorf(c, "--%s: %s", flag, notASymbol(value, err))
		}
		symbols = append(symbols, symbol)
	}
	return symbols, nil
}

// Balances returns the values of a flag that are amounts of assets, such as USDT=1000, by asset.
func Balances(c *cli.Context, flag string) (map[string]decimal.Decimal, error) {
	balances := make(map[string]decimal.Decimal)
	for _, value := range List(c, flag) {
		asset, text, found := strings.Cut(value, "=")
		if !found || asset == "" {
			return nil, UsageErrorf(c, "--%s %q: want ASSET=AMOUNT, such as USDT=1000", flag, value)
		}
		amount, err := Decimal(c, flag, text)
		if err != nil {
			return nil, err
		}
		balances[strings.ToUpper(strings.TrimSpace(asset))] = amount
	}
	return balances, nil
}

// Decimal parses text, the value of a flag or a part of it.
func Decimal(c *cli.Context, flag, text string) (decimal.Decimal, error) {
	value, err := human.ParseNumber(text)
	if err != nil {
		return value, UsageErrorf(c, "--%s %.50q: %v", flag, text, err)
	}
	return value, nil
}

// Share returns the value of a flag that has a fraction or a percentage.
func Share(c *cli.Context, flag string) (decimal.Decimal, error) {
	value, err := human.ParseFraction(c.String(flag))
	if err != nil {
		return value, UsageErrorf(c, "--%s %.50q: %v", flag, c.String(flag), err)
	}
	return value, nil
}

// Slippage returns the value of --slippage, or 0.
func Slippage(c *cli.Context) (decimal.Decimal, error) {
	if c.String("slippage") == "" {
		return decimal.Zero, nil
	}
	slippage, err := Share(c, "slippage")
	if err != nil {
		return slippage, err
	}
	if err := sim.CheckSlippage(slippage); err != nil {
		return slippage, UsageErrorf(c, "--%v", err)
	}
	return slippage, nil
}

// CheckSlippage is the action of a flag with a slippage. Like CheckFee, it leaves stored configurations alone.
func CheckSlippage(c *cli.Context, text string) error { return checkPercentSign(c, "slippage", text) }

// CheckFee is the action of a flag with a commission.
func CheckFee(c *cli.Context, text string) error { return checkPercentSign(c, "commission", text) }

// checkPercentSign refuses a fraction of 1 % or more. No fee or slippage is that high, so it was probably meant as a percentage.
func checkPercentSign(c *cli.Context, flag, text string) error {
	share, err := human.ParseNumber(text)
	if err != nil || share.LessThan(decimal.New(1, -2)) || share.GreaterThanOrEqual(decimal.New(1, 0)) {
		return nil
	}
	return UsageErrorf(c, "--%s %s is unclear: write %[2]s%%, or %s%% if you mean that much", flag, share, share.Shift(2))
}

package backtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/shopspring/decimal"
	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/settings"
	"hedgehog/data/dump"
	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
)

func rulesFlag() cli.Flag {
	return &cli.StringFlag{Name: "exchange-info", Usage: "read tick, step and filters from `FILE`, an exchangeInfo response of the exchange",
		DefaultText: "those of the database, otherwise built-in ones"}
}

// rulesOf returns the trading rules of the symbol, and where they are from: --exchange-info,
// the database, or built-in ones, for which it prints a note.
func rulesOf(c *cli.Context, src *tradeSource) (rules exchange.Symbol, source string, err error) {
	if src.member != nil { // the notes on a basket do not name the source
		if rules = *src.member; rules.Filters.TickSize.IsZero() {
			rules, err = rulesOfStored(c.Context, src)
		}
		return rules, "", err
	}
	if path := c.String("exchange-info"); path != "" {
		info, err := command.ReadExchangeInfo(path)
		if err != nil {
			return rules, "", fmt.Errorf("--exchange-info: %w", err)
		}
		if rules, err = info.Symbol(src.symbol); err != nil {
			return rules, "", fmt.Errorf("--exchange-info %s: %w", path, err)
		}
		return rules, filepath.Base(path), nil
	}
	if src.db != nil {
		rules, known, err := src.db.Market.Rules(c.Context, src.symbol)
		if err != nil || known {
			return rules, "the database", err
		}
	}
	switch {
	case len(src.files) > 0 && src.minutes > 0:
		rules, err = rulesOfCandleFiles(c.Context, src)
	case len(src.files) > 0:
		var name string
		var first []exchange.Trade
		if name, first, err = dump.FirstTrades(c.Context, src.files[0], src.options); err == nil {
			rules, err = sim.SymbolOfTrades(name, first)
		}
	default:
		rules, err = rulesOfStored(c.Context, src)
	}
	if err != nil {
		return rules, "", fmt.Errorf("the rules of %s are not known: give them with --exchange-info FILE: %w", src.symbol, err)
	}
	src.inform(c, "note: built-in rules of %s, tick %s and step %s; --exchange-info FILE gives the exchange's own",
		src.symbol, rules.Filters.TickSize, rules.Filters.StepSize)
	return rules, "built in", nil
}

// rulesOfStored returns built-in rules whose tick and step fit the first thousand stored trades or candles.
func rulesOfStored(ctx context.Context, src *tradeSource) (exchange.Symbol, error) {
	parts := 1
	if src.minutes > 0 {
		parts = 4 // trades that share the volume of a candle
	}
	var first []exchange.Trade
	err := src.stored().Pages(ctx, 1000*parts, func(trades []exchange.Trade) error {
		for _, t := range trades {
			t.Quantity *= exchange.Units(parts)
			first = append(first, t)
		}
		return nil
	})
	if err != nil {
		return exchange.Symbol{}, err
	}
	return sim.SymbolOfTrades(src.symbol, first)
}

// commissionOf returns the commission of each fill: that of the flag, that with which the node trades the symbol, or
// 0.1 %.
func commissionOf(c *cli.Context, src *tradeSource) (decimal.Decimal, error) {
	if c.IsSet("commission") {
		return command.Share(c, "commission")
	}
	if src.db != nil {
		stored, err := src.db.Replicated.Commissions(c.Context)
		if rates, ok := stored[src.symbol]; ok || err != nil {
			return rates.Highest(), err
		}
	}
	return decimal.New(1, -3), nil
}

// settingsOf returns the settings to test, and where they are from: a book in the database or the
// defaults of the chosen strategy, with the changes in the flags.
func settingsOf(c *cli.Context, src *tradeSource, chosen string) (s strategy.Settings, source string, err error) {
	change, err := settings.ChangeFor(c, chosen)
	if err != nil {
		return s, "", err
	}
	s, source = strategy.DefaultSettings(cmp.Or(chosen, builtin.Default)), "the defaults"
	isNew := true
	if src.db != nil && src.member == nil {
		stored, err := src.db.Replicated.Settings(c.Context, src.symbol)
		if err != nil && !errors.Is(err, replicated.ErrUnknownSymbol) {
			return s, "", err
		}
		name := cmp.Or(c.String("book"), chosen)
		if name == "" && len(stored.Books) == 1 {
			name = stored.Books[0].Book
		}
		book, exists := stored.Book(name)
		switch {
		case exists:
			s, source, isNew = book, "book "+name+" in the database", false
		case name == "" && len(stored.Books) > 1:
			return s, "", command.UsageErrorf(c, "%s has several books: choose one with --book: %s", src.symbol, command.FormatBooks(stored.Books))
		case c.IsSet("book"):
			return s, "", command.UsageErrorf(c, "--book %.50q: %s has no such book", name, src.symbol)
		}
	}
	if change != nil {
		if s, err = s.Merge(change); err != nil {
			return s, "", command.UsageErrorf(c, "%v", err)
		}
		source += ", changed by flags"
	}
	if d, err := builtin.Find(s.Strategy); err == nil && isNew {
		s.Params = d.Initial(s.Params) // as a new book
	}
	return s, source, nil
}

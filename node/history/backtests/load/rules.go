package load

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"unicode"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage"
)

// Origin says where the rules of a symbol are from.
type Origin int

// The origins of rules, in the order in which they are tried.
const (
	Given   Origin = iota // Request.Rules
	Stored                // the database
	Guessed               // assumed: see guessRules
)

// rules returns the rules for the symbol of the source.
func (r *Request) rules(ctx context.Context, db *storage.DB, source Source) (exchange.Symbol, Origin, error) {
	rules, from, err := r.knownRules(ctx, db, source.Symbol)
	switch {
	case err != nil:
		return rules, from, err
	case r.Basket != nil && rules.Filters.TickSize.IsZero():
		from = Guessed
	case from != Guessed:
		return rules, from, nil
	case !r.GuessRules:
		return rules, from, &RulesError{source.Symbol, exchange.ErrUnknownSymbol}
	}
	if rules, err = source.guessRules(ctx, db); err != nil {
		return rules, from, &RulesError{source.Symbol, err}
	}
	return rules, from, nil
}

// knownRules returns the rules of a symbol in the request or in the database. If there are none, the origin is Guessed.
func (r *Request) knownRules(ctx context.Context, db *storage.DB, symbol string) (exchange.Symbol, Origin, error) {
	if r.Rules != nil {
		rules, err := r.Rules.Symbol(symbol)
		if err == nil {
			return rules, Given, nil
		}
		if r.Basket == nil { // a basket has delisted symbols, too
			return rules, Given, &RulesError{symbol, err}
		}
	}
	if db != nil {
		if rules, known, err := db.Market.Rules(ctx, symbol); known || err != nil {
			return rules, Stored, err
		}
	}
	return exchange.Symbol{}, Guessed, nil
}

// Guessed rules are fine, and have no maximums. Their minimums are only there so that what rounding
// leaves of a position does not keep it open.
var (
	finest         = exchange.Units(1).Decimal()
	dustQuantity   = exchange.Units(10).Decimal()
	dustOrderValue = exchange.Units(100).Decimal()
)

// guessRules returns rules that do not get in the way at any price, with the tick of guessTick.
func (s Source) guessRules(ctx context.Context, db *storage.DB) (exchange.Symbol, error) {
	base, quote, err := s.assets(ctx, db)
	if err != nil {
		return exchange.Symbol{}, err
	}
	if quote == "" && s.Missing != nil {
		return exchange.Symbol{}, ErrNoPair
	}
	if quote == "" {
		return exchange.Symbol{}, errors.New("its name ends with no known quote asset, and no file has it with a separator, as in BTC-USD.csv")
	}
	return exchange.Symbol{
		Name: s.Symbol, Status: exchange.StatusTrading, BaseAsset: base, QuoteAsset: quote,
		BaseAssetPrecision: exchange.UnitPlaces, QuoteAssetPrecision: exchange.UnitPlaces,
		Filters: exchange.Filters{
			TickSize: s.guessTick(ctx, db), StepSize: finest, MinQuantity: dustQuantity,
			NotionalFilter: "NOTIONAL", MinNotional: dustOrderValue, ApplyMinToMarket: true,
		},
	}, nil
}

// assets returns the base and the quote asset of the symbol, or empty strings. A separator decides: in its name, or in that
// of a file that is read or was imported. Otherwise the end of its name does.
func (s Source) assets(ctx context.Context, db *storage.DB) (base, quote string, err error) {
	var files []string
	for _, f := range s.Files {
		files = append(files, filepath.Base(f.Path))
	}
	if len(files) == 0 {
		if files, err = db.Market.ImportedFiles(ctx, s.Symbol); err != nil {
			return "", "", err
		}
	}
	for _, file := range files {
		words := strings.FieldsFunc(strings.ToUpper(file), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
		for i := 1; i < len(words); i++ {
			if words[i-1]+words[i] == strings.TrimSuffix(s.Symbol, exchange.PerpetualSuffix) {
				return words[i-1], words[i], nil
			}
		}
	}
	base, quote, _ = exchange.SplitSymbol(s.Symbol)
	return base, quote, nil
}

// DescribeRules returns the rules of the market for the reader of a result. known says where they are from, unless they are
// guessed.
func (m *Market) DescribeRules(known string) string {
	if m.RulesFrom == Guessed {
		return "assumed; " + m.assumedRules()
	}
	return fmt.Sprintf("%s; tick %s, step %s", known, m.Symbol.Filters.TickSize, m.Symbol.Filters.StepSize)
}

// assumedRules describes the rules of the market if they are guessed, and is empty otherwise.
func (m *Market) assumedRules() string {
	if m.RulesFrom != Guessed {
		return ""
	}
	rules := fmt.Sprintf("%s for %s, %s", m.Symbol.BaseAsset, m.Symbol.QuoteAsset, AssumedRules)
	if places := -m.Symbol.Filters.TickSize.Exponent(); places != exchange.UnitPlaces {
		rules += fmt.Sprintf(", or %d for prices", places)
	}
	return rules
}

// AssumedRules describes guessed rules, but for a tick that the prices have shown.
const AssumedRules = "at any price and quantity with up to 8 decimal places"

// commission returns the fee of each fill: that of the request, that with which the node trades the symbol, or the default.
func (r *Request) commission(ctx context.Context, db *storage.DB, symbol string) (decimal.Decimal, error) {
	if r.Commission != nil {
		return *r.Commission, nil
	}
	if db != nil {
		stored, err := db.Replicated.Commissions(ctx)
		if rates, ok := stored[symbol]; ok || err != nil {
			return rates.Highest(), err
		}
	}
	return exchange.FeeFor(symbol), nil
}

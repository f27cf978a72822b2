package load

import (
	"context"

	"github.com/shopspring/decimal"

	"hedgehog/data/dump"
	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/storage"
)

// Origin says where the rules of a symbol are from.
type Origin int

// The origins of rules, in the order in which they are tried.
const (
	Given   Origin = iota // Request.Rules
	Stored                // the database
	Guessed               // built in, or with the tick and the step of the first trades
)

// guessFrom is the number of trades or candles from which rules are guessed.
const guessFrom = 1000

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

// guessRules returns built-in rules whose tick and step fit the first trades or candles.
func (s Source) guessRules(ctx context.Context, db *storage.DB) (exchange.Symbol, error) {
	var first []exchange.Trade
	var err error
	switch {
	case len(s.Files) == 0:
		parts := 1
		if s.Minutes > 0 {
			parts = 4 // trades that share the volume of a candle
		}
		err = s.pages(ctx, db, guessFrom*parts, func(trades []exchange.Trade) error {
			for _, t := range trades {
				t.Quantity *= exchange.Units(parts)
				first = append(first, t)
			}
			return nil
		})
	case s.Minutes > 0:
		for trades, failure := range s.fileTrades(ctx, func(float64) {}) {
			first, err = trades[:min(len(trades), guessFrom)], failure
			break
		}
	default:
		_, first, err = dump.FirstTrades(ctx, s.Files[0].Path, s.options)
	}
	if err != nil {
		return exchange.Symbol{}, err
	}
	return sim.SymbolOfTrades(s.Symbol, first)
}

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
	return exchange.DefaultFee, nil
}

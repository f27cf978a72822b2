package portfolio

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

const (
	// MaxSymbols is the maximum number of symbols of a basket.
	MaxSymbols = 100
	// DefaultMaxDelay is the default of Rule.MaxDelay.
	DefaultMaxDelay = 5 * strategy.Minute
)

var one = decimal.New(1, 0)

// Rule has the settings of a basket with weights, other than its symbols.
type Rule struct {
	// Budget is the money that the user has put in, without Add.
	Budget decimal.Decimal `json:"budget"`
	// Drift is how far a symbol's share of the value may be from its weight: 0.05 allows 55 % to 65 % for 60 %. 0: any.
	Drift decimal.Decimal `json:"drift,omitzero"`
	// Every is day, week (Monday), month or quarter, at midnight UTC. Empty: never.
	Every string `json:"every,omitempty"`
	// Add is put in at these times.
	Add decimal.Decimal `json:"add,omitzero"`
	// MaxDelay is the age above which a signal that raises a weight or sells a part is refused. 0: none.
	MaxDelay strategy.Duration `json:"max_delay"`
	// BuyTimeout is how long the purchases of an accepted signal may wait. 0: until it is superseded.
	BuyTimeout strategy.Duration `json:"buy_timeout,omitzero"`
	// Hold is the number of symbols that can be long at once. 0: all.
	Hold int `json:"hold,omitempty"`
}

// Validate returns an error that names an invalid value.
func (r *Rule) Validate() error {
	if err := cmp.Or(exchange.CheckAmount("drift", r.Drift), exchange.CheckAmount("add", r.Add)); err != nil {
		return err
	}
	switch {
	case r.Drift.IsNegative() || !r.Drift.LessThan(one):
		return fmt.Errorf("drift %s: want a fraction such as 0.05 (5 %%), or 0 for none", r.Drift)
	case r.Every != "" && r.next(0) == 0:
		return fmt.Errorf("every %.20q: want day, week, month, quarter or never", r.Every)
	case r.Add.IsNegative():
		return fmt.Errorf("add %s: want an amount of 0 or more", r.Add)
	case r.Add.Sign() > 0 && r.Every == "":
		return fmt.Errorf("add %s: say when, such as with --every day", r.Add)
	case r.MaxDelay < 0:
		return fmt.Errorf("max_delay %s: want a duration such as 5m, or 0 for none", r.MaxDelay)
	default:
		return nil
	}
}

// next returns the first time of Every after now, or 0.
func (r *Rule) next(now exchange.Micros) exchange.Micros {
	t := now.Time().UTC()
	y, m, d := t.Date()
	switch r.Every {
	case "day":
		d++
	case "week":
		d += 7 - (int(t.Weekday())+6)%7
	case "month":
		m, d = m+1, 1
	case "quarter":
		m, d = m+3-(m-1)%3, 1
	default:
		return 0
	}
	return exchange.MicrosOf(time.Date(y, m, d, 0, 0, 0, 0, time.UTC))
}

// Change changes the settings of a basket with weights. Nil fields stay unchanged. The basket's symbols are those of the
// latest Symbols and the latest Weights.
type Change struct {
	Symbols  []string                   `json:"symbols,omitzero"`
	Weights  map[string]decimal.Decimal `json:"weights,omitzero"` // by symbol
	Drift    *decimal.Decimal           `json:"drift,omitempty"`
	Every    *string                    `json:"every,omitempty"` // empty or "never": never
	Add      *decimal.Decimal           `json:"add,omitempty"`
	MaxDelay *strategy.Duration         `json:"max_delay,omitempty"`
}

// Validate returns an error if the change is invalid for every basket.
func (c *Change) Validate() error {
	if len(c.Symbols) > MaxSymbols {
		return fmt.Errorf("%d symbols: want at most %d", len(c.Symbols), MaxSymbols)
	}
	for _, symbol := range c.Symbols {
		if !exchange.ValidSymbolName(symbol) {
			return fmt.Errorf("symbol %.60q: want a name such as BTC or BTCUSDT", symbol)
		}
	}
	if err := CheckWeights(c.Weights); err != nil {
		return err
	}
	if total := sum(c.Weights); total.GreaterThan(one) && c.HasPerpetuals() {
		return fmt.Errorf("the absolute weights add up to %s %%: want at most 100 %%", total.Shift(2))
	} else if total.GreaterThan(one) {
		return fmt.Errorf("the weights add up to %s %%: want at most 100 %%", total.Shift(2))
	}
	r := c.rule(Rule{})
	r.Every = cmp.Or(r.Every, "day") // the basket may have one
	return r.Validate()
}

// rule returns a rule after the change.
func (c *Change) rule(r Rule) Rule {
	put(&r.Drift, c.Drift)
	put(&r.Add, c.Add)
	put(&r.MaxDelay, c.MaxDelay)
	if put(&r.Every, c.Every); r.Every == "never" {
		r.Every = ""
	}
	return r
}

func put[T any](to, value *T) {
	if value != nil {
		*to = *value
	}
}

// With returns a copy of s with other settings, or an error that names an invalid one. s is nil for a new basket. The caller
// sets Budget, BuyTimeout and Hold, and then calls Start.
func (s *State) With(c Change) (*State, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	next := s.clone()
	before := next.Every
	if next.Rule = c.rule(next.Rule); next.Every != before {
		next.Due = 0
	}
	for _, symbol := range slices.AppendSeq(slices.Clone(c.Symbols), maps.Keys(c.Weights)) {
		if next.Members[symbol] == nil {
			next.Members[symbol] = &Member{Status: strategy.On}
		}
	}
	for symbol, m := range next.Members {
		if c.Symbols != nil {
			m.Listed = slices.Contains(c.Symbols, symbol)
		}
		if c.Weights != nil {
			_, m.Weighted = c.Weights[symbol]
		}
	}
	switch n := len(next.Symbols()); {
	case n == 0:
		return nil, errors.New("the basket has no symbol: name them with --weights or --symbols")
	case n > MaxSymbols:
		return nil, fmt.Errorf("%d symbols: want at most %d", n, MaxSymbols)
	}
	return next, cmp.Or(next.checkPerpetuals(), next.Validate())
}

// CheckWeights returns an error unless each weight is a fraction of a symbol. Only a perpetual's may be negative. It does not
// check their sum.
func CheckWeights(weights map[string]decimal.Decimal) error {
	if len(weights) > MaxSymbols {
		return fmt.Errorf("%d weights: want at most %d", len(weights), MaxSymbols)
	}
	for _, symbol := range slices.Sorted(maps.Keys(weights)) {
		if !exchange.ValidSymbolName(symbol) {
			return fmt.Errorf("symbol %.60q: want a name such as BTC or BTCUSDT", symbol)
		}
		w := weights[symbol]
		if err := exchange.CheckAmount("weight of "+symbol, w); err != nil {
			return err
		}
		if w.IsNegative() && !exchange.IsPerpetual(symbol) {
			return fmt.Errorf("weight %s of %s: want 0 to 1, since only a portfolio of perpetuals can go short", w, symbol)
		}
		if w.LessThan(one.Neg()) {
			return fmt.Errorf("weight %s of %s: want at least -1 (-100 %%)", w, symbol)
		}
		if w.GreaterThan(one) {
			return fmt.Errorf("weight %s of %s: want a fraction from 0 to 1, such as 0.6 (60 %%)", w, symbol)
		}
	}
	return nil
}

// sum adds up absolute values.
func sum(weights map[string]decimal.Decimal) (total decimal.Decimal) {
	for _, w := range weights {
		total = total.Add(w.Abs())
	}
	return total
}

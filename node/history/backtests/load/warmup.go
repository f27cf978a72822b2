package load

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/storage"
	"hedgehog/strategy"
	"hedgehog/strategy/candle"
)

// WarmUpError is returned if the prices end before a strategy can decide.
type WarmUpError struct {
	Symbol, Strategy string
	Series           strategy.Series
	First            exchange.Micros // of the prices
}

func (e *WarmUpError) Error() string {
	before := e.First - exchange.Minutes(e.Series.Count*e.Series.Minutes)
	return fmt.Sprintf("%s needs %s before its first decision, and the prices of %s end earlier: choose a longer period, or "+
		"get earlier candles with hedgehog data download %s --timeframe %s --from %s", e.Strategy, describeSeries(e.Series), e.Symbol,
		e.Series.SymbolBeside(e.Symbol), strategy.TimeframeName(exchange.BaseMinutes(e.Series.Minutes)),
		before.Time().UTC().Format(time.DateOnly))
}

func describeSeries(s strategy.Series) string {
	text := human.Count(s.Count, "candle") + " of " + strategy.TimeframeName(s.Minutes)
	if s.Symbol != "" {
		text += " in " + s.Symbol
	}
	return text
}

// beginning is when a part has its first price, and until when it then waits.
type beginning struct {
	first exchange.Micros
	wait  candle.Wait
}

// skipWarmUp lets each part begin when its strategy can decide, so that all figures cover the same time. The prices before that
// become its history. Parts whose prices begin together keep a common start. configs has the configuration of each part.
func (s *Setup) skipWarmUp(ctx context.Context, db *storage.DB, configs []backtest.Config) error {
	if s.repeatsLive() || !slices.ContainsFunc(s.Parts, func(p Part) bool { return len(p.series) > 0 }) {
		return nil
	}
	all := make([]beginning, len(s.Parts))
	earliest, tolerance := exchange.Micros(0), exchange.Hour
	var late []error
	for i := range s.Parts {
		var err error
		all[i], err = s.beginningOf(ctx, db, &s.Parts[i], configs[i])
		if _, isLate := errors.AsType[*WarmUpError](err); isLate && s.Basket != nil { // the result warns of a member that is too new
			late = append(late, err)
		} else if err != nil {
			return err
		}
		if first := all[i].first; first > 0 && (earliest == 0 || first < earliest) {
			earliest = first
		}
		tolerance = max(tolerance, exchange.Minutes(configs[i].CandleMinutes))
	}
	if len(late) == len(s.Parts) {
		return late[0]
	}
	isTogether := func(i int) bool { return max(all[i].first, s.Parts[i].From) < earliest+tolerance }
	for i, b := range all {
		if isTogether(i) && b.wait.Until > s.WarmUp.Until {
			s.WarmUp = b.wait
		}
	}
	for i := range s.Parts {
		p, start := &s.Parts[i], s.WarmUp.Until
		if !isTogether(i) && !s.Ranks() {
			start = max(start, all[i].wait.Until)
		}
		if start > all[i].first && (p.To == 0 || start < p.To) {
			p.Source.From, p.From = start, max(p.From, start)
			configs[i].From = p.From
		}
	}
	return nil
}

// beginningOf returns when a part's strategy can decide, also with the settings that a search tries.
func (s *Setup) beginningOf(ctx context.Context, db *storage.DB, p *Part, c backtest.Config) (b beginning, _ error) {
	if db != nil {
		c.Candles = s.OtherCandles(db)
	}
	for source := p.Source; ; source.From = b.wait.Until {
		first, found := source.firstTrade(ctx, db)
		switch {
		case !found && b.first == 0: // the run reports why
			return b, nil
		case !found:
			return beginning{}, &WarmUpError{Symbol: p.Symbol.Name, Strategy: p.Settings.Strategy, Series: b.wait.Series, First: b.first}
		case b.first == 0:
			b.first = first.Time
		}
		c.History = source.history(ctx, db)
		wait, err := c.WarmUp(ctx, p.series, first)
		if err != nil || wait.Until == 0 {
			return b, err
		}
		b.wait = wait
	}
}

// firstTrade returns the first trade of the period, if it has one that can be read.
func (s Source) firstTrade(ctx context.Context, db *storage.DB) (first exchange.Trade, found bool) {
	for trades, err := range s.Trades(ctx, db, func(float64) {}) {
		if err != nil {
			break
		}
		if len(trades) > 0 {
			return trades[0], true
		}
	}
	return first, false
}

// WarmUpNote says when the figures begin if that is after a warm-up, and is empty otherwise.
func (s *Setup) WarmUpNote() string {
	if s.WarmUp.Until == 0 {
		return ""
	}
	return fmt.Sprintf("The figures begin at %s UTC, after a warm-up of %s.",
		s.WarmUp.Until.Time().UTC().Format("2006-01-02 15:04"), describeSeries(s.WarmUp.Series))
}

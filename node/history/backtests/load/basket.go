package load

import (
	"cmp"
	"context"
	"slices"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/strategy/basket"
)

// members chooses the members of each day. It returns the basket without its budget, and a market for each member that has
// traded in the period, with its trades and its time as a member.
func (r *Request) members(ctx context.Context, db *storage.DB) (*backtest.Basket, []Market, error) {
	candidates, err := r.candidates(ctx, db)
	if err != nil {
		return nil, nil, err
	}
	end := func(c backtest.Candidate) exchange.Micros { return c.Days[len(c.Days)-1].StartTime + r.Basket.Length() }
	last := r.From + 1 // a period without an end lasts as long as the candles
	for _, c := range candidates {
		last = max(last, end(c))
	}
	selection, err := backtest.Select(ctx, r.Basket.Rule, candidates, r.From, cmp.Or(r.To, last))
	if err != nil {
		return nil, nil, err
	}
	var markets []Market
	for _, c := range candidates {
		changes := selection.Changes(c.Symbol.Name)
		if len(changes) == 0 || end(c) <= r.From {
			continue
		}
		m := Market{Source: Source{Symbol: c.Symbol.Name, From: r.From, To: r.To}, From: max(changes[0], r.From), To: changes[len(changes)-1]}
		if r.To > 0 {
			m.To = min(m.To, r.To)
		}
		if err := r.excludeGenerated(ctx, db, &m.Source); err != nil {
			return nil, nil, err
		}
		if err := m.Source.chooseFinest(ctx, db, m.From, min(m.To, end(c)), !r.Candles && !m.Source.OnlyCandles); err != nil {
			return nil, nil, err
		}
		markets = append(markets, m)
	}
	if len(markets) == 0 {
		return nil, nil, &NoMembersError{Quote: r.Basket.Quote, Candidates: len(candidates)}
	}
	return &backtest.Basket{Selection: selection, Hold: r.Basket.Hold}, markets, nil
}

// candidates returns the spot symbols of the quote asset that have daily candles in or before the period. One without rules, as
// most delisted ones are, has only its name and, if the name shows them, its assets.
func (r *Request) candidates(ctx context.Context, db *storage.DB) ([]backtest.Candidate, error) {
	names, err := db.Market.HistorySymbols(ctx)
	if err != nil {
		return nil, err
	}
	rule := r.Basket.Rule
	since := rule.Day(r.From) - 2*basket.Candles*rule.Length() // more than needed, for symbols that were suspended then
	var all []backtest.Candidate
	for _, name := range slices.DeleteFunc(names, exchange.IsPerpetual) {
		rules, from, err := r.knownRules(ctx, db, name)
		if err != nil {
			return nil, err
		}
		if from == Guessed {
			rules.Name = name
			if rules.BaseAsset, rules.QuoteAsset, err = (Source{Symbol: name}).assets(ctx, db); err != nil {
				return nil, err
			}
		}
		if !rule.Covers(&rules) {
			continue
		}
		source := Source{Symbol: name, To: r.To}
		if err := r.excludeGenerated(ctx, db, &source); err != nil {
			return nil, err
		}
		candidate := backtest.Candidate{Symbol: rules}
		err = db.Market.CandleBatches(ctx, name, rule.Minutes, since, source.To, func(days []exchange.UnitCandle) error {
			candidate.Days = append(candidate.Days, days...)
			return nil
		})
		if err != nil {
			return nil, err
		}
		if len(candidate.Days) > 0 {
			all = append(all, candidate)
		}
	}
	return all, nil
}

// chooseFinest selects the stored trades if they are allowed and reach from the first to the last day of [from, to), or
// else the shortest candles that do. Daily candles are the last choice.
func (s *Source) chooseFinest(ctx context.Context, db *storage.DB, from, to exchange.Micros, trades bool) error {
	const day = 24 * 60
	covers := func(first, last exchange.Micros) bool {
		return first > 0 && exchange.CandleStart(first, day) <= from && last >= exchange.CandleStart(to-1, day)
	}
	if first, last, err := db.Market.TradePeriod(ctx, s.Symbol); err != nil {
		return err
	} else if trades && covers(first, last) {
		return s.chooseStored(ctx, db, false)
	}
	listed, err := candleTime(ctx, db, s.Symbol, day, period{from, to})
	if err != nil {
		return err
	}
	for _, s.Minutes = range exchange.StoredMinutes {
		first, last, _, err := db.Market.CandlePeriod(ctx, s.Symbol, s.Minutes)
		if err != nil {
			return err
		}
		if !covers(first, last) {
			continue
		}
		// The downloads of two backtests can leave months between them.
		if stored, err := candleTime(ctx, db, s.Symbol, s.Minutes, period{from, to}); err != nil || 10*(stored+2*exchange.Day) >= 9*listed {
			return err
		}
	}
	return nil
}

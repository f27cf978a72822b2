package load

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/human/phrase"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/strategy"
)

// live returns what compare.Run needs to repeat the live trading of the config's book in the period. The config must have
// all parameters, and gets the own coins with which the positions begin. progress is that of Trades.
func (s Source) live(ctx context.Context, db *storage.DB, config *backtest.Config,
	progress func(done float64)) ([]*strategy.Position, backtest.Trades, error) {
	positions, err := s.positions(ctx, db, config.Settings.Book)
	if err != nil {
		return nil, nil, err
	}
	if len(positions) == 0 {
		return nil, nil, fmt.Errorf("there is "+phrase.NothingToCompare+": "+
			"no position of the strategy %s of %s has started in this period while no other was open", config.Settings.Book, s.Symbol)
	}
	start := positions[0].Start
	for _, h := range Handovers(positions) {
		if h.Time > start {
			return nil, nil, fmt.Errorf("the strategy %s of %s got own coins at %s, and a backtest gets them only at its start: "+
				"compare with --from or --to at that time", config.Settings.Book, s.Symbol, h.Time.Time().UTC().Format(time.RFC3339))
		}
		config.Own = &h.OwnCoins
	}
	if config.Own != nil { // they protect the position from the first trade on, so the candles come from the history
		s.From = start
		config.History = s.history(ctx, db)
		return positions, s.storedTrades(ctx, db, progress), nil
	}
	trades, err := s.tradesSince(ctx, db, *config, start, progress)
	return positions, trades, err
}

// positions returns the positions of a book in the period. It leaves out those before the first
// position that started while no other was open.
func (s Source) positions(ctx context.Context, db *storage.DB, book string) ([]*strategy.Position, error) {
	var all []*strategy.Position
	for p, err := range db.Replicated.SelectPositions(ctx, s.Symbol, book, s.From) {
		if err != nil {
			return nil, err
		}
		if s.To == 0 || p.Start < s.To {
			all = append(all, p)
		}
	}
	slices.SortFunc(all, func(a, b *strategy.Position) int {
		return cmp.Or(cmp.Compare(a.Start, b.Start), cmp.Compare(a.Number, b.Number))
	})
	for i, first := range all {
		open := slices.ContainsFunc(all[:i], func(p *strategy.Position) bool { return p.End == 0 || p.End > first.Start })
		if !open && first.Start >= s.From {
			return all[i:], nil
		}
	}
	return nil, nil
}

// tradesSince returns the stored trades, beginning a minute before start. If the strategy needs candles, the
// trades begin early enough to build them. Trades that are not stored are then estimated from stored candles.
func (s Source) tradesSince(ctx context.Context, db *storage.DB, config backtest.Config, start exchange.Micros, progress func(float64)) (backtest.Trades, error) {
	s.From = start - exchange.Minute
	window := start // the indicators of a node reach back so far
	shortest := 0   // length in minutes of the shortest candles that the strategy needs
	for _, series := range config.Series() {
		if series.Symbol == "" {
			s.From = min(s.From, exchange.CandleStart(start, series.Minutes)-exchange.Minutes(series.Count*series.Minutes))
			window = min(window, start-exchange.Minutes((strategy.MaxCandles+1)*series.Minutes))
			base := exchange.BaseMinutes(series.Minutes)
			shortest = min(cmp.Or(shortest, base), base)
		}
	}
	first := exchange.Trade{Time: start}
	if err := s.pages(ctx, db, 1, func(page []exchange.Trade) error {
		first = page[0]
		return nil
	}); err != nil || shortest == 0 || first.Time < s.From+exchange.Minutes(shortest) {
		return s.storedTrades(ctx, db, progress), err
	}
	candles, err := db.Market.Candles(ctx, s.Symbol, shortest, market.CandleRange{From: s.From, To: first.Time})
	if err != nil {
		return nil, err
	}
	if from := s.From.Time().UTC(); len(candles) == 0 || candles[0].StartTime > s.From {
		return nil, fmt.Errorf("the strategy needs "+phrase.MinuteCandles+" from %s on, which are not stored: get them with "+
			"hedgehog data download %s --timeframe %s --from %s, with the same --data-dir, or with --node if the node is running",
			shortest, from.Format(time.RFC3339), s.Symbol, strategy.TimeframeName(shortest), window.Time().UTC().Format(time.DateOnly))
	}
	return afterCandles(candles, first, s.storedTrades(ctx, db, progress)), nil
}

// afterCandles returns the trades that are estimated from the candles, and then the real ones, which begin with first.
func afterCandles(candles []exchange.Candle, first exchange.Trade, real backtest.Trades) backtest.Trades {
	var before []exchange.Trade
	for i := range candles {
		before = backtest.AppendCandle(before, 0, &candles[i])
	}
	before = slices.DeleteFunc(before, func(t exchange.Trade) bool { return t.Time >= first.Time })
	shift := max(int64(len(before))+1-first.ID, 0) // ids must be positive
	for i := range before {
		before[i].ID = first.ID + shift - int64(len(before)-i)
	}
	return func(yield func([]exchange.Trade, error) bool) {
		if !yield(before, nil) {
			return
		}
		for trades, err := range real {
			for i := range trades {
				trades[i].ID += shift
			}
			if !yield(trades, err) {
				return
			}
		}
	}
}

package load

import (
	"context"
	"errors"
	"slices"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/storage"
)

// history returns what the files or the database have before the trades of the source. It is nil if there can be nothing.
func (s Source) history(ctx context.Context, db *storage.DB) backtest.History {
	if len(s.Files) > 0 && s.From == 0 {
		return nil
	}
	return func(minutes int, from, to exchange.Micros) backtest.Trades {
		before := s
		before.From, before.To = from, to
		if len(s.Files) > 0 {
			if s.Minutes > 0 && minutes%s.Minutes != 0 { // the candles would be invented
				return backtest.Memory(nil)
			}
			before.allowHoles = true
			return before.fileTrades(ctx, func(float64) {})
		}
		return func(yield func([]exchange.Trade, error) bool) {
			h := storedHistory{db: db, minutes: minutes, batch: func(trades []exchange.Trade) error {
				if len(trades) > 0 && !yield(trades, nil) {
					return errStopped
				}
				return nil
			}}
			sources, err := before.historySources(ctx, db, minutes)
			if err == nil {
				err = h.read(ctx, sources, from, to)
			}
			if err != nil && !errors.Is(err, errStopped) {
				yield(nil, err)
			}
		}
	}
}

// errStopped ends the reading of the history. Unlike errEnough, pages returns it.
var errStopped = errors.New("stopped")

// historySources returns the stored series from which candles of a length can be built in the source's period, the best
// first. The source's own candles come first, so that a later start sees what an earlier one has built. Trades come last,
// since they take longest to read.
func (s Source) historySources(ctx context.Context, db *storage.DB, minutes int) (stored []Source, _ error) {
	var all []Source
	if s.Minutes > 0 && minutes%s.Minutes == 0 {
		all = append(all, Source{Minutes: s.Minutes})
	}
	for _, length := range slices.Backward(exchange.StoredMinutes[:]) {
		if minutes%length == 0 && length != s.Minutes {
			all = append(all, Source{Minutes: length})
		}
	}
	if !s.OnlyCandles {
		all = append(all, Source{Aggregate: s.Aggregate}, Source{Aggregate: !s.Aggregate})
	}
	for _, one := range all {
		one.Symbol, one.From, one.To = s.Symbol, s.From, s.To
		found, err := one.hasTrades(ctx, db)
		if err != nil {
			return nil, err
		}
		if found {
			stored = append(stored, one)
		}
	}
	return stored, nil
}

// storedHistory reads the trades for the candles of one length from several series of the database.
type storedHistory struct {
	db      *storage.DB
	minutes int
	batch   func([]exchange.Trade) error
}

// read passes on the trades of the first source in [from, to). The other sources fill in what it lacks at the beginning, at
// the end, and wherever it has nothing for the length of a candle.
func (h storedHistory) read(ctx context.Context, sources []Source, from, to exchange.Micros) error {
	if len(sources) == 0 || from >= to {
		return nil
	}
	s, others := sources[0], sources[1:]
	if s.From, s.To = from, to; s.Minutes > 0 {
		s.To = exchange.CandleStart(to, s.Minutes) // a candle that closes later would tell the future
	}
	if s.To <= from {
		return h.read(ctx, others, from, to)
	}
	unit, covered := max(s.Minutes, 1), from
	err := s.pages(ctx, h.db, 0, func(page []exchange.Trade) error {
		passed := 0
		for i := 0; i < len(page) && len(others) > 0; i++ {
			if page[i].Time < covered {
				continue
			}
			start := exchange.CandleStart(page[i].Time, unit)
			if covered == from || start-covered >= exchange.Minutes(h.minutes) {
				if err := h.batch(page[passed:i]); err != nil {
					return err
				}
				if err := h.read(ctx, others, covered, start); err != nil {
					return err
				}
				passed = i
			}
			covered = start + exchange.Minutes(unit)
		}
		return h.batch(page[passed:])
	})
	if err != nil {
		return err
	}
	return h.read(ctx, others, covered, to)
}

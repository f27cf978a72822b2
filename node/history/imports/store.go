package imports

import (
	"context"
	"errors"
	"fmt"

	"hedgehog/data/dump"
	"hedgehog/data/history"
	"hedgehog/exchange"
	"hedgehog/storage/market"
)

// Store implements history.ImportStore and history.TradeStore with the database.
type Store struct {
	*market.DB
	// Room is Config.Room. Without room, no rows are stored. Nil: there is always room.
	Room func() int64
	// AggregateTrades reports whether the node records aggregate trades. A perpetual's single trades are then refused.
	AggregateTrades bool
	// Replacer is nil if the rows are from the node's own exchange.
	Replacer *Replacer
}

// checkRoom returns ErrBusy if the disk has only its reserve left.
func (s Store) checkRoom() error {
	if s.Room != nil && s.Room() <= 0 {
		return fmt.Errorf("%w: the disk of the data directory is nearly full, and the rest is reserved for trading: free up space", ErrBusy)
	}
	return nil
}

// PutTrades stores trades and returns how many are new.
func (s Store) PutTrades(ctx context.Context, symbol string, trades []exchange.Trade) (int64, error) {
	if err := s.checkRoom(); err != nil {
		return 0, err
	}
	if s.AggregateTrades && exchange.IsPerpetual(symbol) {
		return 0, fmt.Errorf("%w: this data directory records the aggregate trades of its exchange, and single trades have other ids: use aggTrades files, or another --data-dir", ErrInvalid)
	}
	if len(trades) > 0 {
		if err := s.Replacer.prepare(ctx, rowKind{symbol, true}, trades[len(trades)-1].Time+1); err != nil {
			return 0, err
		}
	}
	n, err := s.DB.PutTrades(ctx, symbol, trades)
	return n, contradiction(err)
}

// PutAggTrades stores aggregate trades and returns how many are new.
func (s Store) PutAggTrades(ctx context.Context, symbol string, trades []exchange.AggTrade) (int64, error) {
	if err := s.checkRoom(); err != nil {
		return 0, err
	}
	if len(trades) > 0 {
		if err := s.Replacer.prepare(ctx, rowKind{symbol, true}, trades[len(trades)-1].Time+1); err != nil {
			return 0, err
		}
	}
	n, err := s.DB.PutAggTrades(ctx, symbol, trades)
	return n, contradiction(err)
}

// PutCandles stores candles and returns how many are new.
func (s Store) PutCandles(ctx context.Context, candles []exchange.Candle) (int64, error) {
	if err := s.checkRoom(); err != nil {
		return 0, err
	}
	ends := make(map[string]exchange.Micros)
	for i := range candles {
		c := &candles[i]
		ends[c.Symbol] = max(ends[c.Symbol], c.StartTime+exchange.Minutes(c.Minutes))
	}
	for symbol, end := range ends {
		if err := s.Replacer.prepare(ctx, rowKind{symbol: symbol}, end); err != nil {
			return 0, err
		}
	}
	return s.DB.PutCandles(ctx, candles)
}

// PutFundingRates stores funding rates and returns how many are new.
func (s Store) PutFundingRates(ctx context.Context, symbol string, rates []exchange.FundingRate) (int64, error) {
	if err := s.Replacer.prepare(ctx, rowKind{symbol: symbol}, 0); err != nil {
		return 0, err
	}
	return s.DB.PutFundingRates(ctx, symbol, rates)
}

// PutImported records a dump.
func (s Store) PutImported(ctx context.Context, d history.ImportedDump) error {
	return s.DB.PutImported(ctx, market.ImportedDump{Name: d.File, Sum: d.Sum, Symbol: d.Symbol,
		Kind: storedKind(d.Kind), Minutes: d.Minutes, FirstTime: d.FirstTime, IDs: d.IDs})
}

// storedKind returns the database's name of a kind of dump.
func storedKind(kind dump.Kind) string {
	switch kind {
	case dump.AggTrades:
		return market.KindAggTrades
	case dump.Klines:
		return market.KindCandles
	default:
		return market.KindTrades
	}
}

// contradiction wraps market.ErrContradiction in the error that the importer checks for.
func contradiction(err error) error {
	if errors.Is(err, market.ErrContradiction) {
		return fmt.Errorf("%w: %w", history.ErrContradiction, err)
	}
	return err
}

// Around returns the ids of the trades before and after the time.
func (s Store) Around(ctx context.Context, symbol string, at exchange.Micros) (before, after int64, err error) {
	if before, _, err = s.LastTradeBefore(ctx, symbol, at); err != nil {
		return 0, 0, err
	}
	for {
		after = 0
		err = ignoreStop(s.TradeRuns(ctx, symbol, before+1, func(first, _ int64, _ bool) error {
			after = first
			return errStop
		}))
		if err != nil || after == 0 {
			return before, 0, err
		}
		// The collector may have stored that trade just now, with a time before at.
		again, _, err := s.LastTradeBefore(ctx, symbol, at)
		if err != nil || again == before {
			return before, after, err
		}
		before = again
	}
}

// errStop stops reading early.
var errStop = errors.New("stop")

func ignoreStop(err error) error {
	if errors.Is(err, errStop) {
		return nil
	}
	return err
}

// Gaps returns up to limit gaps between the ids first and last. Damaged trades are gaps too.
func (s Store) Gaps(ctx context.Context, symbol string, first, last int64, limit int) ([]history.Gap, error) {
	var gaps []history.Gap
	next := first // the next expected id
	comes := func(from, to int64) {
		if from > next && len(gaps) < limit {
			gaps = append(gaps, history.Gap{First: next, Last: from - 1})
		}
		next = to + 1
	}
	err := s.TradeRuns(ctx, symbol, first, func(from, to int64, damaged bool) error {
		if from > last || len(gaps) == limit {
			return errStop
		}
		if !damaged {
			comes(from, to)
		}
		return nil
	})
	if next <= last {
		comes(last+1, last+1)
	}
	return gaps, ignoreStop(err)
}

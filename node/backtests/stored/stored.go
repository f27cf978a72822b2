// Package stored reads what a backtest needs from a node's database: trades, or trades that are estimated from candles,
// and what a book has traded live. The commands and the node's workers both use it.
package stored

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/market"
)

// Source selects the stored trades of a symbol in a period.
type Source struct {
	DB       *storage.DB
	Symbol   string
	From, To exchange.Micros // as in market.TradeRange
	// Aggregate selects the aggregate trades.
	Aggregate bool
	// Minutes is the length of the candles that the trades are estimated from, or 0 for real trades.
	Minutes int
}

// errEnough ends the reading of pages.
var errEnough = errors.New("enough trades")

// ChooseTrades selects single trades or, if the period has none, aggregate trades. It reports whether there are any.
func (s *Source) ChooseTrades(ctx context.Context) (found bool, err error) {
	for _, s.Aggregate = range []bool{false, true} {
		err := s.Pages(ctx, 1, func([]exchange.Trade) error {
			found = true
			return nil
		})
		if err != nil || found {
			return found, err
		}
	}
	s.Aggregate = false
	return false, nil
}

// ChooseCandles selects the shortest stored candles in the period. It selects longer candles only if they
// cover more of it, by more than their length. It reports whether there are any.
func (s *Source) ChooseCandles(ctx context.Context) (found bool, err error) {
	var longest exchange.Micros
	for _, length := range exchange.CandleMinutes { // shorter candles first
		first, last, ok, err := s.DB.Market.CandlePeriod(ctx, s.Symbol, length)
		if err != nil {
			return false, err
		}
		if !ok || last < s.From || s.To > 0 && first >= s.To {
			continue
		}
		covered := min(last+minutes(length), cmp.Or(s.To, math.MaxInt64)) - max(first, s.From)
		if !found || covered > longest+minutes(length) {
			s.Minutes, longest, found = length, covered, true
		}
	}
	return found, nil
}

func minutes(n int) exchange.Micros { return exchange.Micros(n) * 60 * 1_000_000 }

// CandleWarning returns the warning that a backtest with candles of a length is inexact.
func CandleWarning(minutes int) string {
	return fmt.Sprintf("The prices are estimated from candles of %d minutes: they pass from the open to the low and high, and then to the close. "+
		"How often they moved up and down is unknown, so orders closer together than the high and low can fill too rarely or in the wrong order. "+
		"A strategy can look much better or worse than it is, so test it on trades too.", minutes)
}

// Pages calls batch with pages of the trades, up to limit trades in all, or all of them for 0. batch must not keep
// the page.
func (s Source) Pages(ctx context.Context, limit int, batch func([]exchange.Trade) error) error {
	chosen := market.TradeRange{From: s.From, To: s.To, Limit: limit}
	switch {
	case s.Minutes > 0:
		return s.candlePages(ctx, cmp.Or(limit, math.MaxInt), batch)
	case s.Aggregate:
		return s.DB.Market.AggTradeBatches(ctx, s.Symbol, chosen, batch)
	default:
		return s.DB.Market.TradeBatches(ctx, s.Symbol, chosen, batch)
	}
}

// candlePages is Pages for trades that are estimated from candles.
func (s Source) candlePages(ctx context.Context, limit int, batch func([]exchange.Trade) error) error {
	var page []exchange.Trade
	id := int64(1)
	err := s.DB.Market.CandleBatches(ctx, s.Symbol, s.Minutes, s.From, s.To, func(candles []exchange.UnitCandle) error {
		page = backtest.AppendCandles(page[:0], id, s.Minutes, candles)
		if page = page[:min(len(page), limit)]; len(page) == 0 { // candles without volume
			return nil
		}
		id += int64(len(page))
		limit -= len(page)
		if err := batch(page); err != nil || limit > 0 {
			return err
		}
		return errEnough
	})
	if errors.Is(err, errEnough) {
		return nil
	}
	return err
}

// Trades returns the trades, without those that are stored after the first was read. Before each batch it calls progress
// with the fraction that has been read.
func (s Source) Trades(ctx context.Context, progress func(done float64)) backtest.Trades {
	return func(yield func([]exchange.Trade, error) bool) {
		first, last, err := s.ids(ctx)
		if err != nil {
			yield(nil, err)
			return
		}
		err = s.Pages(ctx, 0, func(page []exchange.Trade) error {
			for s.Minutes == 0 && len(page) > 0 && page[len(page)-1].ID > last {
				page = page[:len(page)-1]
			}
			if len(page) == 0 {
				return errEnough
			}
			progress(min(float64(page[len(page)-1].ID-first+1)/float64(last-first+1), 1))
			if !yield(page, nil) {
				return errEnough
			}
			return nil
		})
		if err != nil && !errors.Is(err, errEnough) {
			yield(nil, err)
		}
	}
}

// ids returns the first and the last id of the trades. For candles the last one is an estimate.
func (s Source) ids(ctx context.Context) (first, last int64, err error) {
	chosen := market.TradeRange{From: s.From, To: s.To}
	switch {
	case s.Minutes > 0:
		from, to, _, err := s.DB.Market.CandlePeriod(ctx, s.Symbol, s.Minutes)
		if s.To > 0 {
			to = min(to, s.To-1)
		}
		return 1, 4 * int64((to-max(from, s.From))/minutes(s.Minutes)+1), err
	case s.Aggregate:
		return s.DB.Market.AggTradeIDs(ctx, s.Symbol, chosen)
	default:
		return s.DB.Market.TradeIDs(ctx, s.Symbol, chosen)
	}
}

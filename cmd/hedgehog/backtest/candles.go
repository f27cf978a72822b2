package backtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
)

// chooseCandles selects the shortest stored candles in the period. It selects longer candles only if they
// begin earlier by more than their length.
func (src *tradeSource) chooseCandles(ctx context.Context) error {
	for _, length := range exchange.CandleMinutes { // shorter candles first
		first, last, ok, err := src.db.CandlePeriod(ctx, src.symbol, length)
		if err != nil {
			return err
		}
		if !ok || last < src.from || src.to > 0 && first >= src.to {
			continue
		}
		first = max(first, src.from)
		if src.minutes == 0 || first+minutes(length) < src.firstCandle {
			src.minutes, src.firstCandle, src.lastCandle = length, first, last
		}
	}
	if src.minutes == 0 {
		return fmt.Errorf("there are no candles of %s in this period: fetch them with hedgehog data download %[1]s --kind klines --from DATE --to DATE", src.symbol)
	}
	if src.to > 0 {
		src.lastCandle = min(src.lastCandle, src.to-1)
	}
	return nil
}

func minutes(n int) exchange.Micros { return exchange.Micros(n) * 60 * 1_000_000 }

// candleWarning returns the warning that a backtest with candles is inexact.
func (src *tradeSource) candleWarning() string {
	return fmt.Sprintf("The prices are estimated from candles of %d minutes: they pass from the open to the low and high, and then to the close. "+
		"How often they moved up and down is unknown, so orders closer together than the high and low can fill too rarely or in the wrong order. "+
		"A strategy can look much better or worse than it is, so test it on trades too.", src.minutes)
}

// eachCandlePage is eachPage for trades that are estimated from candles.
func (src *tradeSource) eachCandlePage(ctx context.Context, limit int, batch func([]exchange.Trade) error) error {
	enough := errors.New("enough trades")
	limit = cmp.Or(limit, math.MaxInt)
	var page []exchange.Trade
	id := int64(1)
	err := src.db.CandleBatches(ctx, src.symbol, src.minutes, src.firstCandle, src.lastCandle+1, func(candles []exchange.UnitCandle) error {
		page = backtest.AppendCandles(page[:0], id, src.minutes, candles)
		page = page[:min(len(page), limit)]
		id += int64(len(page))
		limit -= len(page)
		if err := batch(page); err != nil || limit > 0 {
			return err
		}
		return enough
	})
	if errors.Is(err, enough) {
		return nil
	}
	return err
}

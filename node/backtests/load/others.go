package load

import (
	"cmp"
	"context"
	"slices"

	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/strategy"
)

// candlesAhead is the number of candles of another symbol that are read before they are needed.
const candlesAhead = 2000

// OtherCandles returns a function for backtest.Config.Candles. It has the results of market.DB.ClosedCandles, but reads
// ahead, since a backtest asks again after each candle. It is for one backtest.
func OtherCandles(db *storage.DB) func(context.Context, strategy.Series, exchange.Micros) ([]exchange.Candle, error) {
	type window struct {
		market.CandleRange
		candles []exchange.Candle
	}
	windows := make(map[strategy.Series]window)
	return func(ctx context.Context, s strategy.Series, before exchange.Micros) (_ []exchange.Candle, err error) {
		to := exchange.CandleStart(before, s.Minutes)
		from := to - exchange.Minutes(s.Count*s.Minutes)
		w := windows[s]
		if from < w.From || to > w.To {
			w.From, w.To = from, to+exchange.Minutes(candlesAhead*s.Minutes)
			if w.candles, err = db.Market.Candles(ctx, s.Symbol, s.Minutes, w.CandleRange); err != nil {
				return nil, err
			}
			windows[s] = w
		}
		i, _ := slices.BinarySearchFunc(w.candles, from, func(c exchange.Candle, t exchange.Micros) int { return cmp.Compare(c.StartTime, t) })
		if end := i + s.Count; end <= len(w.candles) && w.candles[end-1].StartTime < to {
			return w.candles[i:end], nil
		}
		return db.Market.ClosedCandles(ctx, s, before) // some are missing
	}
}

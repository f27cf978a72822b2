package load

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/storage"
	"hedgehog/strategy"
)

// maxKeptCandles limits the candles of other symbols that are kept for the next task that asks for them.
const maxKeptCandles = 100_000

// OtherCandles returns a function for backtest.Config.Candles, which is safe for concurrent use. It builds the candles that are
// not stored from shorter ones.
func (o *Options) OtherCandles(db *storage.DB) func(context.Context, strategy.Series, exchange.Micros) ([]exchange.Candle, error) {
	var mu sync.Mutex
	kept, count := make(map[candleRange][]exchange.Candle), 0
	return func(ctx context.Context, s strategy.Series, before exchange.Micros) ([]exchange.Candle, error) {
		to := exchange.CandleStart(before, s.Minutes)
		wanted := candleRange{s.Symbol, s.Minutes, to - exchange.Minutes(s.Count*s.Minutes), to}
		mu.Lock()
		defer mu.Unlock()
		if candles, ok := kept[wanted]; ok {
			return candles, nil
		}
		candles, err := o.readOther(ctx, db, wanted)
		if err != nil {
			return nil, err
		}
		if count += len(candles); count > maxKeptCandles {
			clear(kept)
			count = len(candles)
		}
		kept[wanted] = candles
		return candles, nil
	}
}

// candleRange selects the candles of a symbol and a length that start in [from, to).
type candleRange struct {
	symbol   string
	minutes  int
	from, to exchange.Micros
}

// readOther reads a range without the generated candles that follow imports. It also finds BTCUSDT as BTC-USDT, and the reverse.
func (o *Options) readOther(ctx context.Context, db *storage.DB, r candleRange) ([]exchange.Candle, error) {
	stored, err := db.Market.HistorySymbols(ctx)
	if err != nil {
		return nil, err
	}
	if found, err := human.FindSymbol(r.symbol, func(name string) bool { return slices.Contains(stored, name) }); err == nil {
		r.symbol = found
	}
	until, err := db.ImportedUntil(ctx, r.symbol)
	if err != nil {
		return nil, err
	}
	if until > 0 && !o.repeatsLive() {
		r.to = min(r.to, exchange.CandleStart(until, r.minutes))
	}
	return r.read(ctx, db)
}

// read builds the candles from the longest stored ones that divide them. Shorter ones fill in what these lack.
func (r candleRange) read(ctx context.Context, db *storage.DB) (all []exchange.Candle, _ error) {
	length := exchange.Minutes(r.minutes)
	for _, minutes := range slices.Backward(exchange.StoredMinutes[:]) {
		first, last, ok, err := db.Market.CandlePeriod(ctx, r.symbol, minutes)
		if err != nil {
			return nil, err
		}
		if !ok || r.minutes%minutes != 0 {
			continue
		}
		stored := r // without the candles in which the stored ones begin or end
		stored.from = max(r.from, exchange.CandleStart(first+length-1, r.minutes))
		stored.to = min(r.to, exchange.CandleStart(last+exchange.Minutes(minutes), r.minutes))
		for _, hole := range stored.without(all) {
			if all, err = hole.appendMerged(ctx, db, all, minutes); err != nil {
				return nil, err
			}
		}
		slices.SortFunc(all, func(a, b exchange.Candle) int { return cmp.Compare(a.StartTime, b.StartTime) })
	}
	return all, nil
}

// without returns the parts of the range that sorted candles do not cover.
func (r candleRange) without(candles []exchange.Candle) (holes []candleRange) {
	for i := range candles {
		if to := min(candles[i].StartTime, r.to); r.from < to {
			holes = append(holes, candleRange{r.symbol, r.minutes, r.from, to})
		}
		r.from = max(r.from, candles[i].StartTime+exchange.Minutes(r.minutes))
	}
	if r.from < r.to {
		holes = append(holes, r)
	}
	return holes
}

// appendMerged appends the candles that can be built from the stored ones of a length.
func (r candleRange) appendMerged(ctx context.Context, db *storage.DB, all []exchange.Candle, minutes int) ([]exchange.Candle, error) {
	var parts []exchange.Candle // of one candle
	err := db.Market.CandleBatches(ctx, r.symbol, minutes, r.from, r.to, func(batch []exchange.UnitCandle) error {
		all = slices.Grow(all, len(batch)*minutes/r.minutes)
		for i := range batch {
			c := batch[i].Candle(r.symbol, minutes)
			switch {
			case minutes == r.minutes:
				all = append(all, c)
			case len(parts) > 0 && parts[0].StartTime < exchange.CandleStart(c.StartTime, r.minutes):
				all = append(all, exchange.MergeCandles(parts, r.minutes, 1)...)
				parts = append(parts[:0], c)
			default:
				parts = append(parts, c)
			}
		}
		return nil
	})
	return append(all, exchange.MergeCandles(parts, r.minutes, 1)...), err
}

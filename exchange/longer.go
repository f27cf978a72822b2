package exchange

import (
	"context"
	"slices"

	"hedgehog/exchange/decimal"
)

// WeekMinutes is the length of a week, whose candle begins on Monday.
const WeekMinutes = 7 * 1440

// BaseMinutes returns the longest of CandleMinutes from which candles of a length can be made.
func BaseMinutes(minutes int) int {
	for _, base := range slices.Backward(CandleMinutes[:]) {
		if minutes%base == 0 {
			return base
		}
	}
	return 1
}

// MergeCandles returns the last limit candles of a length that shorter ones make, without gaps. Both are oldest first.
func MergeCandles(shorter []Candle, minutes, limit int) []Candle {
	var merged []Candle
	for _, c := range shorter {
		c.Minutes, c.StartTime = minutes, CandleStart(c.StartTime, minutes)
		if len(merged) == 0 || merged[len(merged)-1].StartTime != c.StartTime {
			merged = append(merged, c)
			continue
		}
		switch m := &merged[len(merged)-1]; {
		case c.Volume.IsZero(): // its prices are not those of trades
		case m.Volume.IsZero():
			*m = c
		default:
			m.High, m.Low, m.Close = decimal.Max(m.High, c.High), decimal.Min(m.Low, c.Low), c.Close
			m.Volume, m.Trades = m.Volume.Add(c.Volume), m.Trades+c.Trades
		}
	}
	return withoutGaps(merged, limit)
}

// withoutGaps returns the last limit candles, including those without trades that the exchange has left out.
func withoutGaps(found []Candle, limit int) []Candle {
	candles := []Candle{} // newest first
	for _, candle := range slices.Backward(found) {
		empty := candle.Next()
		length := empty.StartTime - candle.StartTime
		for n := len(candles); n > 0 && n < limit && candles[n-1].StartTime-length > candle.StartTime; n++ {
			empty.StartTime = candles[n-1].StartTime - length
			candles = append(candles, empty)
		}
		if len(candles) < limit {
			candles = append(candles, candle)
		}
	}
	slices.Reverse(candles)
	return candles
}

// CandleSource is the part of Exchange that has candles.
type CandleSource interface {
	Candles(ctx context.Context, symbol string, minutes, limit int) ([]Candle, error)
	CandlesBefore(ctx context.Context, symbol string, minutes int, before Micros) ([]Candle, error)
}

// CandlePageSize is the maximum limit of Exchange.Candles.
const CandlePageSize = 1000

// LatestCandles is Exchange.Candles for any limit, and for any length that BaseMinutes can make. It can take several requests.
func LatestCandles(ctx context.Context, source CandleSource, symbol string, minutes, limit int) ([]Candle, error) {
	base := BaseMinutes(minutes)
	needed := limit * (minutes / base) // the current candle has no more than its share, so the first is whole
	found, err := source.Candles(ctx, symbol, base, min(needed, CandlePageSize))
	for more := len(found) == CandlePageSize; err == nil && more && len(found) < needed; {
		var earlier []Candle
		earlier, err = source.CandlesBefore(ctx, symbol, base, found[0].StartTime)
		found, more = slices.Concat(earlier, found), len(earlier) > 0
	}
	if err != nil {
		return nil, err
	}
	return MergeCandles(found, minutes, limit), nil
}

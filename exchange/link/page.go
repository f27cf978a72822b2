package link

import (
	"fmt"

	"hedgehog/exchange"
)

// CheckPage validates the parameters of a request for a page of a symbol's trades or
// orders.
func CheckPage(symbol string, limit int) error {
	if !exchange.ValidSymbolName(symbol) {
		return fmt.Errorf("%w: %q", exchange.ErrUnknownSymbol, symbol)
	}
	if limit < 1 || limit > 1000 {
		return fmt.Errorf("limit %d: want 1 to 1000", limit)
	}
	return nil
}

// AppendCandle appends a later candle, after candles without trades for the time in between. It returns the last limit
// candles.
func AppendCandle(candles []exchange.Candle, candle exchange.Candle, limit int) []exchange.Candle {
	if n := len(candles); n > 0 {
		// More than limit candles are not needed, however long the gap is.
		next := candles[n-1].Next()
		length := next.StartTime - candles[n-1].StartTime
		next.StartTime = max(next.StartTime, candle.StartTime-exchange.Micros(limit)*length)
		for ; next.StartTime < candle.StartTime; next = next.Next() {
			candles = append(candles, next)
		}
	}
	candles = append(candles, candle)
	return candles[max(0, len(candles)-limit):]
}

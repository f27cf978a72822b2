package trader

import (
	"reflect"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// Indicators depend on all candles that a strategy sees, so these must not depend on when it has started.
func TestStartedLaterSeesTheSameCandles(t *testing.T) {
	wanted := strategy.Series{Minutes: 1, Count: 20}
	early, late := newSeries(wanted), newSeries(wanted)
	var candles []exchange.Candle
	for n := range 1700 {
		start := exchange.Micros(n) * 60_000_000
		price := exchange.Units(100+n*7%31) * 1e8
		trade := exchange.Trade{ID: int64(n), Time: start, Price: price, Quantity: 1e8}
		early.add(&trade)
		p := price.Decimal()
		candles = append(candles, exchange.Candle{Minutes: 1, StartTime: start, Open: p, High: p, Low: p, Close: p, Volume: decimal.New(1, 0)})
		switch {
		case n < 1300:
		case n == 1300:
			if !late.load(candles[n-strategy.MaxCandles:]) {
				t.Fatal("the candles are out of date")
			}
		default:
			late.add(&trade)
		}
		if n >= 1300 && !reflect.DeepEqual(early.view(), late.view()) {
			t.Fatalf("candle %d: %d and %d candles, or different ones", n, len(early.view().Close), len(late.view().Close))
		}
	}
}

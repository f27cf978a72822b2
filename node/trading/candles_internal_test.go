package trading

import (
	"context"
	"reflect"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// risingCandles has a candle for each minute until now. The current one has not reached its close.
type risingCandles struct {
	exchange.CandleSource
	now, sent int
}

func (r *risingCandles) Candles(_ context.Context, _ string, _, limit int) (all []exchange.Candle, _ error) {
	for n := r.now - limit + 1; n <= r.now; n++ {
		all = append(all, exchange.Candle{Minutes: 1, StartTime: exchange.Minutes(n), Close: decimal.NewFromInt(int64(min(n+1, r.now)))})
	}
	r.sent += limit
	return all, nil
}

func TestAnotherSymbolGetsAFullWindowFromFewCandles(t *testing.T) {
	var known []exchange.Candle
	for _, step := range []struct{ now, sent int }{{5000, 1000}, {5001, 10}, {5001, 10}, {5005, 10}, {5100, 1010}} {
		source := &risingCandles{now: step.now}
		got, err := readSeries(t.Context(), source, "ETHUSDT", strategy.Series{Symbol: "BTCUSDT", Minutes: 1, Count: 20}, known)
		if err != nil || source.sent != step.sent {
			t.Fatalf("minute %d: read %d candles, %v; want %d", step.now, source.sent, err, step.sent)
		}
		if want, _ := source.Candles(t.Context(), "", 1, 1000); !reflect.DeepEqual(got, want) {
			t.Fatalf("minute %d: the %d candles are not the exchange's latest 1000", step.now, len(got))
		}
		known = got
	}
}

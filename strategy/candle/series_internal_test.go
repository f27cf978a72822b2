package candle

import (
	"math/rand/v2"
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

func TestLookingAheadDoesNotChangeTheCandles(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	trades, now := make([]exchange.Trade, 30_000), exchange.Day
	for i := range trades { // some candles have no trade
		now += exchange.Micros(random.ExpFloat64() * float64(30*exchange.Second))
		trades[i] = exchange.Trade{ID: int64(i), Time: now, Price: exchange.Units(1 + random.IntN(1000)), Quantity: exchange.Units(1 + random.IntN(9))}
	}
	var plain Set
	looking := Set{upcoming: func() []exchange.Trade { return trades }}
	for _, c := range []*Set{&plain, &looking} {
		c.Reset([]strategy.Series{{Minutes: 1, Count: 1}, {Minutes: 5, Count: 1}})
	}
	for len(trades) > 0 {
		batch := trades[:min(1+random.IntN(80), len(trades))]
		trades = trades[len(batch):]
		for i := range batch {
			plain.Add(&batch[i])
		}
		looking.AddAll(batch[:len(batch)-1])
		looking.Add(&batch[len(batch)-1])
		if random.IntN(2) == 0 {
			looking.lastUpcoming(random.IntN(strategy.BlockLength))
		}
		for i, s := range looking.series {
			if !reflect.DeepEqual(s.view(), plain.series[i].view()) || len(s.close) > s.keep+strategy.BlockLength {
				t.Fatalf("after trade %d, the %d candles of %d minutes are wrong or too many", batch[0].ID, len(s.close), s.Minutes)
			}
		}
	}
}

package series_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/series"
)

// firstMinute is when randomPast begins, in minutes since 1970: Saturday, 1971-11-27 11:00.
const firstMinute = 1_001_460

var nan = math.NaN()

// randomPast returns the candles of a random walk. Prices are whole numbers, so that they are often equal.
func randomPast(seed uint64, minutes int) *strategy.Past {
	return strategy.NewPast(func(length int) (c strategy.Candles) {
		r, price := rand.New(rand.NewPCG(seed, 1)), 1000.0
		for n := range minutes - minutes%length {
			if n%length == 0 {
				c.Open, c.High, c.Low = append(c.Open, price), append(c.High, price), append(c.Low, price)
				c.Close, c.Volume = append(c.Close, 0), append(c.Volume, 0)
			}
			price += float64(r.IntN(7) - 3)
			i := n / length
			c.High[i], c.Low[i], c.Close[i] = max(c.High[i], price), min(c.Low[i], price), price
			c.Volume[i], c.Time = c.Volume[i]+float64(r.IntN(3)), after(n+1)
		}
		return c
	}, 1<<30)
}

// after returns the time some minutes after the start of randomPast.
func after(minutes int) exchange.Micros { return exchange.Minutes(firstMinute + minutes) }

// window returns the closed candles of a length at a time, as a search has them.
func window(past *strategy.Past, length int, now exchange.Micros) strategy.Candles {
	return past.Series(length).Until(exchange.CandleStart(now, length), strategy.Series{Minutes: length})
}

// withoutFuture returns candles as a node has them.
func withoutFuture(c strategy.Candles) strategy.Candles {
	return strategy.Candles{Open: c.Open, High: c.High, Low: c.Low, Close: c.Close, Volume: c.Volume, Time: c.Time}
}

// newBuilder returns a builder with a Series for each length in minutes.
func newBuilder(first int, others ...int) *series.Builder {
	b := series.NewBuilder(strategy.Series{Minutes: first})
	for _, minutes := range others {
		b.Series = append(b.Series, strategy.Series{Minutes: minutes})
	}
	return b
}

// call returns the first result of an indicator with a period.
func call(b *series.Builder, name string, of series.Ref, period int) series.Ref {
	return b.Call(name, series.Numbers{float64(period)}, of)[0]
}

func mustFinish(tb testing.TB, b *series.Builder) *series.Graph {
	tb.Helper()
	g, _, err := b.Finish()
	if err != nil {
		tb.Fatal(err)
	}
	return g
}

// same is == with NaN equal to itself.
func same(a, b float64) bool { return a == b || math.IsNaN(a) && math.IsNaN(b) }

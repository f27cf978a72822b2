package backtest_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
)

// dcaTasks returns 50 symbols that follow independent random walks, on hourly candles. With a stop, a member that has sold waits
// for the next open, so its slot becomes free.
func dcaTasks(tb testing.TB, days int, stop string) (tasks []backtest.Task) {
	for i := range 50 {
		random, price := rand.New(rand.NewPCG(uint64(i), 0)), 100.0
		candles := make([]exchange.UnitCandle, 24*days)
		for hour := range candles {
			c := exchange.UnitCandle{StartTime: walkEpoch + exchange.Minutes(60*hour), Open: exchange.Units(price*100) * 1e6, Volume: 1e12}
			price *= math.Exp(0.006 * random.NormFloat64())
			c.Close = exchange.Units(price*100) * 1e6
			c.Low, c.High = min(c.Open, c.Close)-1e7, max(c.Open, c.Close)+1e7
			candles[hour] = c
		}
		c := backtest.DefaultConfig(mustSymbol(tb, "LTCUSDT"), &dca.Definition)
		c.Symbol.Name, c.CandleMinutes = fmt.Sprintf("S%dUSDT", i), 60
		c.Settings.StopLoss = d(stop)
		tasks = append(tasks, backtest.Task{Config: c, Trades: backtest.Memory(backtest.AppendCandles(nil, 1, 60, candles))})
	}
	return tasks
}

// runInBaskets divides the tasks into baskets of a size, and runs each with a wallet that no loss exhausts.
func runInBaskets(tb testing.TB, tasks []backtest.Task, size, hold int) {
	for members := range slices.Chunk(tasks, size) {
		var names []string
		for i := range members {
			names = append(names, members[i].Config.Symbol.Name)
		}
		b := backtest.GivenBasket(names, "USDT", hold, decimal.NewFromInt(int64(5000*hold)))
		if _, err := backtest.RunBasket(tb.Context(), b, d("10000000"), members); err != nil {
			tb.Fatal(err)
		}
	}
}

func TestTenTimesTheMembersNeedAtMostTwelveTimesTheDecisions(t *testing.T) {
	for _, c := range []struct {
		name         string
		stop         string
		small, large int // slots
	}{
		{"each has a slot", "0.2", 5, 50},
		{"members keep their slots", "0", 2, 20},
		{"members wait for two slots", "0.2", 2, 2},
	} {
		tasks, decisions := dcaTasks(t, 10, c.stop), 0
		for i := range tasks {
			tasks[i].Config.Decided = func(*strategy.Input, []strategy.Indicator, error) { decisions++ }
		}
		runInBaskets(t, tasks, 5, c.small)
		small := decisions / 10
		decisions = 0
		runInBaskets(t, tasks, 50, c.large)
		if small == 0 || decisions > 12*small {
			t.Errorf("%s: %d decisions with 50 members, and on average %d with 5", c.name, decisions, small)
		}
	}
}

// BenchmarkBasket trades the same 50 symbols in ten baskets and in one. Equal times mean that a basket's time is linear in its members.
func BenchmarkBasket(b *testing.B) {
	for _, stop := range []string{"0", "0.2"} {
		tasks := dcaTasks(b, 90, stop)
		for _, c := range []struct{ members, hold int }{{5, 5}, {50, 50}, {5, 2}, {50, 2}, {50, 20}} {
			b.Run(fmt.Sprintf("stop=%s/members=%d/hold=%d", stop, c.members, c.hold), func(b *testing.B) {
				b.ReportAllocs()
				for b.Loop() {
					runInBaskets(b, tasks, c.members, c.hold)
				}
			})
		}
	}
}

package backtest_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
)

// dealStart is the first purchase of a deal.
type dealStart struct {
	symbol string
	time   exchange.Micros
}

// runTurns runs a basket of the tasks in their order, and returns the starts of its deals by time.
func runTurns(t *testing.T, tasks []backtest.Task, hold int) (starts []dealStart) {
	t.Helper()
	tasks = slices.Clone(tasks)
	for i := range tasks {
		name, holds := tasks[i].Config.Symbol.Name, false
		tasks[i].Config.Fill = func(f exchange.Fill) error {
			if f.Side == exchange.Buy && !holds {
				starts = append(starts, dealStart{name, f.Time})
			}
			holds = f.Side == exchange.Buy
			return nil
		}
	}
	runInBaskets(t, tasks, len(tasks), hold)
	slices.SortFunc(starts, func(a, b dealStart) int { return cmp.Or(cmp.Compare(a.time, b.time), cmp.Compare(a.symbol, b.symbol)) })
	return starts
}

func TestEightPairsShareThreeSlotsWhateverTheirOrder(t *testing.T) {
	for _, stop := range []string{"0", "0.2"} {
		tasks := dcaTasks(t, 30, stop)[:8]
		want, deals := runTurns(t, tasks, 3), make(map[string]int)
		for _, s := range want {
			deals[s.symbol]++
		}
		for i := range tasks {
			if name := tasks[i].Config.Symbol.Name; deals[name] == 0 {
				t.Errorf("stop-loss %s: %s has had no deal", stop, name)
			}
		}
		reversed := slices.Clone(tasks)
		slices.Reverse(reversed)
		for _, other := range [][]backtest.Task{reversed, slices.Concat(tasks[5:], tasks[:5])} {
			if got := runTurns(t, other, 3); !slices.Equal(got, want) {
				t.Errorf("stop-loss %s: with %s first, the deals are\n%v, want\n%v", stop, other[0].Config.Symbol.Name, got, want)
			}
		}
	}
}

// risingTask returns dca in a symbol that has a trade in each second of ten minutes. Its price rises by 2 % at each whole minute.
func risingTask(t *testing.T, name string, hasTrade func(second int) bool) backtest.Task {
	var trades []exchange.Trade
	price := exchange.Units(100e8)
	for n := range 600 {
		if n > 0 && n%60 == 0 {
			price = price * 102 / 100 / 1e6 * 1e6
		}
		if hasTrade(n) {
			at := firstDay + exchange.Micros(n)*exchange.Second
			trades = append(trades, exchange.Trade{ID: int64(len(trades) + 1), Time: at, Price: price, Quantity: 1e12})
		}
	}
	c := backtest.DefaultConfig(mustSymbol(t, "LTCUSDT"), &dca.Definition)
	c.Symbol.Name = name + "USDT"
	return backtest.Task{Config: c, Trades: backtest.Memory(trades)}
}

func TestPairThatCannotBuyBlocksNoSlot(t *testing.T) {
	always := func(int) bool { return true }
	paused := risingTask(t, "B", always)
	paused.Config.Settings.Pause, paused.Config.Settings.PauseGiven = strategy.Day, true
	for name, c := range map[string]struct {
		broken backtest.Task
		want   string
	}{
		"it pauses":          {paused, "ABCDACDACD"},
		"it has no trades":   {risingTask(t, "B", func(second int) bool { return second == 0 || second == 599 }), "ACDACDACDA"},
		"it is listed later": {risingTask(t, "B", func(second int) bool { return second == 599 }), "ACDACDACDA"},
		"it is delisted":     {risingTask(t, "B", func(second int) bool { return second < 30 }), "ACDACDACDA"},
	} {
		var got []string
		tasks := []backtest.Task{risingTask(t, "D", always), risingTask(t, "C", always), c.broken, risingTask(t, "A", always)}
		for n, s := range runTurns(t, tasks, 1) {
			got = append(got, s.symbol[:1])
			if waited := s.time - firstDay - exchange.Minutes(n); waited > 12*exchange.Second {
				t.Errorf("%s: deal %d has waited %d seconds for the free slot", name, n, waited/exchange.Second)
			}
		}
		if strings.Join(got, "") != c.want {
			t.Errorf("%s: the deals are those of %v, want %s", name, got, c.want)
		}
	}
}

// BenchmarkOneSlot has the same time for each member if a basket's time is linear in its members.
func BenchmarkOneSlot(b *testing.B) {
	some := dcaTasks(b, 90, "0.05")
	for _, members := range []int{10, 50, 200} {
		var tasks []backtest.Task
		for i := range members {
			tasks = append(tasks, some[i%len(some)])
			tasks[i].Config.Symbol.Name = fmt.Sprintf("S%dUSDT", i)
		}
		b.Run(fmt.Sprint("members=", members), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				runInBaskets(b, tasks, members, 1)
			}
			b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N*members), "µs/member")
		})
	}
}

package backtest

import (
	"bufio"
	"context"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/markcheno/go-talib"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/node/history/backtests/load"
	"hedgehog/storage"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/naive"
	"hedgehog/strategy/builtin/trend"
)

// benchTrades is the number of trades in the benchmarks.
const benchTrades = 1_000_000

// quietTrades repeats the generated days of XRPETH, alternately forwards and backwards, so that
// the price never jumps.
func quietTrades(*testing.B) []exchange.Trade {
	days := exchangetest.Trades(exchangetest.FirstDay, exchangetest.SecondDay)
	first, last := days[0].Time, days[len(days)-1].Time
	all := make([]exchange.Trade, benchTrades)
	for i := range all {
		turn, n := i/len(days), i%len(days)
		all[i] = days[n]
		if turn%2 == 1 {
			all[i] = days[len(days)-1-n]
			all[i].Time = first + last - all[i].Time
		}
		all[i].ID = int64(i) + 1
		all[i].Time += exchange.Micros(turn) * (last - first)
	}
	return all
}

// busyTrades returns trades of XRPETH like those of a busy symbol: thirty per second, most of them at
// or near the previous price.
func busyTrades(*testing.B) []exchange.Trade {
	random := rand.New(rand.NewPCG(1, 2))
	all := make([]exchange.Trade, benchTrades)
	price, at := int64(141_342), commandtest.Noon
	for i := range all {
		if random.Int64N(4) == 0 {
			price += random.Int64N(61) - 30 - (price-141_342)/5000
		}
		at += exchange.Micros(random.Int64N(66) * 1000)
		all[i] = exchange.Trade{ID: int64(i) + 1, Time: at, Price: exchange.Units(price), Quantity: exchange.Units(1+random.Int64N(5000)) * 1e8}
	}
	return all
}

// benchBacktests runs a benchmark with each kind of trades, and settings that keep trading.
func benchBacktests(b *testing.B, run func(b *testing.B, config backtest.Config, trades []exchange.Trade)) {
	rules, err := sim.SymbolFor("XRPETH")
	if err != nil {
		b.Fatal(err)
	}
	config := backtest.DefaultConfig(rules, &naive.Definition)
	config.Settings.Budget = decimal.New(100, 0)
	config.Settings.Params = strategy.Params{"chunks": decimal.New(20, 0), "profit_target": decimal.New(1, -3), "rebuy_interval": decimal.New(5, -3)}
	for _, kind := range []struct {
		name   string
		trades func(*testing.B) []exchange.Trade
	}{{"quiet", quietTrades}, {"busy", busyTrades}} {
		b.Run(kind.name, func(b *testing.B) {
			trades := kind.trades(b)
			b.ReportAllocs()
			run(b, config, trades)
		})
	}
}

// mustTrades returns the trades of XRPETH in the files, or else in the database, as the commands read them.
func mustTrades(b *testing.B, db *storage.DB, files ...string) backtest.Trades {
	setup, err := load.Open(b.Context(), db, load.Request{Symbols: []string{"XRPETH"}, Strategies: []load.Strategy{{Name: "naive"}}, GuessRules: true, Files: files})
	if err != nil {
		b.Fatal(err)
	}
	ready, err := setup.Start(b.Context(), db, load.Hooks{})
	if err != nil {
		b.Fatal(err)
	}
	return ready.Tasks[0].Trades
}

func mustRunBacktest(b *testing.B, config backtest.Config, trades backtest.Trades) (orders int) {
	r, err := backtest.Run(context.Background(), config, trades)
	if err != nil {
		b.Fatal(err)
	}
	if r.Trades != benchTrades || r.Orders < 100 {
		b.Fatalf("%d trades and %d orders", r.Trades, r.Orders)
	}
	return r.Orders
}

// BenchmarkBacktestFromMemory runs on one core.
func BenchmarkBacktestFromMemory(b *testing.B) {
	benchBacktests(b, func(b *testing.B, config backtest.Config, trades []exchange.Trade) {
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		began, orders := time.Now(), 0
		for b.Loop() {
			orders += mustRunBacktest(b, config, backtest.Memory(trades))
		}
		passed := time.Since(began)
		runtime.ReadMemStats(&after)
		b.ReportMetric(float64(b.N)*benchTrades/passed.Seconds(), "trades/s")
		b.ReportMetric(float64(orders)/float64(b.N), "orders/op")
		b.ReportMetric(float64(after.Mallocs-before.Mallocs)/float64(orders), "allocs/order")
	})
}

// BenchmarkBacktestFromDatabase compares the backtest with one that reads the same trades from a
// dump.
func BenchmarkBacktestFromDatabase(b *testing.B) {
	benchBacktests(b, func(b *testing.B, config backtest.Config, trades []exchange.Trade) {
		db := commandtest.MustOpenDatabase(b, commandtest.MustStore(b, trades))
		defer commandtest.MustClose(b, db)
		stored, dump := mustTrades(b, db), mustTrades(b, nil, commandtest.MustDump(b, "XRPETH-trades-2019-10.csv", trades))
		benchRelative(b, "of-dump", runtime.GOMAXPROCS(0), func() { mustRunBacktest(b, config, dump) },
			func() { mustRunBacktest(b, config, stored) })
	})
}

// BenchmarkBacktestFromDump compares the backtest with only finding the lines of the file with a
// bufio.Scanner.
func BenchmarkBacktestFromDump(b *testing.B) {
	benchBacktests(b, func(b *testing.B, config backtest.Config, trades []exchange.Trade) {
		path := commandtest.MustDump(b, "XRPETH-trades-2019-10.csv", trades)
		src := mustTrades(b, nil, path)
		benchRelative(b, "of-lines", 1, func() {
			f, err := os.Open(path)
			if err != nil {
				b.Fatal(err)
			}
			defer f.Close()
			lines := 0
			for scanner := bufio.NewScanner(f); scanner.Scan(); lines++ {
			}
			if lines != benchTrades {
				b.Fatalf("%d lines", lines)
			}
		}, func() { mustRunBacktest(b, config, src) })
	})
}

// BenchmarkBacktestOfAverages compares the backtest of two exponential moving averages, which are
// computed for each closed candle, with only building the candles and computing the averages. The
// metric of-averages should be at least 0.5.
func BenchmarkBacktestOfAverages(b *testing.B) {
	const fast, slow, window = 12, 26, 130
	benchBacktests(b, func(b *testing.B, config backtest.Config, trades []exchange.Trade) {
		if b.Name() != "BenchmarkBacktestOfAverages/quiet" {
			b.Skip("the other trades last only a few hours")
		}
		config.Definition = &trend.Definition
		config.Settings = strategy.DefaultSettings("trend")
		config.Settings.Params = strategy.Params{"minutes": decimal.New(1, 0), "fast": decimal.New(fast, 0), "slow": decimal.New(slow, 0)}
		benchRelative(b, "of-averages", 1, func() {
			var closes []float64
			end, above := trades[0].Time-trades[0].Time%60e6+60e6, 0
			for i := range trades {
				for ; trades[i].Time >= end; end += 60e6 {
					closes = append(closes, float64(trades[i-1].Price)/1e8)
					if from := len(closes) - window; from >= 0 {
						f, s := talib.Ema(closes[from:], fast), talib.Ema(closes[from:], slow)
						if f[window-1] > s[window-1] {
							above++
						}
					}
				}
			}
			if above == 0 {
				b.Fatal("the fast average was never above the slow one")
			}
		}, func() { mustRunBacktest(b, config, backtest.Memory(trades)) })
	})
}

// benchRelative runs bare and run alternately, so that other load affects both, and reports the rate of
// run. The metric unit is the median of the speed of run relative to bare. The metric unit-cpu
// is the same for processor time, with that of run spread over all cores and that of bare over
// bareCores; it is more reliable on a busy machine.
func benchRelative(b *testing.B, unit string, bareCores int, bare, run func()) {
	var took time.Duration
	var ratios, used []float64
	for b.Loop() {
		began, before := time.Now(), processor(b)
		bare()
		between, middle := time.Now(), processor(b)
		run()
		passed, after := time.Since(between), processor(b)
		took += passed
		ratios = append(ratios, between.Sub(began).Seconds()/passed.Seconds())
		used = append(used, (middle-before).Seconds()/(after-middle).Seconds()*float64(runtime.GOMAXPROCS(0)/bareCores))
	}
	slices.Sort(ratios)
	slices.Sort(used)
	b.ReportMetric(float64(b.N)*benchTrades/took.Seconds(), "trades/s")
	b.ReportMetric(ratios[len(ratios)/2], unit)
	b.ReportMetric(used[len(used)/2], unit+"-cpu")
}

// processor returns the processor time that this process has used.
func processor(b *testing.B) time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		b.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

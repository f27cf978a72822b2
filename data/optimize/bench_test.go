package optimize_test

import (
	"errors"
	"math/rand/v2"
	"syscall"
	"testing"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/data/optimize"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/trend"
)

// randomWalk returns n trades, most of which have the same price as the one before, like real trades.
func randomWalk(tb testing.TB, n int) *optimize.Trades {
	tb.Helper()
	trades, rng := optimize.NewTrades(1<<30), rand.New(rand.NewPCG(1, 1))
	price := 50_000
	all := make([]exchange.Trade, n)
	for i := range all {
		if rng.IntN(8) == 0 {
			price += rng.IntN(3) - 1 + (50_000-price)/2000
		}
		all[i] = exchange.Trade{ID: int64(i) + 1, Time: 1e15 + exchange.Micros(i)*1e5, Price: exchange.Units(price) * 1e3, Quantity: 1e10}
	}
	if err := trades.Add(all); err != nil {
		tb.Fatal(err)
	}
	return trades
}

// cpuTime returns the CPU time that this process has used.
func cpuTime(tb testing.TB) time.Duration {
	tb.Helper()
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		tb.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// BenchmarkJobs runs the same study with one job and with two. of_linear is the speedup with two jobs,
// divided by 2. It should be at least 0.95 on two idle cores. On a busy machine, use of_linear_cpu instead:
// the CPU time of the study with one job divided by that with two. It is less than 1 if the jobs slow each
// other down.
func BenchmarkJobs(b *testing.B) {
	const n = 1_000_000
	trades := randomWalk(b, n)
	c := config(b, "profit_target=0.0005:0.01:20")
	study := func(jobs int) (passed, used time.Duration) {
		c.Jobs = jobs
		s := mustStudy(b, c, trades, &memoryStore{})
		began, before := time.Now(), cpuTime(b)
		if _, err := s.Run(b.Context()); err != nil {
			b.Fatal(err)
		}
		return time.Since(began), cpuTime(b) - before
	}
	b.ReportAllocs()
	var one, oneUsed, two, twoUsed time.Duration
	for b.Loop() {
		passed, used := study(1)
		one, oneUsed = one+passed, oneUsed+used
		passed, used = study(2)
		two, twoUsed = two+passed, twoUsed+used
	}
	b.ReportMetric(float64(one)/float64(two)/2, "of_linear")
	b.ReportMetric(float64(oneUsed)/float64(twoUsed), "of_linear_cpu")
	b.ReportMetric(float64(b.N)*21*n/two.Seconds(), "trades/s")
}

// BenchmarkAverages searches 100 pairs of averages on a year of 15-minute candles. make bench-peers measures the whole
// program with 1,000 pairs.
func BenchmarkAverages(b *testing.B) {
	trades, rng, price := optimize.NewTrades(1<<30), rand.New(rand.NewPCG(1, 1)), 40_000.0
	var all []exchange.Trade
	for n := range 365 * 96 {
		cents := func(price float64) decimal.Decimal { return decimal.New(int64(100*price), -2) }
		next := price * (1 + 0.003*rng.NormFloat64())
		all = backtest.AppendCandle(all, int64(len(all))+1, &exchange.Candle{
			Minutes: 15, StartTime: 1_735_689_600e6 + exchange.Micros(n)*900e6, Volume: d("100"),
			Open: cents(price), High: cents(max(price, next) * 1.001), Low: cents(min(price, next) * 0.999), Close: cents(next),
		})
		price = next
	}
	symbol, err := sim.SymbolFor("BTCUSDT")
	if err := errors.Join(err, trades.Add(all)); err != nil {
		b.Fatal(err)
	}
	c := optimize.DefaultConfig(backtest.DefaultConfig(symbol, &trend.Definition))
	c.Backtest.CandleMinutes, c.Backtest.Settings.Params = 15, strategy.Params{"minutes": d("15")}
	for _, text := range []string{"fast=5:29:5", "slow=30:144:20"} {
		p, err := optimize.ParseParameter(&trend.Definition, text)
		if err != nil {
			b.Fatal(err)
		}
		c.Parameters = append(c.Parameters, p)
	}
	b.ReportAllocs()
	cycles, before := 0, cpuTime(b)
	for b.Loop() {
		store := &memoryStore{}
		if _, err := mustStudy(b, c, trades, store).Run(b.Context()); err != nil {
			b.Fatal(err)
		}
		for _, t := range store.kept {
			cycles += t.In.Cycles + t.Out.Cycles
		}
	}
	b.ReportMetric(float64(cycles)/float64(b.N), "cycles/op")
	b.ReportMetric(float64(cpuTime(b)-before)/float64(cycles), "cpu-ns/cycle")
}

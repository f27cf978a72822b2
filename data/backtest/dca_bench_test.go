package backtest_test

import (
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
)

// BenchmarkDCAYear compares the processor time of dca's trail and RSI with that of a plain dca, on a year of one-minute candles.
func BenchmarkDCAYear(b *testing.B) {
	const maxRatio, maxMiB = 3, 100
	candles := revertingCandles(365 * 1440)
	plain := withStrategy(config(b, "XRPUSDT", "1000"), &dca.Definition)
	trailing := withStrategy(config(b, "XRPUSDT", "1000", "trail=0.002", "rsi_below=30", "rsi_period=7", "rsi_minutes=5"), &dca.Definition)
	var plainCost, cost yearCost
	for b.Loop() {
		plainCost.add(b, plain, candles)
		cost.add(b, trailing, candles)
	}
	ratio := float64(cost.time) / float64(plainCost.time)
	b.ReportMetric(plainCost.time.Seconds()*1000/float64(b.N), "plain-cpu-ms")
	b.ReportMetric(cost.time.Seconds()*1000/float64(b.N), "cpu-ms")
	b.ReportMetric(ratio, "ratio")
	b.ReportMetric(float64(cost.heap>>20), "heap-MiB")
	b.Logf("%d positions, and %d of the plain dca", cost.positions, plainCost.positions)
	if ratio > maxRatio || cost.heap>>20 >= maxMiB {
		b.Errorf("%.2f times the time and %d MiB, want at most %d times and under %d MiB", ratio, cost.heap>>20, maxRatio, maxMiB)
	}
}

// BenchmarkDCAPerpetualYear compares the processor time of dca on a perpetual with that on spot, on the same candles.
func BenchmarkDCAPerpetualYear(b *testing.B) {
	const maxRatio = 1.5
	candles := revertingCandles(365 * 1440)
	spot := withStrategy(config(b, "XRPUSDT", "1000"), &dca.Definition)
	for _, definition := range []*strategy.Definition{&dca.Definition, &dca.Short} {
		b.Run(definition.Name, func(b *testing.B) {
			perpetual := withStrategy(config(b, "XRPUSDT.P", "1000"), definition)
			perpetual.Commission = spot.Commission // so that both close about as many positions
			var spotCost, cost yearCost
			for b.Loop() {
				spotCost.add(b, spot, candles)
				cost.add(b, perpetual, candles)
			}
			ratio := float64(cost.time) / float64(spotCost.time)
			b.ReportMetric(cost.time.Seconds()*1000/float64(b.N), "cpu-ms")
			b.ReportMetric(ratio, "ratio")
			b.Logf("%d positions, and %d on spot", cost.positions, spotCost.positions)
			if ratio > maxRatio {
				b.Errorf("%.2f times the time, want at most %g times", ratio, maxRatio)
			}
		})
	}
}

// yearCost is what backtests have used.
type yearCost struct {
	time      time.Duration // of the processor, for all of them
	heap      uint64        // the most, in bytes, including the candles
	positions int           // of the latest
}

func (y *yearCost) add(b *testing.B, c backtest.Config, candles []exchange.UnitCandle) {
	c.CandleMinutes = 1
	c.Progress = func(int64, exchange.Micros) {
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		y.heap = max(y.heap, m.HeapInuse)
	}
	trades := func(yield func([]exchange.Trade, error) bool) {
		var batch []exchange.Trade
		id := int64(1)
		for part := range slices.Chunk(candles, 1024) {
			batch = backtest.AppendCandles(batch[:0], id, 1, part)
			id += int64(len(batch))
			if !yield(batch, nil) {
				return
			}
		}
	}
	runtime.GC()
	before := processorTime(b)
	result, err := backtest.Run(b.Context(), c, trades)
	if err != nil {
		b.Fatal(err)
	}
	y.time += processorTime(b) - before
	y.positions = result.Cycles
}

func processorTime(b *testing.B) time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		b.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// revertingCandles returns one-minute candles whose price keeps returning to 5, so that dca trades all the time.
func revertingCandles(n int) []exchange.UnitCandle {
	random, level := rand.New(rand.NewPCG(1, 1)), 0.0
	next := func() exchange.Units {
		level += 0.0005*random.NormFloat64() - level/5000
		return exchange.Units(5e4*math.Exp(level)) * 1e4
	}
	candles := make([]exchange.UnitCandle, n)
	for i := range candles {
		p := []exchange.Units{next(), next(), next(), next()}
		candles[i] = exchange.UnitCandle{StartTime: walkEpoch + exchange.Minutes(i),
			Open: p[0], Low: slices.Min(p), High: slices.Max(p), Close: p[3], Volume: 1e14}
	}
	return candles
}

package script_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
)

// largeScript returns a script with a number of indicators and eight times as many series, written out as people do.
func largeScript(indicators int) string {
	var text strings.Builder
	text.WriteString("timeframe, warmup = 1, 60\nentry = False\nexit = close < open\n")
	for n := range indicators {
		fmt.Fprintf(&text, "average = ta.sma(close * 1.%04d, %d)\nentry = entry or close > average and low < average\n", n, 2+n%50)
	}
	return text.String()
}

func backtestLarge(tb testing.TB, source string) {
	tb.Helper()
	d, err := script.Local(tb.Context(), strategy.Script{Name: "x", Source: source}, nil)
	if err != nil {
		tb.Fatal(err)
	}
	c := backtestOf(tb, d)
	c.Settings.Params = nil
	if _, err := backtest.Run(tb.Context(), c, backtest.Memory(walk(500))); err != nil {
		tb.Fatal(err)
	}
}

func TestTenTimesTheIndicatorsTakeTenTimesTheMemory(t *testing.T) {
	allocated := func(indicators int) float64 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		backtestLarge(t, largeScript(indicators))
		runtime.ReadMemStats(&after)
		return float64(after.TotalAlloc - before.TotalAlloc)
	}
	if small, large := allocated(50), allocated(500); large > 12*small {
		t.Errorf("%.0f bytes for 50 indicators, and %.0f for 500", small, large)
	}
}

func BenchmarkLargeScript(b *testing.B) {
	for _, indicators := range []int{50, 500} {
		b.Run(fmt.Sprint(indicators), func(b *testing.B) {
			b.ReportAllocs()
			for source := largeScript(indicators); b.Loop(); {
				backtestLarge(b, source)
			}
		})
	}
}

func TestLargeTrialsThatRunAtOnceLoadTheirGraphsOnce(t *testing.T) {
	const trials = 10
	loaded := 0
	source := "timeframe, x = 1, close\nprint(param('n', 0, low = 0, high = 99))\nfor _ in range(4900):\n  x += 1\nentry, exit = x > 0, False"
	d, err := script.Local(t.Context(), strategy.Script{Name: "x", Source: source}, func(string) { loaded++ })
	if err != nil {
		t.Fatal(err)
	}
	for n := range 2 * trials {
		d.Series(strategy.Params{"n": decimal.New(int64(n%trials), 0)})
	}
	if loaded != 1+trials {
		t.Errorf("the top level has run %d times, want once for the defaults and once for each of %d trials", loaded, trials)
	}
}

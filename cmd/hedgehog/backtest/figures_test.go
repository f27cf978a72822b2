package backtest_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/strategy"
)

// flatCandles returns a file with the candles first to end (exclusive), counted from Monday, 2024-01-01. Each has one price.
func flatCandles(t *testing.T, symbol string, minutes, first, end int, price func(i int) int) string {
	t.Helper()
	text := "time,open,high,low,close,volume\n"
	for i := first; i < end; i++ {
		text += fmt.Sprintf("%d,%d,%[2]d,%[2]d,%[2]d,1000\n", 1704067200+60*minutes*i, price(i))
	}
	return tempFile(t, symbol+"-"+strategy.TimeframeName(minutes)+".csv", text)
}

// The ratio steps up once, and so is above its average of 10 for 9 candles of 4 hours.
func TestAnAverageOverTwoSymbolsCountsInTheirTimeframe(t *testing.T) {
	dir := t.TempDir()
	programtest.MustRun(t, "data", "import", "--data-dir", dir,
		flatCandles(t, "AAAUSDT", 60, 0, 140, func(i int) int { return 100 + 10*(i/80) }), flatCandles(t, "BBBUSDT", 240, 0, 35, func(int) int { return 50 }))
	script := tempFile(t, "ratio.star", `timeframe = "1h"
warmup = 10
ratio = candles("4h", 12).close / candles("4h", 12, symbol = "BBBUSDT").close
entry = ratio > ta.sma(ratio, 10)
exit = not entry`)
	r := programtest.Run(t.Context(), "backtest", "AAAUSDT", "--data-dir", dir, "--strategy", script, "--candles", "--from", "2024-01-03T12:00", "--json")
	var result struct {
		Positions []struct {
			Entry int64 `json:"entry_time"`
			Exit  int64 `json:"exit_time"`
		}
	}
	if err := json.Unmarshal([]byte(r.Stdout), &result); err != nil || len(result.Positions) != 1 {
		t.Fatalf("want one position: %+v", r)
	}
	if hours := (result.Positions[0].Exit - result.Positions[0].Entry) / 3600e6; hours != 36 {
		t.Errorf("held for %d hours, want 36", hours)
	}
}

func TestAnOptimizationNamesTheSymbolThatShortensIt(t *testing.T) {
	price := func(i int) int { return 100 + i*7%11 }
	script := tempFile(t, "swing.star", "timeframe = '1d'\nwarmup = 3\nentry = close > ta.sma(close, param('period', 2, low = 2, high = 3))\nexit = not entry")
	for days, want := range map[[2]int]string{
		{180, 200}: "BBBUSDT shortens the optimization for all symbols, since it has prices only from 2024-06-29",
		{0, 20}:    "BBBUSDT shortens the optimization for all symbols, since it has prices only from 2024-01-01 00:00 to 2024-01-20",
		{1, 200}:   "",
	} {
		r := programtest.Run(t.Context(), "optimize", "AAAUSDT", "BBBUSDT", "--data-dir", t.TempDir(), "--strategy", script, "--param", "period=2,3",
			"--file", flatCandles(t, "AAAUSDT", 1440, 0, 200, price), "--file", flatCandles(t, "BBBUSDT", 1440, days[0], days[1], price))
		if all := strings.Join(strings.Fields(r.Stdout+r.Stderr), " "); r.Code != program.ExitOK || !strings.Contains(all, want) || strings.Count(all, "shortens") != min(len(want), 1) {
			t.Errorf("days %v: want only the warning %q: %+v", days, want, r)
		}
	}
}

// Each backtest spends 1000 at 100, and the last price is 110.
func TestFilesCanHaveEveryTimeframeOfScripts(t *testing.T) {
	for _, minutes := range strategy.Timeframes {
		file := flatCandles(t, "AAAUSDT", minutes, 0, 6, func(i int) int { return 100 + 10*(i/4) })
		script := tempFile(t, "hold.star", fmt.Sprintf("timeframe = %d\nwarmup = 1\nentry = close > 0\nexit = False", minutes))
		r := programtest.Run(t.Context(), "backtest", "AAAUSDT", "--strategy", script, "--file", file, "--budget", "1000", "--commission", "0", "--json")
		if r.Code != program.ExitOK || !strings.Contains(r.Stdout, `"profit": "100"`) {
			t.Errorf("%d minutes: want a profit of 100: %+v", minutes, r)
		}
	}
	r := programtest.Run(t.Context(), "data", "import", "--data-dir", t.TempDir(), flatCandles(t, "AAAUSDT", 30, 0, 6, func(int) int { return 100 }))
	if r.Code != program.ExitFailure || !strings.Contains(r.Stderr, "backtest --file, or import candles of 15m") {
		t.Errorf("the import of 30m candles: %+v", r)
	}
}

// All conditions begin to hold at 100, and the last price is 110.
func TestScriptsOfTheSizeOfPublicStrategiesRun(t *testing.T) {
	file := flatCandles(t, "AAAUSDT", 60, 0, 130, func(i int) int { return 80 + 20*min(i/110, 1) + 10*(i/120) })
	for _, conditions := range []string{"close > ta.sma(close, n) for n in range(2, 72)", "close > 90 + n / 100 for n in range(300)"} {
		script := tempFile(t, "large.star", "timeframe, warmup, entry, exit = '1h', 100, True, False\nfor c in ["+conditions+"]:\n  entry = entry and c")
		r := programtest.Run(t.Context(), "backtest", "AAAUSDT", "--strategy", script, "--file", file, "--budget", "1000", "--commission", "0", "--json")
		if r.Code != program.ExitOK || !strings.Contains(r.Stdout, `"profit": "100"`) {
			t.Errorf("%s: want a profit of 100: %+v", conditions, r)
		}
	}
}

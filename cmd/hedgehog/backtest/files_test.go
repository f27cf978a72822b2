package backtest_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

func TestFilesOfCandlesGiveTheResultOfStoredOnes(t *testing.T) {
	dir := t.TempDir()
	write := func(name string, first, last, step int, lastVolume int) string {
		text := "time,open,high,low,close,volume\n"
		for i := first; i != last+step; i += step {
			price, volume := 0.5+float64(i%40)/1000, 9000
			if i == last {
				volume = lastVolume
			}
			text += fmt.Sprintf("%d,%.4f,%.4f,%.4f,%.4f,%d\n", 1704067200+3600*i, price, price+float64(volume)/1e6, price-0.005, price, volume)
		}
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	// The first file ends with an unfinished candle. The second overlaps it, and has the newest candle first.
	early, late := write("abc_usdt.csv", 0, 600, 1, 10), write("later.csv", 700, 590, -1, 9000)
	programtest.MustRun(t, "data", "import", "--data-dir", dir, "--symbol", "ABCUSDT", early, late)
	args := []string{"backtest", "ABCUSDT", "--strategy", "grid", "--from", "2024-01-02", "--to", "2024-01-29", "--csv"}
	want := programtest.Run(t.Context(), append(args, "--data-dir", dir, "--candles")...).Stdout
	r := programtest.Run(t.Context(), append(args, "--file", late, "--file", early)...)
	if r.Code != program.ExitOK || r.Stdout != want || !strings.Contains(r.Stderr, "estimated from candles of 60 minutes") {
		t.Errorf("%+v\nwant %s", r, want)
	}
	trades := commandtest.MustDump(t, "ABCUSDT-trades.csv", commandtest.PastTrades(10))
	r = programtest.Run(t.Context(), append(args, "--file", early, "--file", trades)...)
	if r.Code != program.ExitUsage || !strings.Contains(r.Stderr, "it has ABCUSDT trades, but the file before has ABCUSDT 1h candles") {
		t.Errorf("with trades too: %+v", r)
	}
}

func TestBacktestOfAnExportWithSeveralSymbols(t *testing.T) {
	dir, trades := t.TempDir(), commandtest.PastTrades(500)
	own := commandtest.MustDump(t, "XRPETH-trades.csv", trades)
	programtest.MustRun(t, "data", "import", "--data-dir", dir, own, commandtest.MustDump(t, "ADAETH-trades.csv", trades[:50]))
	file := filepath.Join(dir, "all.parquet")
	programtest.MustRun(t, "data", "export", "trades", "--data-dir", dir, "--output", file)
	want := programtest.Run(t.Context(), "backtest", "XRPETH", "--budget", "10", "--csv", "--file", own).Stdout
	if got := programtest.Run(t.Context(), "backtest", "XRPETH", "--budget", "10", "--csv", "--file", file); got.Code != program.ExitOK || got.Stdout != want {
		t.Errorf("got %+v\nwant %s", got, want)
	}
}

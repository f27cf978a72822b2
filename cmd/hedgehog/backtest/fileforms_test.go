package backtest_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/program/programtest"
)

// Each backtest spends 1000 at 104, and the last close is 112.
func TestFileFormsGiveTheSameProfit(t *testing.T) {
	write := func(text string) string {
		path := filepath.Join(t.TempDir(), "AAAUSDT")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	// The format gets time, open, high, low, close and turnover.
	rows := func(format string) string {
		var all []string
		for hour := range 6 {
			open := 100 + 2*hour
			all = append(all, fmt.Sprintf(format, 1704067200+3600*hour, open, open+3, open-1, open+2, 10*open))
		}
		if format[0] != '[' {
			return strings.Join(all, "\n")
		}
		slices.Reverse(all)
		return "[" + strings.Join(all, ",") + "]"
	}
	script := filepath.Join(t.TempDir(), "always.star")
	if err := os.WriteFile(script, []byte("timeframe = \"1h\"\nwarmup = 2\nentry = close > 0\nexit = False\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	check := func(note string, args ...string) {
		t.Helper()
		r := programtest.Run(t.Context(), slices.Concat([]string{"backtest"}, args, []string{"--budget", "1000", "--commission", "0", "--json"})...)
		if !strings.Contains(r.Stdout, `"profit": "76.92`) || !strings.Contains(r.Stderr, note) {
			t.Errorf("want a profit of 76.92 and the note %q: %+v", note, r)
		}
	}
	for _, tt := range [][2]string{
		{"no volume", "time,open,high,low,close\n" + rows("%d,%d,%d,%d,%[5]d")},
		{"time,low,high,open,close,volume", rows("[%d,%[4]d,%[3]d,%[2]d,%[5]d,10]")},
		{"time,open,close,high,low,volume,-", `{"code":"200000","data":` + rows(`["%d","%d","%[5]d","%[3]d","%d","10","%[6]d"]`) + "}"},
		{"time,open,close,high,low,volume", rows("%d000,%d,%[5]d,%[3]d,%d,10")},
	} {
		note, file := tt[0], write(tt[1])
		check(note, "AAAUSDT", "--strategy", script, "--file", file)
		if out := programtest.MustRun(t, "data", "import", "--data-dir", t.TempDir(), file); !strings.Contains(out, note) {
			t.Errorf("the import lacks the note %q:\n%s", note, out)
		}
	}
	for _, signals := range []string{"AAA,time\n1,2024-01-01T02:00:00Z", `[{"time": "2024-01-01T02:00:00Z", "symbol": "AAA", "weight": 1}]`} {
		check("", "--symbols", "AAA", "--signals", write(signals), "--file", write(rows("%d,%d,%d,%d,%[5]d,10")))
	}
}

package dump_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"hedgehog/data/dump"
)

// walk returns hourly candles of a random walk. The format gets time, open, high, low, close, volume and turnover.
func walk(seed uint64, format string) (rows []string) {
	r, price := rand.New(rand.NewPCG(seed, 0)), 1000
	for hour := range 20 {
		open, volume := price+r.IntN(3)-1, 1+r.IntN(2000)
		price = open + r.IntN(21) - 10
		high, low := max(open, price)+r.IntN(3), min(open, price)-r.IntN(3)
		rows = append(rows, fmt.Sprintf(format, 1704067200+3600*hour, open, high, low, price, volume, volume*low))
	}
	return rows
}

func TestPriceOrderIsFoundWithoutHeader(t *testing.T) {
	for name, c := range map[string]struct{ file, row, separator, columns string }{
		"Coinbase": {"[%s]", "[%d,%[4]d,%[3]d,%[2]d,%[5]d,%d]", ",", "time,low,high,open,close,volume"},
		"KuCoin":   {`{"code":"200000","data":[%s]}`, `["%d","%d","%[5]d","%[3]d","%d","%[6]d","%d.5"]`, ",", "time,open,close,high,low,volume,-"},
		"turnover": {"%s", "%d,%d,%[5]d,%[3]d,%d,%[6]d,%d", "\n", "time,open,close,high,low,volume,-"},
		"jesse":    {"%s", "%d000,%d,%[5]d,%[3]d,%d,%[6]d", "\n", "time,open,close,high,low,volume"},
		"pandas":   {",0,1,2,3,4,5\n%s", "7,%d,%d,%[5]d,%[3]d,%d,%[6]d", "\n", "-,time,open,close,high,low,volume"},
	} {
		for seed := range uint64(10) {
			named := "time,open,high,low,close,volume,turnover\n" + strings.Join(walk(seed, "%d,%d,%d,%d,%d,%d,%d"), "\n")
			want, rows := describe(mustRead(t, "BTCUSDT", named, dump.Options{})), walk(seed, c.row)
			if seed%2 == 0 {
				slices.Reverse(rows)
			}
			r := mustRead(t, "BTCUSDT", fmt.Sprintf(c.file, strings.Join(rows, c.separator)), dump.Options{})
			if got := describe(r); got != want || !strings.Contains(r.Assumption(), " "+c.columns+" ") {
				t.Fatalf("%s, seed %d: %s\n%s\nwant\n%s", name, seed, r.Assumption(), got, want)
			}
		}
	}
}

func TestAmbiguousPriceOrderIsRefused(t *testing.T) {
	const both = "ambiguous: choose --columns time,open,close,high,low,volume or --columns time,close,open,high,low,volume"
	for name, c := range map[string]struct{ text, want string }{
		"one candle":    {"1704067200,100,102,103,99,10", both},
		"equal candles": {"1704067200,100,102,103,99,10\n1704070800,100,102,103,99,10", both},
		"close first":   {strings.Join(walk(1, "%d,%[5]d,%[2]d,%d,%d,%[6]d"), "\n"), both},
		"yfinance":      {strings.Join(walk(1, "%d,%[5]d,%[3]d,%d,%[2]d,%[6]d"), "\n"), "or --columns time,close,high,low,open,volume"},
		"five columns":  {"1704067200,100,103,99,102", "use --columns time,open,high,low,close"},
	} {
		if _, err := newReader(t, "BTCUSDT-1h.csv", c.text, dump.Options{}); !strings.HasSuffix(fmt.Sprint(err), c.want) {
			t.Errorf("%s: error %v, want %q", name, err, c.want)
		}
	}
}

func TestCandlesWithoutVolume(t *testing.T) {
	const want = "BTCUSDT 60 2024-01-01T00:00 2 4 1 3 0.00000001\nBTCUSDT 60 2024-01-01T01:00 3 3 3 3 0.00000001\n"
	columns, err := dump.ParseColumns("time,open,high,low,close,-")
	if err != nil {
		t.Fatal(err)
	}
	for text, opts := range map[string]dump.Options{
		"time,open,high,low,close\n1704067200,2,4,1,3\n1704070800,3,3,3,3":          {},
		"time,open,high,low,close,note\n1704067200,2,4,1,3,a\n1704070800,3,3,3,3,b": {},
		",time,open,high,low,close\n0,1704067200,2,4,1,3\n1,1704070800,3,3,3,3":     {},
		"time,open,high,low,close,MA\n1704067200,2,4,1,3,9\n1704070800,3,3,3,3,9":   {Columns: columns},
	} {
		r := mustRead(t, "BTCUSDT.csv", text, opts)
		if got := describe(r); got != want || !strings.Contains(r.Assumption(), "no volume") {
			t.Errorf("%s\nread with %q as\n%s", text, r.Assumption(), got)
		}
	}
}

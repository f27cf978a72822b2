package data_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

// hourlyRows returns a row of the kind for each hour of February 2023 from first to before end, except those left out.
func hourlyRows(kind string, first, end int, leftOut func(hour int) bool) (rows []byte) {
	for hour := first; hour < end; hour++ {
		switch at := time.Date(2023, 2, 1, hour, 0, 0, 0, time.UTC).UnixMilli(); {
		case leftOut(hour):
		case kind == "klines":
			rows = fmt.Appendf(rows, "%d,2,3,1,2,5,%d,10,4,1,2,0\n", at, at+3599_999)
		case kind == "aggTrades":
			rows = fmt.Appendf(rows, "%d,2,1,%[1]d,%[1]d,%d,True,True\n", 10+hour, at+1800_000)
		default:
			rows = fmt.Appendf(rows, "%d,2,1,2,%d,True,True\n", 10+hour, at+1800_000)
		}
	}
	return rows
}

func TestHolesOfAMonthAreFilledFromItsDays(t *testing.T) {
	days := func(days ...int) func(int) bool { return func(h int) bool { return slices.Contains(days, 1+h/24) } }
	someHours := func(h int) bool { return h >= 50 && h < 53 }
	for _, tt := range []struct {
		name, kind     string
		month, archive func(hour int) bool // what the monthly dump lacks, and what the daily ones do
		dumps, rows    int
		code           int
		said           string
	}{
		{"complete candles", "klines", days(), days(), 1, 672, program.ExitOK, ""},
		{"complete trades", "trades", days(), days(), 1, 672, program.ExitOK, ""},
		{"days of candles", "klines", days(1, 16, 17, 28), days(), 5, 672, program.ExitOK, ""},
		{"hours of candles", "klines", someHours, days(), 2, 672, program.ExitOK, ""},
		{"a day of trades", "trades", days(16), days(), 4, 672, program.ExitOK, ""},
		{"hours of aggregate trades", "aggTrades", someHours, days(), 2, 672, program.ExitOK, ""},
		{"a day that the archive lacks", "klines", days(5, 9), days(9), 2, 648, program.ExitFailure, "not in the archive (1): XRPUSDT-1h-2023-02-09.zip"},
		{"hours that the archive lacks", "klines", someHours, someHours, 2, 669, program.ExitOK, "from 2023-02-03 02:00 UTC to 2023-02-03 05:00 UTC"},
		{"days before the listing", "klines", days(1, 2), days(1, 2), 1, 624, program.ExitOK, "from 2023-02-01 00:00 UTC to 2023-02-03 00:00 UTC"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s, dir := newShelves(t), t.TempDir()
			folder, prefix := tt.kind+"/XRPUSDT/", "XRPUSDT-"+tt.kind+"-2023-02"
			if tt.kind == "klines" {
				folder, prefix = folder+"1h/", "XRPUSDT-1h-2023-02"
			}
			s.add(t, "/data/spot/monthly/"+folder, prefix, hourlyRows(tt.kind, 0, 28*24, tt.month))
			for day := range 28 {
				if rows := hourlyRows(tt.kind, 24*day, 24*day+24, tt.archive); rows != nil {
					s.add(t, "/data/spot/daily/"+folder, fmt.Sprintf("%s-%02d", prefix, day+1), rows)
				}
			}
			for _, dumps := range []int{tt.dumps, 0} { // the second run says the same, and downloads nothing
				r := programtest.Run(t.Context(), "data", "download", "XRPUSDT", "--kind", tt.kind, "--minutes", "60", "--from", "2023-02-01", "--to", "2023-03-01",
					"--timezone", "UTC", "--base-url", s.url, "--rest-url", s.url, "--data-dir", dir)
				if r.Code != tt.code || !strings.HasPrefix(r.Stdout, fmt.Sprintf("XRPUSDT: %d dump", dumps)) || !strings.Contains(r.Stderr, tt.said) || tt.said == "" && r.Stderr != "" {
					t.Errorf("%+v, want %d dumps and %q", r, dumps, tt.said)
				}
			}
			if list := programtest.MustRun(t, "data", "list", "--data-dir", dir, "--json"); !strings.Contains(list, fmt.Sprintf(`"count": %d,`, tt.rows)) {
				t.Errorf("stored %s, want %d rows", list, tt.rows)
			}
		})
	}
}

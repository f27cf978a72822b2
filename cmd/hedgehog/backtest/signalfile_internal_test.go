package backtest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"hedgehog/data/dump"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
)

var newYork = dump.Options{Zone: time.FixedZone("-05", -5*3600)}

var members = api.Names{Quote: "USDT", Exists: func(symbol string) bool { return symbol == "BTCUSDT" || symbol == "ETHUSDT" }}

var signalFiles = []struct {
	name, text string
	opts       dump.Options
	want       string // the signals, or a part of the error
}{
	{"lines", "\n" + `{"time":"2026-03-01T12:00:00Z","weights":{"BTC":1}}` + "\r\n\n" + `{"time":"2026-03-02","weights":{}}`, newYork, "03-01 12:00 map[BTC:1]; 03-02 00:00 map[]; "},
	{"line in a zone", `{"time":"2026-03-01 12:00","weights":{"BTC":1}}`, newYork, "03-01 17:00 map[BTC:1]; "},
	{"table", "time, BTC,ETH\r\n2026-03-01 12:00, 60%, 0.4\r\n\r\n2026-03-02,0,\r\n", dump.Options{}, "03-01 12:00 map[BTC:0.6 ETH:0.4]; 03-02 00:00 map[BTC:0]; "},
	{"table in a zone", "time,BTC\n2026-03-01 12:00,1\n2026-03-02,0\n", newYork, "03-01 17:00 map[BTC:1]; 03-02 00:00 map[BTC:0]; "},
	{"index of times", ",BTC\n2026-03-01 12:00:00+00:00,0.3333333333333333\n", newYork, "03-01 12:00 map[BTC:0.33333333]; "},
	{"index of numbers", ",time,BTC,ETH\n0,2026-02-28,NaN,\n1,2026-03-01,,1\n", dump.Options{}, "03-01 00:00 map[ETH:1]; "},
	{"semicolons", "sep=;\nDate;BTC;ETH\n01.03.2026;0,125;12,5%\n", dump.Options{}, "03-01 00:00 map[BTC:0.125 ETH:0.125]; "},
	{"tabs", "time\tBTC\n3/1/2026\t1\n3/15/2026\t0\n", dump.Options{}, "03-01 00:00 map[BTC:1]; 03-15 00:00 map[BTC:0]; "},
	{"given order", "time,BTC\n3/1/2026,1\n", dump.Options{Dates: dump.MonthFirst}, "03-01 00:00 map[BTC:1]; "},
	{"time last", "BTC,ETH,time\n,1,2026-03-01\n", dump.Options{}, "03-01 00:00 map[ETH:1]; "},
	{"time last, with an index", ",BTC,time\n0,1,2026-03-01\n", dump.Options{}, "03-01 00:00 map[BTC:1]; "},
	{"coin named TIME", ",BTC,TIME\n2026-03-01,0,1\n", dump.Options{}, "03-01 00:00 map[BTC:0 TIME:1]; "},
	{"array", `[{"time":"2026-03-01 12:00","symbol":"BTC","weight":1}, {"time":"2026-03-02","weights":{"ETH":1}}]`, newYork, "03-01 17:00 map[]BTC 1; 03-02 00:00 map[ETH:1]; "},
	{"array of rows", `[{"time":"2026-03-01","BTC":1}]`, dump.Options{}, "03-01 00:00 map[BTC:1]; "},
	{"remarks", "time,BTC,Why?\n2026-02-28,,wait\n2026-03-01,1,\"up, at last\"\n2026-03-02,0,\n", dump.Options{}, "03-01 00:00 map[BTC:1]; 03-02 00:00 map[BTC:0]; "},
	{"title and total", "My signals\nExported,2026-04-01\n\ntime,BTC\n2026-03-01,1\nTotal,1\n", dump.Options{}, "03-01 00:00 map[BTC:1]; "},
	{"title with a comma", "Signals, March\ntime;BTC\n2026-03-01;0,5\n", dump.Options{}, "03-01 00:00 map[BTC:0.5]; "},
	{"comment and second header", "time,BTC\n# March\ntime,BTC\n2026-03-01,1\n", dump.Options{}, "03-01 00:00 map[BTC:1]; "},
	{"signal in a comment", "#2026-02-01,1\ntime,BTC\n########\n#2026-02-02,1\n2026-03-01,1\n", dump.Options{}, "03-01 00:00 map[BTC:1]; "},
	{"date as a title", "2026-04-01\ntime,BTC\n2026-03-01,1\n", dump.Options{}, "03-01 00:00 map[BTC:1]; "},
	{"remark like a total", "why,time,BTC\naverage,2026-03-01,1\nTotal,,1\n", dump.Options{}, "03-01 00:00 map[BTC:1]; "},
	{"stray bytes in remarks", "M\xe4rz\ntime,BTC,Gr\xfcnde\n2026-03-01,1,h\xf6her\n", dump.Options{}, "03-01 00:00 map[BTC:1]; "},
	{"stray byte in a comment", `{"time":"2026-03-01","weights":{"BTC":1},"comment":"` + "\xe4\"}",
		dump.Options{}, "03-01 00:00 map[BTC:1]; "},
	{"byte order mark", "\ufeff" + `{"time":"2026-03-01","weights":{"BTC":1}}`, dump.Options{}, "03-01 00:00 map[BTC:1]; "},

	{"stray byte in a weight", "time,BTC\n2026-03-01,50\xa0%\n", dump.Options{}, `of "BTC": the text is not UTF-8`},
	{"stray bytes in a whole column", "time,ETH,BTC\xa0\n2026-03-01,0.5,50\xa0%\n", dump.Options{}, "the text is not UTF-8"},
	{"stray byte in a time", "time,BTC\n2026-03-01\xa008:00,1\n", dump.Options{}, "the text is not UTF-8"},
	{"stray byte in a message", `{"time":"2026-03-01","symbol":"BTC","weight":1,"side":"sell` + "\xa0\"}",
		dump.Options{}, "line 1: the text"},
	{"UTF-16 without a mark", "{\x00}\x00", dump.Options{}, "UTF-16 without a byte order mark"},
	{"signal above the header", "2026-03-01,1\ntime,BTC\n2026-03-02,0\n", dump.Options{}, "line 1: want a header"},
	{"percentage above the header", "2026-03-01,50%\ntime,BTC\n2026-03-02,0\n", dump.Options{}, "line 1: want a header"},
	{"remark and signal above the header", "up,3/1/2026,1\nwhy,time,BTC\ndown,3/22/2026,0\n", dump.Options{}, "line 1: want a header"},
	{"spreadsheet's error as the time", "time,BTC\n2026-03-01,1\n#VALUE!,0\n", dump.Options{}, `line 3: time "#VALUE!"`},
	{"spreadsheet's error in each cell", "time,BTC\n2026-03-01,1\n#N/A,#N/A\n", dump.Options{}, `line 3: time "#N/A"`},
	{"time too wide for its column", "time,BTC\n2026-03-01,1\n########,0\n", dump.Options{}, `line 3: time "########"`},
	{"NaN beside a weight", "time,BTC,ETH\n2026-03-01,0.5,0.5\n2026-03-02,NaN,0.5\n", dump.Options{}, `line 3: weight "NaN" of "BTC"`},
	{"only NaN for a symbol", "time,BTC,ETH\n2026-03-01,nan,0.5\n", dump.Options{}, `line 2: weight "nan" of "BTC"`},
	{"null in an array of rows", `[{"time":"2026-03-01","BTC":null,"ETH":1}]`, dump.Options{}, `weight "null" of "BTC"`},
	{"text among the weights of another symbol", "time,BTC,SOL\n2026-03-01,0,x\n2026-03-02,0,1\n", dump.Options{}, `line 2: weight "x" of "SOL"`},
	{"array without a time", `[{"time":"2026-03-01","weights":{}}, {"request_id":"a","weights":{}}]`, dump.Options{}, `signal 2: a past signal needs a "time"`},
	{"incomplete array", `[{"time":"2026-03-01","weights":{}},`, dump.Options{}, "invalid JSON array"},
	{"unclear order", "time,BTC\n3/1/2026,1\n", dump.Options{}, "--dates day-first"},
	{"empty row", "time,BTC,ETH\n2026-03-01,1,0\n2026-03-02,,\n", dump.Options{}, "line 3: no weights"},
	{"line without a time", `{"time":"2026-03-01","weights":{}}` + "\n" + `{"request_id":"a","weights":{}}`, dump.Options{}, `line 2: a past signal needs a "time"`},
	{"row without a time", "time,BTC\n,1\n", dump.Options{}, `line 2: time ""`},
	{"bad cell", "time,BTC\n\n2026-03-01,x\n", dump.Options{}, `line 3: weight "x" of "BTC"`},
	{"long row", "time,BTC\n2026-03-01,0,5\n", dump.Options{}, "line 2: want a time and at most 1"},
	{"no header", "2026-03-01,1\n", dump.Options{}, "line 1: want a header"},
	{"column twice", "time,BTC,BTC\n2026-03-01,1,0\n", dump.Options{}, "each name once"},
	{"empty", "", dump.Options{}, "no signals"},
}

func TestFilesOfSignals(t *testing.T) {
	for _, tt := range signalFiles {
		all, err := parseSignals(t.Context(), []byte(tt.text), tt.opts, members)
		got := ""
		for _, s := range all {
			got += fmt.Sprint(s.Time.Format("01-02 15:04 "), s.Weights)
			if s.Symbol != "" {
				got += fmt.Sprint(s.Symbol, " ", s.Weight)
			}
			got += "; "
		}
		if err == nil && got != tt.want || err != nil && !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %q, %v; want %q", tt.name, got, err, tt.want)
		}
	}
}

func FuzzFileOfSignals(f *testing.F) {
	for _, tt := range signalFiles {
		f.Add([]byte(tt.text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		all, _ := parseSignals(t.Context(), text, newYork, members)
		for _, s := range all {
			if s.Time.IsZero() || s.Weights == nil && s.Symbol == "" {
				t.Errorf("incomplete signal %+v", s)
			}
			for _, w := range s.Weights {
				if w.Abs().GreaterThan(decimal.New(1, 0)) {
					t.Errorf("weight %s", w)
				}
			}
		}
	})
}

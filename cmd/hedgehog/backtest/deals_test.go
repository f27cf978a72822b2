package backtest_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

// alerts returns the flag for a file of signals on 2024-01-01, from texts such as "01:30 AAA enter_long". Further fields can follow.
func alerts(t *testing.T, signals ...string) string {
	t.Helper()
	var text string
	for _, s := range signals {
		words := strings.SplitN(s+" ", " ", 4)
		text += fmt.Sprintf(`{"time": "2024-01-01T%s:00Z", "symbol": %q, "action": %q%s}`+"\n", words[0], words[1], words[2], words[3])
	}
	return " --signals " + tempFile(t, "alerts.jsonl", text)
}

// patientDCA spends half of its share at once, and has no order within reach.
const patientDCA = " --strategy dca --commission 0 --set safety_orders=1 --set volume_scale=1 --set deviation=15% --set profit_target=15%"

func TestSignalsBeginAndEndTheDealsOfABasket(t *testing.T) {
	line := "backtest --symbols AAA,BBB --hold 1 --budget 2000" + patientDCA +
		hourly(t, "AAAUSDT", 100, 100, 101, 104, 104, 104, 104) + hourly(t, "BBBUSDT", 50, 50, 50, 50, 52, 52, 52) +
		alerts(t, "00:20 AAA enter_long", "00:20 AAA enter_long", "01:10 AAA enter_long", "01:20 BBB enter_long", "01:30 BBB exit_long",
			`02:10 AAA exit_long , "min_profit": "2%"`, `03:10 AAA exit_long , "min_profit": "2%"`,
			"03:10 BBB enter_long", "09:00 BBB exit_long")
	document, fills := withFills(t, line)
	wantMatches(t, fills, `^01:00 BUY 10 at 100 A, 04:00 SELL 10 at 104 A, 04:00 BUY 19\.2\d* at 52 B$`)
	wantFields(t, document, `{"signalled": {"signals": 8, "deals": 2, "exits": 1}, "exits": [{"reason": "signal", "profit": 40}]}`)
	full, _ := mustRunLine(t, line)
	short := onTerminal(t, line)
	wantPhrases(t, full, "signal delay up to 60 min")
	wantPhrases(t, short, "up to 60 minutes late")
	for _, reason := range []string{"an entry during a deal", "an entry while all slots were taken", "there is no deal to close",
		"an exit below its min_profit", "after the last price"} {
		wantPhrases(t, full, "signals 8 2 began a deal, 1 ended one", "unused signals 1 "+reason)
		wantPhrases(t, short, "Of 8 signals, 2 began a deal, 1 ended one.", "1 unused: "+reason)
	}
}

func TestAnEntryPermitsOneDeal(t *testing.T) {
	_, fills := withFills(t, "backtest AAAUSDT --budget 2000"+patientDCA+hourly(t, "AAAUSDT", 100, 100, 116, 100, 100, 100)+
		alerts(t, "01:00 AAA enter_long", "04:00 AAAUSDT enter_long"))
	wantMatches(t, fills, `^01:00 BUY 10 at 100 A, 02:00 SELL 10 at 115(\.0+1)? A, 04:00 BUY 10 at 100 A$`)
}

func TestAnEntryWaitsForItsScriptUntilItExpires(t *testing.T) {
	script := tempFile(t, "dip.star", "timeframe = \"1h\"\nwarmup = 1\nentry = close == 80\nexit = False\n")
	line := "backtest AAAUSDT --commission 0 --budget 800 --strategy " + script + hourly(t, "AAAUSDT", 100, 100, 100, 80, 80, 80) +
		alerts(t, "01:30 AAA enter_long")
	// The entry arrives at the next open, and the script wants to buy two hours after that.
	const bought = "04:00 BUY 10 at 80 A"
	for delay, want := range map[string]string{"": "", " --max-delay 119m": "", " --max-delay 2h": bought, " --max-delay 0": bought} {
		document, fills := withFills(t, line+delay)
		wantFills(t, fills, want)
		wantFields(t, document, `{"results": [{"refused": 0}]}`)
		if want == "" {
			wantPhrases(t, document, "an entry that has expired")
		}
	}
}

// With an alert for each node, a copy comes a second later. Here, the second exit is none, since no second entry follows it.
func TestAQuickExitThatIsNoCopyEndsItsDeal(t *testing.T) {
	const signal = `{"time": "2024-01-01T%sZ", "symbol": "AAA", "action": "%s_long"}` + "\n"
	quick := fmt.Sprintf(signal+signal+signal+signal, "01:00:00", "enter", "02:00:00", "exit", "02:00:01", "enter", "02:00:02", "exit")
	var trades string
	for second := range 3 * 3600 {
		trades += fmt.Sprintf("%d,100,1000,100000,%d,true,true\n", second+1, 1000*(1704067200+second))
	}
	line := "backtest AAAUSDT --budget 2000" + patientDCA + " --file " + tempFile(t, "AAAUSDT-trades-2024-01-01.csv", trades)
	const first = "01:00 BUY 10 at 100 A, 02:00 SELL 10 at 100 A, 02:00 BUY 10 at 100 A"
	document, fills := withFills(t, line+" --signals "+tempFile(t, "alerts", quick))
	wantFills(t, fills, first+", 02:00 SELL 10 at 100 A")
	wantFields(t, document, `{"signalled": {"deals": 2, "exits": 2, "unused": []}}`)

	document, fills = withFills(t, line+" --signals "+tempFile(t, "alerts", quick+fmt.Sprintf(signal, "02:00:03", "enter")))
	wantFills(t, fills, first)
	wantFields(t, document, `{"signalled": {"deals": 2, "exits": 1, "unused": [{"signals": 1}, {"signals": 1}]}}`)
}

func TestSignalsOfShortDealsAndOfAGrid(t *testing.T) {
	_, fills := withFills(t, "backtest AAAUSDT.P --budget 2000"+strings.Replace(patientDCA, "dca", "dca-short", 1)+
		hourly(t, "AAAUSDT.P", 100, 100, 98, 97, 97)+alerts(t, "01:00 AAA enter_short", "02:00 AAA exit_long", "03:00 AAA exit_short"))
	wantMatches(t, fills, `^01:00 SELL [\d.]+ at 100 A, 03:00 BUY [\d.]+ at 97 A$`)

	_, fills = withFills(t, "backtest AAAUSDT --strategy grid --commission 0 --budget 900 --set lower=90 --set upper=110 --set levels=2"+
		hourly(t, "AAAUSDT", 89, 95, 89, 101, 95, 89, 89, 95, 89)+alerts(t, "01:00 AAA enter_long", "06:00 AAA exit"))
	wantMatches(t, fills, `^02:00 BUY 5 at 90 A, 03:00 SELL 5 at 100 A, .*05:00 BUY 5 at 90 A, (06:00 SELL [\d.]+ at 89 A(, |$))+$`)
}

func TestEachFormOfAFileHasTheSameDeals(t *testing.T) {
	line := "backtest AAAUSDT --budget 2000" + patientDCA + hourly(t, "AAAUSDT", 100, 100, 101, 104, 104)
	for _, text := range []string{
		"time,symbol,action\n2024-01-01 01:00,AAA,enter_long\n2024-01-01 03:00,AAA,exit_long\n",
		"Time,Symbol,Action,Min Profit\n2024-01-01 01:00,AAA,enter_long,\n2024-01-01 02:00,AAA,exit,0.5%\n2024-01-01 03:00,AAA,exit,0.5%\n",
		"time,symbol,action\n2024-01-01 03:00,AAA,exit\n2024-01-01 01:00,AAA,enter_long\n2024-01-01 01:00,AAA,exit\n" +
			"2024-01-01 00:20,AAA,enter_long\n", // newest first
		"Alert ID,Ticker,Name,Description,Time\n" +
			`3,"BINANCE:AAAUSDT, 1h",,AAAUSDT Crossing 104,2024-01-01T03:00:00Z` + "\n" +
			`2,"BINANCE:AAAUSDT, 1h",,"{""time"": 1704078000, ""symbol"": ""AAAUSDT"", ""action"": ""exit_long""}",2024-01-01T03:00:00Z` + "\n" +
			`1,"BINANCE:AAAUSDT, 1h",,"{""time"": 1704070800, ""symbol"": ""AAAUSDT"", ""action"": ""enter_long""}",2024-01-01T01:00:00Z`,
		"Time;Ticker;Position\r\n1704070800;BINANCE:AAAUSDT;long\r\n1704078000;BINANCE:AAAUSDT;flat\r\n",
		`[{"symbol": "AAA", "position": "flat", "time": 1704078000000}, {"symbol": "AAA", "position": "long", "time": 1704070800000}]`,
		"\ufeff" + `
		{"timestamp": "2024-01-01T02:00:00+01:00", "ticker": "AAA/USDT", "action": "enter_long", "price": 100, "request_id": "a"}
		{"timestamp": "2024-01-01T04:00:00Z", "ticker": "AAA/USDT", "action": "enter_long", "price": 104, "request_id": "a"}

		{"timestamp": "2024-01-01T03:00:00Z", "ticker": "AAA/USDT", "action": "enter_short", "price": 104, "request_id": "b"}`,
	} {
		_, fills := withFills(t, line+" --signals "+tempFile(t, "alerts", text))
		wantFills(t, fills, "01:00 BUY 10 at 100 A, 03:00 SELL 10 at 104 A")
	}
}

func TestSignalsWithTheSameTimeKeepTheirOrder(t *testing.T) {
	line := "backtest --symbols AAA,BBB --hold 2 --budget 2000" + patientDCA +
		hourly(t, "AAAUSDT", 100, 100, 100, 104, 104) + hourly(t, "BBBUSDT", 50, 50, 50, 50, 50)
	const want = `^01:00 BUY 5 at 100 A, 03:00 SELL 5 at 104 A, 03:00 BUY [\d.]+ at 104 A$`
	bySymbol := "time,symbol,action\n2024-01-01 01:00,AAA,enter_long\n2024-01-01 03:00,AAA,exit\n2024-01-01 03:00,AAA,enter_long\n" +
		"2024-01-01 00:30,BBB,exit\n"
	_, fills := withFills(t, line+" --signals "+tempFile(t, "alerts", bySymbol))
	wantMatches(t, fills, want)
	_, fills = withFills(t, line+alerts(t, "03:00 AAA enter_long", "03:00 AAA exit", "01:00 AAA enter_long"))
	wantMatches(t, fills, want)
}

func TestSignalsThatABacktestRefuses(t *testing.T) {
	line := "backtest AAAUSDT --strategy dca" + hourly(t, "AAAUSDT", 100, 100)
	const first = `{"time": "2024-01-01T01:00:00Z", "symbol": "AAA", "action": "enter_long", "request_id": "a"}` + "\n"
	for text, want := range map[string]string{
		"": "the file has no signals",
		first + strings.Replace(first, "01T01", "41T01", 1):         `line 2: time "2024-01-41T01:00:00Z"`,
		first + strings.Replace(first, `"a"`, `"a b"`, 1):           "line 2: request_id",
		first + strings.Replace(first, "AAA", "BBB", 1):             "line 2: BBB is not among the basket's symbols",
		first + strings.Replace(first, "enter_long", "buy", 1):      `line 2: want "weight"`,
		first + strings.Replace(first, "enter", "exit", 1):          "line 2: an earlier signal with the request_id a",
		first + strings.Replace(first, "}", "} x", 1):               "line 2: invalid character",
		first + `{"request_id": "b", "symbol": "AAA", "weight": 1}`: `line 2: a past signal needs a "time"`,
		`{"time": 1704070800, "symbol": "AAA", "weight": 0.5}`:      "line 1: the strategy sizes and manages its deals",
		"time,symbol,action,min_profit\n2024-01-01,AAA,exit,0.5\n":  "would be 50 %: add the percent sign",
		"time,AAA\n2024-01-01,1\n":                                  "line 2 has no symbol",
	} {
		wantRefusal(t, line+" --signals "+tempFile(t, "alerts", text), want)
	}
	valid := " --signals " + tempFile(t, "alerts", first)
	wantRefusal(t, line+" --max-delay 1m", "--max-delay needs --signals")
	wantRefusal(t, line+valid+" --max-delay soon", `--max-delay "soon"`)
	wantRefusal(t, line+valid+" --own 1", "begins only with cash")
	wantRefusal(t, "backtest AAAUSDT.P --strategy trend"+valid+hourly(t, "AAAUSDT.P", 100), "only dca and dca-short wait for signals")
}

func TestASearchHasTheSignalsOfEachPart(t *testing.T) {
	line := "optimize AAAUSDT --budget 2000 --param stop_loss=40%,50% --split 0.5 --name mine --data-dir " + t.TempDir() + patientDCA +
		hourly(t, "AAAUSDT", 100, 100, 101, 104, 100, 100, 107, 107)
	signals := []string{"01:00 AAA enter_long", "02:00 AAA exit", "05:00 AAA enter_long", "06:00 AAA exit"}
	const trial = `{"in_sample": {"profit": 10}, "out_of_sample": {"profit": 70}}`
	for _, kept := range []int{0, 3} {
		document, _ := mustRunLine(t, line+" --json"+alerts(t, signals...))
		wantFields(t, document, fmt.Sprintf(`{"on_signal": true, "kept": %d, "windows": [{"trials": [%s, %[2]s, %[2]s]}]}`, kept, trial))
	}
	for _, other := range []string{" --hold 1", alerts(t, signals[:3]...), alerts(t, signals...) + " --max-delay 1h"} {
		wantRefusal(t, line+other, "give it another --name")
	}
}

// BenchmarkBacktestWithSignals runs a basket of dca on a year of minute candles, with and without 100,000 signals. The metric
// times-as-long compares their processor time. It should be at most 2, except with half exits, which cause 24 times as many orders.
func BenchmarkBacktestWithSignals(b *testing.B) {
	const minutes, signals = 365 * 1440, 100_000
	assets, w, random := []string{"AAA", "BBB", "CCC"}, newWorkspace(b), rand.New(rand.NewPCG(1, 1))
	for _, asset := range assets {
		walk := make([]float64, minutes+1)
		for i := 1; i < len(walk); i++ {
			walk[i] = walk[i-1]*0.9999 + 0.001*random.NormFloat64()
		}
		w.store(asset+"USDT", 1, 0, minutes, func(i int) float64 { return 100 * math.Exp(walk[i+1]) })
	}
	line := strings.Fields("backtest --strategy dca --budget 3000 --symbols AAA,BBB,CCC --hold 2 --candles --brake 0 --commission 0")
	line = append(line, "--data-dir", w.dir)
	used := func(args ...string) float64 {
		var before, after syscall.Rusage
		_ = syscall.Getrusage(syscall.RUSAGE_SELF, &before) // it fails only for other arguments
		if r := programtest.Run(b.Context(), args...); r.Code != program.ExitOK {
			b.Fatal(r.Stderr)
		}
		_ = syscall.Getrusage(syscall.RUSAGE_SELF, &after)
		return float64(after.Utime.Nano() + after.Stime.Nano() - before.Utime.Nano() - before.Stime.Nano())
	}
	for name, exits := range map[string]float64{"entries": 0, "few exits": 0.01, "half exits": 0.5} {
		var text []byte
		for i := range signals {
			action := "enter_long"
			if random.Float64() < exits {
				action = "exit_long"
			}
			at := time.Unix(1704067200+int64(i)*60*minutes/signals, 0).UTC().Format(time.RFC3339)
			text = fmt.Appendf(text, `{"time": %q, "symbol": "%sUSDT", "action": %q}`+"\n", at, assets[random.IntN(len(assets))], action)
		}
		path := filepath.Join(w.dir, name)
		if err := os.WriteFile(path, text, 0o600); err != nil {
			b.Fatal(err)
		}
		b.Run(name, func(b *testing.B) {
			var with, without float64
			for b.Loop() {
				without += used(line...)
				with += used(append(line, "--signals", path)...)
			}
			b.ReportMetric(with/without, "times-as-long")
		})
	}
}

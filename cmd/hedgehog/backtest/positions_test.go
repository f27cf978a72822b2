package backtest_test

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

func mustRead(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func TestAllOutputsListTheClosedPositions(t *testing.T) {
	dump := commandtest.MustDump(t, "XRPETH-trades-2019-10-11.csv", commandtest.PastTrades(3000))
	file, page := filepath.Join(t.TempDir(), "positions.csv"), filepath.Join(t.TempDir(), "report.html")
	var r backtest.Result
	if err := json.Unmarshal([]byte(mustBacktest(t, "--file", dump, "--json")), &r); err != nil || r.Cycles < 30 || len(r.Positions) != r.Cycles {
		t.Fatalf("%d positions of %d cycles, %v", len(r.Positions), r.Cycles, err)
	}
	mustBacktest(t, "--file", dump, "--positions", file)
	lines := strings.Split(strings.TrimSpace(mustRead(t, file)), "\n")
	p := r.Positions[0]
	const format = "2006-01-02T15:04:05.000000Z"
	want := []string{
		"symbol,strategy,entry_time,entry_price,exit_time,exit_price,reason,duration_seconds,quantity,cost,profit,profit_share," +
			"short,leverage,funding,entry_name,exit_name",
		fmt.Sprintf("XRPETH,naive,%s,%s,%s,%s,strategy,%d,%s,%s,%s,%s,false,,0,,",
			p.EntryTime.Time().Format(format), p.EntryPrice, p.ExitTime.Time().Format(format), p.ExitPrice,
			(p.ExitTime-p.EntryTime)/1e6, p.Quantity, p.Cost, p.Profit, p.ProfitShare),
	}
	if len(lines) != 1+r.Cycles || !slices.Equal(lines[:2], want) {
		t.Errorf("%d lines that begin with %q, want %d with %q", len(lines), lines[:2], 1+r.Cycles, want)
	}
	mustBacktest(t, "--file", dump, "--html", page)
	if rows := strings.Count(mustRead(t, page), "<td>strategy</td>"); rows != r.Cycles {
		t.Errorf("the report lists %d positions, want %d", rows, r.Cycles)
	}
}

func TestPositionsOfSeveralStrategiesAreInOrder(t *testing.T) {
	dump := commandtest.MustDump(t, "XRPETH-trades-2019-10-11.csv", commandtest.PastTrades(3000))
	file := filepath.Join(t.TempDir(), "positions.csv")
	r := programtest.Run(t.Context(), "backtest", "XRPETH", "--file", dump, "--strategy", "naive,grid", "--budget", "10", "--positions", file, "--json")
	var p backtest.Portfolio
	if err := json.Unmarshal([]byte(r.Stdout), &p); err != nil {
		t.Fatal(err, r.Stderr)
	}
	records, err := csv.NewReader(strings.NewReader(mustRead(t, file))).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	listed := make(map[string]int)
	for _, record := range records[1:] {
		listed[record[1]]++
	}
	for _, one := range p.Results {
		if n := listed[one.Settings.Strategy]; n == 0 || n != one.Cycles || n != len(one.Positions) {
			t.Errorf("%s has %d cycles, %d positions in JSON and %d in CSV", one.Settings.Strategy, one.Cycles, len(one.Positions), n)
		}
	}
	if !slices.IsSortedFunc(records[1:], func(a, b []string) int { return strings.Compare(a[4], b[4]) }) {
		t.Error("the positions are not sorted by their exit")
	}
}

func TestBacktestSaysHowMuchItsTradesCover(t *testing.T) {
	trades := commandtest.PastTrades(1001) // 10 s apart
	dump := commandtest.MustDump(t, "XRPETH-trades-2019-10-11.csv", slices.Delete(trades, 361, 610))
	page := filepath.Join(t.TempDir(), "report.html")
	text := strings.Join(strings.Fields(mustBacktest(t, "--file", dump, "--allow-holes", "--timezone", "Europe/Berlin", "--html", page)), " ")
	if want := "coverage 1 gap 75 % of the period has data; nothing from 2019-10-11 15:00:00 CEST to 2019-10-11 15:41:40 CEST"; !strings.Contains(text, want) {
		t.Errorf("output %s\nwant %s", text, want)
	}
	if want := "<dt>Coverage</dt><dd><b>75 %</b>"; !strings.Contains(mustRead(t, page), want) {
		t.Errorf("the report lacks %s", want)
	}
	text = strings.Join(strings.Fields(mustBacktest(t, "--file", dump, "--allow-holes", "--wallet", "10")), " ")
	if want := "coverage 1 gap in XRPETH 75 %"; !strings.Contains(text, want) {
		t.Errorf("output %s\nwant %s", text, want)
	}
}

func TestBacktestSaysHowMuchItsCandlesCover(t *testing.T) {
	dir := commandtest.MustStore(t, nil)
	db := commandtest.MustOpenDatabase(t, dir)
	price := decimal.RequireFromString("0.0014")
	var candles []exchange.Candle
	for _, hour := range []int64{0, 1, 2, 3, 4, 7, 8, 9} {
		candles = append(candles, exchange.Candle{
			Symbol: "XRPETH", Minutes: 60, StartTime: commandtest.Noon + exchange.Micros(hour*3600_000_000),
			Open: price, High: price, Low: price, Close: price, Volume: decimal.New(7, 0), Trades: 5,
		})
	}
	if _, err := db.Market.PutCandles(t.Context(), candles); err != nil {
		t.Fatal(err)
	}
	commandtest.MustClose(t, db)
	r := programtest.Run(t.Context(), "backtest", "XRPETH", "--data-dir", dir, "--candles")
	const want = "coverage 1 gap 80 % of the period has data; nothing from 2019-10-11 17:00:00 UTC to 2019-10-11 19:00:00 UTC"
	if !strings.Contains(strings.Join(strings.Fields(r.Stdout), " "), want) {
		t.Errorf("output %s%s\nwant %s", r.Stderr, r.Stdout, want)
	}
}

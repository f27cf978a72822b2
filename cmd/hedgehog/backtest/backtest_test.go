package backtest_test

import (
	"bytes"
	"context"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/naive"
)

const assumedNote = "note: the rules of XRPETH are assumed; XRP for ETH, at any price and quantity with up to 8 decimal places; --exchange-info FILE gives the exchange's own\n"

// progressLine matches the progress that a backtest prints every ten seconds on slow machines.
var progressLine = regexp.MustCompile(`(?m)^backtest XRPETH.*\n`)

// mustBacktest runs a backtest of XRPETH and returns its output. It fails the test for any message
// other than progress and the note about assumed rules.
func mustBacktest(t testing.TB, args ...string) string {
	t.Helper()
	r := programtest.Run(t.Context(), append([]string{"backtest", "XRPETH", "--budget", "10", "--set", "profit_target=0.001"}, args...)...)
	if r.Code != program.ExitOK || strings.TrimPrefix(progressLine.ReplaceAllString(r.Stderr, ""), assumedNote) != "" {
		t.Fatalf("backtest %s: exit code %d, errors %q", strings.Join(args, " "), r.Code, r.Stderr)
	}
	return r.Stdout
}

// withoutSource removes the sentence that names a backtest's directory or files.
func withoutSource(output string) string {
	return regexp.MustCompile(`(?s)Data: .*?Settings:`).ReplaceAllString(output, "Settings:")
}

func TestBacktestOutput(t *testing.T) {
	dump := commandtest.MustDump(t, "XRPETH-trades-2019-10-11.csv", commandtest.PastTrades(3000))
	commandtest.CheckGolden(t, "backtest", mustBacktest(t, "--file", dump))
	commandtest.CheckGolden(t, "backtest_options", mustBacktest(t, "--file", dump, "--partial-fills", "--latency", "20s", "--commission", "0", "--set", "chunks=2",
		"--from", "2019-10-11T13:00:00Z", "--to", "2019-10-11T13:30:00Z"))
}

// A stop-loss order has no limit price.
func TestPositionWithAStopLossIsListedWithoutASellPriceOf0(t *testing.T) {
	dump := commandtest.MustDump(t, "XRPETH-trades-2019-10-11.csv", commandtest.PastTrades(3000))
	page := filepath.Join(t.TempDir(), "report.html")
	text := mustBacktest(t, "--file", dump, "--stop-loss", "50%", "--html", page)
	_, table, _ := strings.Cut(text, "OPEN SINCE")
	rows := strings.Split(strings.TrimSpace(table), "\n")[1:]
	if len(rows) == 0 {
		t.Fatalf("no open position in %s", text)
	}
	for _, row := range rows {
		if strings.Fields(row)[4] == "0" { // after the date, the time, the quantity and the price it was bought at
			t.Errorf("open position %q, want no sell price of 0", row)
		}
	}
	if content, err := os.ReadFile(page); err != nil || strings.Contains(string(content), "<td>0</td>") {
		t.Errorf("the page has a sell price of 0, or %v", err)
	}
}

func TestBacktestOutputAsJSONAndCSV(t *testing.T) {
	dump := commandtest.MustDump(t, "XRPETH-trades-2019-10-11.csv", commandtest.PastTrades(3000))
	text := mustBacktest(t, "--file", dump, "--json")
	var r backtest.Result
	var fields map[string]any
	if err := json.Unmarshal([]byte(text), &r); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal([]byte(text), &fields); err != nil {
		t.Fatal(err)
	}
	want := strings.Fields("assumed_rules buy_and_hold buy_and_hold_drawdown_share buy_and_hold_share cagr calmar commission coverage cycles exits expectancy exposure fees fills first_price from last_price max_drawdown " +
		"max_drawdown_share missing_trades monthly_profits months open orders positions profit profit_factor profit_share realized refused remainder remainder_cost resampled settings sharpe sortino symbol taker_volume time_in_market to trades win_rate won")
	if got := slices.Sorted(maps.Keys(fields)); !slices.Equal(got, want) {
		t.Errorf("fields\n got %q\nwant %q", got, want)
	}
	if r.Trades != 3000 || r.Cycles < 10 || !r.Settings.Budget.Equal(decimal.RequireFromString("10")) {
		t.Errorf("%d trades, %d cycles, a budget of %s", r.Trades, r.Cycles, r.Settings.Budget)
	}
	records, err := csv.NewReader(strings.NewReader(mustBacktest(t, "--file", dump, "--csv"))).ReadAll()
	if err != nil || len(records) != 2 || records[0][0] != "symbol" || records[1][0] != "XRPETH" || !slices.Contains(records[1], r.Profit.String()) {
		t.Errorf("the CSV has %q, %v", records, err)
	}
}

func TestBacktestWarnsOfWhatItDoesNotUse(t *testing.T) {
	trades, dir := commandtest.PastTrades(100), t.TempDir()
	one, other := commandtest.MustDump(t, "XRPETH-trades-2019-10-11.csv", trades), commandtest.MustDump(t, "LTCETH-trades-2019-10-11.csv", trades)
	if r := programtest.Run(t.Context(), "data", "import", one, "--data-dir", dir); r.Code != program.ExitOK {
		t.Fatal(r.Stderr)
	}
	for want, flags := range map[string][]string{
		other + " has no rows of XRPETH, and is not used": {"--wallet", "30", "--file", one, "--file", other},
		"--interval has no effect without --file":         {"--interval", "1h", "--data-dir", dir},
	} {
		r := programtest.Run(t.Context(), append([]string{"backtest", "XRPETH", "--budget", "10"}, flags...)...)
		if r.Code != program.ExitOK || !strings.Contains(r.Stderr, "warning: "+want) {
			t.Errorf("%q: exit code %d, errors %q; want the warning %q", flags, r.Code, r.Stderr, want)
		}
	}
}

func TestBacktestOfSeveralSymbolsAndStrategies(t *testing.T) {
	trades := commandtest.PastTrades(3000)
	one, two := commandtest.MustDump(t, "XRPETH-trades-2019-10-11.csv", trades), commandtest.MustDump(t, "LTCETH-trades-2019-10-11.csv", trades[1000:])
	page := filepath.Join(t.TempDir(), "report.html")
	args := []string{"backtest", "XRPETH", "LTCETH", "--file", one, "--file", two, "--strategy", "naive,grid", "--budget", "10"}
	r := programtest.Run(t.Context(), append(args, "--wallet", "30", "--html", page)...)
	if r.Code != program.ExitOK || strings.Count(r.Stderr, "note: the rules of") != 2 {
		t.Fatalf("exit code %d, errors %s", r.Code, r.Stderr)
	}
	commandtest.CheckGolden(t, "portfolio", r.Stdout)
	content, err := os.ReadFile(page)
	if text := string(content); err != nil || strings.Count(text, ">LTCETH grid<") != 2 || strings.Count(text, "<td>LTCETH</td><td>grid</td><td>10</td>") != 1 {
		t.Errorf("the page lacks the curve, the settings or the result of LTCETH with the strategy grid: %v", err)
	}
	r = programtest.Run(t.Context(), append(args, "--json")...)
	var p backtest.Portfolio
	if err := json.Unmarshal([]byte(r.Stdout), &p); err != nil || len(p.Results) != 4 || p.Wallet.String() != "40" || p.Results[3].Symbol != "LTCETH" || p.Results[3].Settings.Strategy != "grid" {
		t.Errorf("JSON %s, %v", r.Stdout, err)
	}
}

func TestBacktestWithCandles(t *testing.T) {
	dir := commandtest.MustStore(t, nil)
	db := commandtest.MustOpenDatabase(t, dir)
	var candles []exchange.Candle
	for i, trade := range commandtest.PastTrades(2500) {
		price := trade.Price.Decimal()
		c := exchange.Candle{Symbol: "XRPETH", Minutes: 60, StartTime: trade.Time + exchange.Micros(i)*3590_000_000, Open: price, High: price.Mul(decimal.New(102, -2)),
			Low: price.Mul(decimal.New(98, -2)), Close: price, Volume: decimal.New(7, 0), Trades: 5}
		c.High, c.Low = c.High.Round(8), c.Low.Round(8)
		candles = append(candles, c)
		if i >= 2000 { // the candles of one minute begin much later
			c.Minutes = 1
			candles = append(candles, c)
		}
	}
	if _, err := db.Market.PutCandles(t.Context(), candles); err != nil {
		t.Fatal(err)
	}
	commandtest.MustClose(t, db)
	const warning = "The prices are estimated from candles of 60 minutes."
	run := func(args ...string) programtest.Result {
		return programtest.Run(t.Context(), append([]string{"backtest", "XRPETH", "--budget", "10", "--data-dir", dir, "--candles"}, args...)...)
	}
	r := run()
	if r.Code != program.ExitOK || strings.Contains(r.Stderr, warning) || strings.Count(r.Stdout, warning) != 1 || !strings.Contains(r.Stdout, "10000\n") {
		t.Errorf("exit code %d, errors %s\noutput %s", r.Code, r.Stderr, r.Stdout)
	}
	var result backtest.Result
	r = run("--json", "--from", "2019-11-01", "--to", "2020-01-01")
	if strings.Count(r.Stderr, "warning: "+warning) != 1 {
		t.Errorf("errors %s, want the warning once, since JSON has no notes", r.Stderr)
	}
	if err := json.Unmarshal([]byte(r.Stdout), &result); err != nil || result.Trades != 4*61*24 || result.CAGR == nil || len(result.Months) != 2 {
		t.Errorf("two months give %s, %v", r.Stdout, err)
	}
	if r = run("--from", "2025-01-01"); r.Code != program.ExitFailure || !strings.Contains(r.Stderr, "there are no candles of XRPETH in this period: fetch them with hedgehog data download XRPETH --timeframe 1m") {
		t.Errorf("exit code %d, errors %s", r.Code, r.Stderr)
	}
}

func TestBacktestFiles(t *testing.T) {
	trades := commandtest.PastTrades(3000)
	rules, err := sim.SymbolFor("XRPETH")
	if err != nil {
		t.Fatal(err)
	}
	config := backtest.DefaultConfig(rules, &naive.Definition)
	config.Settings.Budget = decimal.RequireFromString("10")
	config.Settings.Params = naive.Definition.Initial(strategy.Params{"profit_target": decimal.RequireFromString("0.001")})
	var orders, fills strings.Builder
	config.Order = func(o exchange.Order) error {
		fmt.Fprintf(&orders, "%s,%s,%s,%s\n", o.Side, o.Price, o.OriginalQuantity, o.Status)
		return nil
	}
	config.Fill = func(f exchange.Fill) error {
		at := f.Time.Time().Format("2006-01-02T15:04:05.000000Z")
		fmt.Fprintf(&fills, "%s,%s,%s,%s,%s,%s\n", at, f.Side, f.Price, f.Quantity, f.Commission, f.CommissionAsset)
		return nil
	}
	result, err := backtest.Run(t.Context(), config, backtest.Memory(trades))
	if err != nil {
		t.Fatal(err)
	}
	if n := strings.Count(orders.String(), "\n"); n != result.Orders || n < 50 {
		t.Fatalf("%d orders of %d", n, result.Orders)
	}
	onlyRules := commandtest.MustStore(t, nil)
	for name, source := range map[string][]string{
		"dump":     {"--file", commandtest.MustDump(t, "XRPETH-trades-2019-10-11.csv", trades)},
		"aggTrade": {"--file", commandtest.MustDump(t, "XRPETH-aggTrades-2019-10-11.csv", trades)},
		"dumps that overlap, in disorder": {"--file", commandtest.MustDump(t, "XRPETH-trades-2.csv", trades[1000:]), "--file", commandtest.MustDump(t, "XRPETH-trades-3.csv", trades[1200:1300]),
			"--file", commandtest.MustDump(t, "XRPETH-trades-1.csv", trades[:2000]), "--file", commandtest.MustDump(t, "XRPETH-trades-0.csv", nil)},
		"database": {"--data-dir", commandtest.MustStore(t, trades)},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			ordersFile, fillsFile := filepath.Join(dir, "orders.csv"), filepath.Join(dir, "fills.csv")
			if source[0] == "--file" {
				source = append(source, "--data-dir", onlyRules)
			}
			mustBacktest(t, append(source, "--orders", ordersFile, "--fills", fillsFile)...)
			checkFile(t, ordersFile, orders.String())
			checkFile(t, fillsFile, fills.String())
		})
	}
}

func checkFile(t testing.TB, path, want string) {
	t.Helper()
	got, err := os.ReadFile(path)
	if err != nil {
		t.Error(err)
	} else if string(got) != want {
		t.Errorf("%s has\n%.400s…, want\n%.400s…", filepath.Base(path), got, want)
	}
}

func TestPeriodIsTheSameForDumpsAndDatabase(t *testing.T) {
	trades := commandtest.PastTrades(20_000)
	period := []string{"--from", "2019-10-12", "--to", "2019-10-13T06:00:00Z", "--json", "--data-dir", commandtest.MustStore(t, trades)} // with the rules
	fromDump := mustBacktest(t, append(period, "--file", commandtest.MustDump(t, "XRPETH-trades-a.csv", trades[:9000]), "--file", commandtest.MustDump(t, "XRPETH-trades-b.csv", trades[9000:]))...)
	fromDatabase := mustBacktest(t, period...)
	if fromDump != fromDatabase {
		t.Errorf("from dumps\n%s\nfrom the database\n%s", fromDump, fromDatabase)
	}
	var r backtest.Result
	if err := json.Unmarshal([]byte(fromDump), &r); err != nil {
		t.Fatal(err)
	}
	if r.Trades != 30*360 || r.From != commandtest.Noon+12*3600_000_000 || r.To != commandtest.Noon+42*3600_000_000-10_000_000 {
		t.Errorf("%d trades from %d to %d, want those of 30 hours", r.Trades, r.From, r.To)
	}
}

func TestBacktestFallsBackToAggregateTrades(t *testing.T) {
	trades := commandtest.PastTrades(12_000)
	dir := commandtest.MustStore(t, trades[:6000])
	commandtest.MustStoreAggTrades(t, dir, trades)
	run := func(args ...string) programtest.Result {
		return programtest.Run(t.Context(), append([]string{"backtest", "XRPETH", "--budget", "10", "--json"}, args...)...)
	}
	const note = "note: single trades of XRPETH are not stored for this period, so aggregate trades are used; to get single trades: hedgehog data download XRPETH\n"
	late := []string{"--from", "2019-10-12T05:00:00Z"} // only aggregate trades are stored of this period
	want := run(append(late, "--data-dir", dir, "--file", commandtest.MustDump(t, "XRPETH-aggTrades-2019-10.csv", trades))...)
	got := run(append(late, "--data-dir", dir)...)
	if got.Code != program.ExitOK || got.Stdout != want.Stdout || progressLine.ReplaceAllString(got.Stderr, "") != note {
		t.Errorf("%+v, want the result of the dump\n%s", got, want.Stdout)
	}
	text := programtest.Run(t.Context(), append([]string{"backtest", "XRPETH", "--data-dir", dir}, late...)...)
	if !strings.Contains(text.Stdout, "The trades are aggregate trades") {
		t.Errorf("the output does not say so:\n%s", text.Stdout)
	}
	// With any trades in the period, the aggregate trades are not used.
	if both := run("--data-dir", dir); both.Code != program.ExitOK || !strings.Contains(both.Stdout, `"trades": 6000,`) || strings.Contains(both.Stderr, "aggregate") {
		t.Errorf("with trades: %+v", both)
	}
	none := run("--data-dir", dir, "--from", "2019-11-01")
	programtest.CheckFailure(t, none, program.ExitFailure, "there are no trades of XRPETH in this period; those in the database of "+dir+" are from 2019-10-11T12:00:00Z to 2019-10-12T04:39:50Z: choose another with --from and --to, or fetch them with hedgehog data download XRPETH --from DATE --to DATE, or name dumps with --file")

	holes := commandtest.MustStore(t, nil)
	commandtest.MustStoreAggTrades(t, holes, append(slices.Clone(trades[:50]), trades[60:100]...))
	r := run("--data-dir", holes)
	if r.Code != program.ExitFailure || !strings.HasSuffix(r.Stderr, "trades 51 to 60 of XRPETH are missing (10), which are ids of aggregate trades: fetch them with hedgehog data download XRPETH --kind aggTrades --from DATE --to DATE, or continue with --allow-holes\n") {
		t.Errorf("with a hole: %+v", r)
	}
	none = run("--data-dir", holes, "--from", "2019-11-01")
	if !strings.Contains(none.Stderr, "are from 2019-10-11T12:00:00Z to 2019-10-11T12:16:30Z") {
		t.Errorf("without trades in the period: %+v", none)
	}
}

func TestBacktestIsDeterministic(t *testing.T) {
	dump := commandtest.MustDump(t, "XRPETH-trades-2019-10-11.csv", commandtest.PastTrades(5000))
	var all [2][5]string
	for i := range all {
		dir := t.TempDir()
		names := []string{"orders.csv", "fills.csv", "report.html", "orders.svg"}
		all[i][4] = mustBacktest(t, "--file", dump, "--orders", filepath.Join(dir, names[0]), "--fills", filepath.Join(dir, names[1]), "--html", filepath.Join(dir, names[2]), "--svg", filepath.Join(dir, names[3]))
		for n, name := range names {
			content, err := os.ReadFile(filepath.Join(dir, name))
			if err != nil || len(content) < 1000 {
				t.Fatalf("%s has %d bytes, %v", name, len(content), err)
			}
			all[i][n] = string(content)
		}
	}
	if all[0] != all[1] {
		t.Error("two runs differ")
	}
	if !strings.Contains(all[0][2], "Settings: the defaults, changed by flags.") {
		t.Error("the report does not say where the settings are from")
	}
	if !strings.HasPrefix(all[0][3], "<svg ") || !strings.Contains(all[0][3], `<path class="sell fill" d="M`) {
		t.Errorf("the picture has no sales:\n%.600s", all[0][3])
	}
}

func TestBacktestUsesSettingsRulesAndFeesOfTheDatabase(t *testing.T) {
	trades := commandtest.PastTrades(1000)
	dir := commandtest.MustStore(t, trades)
	db := commandtest.MustOpenDatabase(t, dir)
	rules, _, err := db.Market.Rules(t.Context(), "XRPETH")
	if err != nil {
		t.Fatal(err)
	}
	rules.Filters.StepSize = decimal.RequireFromString("10")
	if err := db.Market.PutRules(t.Context(), []exchange.Symbol{rules}); err != nil {
		t.Fatal(err)
	}
	tax := exchange.CommissionRates{Seller: decimal.New(1, -3)}
	rates := exchange.Commission{Symbol: "XRPETH", Standard: exchange.CommissionRates{Maker: decimal.New(1, -3)}, Tax: tax}
	for i, command := range []replicated.Command{
		{Seed: []string{"XRPETH"}},
		{Settings: &replicated.SettingsChange{Symbols: []string{"XRPETH"}, Book: "naive", Trading: json.RawMessage(`{"budget":"20","params":{"chunks":"3"}}`)}},
		{Commission: &replicated.Commission{Commission: rates, ReadTime: 1}},
	} {
		data, err := command.Encode()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := db.Replicated.ApplyEntries(t.Context(), []replicated.Entry{{Index: uint64(i) + 1, Term: 1, Data: data}}); err != nil {
			t.Fatal(err)
		}
	}
	commandtest.MustClose(t, db)
	for _, source := range [][]string{nil, {"--file", commandtest.MustDump(t, "XRPETH-trades-2019-10-11.csv", trades)}} {
		text := programtest.MustRun(t, append([]string{"backtest", "XRPETH", "--data-dir", dir, "--set", "profit_target=0.004"}, source...)...)
		for _, part := range []string{"Settings: strategy naive in the database, changed by flags.", "Rules of XRPETH: the database; tick 0.00000001, step 10.", "budget             20 ETH", "chunks             3 ", "0.2 % of each fill"} {
			if !strings.Contains(text, part) {
				t.Errorf("%q is not in\n%s", part, text)
			}
		}
	}
}

func TestBacktestUsesRulesOfAnInfoFile(t *testing.T) {
	info := exchangetest.Info2021.File(t)
	dump := commandtest.MustDump(t, "XRPETH-trades-2019-10-11.csv", commandtest.PastTrades(1000))
	text := programtest.MustRun(t, "backtest", "XRPETH", "--file", dump, "--exchange-info", info)
	if !strings.Contains(text, "Rules of XRPETH: exchangeInfo-2021.json; tick 0.00000001, step 1.") {
		t.Error(text)
	}
	other := commandtest.MustDump(t, "XYZABC-trades-2019-10-11.csv", commandtest.PastTrades(10))
	r := programtest.Run(t.Context(), "backtest", "XYZABC", "--file", other, "--exchange-info", info)
	programtest.CheckFailure(t, r, program.ExitFailure, "--exchange-info "+info+`: unknown symbol: "XYZABC"`)
}

func TestBacktestErrors(t *testing.T) {
	const offline = " has no prices for most of the period, and their download has failed: data.binance.vision cannot be reached: " +
		"Forbidden; store files with hedgehog data import FILE"
	trades := commandtest.PastTrades(1000)
	hole := append(slices.Clone(trades[:500]), trades[510:]...)
	dump := commandtest.MustDump(t, "XRPETH-trades-2019-10-11.csv", trades)
	broken := commandtest.MustDump(t, "XRPETH-trades-broken.csv", trades[:3])
	if err := os.WriteFile(broken, []byte("1,0.1,5,0.5,1570795200000,true,true\n2,0.1,x,0.5,1570795200000,true,true\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	holeDump := commandtest.MustDump(t, "XRPETH-trades-hole.csv", hole)
	holeDir, emptyDir, dir := commandtest.MustStore(t, hole), commandtest.MustStore(t, nil), commandtest.MustStore(t, trades)
	elsewhere := filepath.Join(t.TempDir(), "XRPETH-trades-none.csv")
	other := commandtest.MustDump(t, "XRPETH-trades-other.csv", trades)
	if err := os.WriteFile(other+".CHECKSUM", fmt.Appendf(nil, "%064d  XRPETH-trades-other.csv\n", 0), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		args string
		code int
		want string
	}{
		{"", program.ExitUsage, "no symbol given; see hedgehog backtest --help"},
		{"XRPETH --set chunks --file " + dump, program.ExitUsage, `--set "chunks": want NAME=VALUE, such as profit_target=0.001; see`},
		{"XRPETH --set chunks=101 --file " + dump, program.ExitUsage, "chunks 101: want 1 to 100; see"},
		{"XRPETH --set chunks=1.5 --file " + dump, program.ExitUsage, "chunks 1.5: want a whole number; see"},
		{"XRPETH --set chunks=0 --file " + dump, program.ExitUsage, "chunks 0: want 1 to 100; see"},
		{"XRPETH --set profit_target=1 --file " + dump, program.ExitUsage, "profit_target 100%: want 0.01% to 50%; see"},
		{"XRPETH --budget -1 --file " + dump, program.ExitUsage, "budget -1: want more than 0, in the quote asset; see"},
		{"XRPETH --stop-loss 5 --file " + dump, program.ExitUsage, `--stop-loss "5": want a percentage such as 5%; see`},
		{"XRPETH --strategy gird --file " + dump, program.ExitUsage, `strategy "gird": want one of dca, dca-short, grid, grid-long, grid-short, naive, reversion, trend; see`},
		{"XRPETH --strategy trend --set fast=30 --file " + dump, program.ExitUsage, "fast 30, slow 26: want fast to be less than slow; see"},
		{"XRPETH --book other --data-dir " + dir, program.ExitUsage, `--book "other": XRPETH has no such strategy; see`},
		{"XRPETH --budget 1e9 --file " + dump, program.ExitUsage, `--budget "1e9": want a decimal number such as 0.001`},
		{"XRPETH --commission 1 --file " + dump, program.ExitUsage, "commission 1: want a share from 0 up to below 1"},
		{"XRPETH --commission all --file " + dump, program.ExitUsage, `--commission "all": want a percentage`},
		{"XRPETH --latency 2h --file " + dump, program.ExitUsage, "latency 2h0m0s: want 0 to 1m"},
		{"XRPETH --json --csv --file " + dump, program.ExitUsage, "want --json or --csv, not both"},
		{"XRPETH --orders x --html x --file " + dump, program.ExitUsage, "--orders and --html: want two files, not x for both"},
		{"XRPETH --orders= --file " + dump, program.ExitUsage, `--orders "": want a file`},
		{"BNBBTC --file " + dump, program.ExitUsage, "--file " + dump + ": it is of XRPETH, not of BNBBTC"},
		{"XRPETH --file " + elsewhere, program.ExitFailure, "open " + elsewhere + ": no such file or directory"},
		{"XRPETH --file " + dump + " --file " + other, program.ExitFailure, "verify dump " + other + ": wrong checksum: sha256 is "},
		{"XRPETH XRPETH --file " + dump, program.ExitUsage, "XRPETH is given twice"},
		{"XRPETH LTCETH --file " + dump, program.ExitUsage, "--file: there is no file of LTCETH"},
		{"XRPETH LTCETH --symbol XRPETH --file " + dump, program.ExitUsage, "--symbol is for the files of one symbol"},
		{"XRPETH --wallet 0 --file " + dump, program.ExitUsage, "--wallet 0: want an amount above 0"},
		{"XRPETH --wallet 5 --book other --data-dir " + dir, program.ExitUsage, `--book "other": XRPETH has no such strategy; see`},
		{"XRPETH --wallet 5 --compare-live --file " + dump, program.ExitUsage, "--compare-live needs the database of the node, not --file"},
		{"XRPETH --wallet 5 --data-dir " + holeDir, program.ExitFailure, "backtest XRPETH: trades 501 to 510 of XRPETH are missing (10): fetch them with hedgehog data fill XRPETH"},
		{"XRPETH LTCETH --data-dir " + dir, program.ExitFailure, "LTCETH has no prices for most of the period, and their download has failed"},
		{"XRPETH --candles --file " + dump, program.ExitUsage, "--file " + dump + ": it has trades: leave out --candles"},
		{"XRPETH --file " + broken, program.ExitFailure, "backtest XRPETH: " + broken + `: line 2: quantity "x": want`},
		{"XRPETH --exchange-info " + elsewhere + " --file " + dump, program.ExitFailure, "--exchange-info: open " + elsewhere},
		{"XRPETH --exchange-info " + dump + " --file " + dump, program.ExitFailure, "--exchange-info: " + dump + ": "},
		{"XRPETH --orders /nowhere/at/all.csv --file " + dump, program.ExitFailure, "open /nowhere/at/all.csv.partial: no such file or directory"},
		{"XRPETH --file " + holeDump, program.ExitFailure, "backtest XRPETH: trades 501 to 510 of XRPETH are missing (10): add the dump that contains them with --file, or continue with --allow-holes"},
		{"XRPETH --data-dir " + holeDir, program.ExitFailure, "backtest XRPETH: trades 501 to 510 of XRPETH are missing (10): fetch them with hedgehog data fill XRPETH, or continue with --allow-holes"},
		{"XRPETH --data-dir " + emptyDir, program.ExitFailure, "XRPETH" + offline},
		{"XRPETH --from 2020-01-01 --data-dir " + dir, program.ExitFailure, "there are no trades of XRPETH in this period; those in the database of " + dir + " are from 2019-10-11T12:00:00Z to 2019-10-11T14:46:30Z: choose another with --from and --to, or fetch them with hedgehog data download"},
		{"XRPETH --to 2019-10-11 --file " + dump, program.ExitFailure, "there are no trades of XRPETH in this period; those in the dumps are from 2019-10-11T12:00:00Z to 2019-10-11T14:46:30Z: choose"},
		{"XRPETH --data-dir " + t.TempDir(), program.ExitFailure, "XRPETH" + offline},
		{"XRPETH --compare-live --data-dir " + t.TempDir(), program.ExitFailure, "there is no database in"},
		{"XRPUSDT --data-dir " + emptyDir, program.ExitFailure, "XRPUSDT" + offline},
	} {
		t.Run(test.args, func(t *testing.T) {
			r := programtest.Run(t.Context(), append([]string{"backtest"}, strings.Fields(test.args)...)...)
			text := r.Stderr[strings.LastIndex(r.Stderr, "hedgehog: ")+len("hedgehog: "):] // notes can precede the error
			if r.Code != test.code || r.Stdout != "" || !strings.HasPrefix(text, test.want) || strings.Count(text, "\n") != 1 {
				t.Errorf("exit code %d, printed %q, errors\n got %s\nwant %s…", r.Code, r.Stdout, r.Stderr, test.want)
			}
		})
	}
	if text := mustBacktest(t, "--file", holeDump, "--allow-holes"); !strings.Contains(text, "missing trades  10 ") {
		t.Errorf("with holes allowed:\n%s", text)
	}
}

func TestUnknownParameterListsTheOthers(t *testing.T) {
	r := programtest.Run(t.Context(), "backtest", "XRPETH", "--strategy", "trend", "--set", "quick=3", "--file", commandtest.MustDump(t, "XRPETH-trades-2019-10-11.csv", commandtest.PastTrades(10)))
	const want = `hedgehog: strategy trend has no parameter "quick": want one of
hedgehog:   minutes: timeframe in minutes
hedgehog:   fast: period of the fast exponential moving average, in candles
hedgehog:   slow: period of the slow exponential moving average, in candles
hedgehog: see hedgehog backtest --help
`
	if r.Code != program.ExitUsage || !strings.HasSuffix(r.Stderr, want) {
		t.Errorf("exit code %d, errors\n%s\nwant\n%s", r.Code, r.Stderr, want)
	}
}

// A backtest supports the same strategies and exits as live trading.
func TestBacktestOfAnotherStrategyWithExits(t *testing.T) {
	dump := commandtest.MustDump(t, "XRPETH-trades-2019-10-11.csv", commandtest.PastTrades(3000))
	var r backtest.Result
	text := mustBacktest(t, "--file", dump, "--json", "--strategy", "dca", "--set", "deviation=0.5%", "--stop-loss", "0.5%", "--max-age", "1h")
	if err := json.Unmarshal([]byte(text), &r); err != nil {
		t.Fatal(err)
	}
	if r.Settings.Strategy != "dca" || !r.Settings.Params["deviation"].Equal(decimal.New(5, -3)) || r.Settings.Params.Int("safety_orders") != 5 {
		t.Errorf("settings %+v", r.Settings)
	}
	if !slices.ContainsFunc(r.Exits, func(e backtest.Exit) bool { return e.Reason == strategy.ExitStopLoss }) {
		t.Errorf("exits %+v, want some by stop-loss", r.Exits)
	}
}

func TestUnknownRulesAreTheSameForStoredTradesAndAFile(t *testing.T) {
	dir, trades := t.TempDir(), []exchange.Trade{{ID: 1, Time: commandtest.Noon, Price: 2345, Quantity: 12e8}}
	db := commandtest.MustOpenDatabase(t, dir)
	if _, err := db.Market.PutTrades(t.Context(), "SHIBUSDT", trades); err != nil {
		t.Fatal(err)
	}
	commandtest.MustClose(t, db)
	stored := programtest.Run(t.Context(), "backtest", "SHIBUSDT", "--data-dir", dir)
	file := programtest.Run(t.Context(), "backtest", "SHIBUSDT", "--file", commandtest.MustDump(t, "SHIBUSDT-trades-2019-10-11.csv", trades))
	if !strings.Contains(stored.Stdout, "Rules of SHIBUSDT: assumed; SHIB for USDT,") || withoutSource(stored.Stdout) != withoutSource(file.Stdout) {
		t.Errorf("from the database:\n%s%s\nfrom the file:\n%s", stored.Stderr, stored.Stdout, file.Stdout)
	}
}

// A backtest that fails or is interrupted must not change existing files either.
func TestFailedBacktestCreatesNoFile(t *testing.T) {
	trades := commandtest.PastTrades(3000)
	dump := commandtest.MustDump(t, "XRPETH-trades-2019-10-11.csv", append(slices.Clone(trades[:2000]), trades[2001:]...))
	dir := t.TempDir()
	report := filepath.Join(dir, "report.html")
	if err := os.WriteFile(report, []byte("of yesterday"), 0o600); err != nil {
		t.Fatal(err)
	}
	args := []string{"backtest", "XRPETH", "--file", dump, "--budget", "10", "--orders", filepath.Join(dir, "orders.csv"), "--html", report}
	if r := programtest.Run(t.Context(), args...); r.Code != program.ExitFailure || !strings.Contains(r.Stderr, "trades 2001 to 2001 of XRPETH are missing") {
		t.Errorf("%+v", r)
	}
	ctx, interrupt := context.WithCancel(t.Context())
	var stdout, stderr bytes.Buffer
	errors := io.MultiWriter(&stderr, commandtest.OnWrite(interrupt)) // interrupt when the note about the rules is printed
	if code := program.Run(ctx, &stdout, errors, append(args, "--allow-holes")); code != program.ExitFailure || stdout.Len() > 0 || !strings.HasSuffix(stderr.String(), "interrupted: nothing was written, start again\n") {
		t.Errorf("interrupted: exit code %d, printed %s, errors %s", code, stdout.String(), stderr.String())
	}
	left, err := os.ReadDir(dir)
	if err != nil || len(left) != 1 {
		t.Errorf("left are %v, %v", left, err)
	}
	checkFile(t, report, "of yesterday")
}

// A script must give the same result as the equivalent strategy in Go.
func TestBacktestOfAScript(t *testing.T) {
	dump := commandtest.MustDump(t, "XRPETH-trades-2019-10-11.csv", commandtest.PastTrades(5000))
	args := []string{"--file", dump, "--csv", "--set", "profit_target=default", "--set", "minutes=1", "--set", "fast=3", "--set", "slow=8"}
	args = append(args, "--from", commandtest.PastTrades(2000)[1999].Time.Time().Format(time.RFC3339)) // after the warm-up
	want := mustBacktest(t, append(args, "--strategy", "trend")...)
	got := mustBacktest(t, append(args, "--strategy", "../../../strategy/script/testdata/trend.star")...)
	if got != want || !strings.Contains(got, "trend") {
		t.Errorf("output\n%s\nwant\n%s", got, want)
	}
}

// The error is in the strategy, so the program must print an error message instead of its own stack trace.
func TestAScriptThatUsesUpTheMemory(t *testing.T) {
	if testing.Short() {
		t.Skip("the race detector, which make race runs with -short, needs more memory than the script may use")
	}
	dump := commandtest.MustDump(t, "XRPETH-trades-2019-10-11.csv", commandtest.PastTrades(5000))
	path := commandtest.WriteFile(t, "greedy.star", "timeframe = \"1m\"\nwarmup = 1\ndef decide(m): return [0] * (1 << 27)")
	command := exec.Command(os.Args[0], "backtest", "XRPETH", "--file", dump, "--strategy", path)
	command.Env = append(os.Environ(), "HEDGEHOG_TEST_AS_PROGRAM=1")
	output, err := command.CombinedOutput()
	if want := "hedgehog: the strategy needs too much memory: look for a list or a text that keeps growing\n"; !strings.HasSuffix(string(output), want) || err == nil {
		t.Errorf("%v, output\n%.1000s\nwant %s", err, output, want)
	}
}

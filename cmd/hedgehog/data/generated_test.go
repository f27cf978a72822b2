package data_test

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/storage/market"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// startGenerating starts a node with generated prices of XRPUSDT and ETHUSDT.
func startGenerating(t testing.TB, dir string, flags ...string) (node *programtest.Process, url string) {
	t.Helper()
	return startNodeAt(t, dir, append(flags, "--sim-symbols", "XRPUSDT,ETHUSDT")...)
}

// startNodeAt starts a node on a directory.
func startNodeAt(t testing.TB, dir string, flags ...string) (node *programtest.Process, url string) {
	t.Helper()
	node = programtest.Start(t, append([]string{"node", "--data-dir", dir, "--http", "127.0.0.1:0", "--profile", "local"}, flags...)...)
	url = node.Await("node started")["http"].(string)
	programtest.MustRun(t, "status", "--wait", "1m", "--node", url)
	return node, url
}

// flatCandles returns a file with hourly candles whose price is always 7.
func flatCandles(t testing.TB, symbol string, from time.Time, hours int) string {
	text := "time,open,high,low,close,volume\n"
	for hour := range hours {
		text += fmt.Sprintf("%d,7,7,7,7,1\n", from.Unix()+int64(hour)*3600)
	}
	return commandtest.WriteFile(t, symbol+"-1h.csv", text)
}

func daysAgo(days int) time.Time { return time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -days) }

func generate(t testing.TB, url, timeframe string, days int) programtest.Result {
	from := daysAgo(days).Format(time.DateOnly)
	return programtest.Run(t.Context(), "data", "download", "XRPUSDT", "--timeframe", timeframe, "--from", from, "--node", url)
}

// checkOnlyImports checks that backtests have only the prices of flatCandles.
func checkOnlyImports(t *testing.T, dir string) {
	t.Helper()
	a := newFullArchive(t)
	for _, flags := range []string{"", "--candles", "--from 30d"} {
		result, notes := a.mustBacktest(t, dir, "backtest XRPUSDT --strategy dca "+flags)
		if result.FirstPrice != "7" || result.LastPrice != "7" || strings.Contains(notes, "Generated prices") {
			t.Errorf("%q: the prices go from %s to %s: %s", flags, result.FirstPrice, result.LastPrice, notes)
		}
	}
}

func TestImportReplacesGeneratedHistory(t *testing.T) {
	for _, running := range []bool{false, true} {
		dir := t.TempDir()
		node, url := startGenerating(t, dir)
		generate(t, url, "1h", 20)
		generate(t, url, "15m", 20)
		programtest.MustRun(t, "data", "download", "XRPUSDT", "--from", "10m", "--node", url)
		target := []string{"--node", url}
		if !running {
			node.Stop()
			target = []string{"--data-dir", dir}
		}
		r := programtest.Run(t.Context(), append([]string{"data", "import", flatCandles(t, "XRPUSDT", daysAgo(10), 48)}, target...)...)
		if r.Code != program.ExitOK || !strings.Contains(r.Stdout+r.Stderr, "the generated history of XRPUSDT is replaced") {
			t.Errorf("%+v", r)
		}
		before := daysAgo(8).Format(time.DateOnly)
		for timeframe, want := range map[string]int{"1h": 48, "15m": 0} {
			r := programtest.Run(t.Context(), "data", "export", "candles", "--timeframe", timeframe, "--to", before, "--data-dir", dir, "-o", "-")
			if got := strings.Count(r.Stdout, "XRPUSDT"); got != want {
				t.Errorf("%d candles of %s, want %d: %s", got, timeframe, want, r.Stderr)
			}
		}
		checkOnlyImports(t, dir)
	}
}

func TestLaterGeneratedPricesStayOutOfBacktests(t *testing.T) {
	dir := t.TempDir()
	programtest.MustRun(t, "data", "import", "--data-dir", dir, flatCandles(t, "XRPUSDT", daysAgo(10), 48))
	node, url := startGenerating(t, dir)
	if r := generate(t, url, "1h", 20); r.Code != program.ExitFailure || !strings.Contains(r.Stderr, "XRPUSDT has imported prices") {
		t.Errorf("generating the imported period: %+v", r)
	}
	generate(t, url, "1h", 8)
	generate(t, url, "15m", 8)
	checkOnlyImports(t, dir)
	node.Stop()
	r := programtest.Run(t.Context(), "data", "import", "--data-dir", dir, flatCandles(t, "XRPUSDT", daysAgo(4), 48))
	if r.Code != program.ExitOK {
		t.Errorf("a later import: %+v", r)
	}
	checkOnlyImports(t, dir)
}

// Comparisons with live trading need the trades that a node has recorded.
func TestDownloadedCandlesReplaceNoRecordedTrades(t *testing.T) {
	a, dir := newFullArchive(t, "XRPUSDT"), t.TempDir()
	node, url := startGenerating(t, dir)
	generate(t, url, "4h", 20)
	generate(t, url, "1m", 3)
	node.Stop()
	db := commandtest.MustOpenDatabase(t, dir)
	state, err := db.Replicated.RiskState(t.Context())
	prices, errPrices := sim.ParsePrices(state.Account.ID)
	rules, errRules := sim.SymbolFor("XRPUSDT")
	if err := errors.Join(err, errPrices, errRules); err != nil {
		t.Fatal(err)
	}
	source, err := sim.NewGeneratedMarket([]string{rules.Name}, func() time.Time { return daysAgo(2) })
	if err != nil {
		t.Fatal(err)
	}
	source.Open(prices)
	events, err := source.TradesFrom(t.Context(), rules.Name, 0, 100)
	var recorded []exchange.Trade
	for _, e := range events {
		recorded = append(recorded, e.Trade())
	}
	_, errPut := db.Market.PutTrades(t.Context(), rules.Name, recorded)
	if err := errors.Join(err, errPut, db.Close()); err != nil {
		t.Fatal(err)
	}
	_, notes := a.mustBacktest(t, dir, "backtest XRPUSDT --strategy trend --set fast=2 --set slow=4 --from 25d")
	if !strings.Contains(notes, "Generated prices") {
		t.Errorf("notes %q", notes)
	}
	checkRealPrices(t, a, dir, "backtest XRPUSDT --strategy trend --from 90d --to "+daysAgo(5).Format(time.DateOnly))
	checkRealPrices(t, a, dir, "backtest XRPUSDT --strategy dca --from 3d") // the generated candles of these days are still stored
	checkRealPrices(t, a, dir, "backtest XRPUSDT --strategy dca")
	if out := programtest.MustRun(t, "data", "export", "trades", "--data-dir", dir, "-o", "-"); strings.Count(out, "XRPUSDT") != 100 {
		t.Errorf("%d recorded trades are left, want 100", strings.Count(out, "XRPUSDT"))
	}
}

// checkRealPrices checks that a backtest has the prices of a fullArchive, and nothing is missing.
func checkRealPrices(t *testing.T, a *fullArchive, dir, line string) (notes string) {
	t.Helper()
	result, notes := a.mustBacktest(t, dir, line)
	for _, price := range []string{result.FirstPrice, result.LastPrice} {
		if p, _ := strconv.ParseFloat(price, 64); p < 96 || p > 104 {
			t.Errorf("%s: price %s, want about 100", line, price)
		}
	}
	if len(result.Gaps) > 0 || strings.Contains(notes, "Generated prices") {
		t.Errorf("%s: gaps %+v, notes %q", line, result.Gaps, notes)
	}
	return notes
}

func TestNodeWithGeneratedPricesTakesRealOnesFromTheArchive(t *testing.T) {
	a, dir := newFullArchive(t, "XRPUSDT", "AVAXUSDT", "ETHUSDT"), t.TempDir()
	a.mustBacktest(t, dir, "backtest XRPUSDT --strategy trend --set fast=2 --set slow=4 --from 4d")
	_, url := startGenerating(t, dir, "--base-url", a.URL)
	for _, symbol := range []string{"XRPUSDT", "AVAXUSDT"} { // the node does not list the second
		line := "backtest " + symbol + " --strategy dca --from 3d"
		if notes := checkRealPrices(t, a, dir, line); !strings.Contains(notes, "candles of 1 minute") {
			t.Errorf("%s: notes %q", line, notes)
		}
		if notes := checkRealPrices(t, a, dir, line); strings.Contains(notes, "downloading") {
			t.Errorf("%s downloads again: %s", line, notes)
		}
	}
	a.take()
	generate(t, url, "15m", 6) // as the web UI asks
	if asked := a.take(); len(asked) != 6 {
		t.Errorf("asked the archive for %v, want 6 days", asked)
	}
	checkRealPrices(t, a, dir, "backtest XRPUSDT --strategy dca --candles")
	checkRealPrices(t, a, dir, "backtest XRPUSDT --from 3d --strategy "+readsEther(t))
	if asked := a.take(); !slices.ContainsFunc(asked, func(name string) bool { return strings.HasPrefix(name, "ETHUSDT") }) {
		t.Errorf("asked the archive for %v, want the symbol that the script reads", asked)
	}
}

func TestScriptThatReadsRealPricesGetsThemForItsOwnSymbol(t *testing.T) {
	a, dir := newFullArchive(t, "XRPUSDT", "ETHUSDT", "AVAXUSDT"), t.TempDir()
	t.Setenv("HEDGEHOG_BASE_URL", a.URL)
	_, url := startGenerating(t, dir, "--base-url", a.URL)
	checkRealPrices(t, a, dir, "backtest AVAXUSDT --from 3d --strategy "+readsEther(t))
	checkRealPrices(t, a, dir, "backtest XRPUSDT --from 3d --strategy "+readsEther(t))
	programtest.MustRun(t, "data", "download", "AVAXUSDT", "--timeframe", "15m", "--from", "2d", "--node", url) // as the web UI asks
	if asked := strings.Join(a.take(), " "); !strings.Contains(asked, "AVAXUSDT-15m") {
		t.Errorf("downloaded %s", asked)
	}
}

// readsEther returns a script that reads the candles of ETHUSDT.
func readsEther(t testing.TB) string {
	return commandtest.WriteFile(t, "filter.star",
		"timeframe = '1h'\nwarmup = 2\nb = candles('1h', 2, symbol = 'ETHUSDT')\nentry = b.close > 100\nexit = not entry\n")
}

func TestGeneratedPricesOfAnotherSymbolAreNamed(t *testing.T) {
	a, dir := newFullArchive(t), t.TempDir()
	programtest.MustRun(t, "data", "import", "--data-dir", dir, flatCandles(t, "XRPUSDT", daysAgo(10), 48))
	_, url := startGenerating(t, dir)
	programtest.MustRun(t, "data", "download", "ETHUSDT", "--timeframe", "1h", "--from", "12d", "--node", url)
	if _, notes := a.mustBacktest(t, dir, "backtest XRPUSDT --strategy "+readsEther(t)); !strings.Contains(notes, "Generated prices") {
		t.Errorf("notes %q", notes)
	}
}

func TestGeneratedPricesDoNotExtendTheImportsOfAnotherSymbol(t *testing.T) {
	a, dir := newFullArchive(t), t.TempDir()
	programtest.MustRun(t, "data", "import", "--data-dir", dir,
		flatCandles(t, "XRPUSDT", daysAgo(10), 8*24), flatCandles(t, "ETHUSDT", daysAgo(10), 48))
	_, url := startGenerating(t, dir)
	programtest.MustRun(t, "data", "download", "ETHUSDT", "--timeframe", "1h", "--from", daysAgo(8).Format(time.DateOnly), "--node", url)
	programtest.CheckFailureContains(t, a.run(t, dir, "backtest XRPUSDT --strategy "+readsEther(t)), program.ExitFailure, "ETHUSDT")
}

func TestPricesOfASimulatedExchangeDoNotJoinImports(t *testing.T) {
	dir := t.TempDir()
	programtest.MustRun(t, "data", "import", "--data-dir", dir, flatCandles(t, "XRPUSDT", daysAgo(10), 48))
	x := programtest.Start(t, "exchange", "--listen", "127.0.0.1:0", "--symbols", "XRPUSDT")
	_, url := startNodeAt(t, dir, "--exchange", x.Await("simulated exchange listening")["url"].(string))
	if r := generate(t, url, "1h", 8); r.Code != program.ExitOK {
		t.Fatal(r)
	}
	checkOnlyImports(t, dir)
}

// Release 0.15 has imported files beside generated prices.
func TestBacktestSeparatesAMixedDirectory(t *testing.T) {
	dir := t.TempDir()
	node, url := startGenerating(t, dir)
	generate(t, url, "1h", 8)
	node.Stop()
	db, seven := commandtest.MustOpenDatabase(t, dir), decimal.New(7, 0)
	var candles []exchange.Candle
	for hour := range exchange.Micros(48) {
		candles = append(candles, exchange.Candle{Symbol: "XRPUSDT", Minutes: 60, StartTime: exchange.MicrosOf(daysAgo(10)) + hour*exchange.Hour,
			Open: seven, High: seven, Low: seven, Close: seven, Volume: seven})
	}
	_, err := db.Market.PutCandles(t.Context(), candles)
	file := market.ImportedDump{Name: "prices.csv", Symbol: "XRPUSDT", Kind: market.KindCandles, Minutes: 60}
	if err := errors.Join(err, db.Market.PutImported(t.Context(), file), db.Close()); err != nil {
		t.Fatal(err)
	}
	checkOnlyImports(t, dir)
}

// Release 0.15 has let generated candles overwrite downloaded ones.
func TestOverwrittenImportsCountAsGenerated(t *testing.T) {
	a, dir := newFullArchive(t), t.TempDir()
	node, url := startGenerating(t, dir)
	generate(t, url, "1h", 8)
	node.Stop()
	db := commandtest.MustOpenDatabase(t, dir)
	file := market.ImportedDump{Name: "prices.csv", Symbol: "XRPUSDT", Kind: market.KindCandles, Minutes: 60}
	if err := errors.Join(db.Market.PutImported(t.Context(), file), db.Close()); err != nil {
		t.Fatal(err)
	}
	if _, notes := a.mustBacktest(t, dir, "backtest XRPUSDT --strategy dca"); !strings.Contains(notes, "Generated prices") {
		t.Errorf("notes %q", notes)
	}
}

// A directory can have real recordings under any account: after a replay, a reset or a switch by an early release.
func TestImportDeletesNoRecordings(t *testing.T) {
	wallet := map[string]decimal.Decimal{"USDT": decimal.New(1000, 0)}
	generated := sim.Prices{Kind: exchange.Realistic, Seed: 1}.String()
	for name, c := range map[string]struct {
		account replicated.Account
		refused bool
	}{
		"paper trading":   {replicated.Account{Exchange: "paper", Money: strategy.Paper, Wallet: wallet}, false},
		"a replay":        {replicated.Account{Exchange: "url", Money: strategy.Simulated}, true},
		"a former source": {replicated.Account{Exchange: "sim", ID: generated, Money: strategy.Simulated, Wallet: wallet}, true},
	} {
		dir := commandtest.MustStore(t, commandtest.PastTrades(100))
		db := commandtest.MustOpenDatabase(t, dir)
		data, err := replicated.Command{Account: &replicated.AccountChange{Account: c.account}}.Encode()
		if err == nil {
			_, err = db.Replicated.ApplyEntries(t.Context(), []replicated.Entry{{Index: 1, Term: 1, Data: data}})
		}
		commandtest.MustClose(t, db)
		if err != nil {
			t.Fatal(err)
		}
		r := programtest.Run(t.Context(), "data", "import", "--data-dir", dir, flatCandles(t, "XRPETH", daysAgo(10), 48))
		refused := strings.Contains(r.Stderr, "import into another --data-dir")
		if refused != c.refused || refused == (r.Code == program.ExitOK) {
			t.Errorf("%s: %+v", name, r)
		}
		if out := programtest.MustRun(t, "data", "export", "trades", "--data-dir", dir, "-o", "-"); strings.Count(out, "XRPETH") != 100 {
			t.Errorf("%s: the trades are gone", name)
		}
	}
}

// The node's comparison is for symbols without recorded trades, and takes no --latency.
func TestImportedCandlesHidRecordedTradesFromCompareLive(t *testing.T) {
	dir := t.TempDir()
	_, url := startGenerating(t, dir)
	programtest.MustRun(t, "trade", "start", "XRPUSDT", "--strategy", "dca", "--stop-loss", "15%", "--node", url)
	programtest.MustRun(t, "data", "download", "XRPUSDT", "--from", "10m", "--node", url)
	programtest.MustRun(t, "data", "import", flatCandles(t, "XRPUSDT", daysAgo(10), 48), "--node", url)
	r := programtest.Run(t.Context(), "backtest", "XRPUSDT", "--compare-live", "--latency", "1ms", "--data-dir", dir)
	if r.Code == program.ExitUsage {
		t.Errorf("the recorded trades were not used: %s", r.Stderr)
	}
}

package data_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/data/dump"
	"hedgehog/node/api"
)

// fullArchive is an archive on a loopback port that has all candles and funding rates of some symbols. Its prices are near 100.
type fullArchive struct {
	*httptest.Server

	listed string // the date before which it has no dumps; set before the first request

	mu    sync.Mutex
	made  shelves
	asked []string // names of dumps, without those of checksums
}

var dumpName = regexp.MustCompile(`^(\w+)-(\w+)-([\d-]+)\.zip`)

func newFullArchive(t testing.TB, symbols ...string) *fullArchive {
	a := &fullArchive{made: shelves{files: make(map[string][]byte)}}
	a.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if prefix := r.FormValue("prefix"); prefix != "" {
			list := "<ListBucketResult>"
			for _, symbol := range symbols {
				list += "<CommonPrefixes><Prefix>" + prefix + symbol + "/</Prefix></CommonPrefixes>"
			}
			_, _ = fmt.Fprint(w, list, "</ListBucketResult>")
			return
		}
		dir, file := path.Split(r.URL.Path)
		name := dumpName.FindStringSubmatch(file)
		if name == nil || !slices.Contains(symbols, name[1]) {
			http.NotFound(w, r)
			return
		}
		a.mu.Lock()
		defer a.mu.Unlock()
		a.asked = append(a.asked, name[0])
		if name[3] < a.listed {
			http.NotFound(w, r)
			return
		}
		if a.made.files[r.URL.Path] == nil {
			a.made.add(t, dir, strings.TrimSuffix(name[0], ".zip"), rowsOf(name[2], name[3]))
		}
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(a.made.files[r.URL.Path]))
	}))
	t.Cleanup(a.Close)
	return a
}

// rowsOf returns the content of a dump of a timeframe or of funding rates, for a day or a month.
func rowsOf(label, date string) (rows []byte) {
	from, err := time.Parse(time.DateOnly, date)
	to := from.AddDate(0, 0, 1)
	if err != nil {
		from, _ = time.Parse("2006-01", date)
		to = from.AddDate(0, 1, 0)
	}
	minutes, err := dump.ParseTimeframe(label)
	if err != nil {
		rows = []byte("calc_time,funding_interval_hours,last_funding_rate\n")
		for at := from; at.Before(to); at = at.Add(8 * time.Hour) {
			rows = fmt.Appendf(rows, "%d,8,0.0003\n", at.UnixMilli())
		}
		return rows
	}
	price := func(at time.Time) float64 { return 100 + 4*math.Sin(float64(at.Unix())/100_000) }
	for at, length := from, time.Duration(minutes)*time.Minute; at.Before(to); at = at.Add(length) {
		first, last := price(at), price(at.Add(length))
		rows = fmt.Appendf(rows, "%d,%.2f,%.2f,%.2f,%.2f,1000,%d,100000,5,5,10,0\n",
			at.UnixMilli(), first, max(first, last), min(first, last), last, at.Add(length).UnixMilli()-1)
	}
	return rows
}

// take returns the sorted names of the dumps that were asked for since the last call.
func (a *fullArchive) take() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	names := slices.Compact(slices.Sorted(slices.Values(a.asked)))
	a.asked = nil
	return names
}

// tested is the JSON output of a backtest.
type tested struct {
	From, To   int64
	FirstPrice string `json:"first_price"`
	LastPrice  string `json:"last_price"`
	Warnings   json.RawMessage
	Gaps       []api.Gap
}

func (a *fullArchive) run(t testing.TB, dir, line string) programtest.Result {
	return programtest.Run(t.Context(), append(strings.Fields(line), "--data-dir", dir, "--base-url", a.URL)...)
}

func (a *fullArchive) mustBacktest(t testing.TB, dir, line string) (result tested, stderr string) {
	t.Helper()
	r := a.run(t, dir, line+" --json")
	if err := json.Unmarshal([]byte(r.Stdout), &result); err != nil || r.Code != program.ExitOK {
		t.Fatalf("%s: exit code %d, %v: %s", line, r.Code, err, r.Stderr)
	}
	return result, r.Stderr
}

func TestBacktestsDownloadWhatTheyLackOnce(t *testing.T) {
	const march = " --from 2025-03-01 --to 2025-04-01"
	const twoDays = " --from 2025-03-01 --to 2025-03-03"
	filter := commandtest.WriteFile(t, "filter.star",
		"timeframe = '1h'\nb = candles('1h', symbol = 'ETHUSDT')\nentry = b.close > 100\nexit = not entry\n")
	for line, want := range map[string][]string{
		"backtest SOLUSDT --strategy dca" + twoDays:                    {"SOLUSDT-1m-2025-03-02"},
		"backtest SOLUSDT --strategy dca --set rsi_below=30" + twoDays: {"SOLUSDT-1m-2025-03-01", "SOLUSDT-15m-2025-02-20"},
		"backtest SOLUSDT --strategy trend" + march:                    {"SOLUSDT-4h-2025-03", "SOLUSDT-4h-2024-10"},
		"backtest SOLUSDT.P --strategy trend" + march:                  {"SOLUSDT-4h-2025-03", "SOLUSDT-fundingRate-2025-03"},
		"backtest SOLUSDT --strategy " + filter + march:                {"SOLUSDT-1h-2025-03", "ETHUSDT-1h-2025-02"},
		"backtest --symbols SOL,ETH --strategy trend --hold 1" + march: {"SOLUSDT-4h-2025-03", "ETHUSDT-4h-2025-03"},
		"backtest --weights SOL=60%,ETH=40%" + march:                   {"SOLUSDT-1h-2025-03", "ETHUSDT-1h-2025-03"},
		"backtest --strategy trend --top 1 --hold 1" + march:           {"SOLUSDT-1d-2025-02", "ETHUSDT-4h-2025-03"},
		"optimize SOLUSDT --strategy trend --param fast=5,10" + march:  {"SOLUSDT-4h-2025-03", "SOLUSDT-4h-2025-02"},

		"optimize SOLUSDT --strategy trend --param minutes=60,1440" + march: {"SOLUSDT-1h-2025-03", "SOLUSDT-1d-2024-06"},
		"backtest SOLUSDT --strategy trend --max-age 1h" + march:            {"SOLUSDT-1h-2025-03"},
	} {
		a, dir := newFullArchive(t, "ETHUSDT", "SOLUSDT"), filepath.Join(t.TempDir(), "new")
		result, notes := a.mustBacktest(t, dir, line)
		asked := a.take()
		for _, name := range want {
			if !slices.Contains(asked, name+".zip") {
				t.Errorf("%s: %s is not among %v", line, name, asked)
			}
		}
		if !strings.Contains(notes, "note: downloading the missing candles of ") || bytes.Contains(result.Warnings, []byte("warm-up")) {
			t.Errorf("%s: notes %q, warnings %s", line, notes, result.Warnings)
		}
		if _, notes := a.mustBacktest(t, dir, line); len(a.take()) > 0 {
			t.Errorf("%s: downloads again: %s", line, notes)
		}
	}
}

func TestBacktestOfRecentDaysEndsWithTheArchive(t *testing.T) {
	a, dir := newFullArchive(t, "SOLUSDT"), t.TempDir()
	result, _ := a.mustBacktest(t, dir, "backtest SOLUSDT --strategy dca --from 3d")
	if days := time.Duration(result.To-result.From) * time.Microsecond / time.Hour; days < 47 || days > 72 {
		t.Errorf("tested %d hours", days)
	}
	a.take()
	a.mustBacktest(t, dir, "backtest SOLUSDT --strategy trend --set minutes=5 --set fast=2 --set slow=3")
	if len(a.take()) > 0 {
		t.Error("a backtest without a start has downloaded, though candles are stored")
	}
	result, _ = a.mustBacktest(t, t.TempDir(), "backtest SOLUSDT --strategy trend")
	if days := time.Duration(result.To-result.From) * time.Microsecond / (24 * time.Hour); days < 300 || days > 365 {
		t.Errorf("without a start and without candles, it has tested %d days", days)
	}
	programtest.CheckFailureContains(t, a.run(t, dir, "backtest SOOLUSDT --from 3d"), program.ExitFailure, "has no candles of SOOLUSDT")
}

func TestBacktestWithoutAStartFetchesOnlySymbolsWithoutHistory(t *testing.T) {
	a, dir := newFullArchive(t, "ETHUSDT", "SOLUSDT"), t.TempDir()
	a.run(t, dir, "data download SOLUSDT --timeframe 1h --from 2025-03-01 --to 2025-03-03")
	a.take()
	_, notes := a.mustBacktest(t, dir, "backtest SOLUSDT ETHUSDT --strategy dca")
	if asked, want := a.take(), []string{"ETHUSDT-1m-2025-03-01.zip", "ETHUSDT-1m-2025-03-02.zip"}; !slices.Equal(asked, want) {
		t.Errorf("downloaded %v, want %v", asked, want)
	}
	const advice = "stored 1h candles of SOLUSDT; with a start, such as --from 90d, it downloads 1m candles"
	if !strings.Contains(notes, advice) || strings.Count(notes, "with a start") != 1 {
		t.Errorf("notes %q, want only %q", notes, advice)
	}
}

func TestScriptOnImportsFetchesTheSymbolThatItReads(t *testing.T) {
	for _, period := range []string{"", " --from 2025-03-01 --to 2025-03-03"} {
		a, dir := newFullArchive(t, "ETHUSDT", "SOLUSDT"), t.TempDir()
		programtest.MustRun(t, "data", "import", "--data-dir", dir, flatCandles(t, "SOLUSDT", time.Date(2025, 3, 1, 0, 0, 0, 0, time.UTC), 48))
		_, notes := a.mustBacktest(t, dir, "backtest SOLUSDT --strategy "+readsEther(t)+period)
		if asked := strings.Join(a.take(), " "); strings.Contains(asked, "SOL") || !strings.Contains(asked, "ETHUSDT-1h-2025-03-02") {
			t.Errorf("%q: downloaded %s: %s", period, asked, notes)
		}
	}
}

func TestTimeBeforeAListingIsAskedForOnce(t *testing.T) {
	a, dir := newFullArchive(t, "SOLUSDT"), t.TempDir()
	a.listed = "2025-03-03"
	const line = "backtest SOLUSDT --strategy dca --from 2025-03-01 --to 2025-03-05"
	first, _ := a.mustBacktest(t, dir, line)
	a.take()
	second, notes := a.mustBacktest(t, dir, line)
	if asked := a.take(); len(asked) > 0 || second.From != first.From {
		t.Errorf("asked again for %v: %s", asked, notes)
	}
	mirror := newFullArchive(t, "SOLUSDT")
	if whole, _ := mirror.mustBacktest(t, dir, line); whole.From >= first.From {
		t.Errorf("another archive was not asked for the earlier days: %v", mirror.take())
	}
}

func TestSymbolWithoutRecentCandlesIsAskedForOnce(t *testing.T) {
	a, dir := newFullArchive(t, "SOLUSDT"), t.TempDir()
	for _, wantAsked := range []bool{true, false} {
		r := a.run(t, dir, "backtest OLDUSDT --from 5d")
		programtest.CheckFailureContains(t, r, program.ExitFailure, "has no candles of OLDUSDT")
		if strings.Contains(r.Stderr, "downloading") != wantAsked {
			t.Errorf("want a download: %t, got %s", wantAsked, r.Stderr)
		}
	}
	programtest.CheckFailureContains(t, a.run(t, dir, "backtest SOLUSTD --from 5d"), program.ExitFailure, "check the symbol")
}

func TestBacktestChoosesTheCandlesThatFit(t *testing.T) {
	a, dir := newFullArchive(t, "SOLUSDT"), t.TempDir()
	a.mustBacktest(t, dir, "backtest SOLUSDT --strategy trend --from 2025-03-01 --to 2025-03-09")
	a.mustBacktest(t, dir, "backtest SOLUSDT --strategy reversion --from 2025-03-01 --to 2025-03-09")
	if _, notes := a.mustBacktest(t, dir, "backtest SOLUSDT --strategy reversion"); !strings.Contains(notes, "candles of 60 minutes") {
		t.Errorf("after the longer warm-up of trend: %s", notes)
	}
	a.mustBacktest(t, dir, "backtest SOLUSDT --strategy dca --from 2025-03-05 --to 2025-03-08")
	_, notes := newFullArchive(t).mustBacktest(t, dir, "backtest SOLUSDT --from 2025-03-05 --to 2025-03-08T20:00")
	if !strings.Contains(notes, "candles of 1 minute") {
		t.Errorf("beside longer candles that end some hours later: %s", notes)
	}
}

func TestDownloadedWarmUpBecameThePeriodOfLaterBacktests(t *testing.T) {
	a, dir := newFullArchive(t, "SOLUSDT"), t.TempDir()
	if r := a.run(t, dir, "data download SOLUSDT --timeframe 15m --from 2025-03-01 --to 2025-03-09"); r.Code != program.ExitOK {
		t.Fatal(r)
	}
	const line = "backtest SOLUSDT --strategy dca --candles"
	want, _ := a.mustBacktest(t, dir, line)
	for _, start := range []string{"2025-03-01", "2025-03-04"} {
		a.mustBacktest(t, dir, "backtest SOLUSDT --strategy trend --to 2025-03-09 --from "+start)
		if got, notes := a.mustBacktest(t, dir, line); got.From != want.From || got.To != want.To {
			t.Errorf("after a warm-up until %s: tested %d to %d, want %d to %d: %s", start, got.From, got.To, want.From, want.To, notes)
		}
	}
}

func TestBacktestOfTodayNamesTheEndOfTheArchive(t *testing.T) {
	a := newFullArchive(t, "SOLUSDT")
	r := a.run(t, t.TempDir(), "backtest SOLUSDT --from "+daysAgo(0).Format(time.DateOnly))
	programtest.CheckFailureContains(t, r, program.ExitFailure, "end with yesterday: choose an earlier start")
}

func TestNamedOptimizationContinuesAfterShorterCandlesAreDownloaded(t *testing.T) {
	a, dir := newFullArchive(t, "SOLUSDT"), t.TempDir()
	const period = " --from 2025-03-01 --to 2025-03-09"
	const search = "optimize SOLUSDT --strategy trend --name mine --param fast=5,10" + period
	a.mustBacktest(t, dir, search)
	a.mustBacktest(t, dir, "backtest SOLUSDT --strategy dca"+period)
	var result struct{ Kept int }
	r := a.run(t, dir, search+" --json")
	if err := json.Unmarshal([]byte(r.Stdout), &result); err != nil || result.Kept != 3 {
		t.Errorf("kept %d trials, want the default and both values: %v, %s", result.Kept, err, r.Stderr)
	}
}

func TestRankingThroughAPaperNodeHasDelistedSymbols(t *testing.T) {
	a, dir := newFullArchive(t, "OLDUSDT", "XRPUSDT"), t.TempDir()
	x := programtest.Start(t, "exchange", "--listen", "127.0.0.1:0", "--symbols", "XRPUSDT")
	url := x.Await("simulated exchange listening")["url"].(string)
	startNodeAt(t, dir, "--exchange", "paper", "--rest-url", url, "--stream-url", "ws"+strings.TrimPrefix(url, "http"), "--base-url", a.URL)
	r := a.run(t, dir, "backtest --strategy trend --set fast=2 --set slow=4 --top 2 --hold 2 --from 10d")
	if asked := strings.Join(a.take(), " "); strings.Contains(asked, "XRP") || !strings.Contains(r.Stdout, "OLDUSDT") {
		t.Errorf("downloaded %s: %+v", asked, r)
	}
}

func TestBacktestAvoidsTheHoleBetweenEarlierDownloads(t *testing.T) {
	a, dir := newFullArchive(t, "SOLUSDT"), t.TempDir()
	a.mustBacktest(t, dir, "backtest SOLUSDT --strategy dca --from 2025-03-01 --to 2025-03-02")
	a.mustBacktest(t, dir, "backtest SOLUSDT --strategy dca --from 2025-03-31 --to 2025-04-01")
	_, notes := a.mustBacktest(t, dir, "backtest SOLUSDT --strategy trend --from 2025-03-01 --to 2025-04-01")
	if !strings.Contains(notes, "240 minutes") {
		t.Errorf("notes %q, want candles of 240 minutes", notes)
	}
}

func TestBacktestUsesCandlesIfTradesCoverLittle(t *testing.T) {
	a, dir := newFullArchive(t, "XRPETH"), commandtest.MustStore(t, commandtest.PastTrades(500))
	if r := a.run(t, dir, "data download XRPETH --timeframe 1h --from 2019-10-08 --to 2019-10-14"); r.Code != program.ExitOK {
		t.Fatal(r)
	}
	for period, wantCandles := range map[string]bool{
		"": false, "--from 2019-10-11T12:00 --to 2019-10-11T14:00": false,
		"--from 2019-10-08 --to 2019-10-14": true, "--from 2019-10-12 --to 2019-10-14": true,
	} {
		_, notes := a.mustBacktest(t, dir, "backtest XRPETH --budget 10 "+period)
		if strings.Contains(notes, "estimated from candles") != wantCandles {
			t.Errorf("%q: notes %q", period, notes)
		}
	}
}

func TestBacktestExtendsNoImportsAndNoFiles(t *testing.T) {
	a, dir := newFullArchive(t, "SOLUSDT"), t.TempDir()
	file := flatCandles(t, "SOLUSDT", time.Date(2025, 3, 1, 0, 0, 0, 0, time.UTC), 48)
	programtest.MustRun(t, "data", "import", "--data-dir", dir, file)
	a.mustBacktest(t, dir, "backtest SOLUSDT --strategy dca --from 2025-01-01 --to 2025-04-01")
	a.mustBacktest(t, t.TempDir(), "optimize SOLUSDT --strategy dca --param safety_orders=2,3 --from 2025-01-01 --file "+file)
	later := a.run(t, dir, "backtest SOLUSDT --from 90d")
	programtest.CheckFailureContains(t, later, program.ExitFailure, "are from 2025-03-01T00:00:00Z to")
	if asked := a.take(); len(asked) > 0 {
		t.Errorf("downloaded %v", asked)
	}
}

func TestBacktestWithoutNetwork(t *testing.T) {
	a, dir := newFullArchive(t, "SOLUSDT"), t.TempDir()
	a.mustBacktest(t, dir, "backtest SOLUSDT --strategy dca --from 2025-03-01 --to 2025-03-04")
	hangUp := func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }
	offline := &fullArchive{Server: httptest.NewServer(http.HandlerFunc(hangUp))}
	defer offline.Close()
	result, notes := offline.mustBacktest(t, dir, "backtest SOLUSDT --strategy dca --from 2025-03-01 --to 2025-03-05")
	const gap = "warning: 1-minute candles of SOLUSDT from 2025-03-04 00:00:00 to 2025-03-05 00:00:00 UTC are missing: "
	if len(result.Gaps) != 1 || !strings.Contains(notes, gap) {
		t.Errorf("gaps %v, notes %q", result.Gaps, notes)
	}
	for _, line := range []string{"SOLUSDT --from 2025-03-01 --to 2025-04-01", "ETHUSDT --from 90d", "--top 5 --from 90d"} {
		programtest.CheckFailureContains(t, offline.run(t, dir, "backtest "+line), program.ExitFailure, "hedgehog data import FILE")
	}
	openEnded := offline.run(t, dir, "backtest SOLUSDT --from 2025-03-01")
	programtest.CheckFailureContains(t, openEnded, program.ExitFailure, "choose a stored period with --from and --to")
}

func TestBacktestDownloadsThroughTheRunningNode(t *testing.T) {
	a, dir := newFullArchive(t, "XRPUSDT"), t.TempDir()
	startGenerating(t, dir)
	for _, line := range []string{"backtest XRPUSDT --strategy dca --from 3d", "backtest XRPUSDT.P --strategy trend --from 30d",
		"backtest --strategy trend --top 1 --hold 1 --from 10d"} {
		result, notes := a.mustBacktest(t, dir, line)
		if !strings.Contains(notes, "from the node's exchange") || !strings.Contains(notes, "Generated prices") || len(result.Gaps) > 0 {
			t.Errorf("%s: notes %q", line, notes)
		}
	}
	list := programtest.MustRun(t, "data", "list", "XRPUSDT.P", "--data-dir", dir)
	if !strings.Contains(list, "funding") || len(a.take()) > 0 {
		t.Errorf("stored:\n%s", list)
	}
}

func TestDownloadOfSeveralSymbols(t *testing.T) {
	a, dir := newFullArchive(t, "ETHUSDT", "SOLUSDT"), t.TempDir()
	const line = "data download ETHUSDT OLDUSDT sol/usdt --timeframe 1d --from 2025-03-01 --to 2025-04-01"
	r := a.run(t, dir, line)
	complete := strings.Count(r.Stdout, ": 1 dump of candles")
	if r.Code != program.ExitFailure || complete != 2 || !strings.Contains(r.Stderr, "OLDUSDT-1d-2025-03.zip") {
		t.Errorf("%+v", r)
	}
	var documents []struct{ Symbol string }
	if err := json.Unmarshal([]byte(a.run(t, dir, line+" --json").Stdout), &documents); err != nil || len(documents) != 3 {
		t.Errorf("%v, %v", documents, err)
	}
}

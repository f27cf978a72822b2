package backtest_test

import (
	"context"
	"encoding/csv"
	"encoding/json"
	"math"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/backtest"
	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/data/optimize"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/storage"
)

// newPast returns a data directory with trades of XRPUSDT at fluctuating prices, one per second from
// 2024-01-01.
func newPast(t testing.TB, trades int) string {
	t.Helper()
	dir := t.TempDir()
	db := commandtest.MustOpenDatabase(t, dir)
	defer commandtest.MustClose(t, db)
	all := make([]exchange.Trade, trades)
	for i := range all {
		price := 5000 + i*7%31 - i*3%17 + i/40%25
		all[i] = exchange.Trade{ID: int64(i) + 1, Time: 1_704_067_200e6 + exchange.Micros(i)*1e6, Price: exchange.Units(price) * 1e4, Quantity: 1e10}
	}
	if _, err := db.Market.PutTrades(t.Context(), "XRPUSDT", all); err != nil {
		t.Fatal(err)
	}
	return dir
}

// optimized runs optimize on the trades in dir and returns its output.
func optimized(t testing.TB, dir string, args ...string) string {
	t.Helper()
	r := programtest.Run(t.Context(), append([]string{"optimize", "XRPUSDT", "--data-dir", dir}, args...)...)
	if r.Code != program.ExitOK || !strings.HasPrefix(r.Stderr, "note: the rules of") || strings.Count(r.Stderr, "\n") != 1 {
		t.Fatalf("hedgehog optimize %q: exit code %d, errors %q", args, r.Code, r.Stderr)
	}
	return r.Stdout
}

func TestOptimizeOutput(t *testing.T) {
	dir := newPast(t, 600)
	args := strings.Fields("--param profit_target=0.0005:0.002:4 --param chunks=1,5 --walk-forward 2 --top 2 --objective realized")
	first := optimized(t, dir, args...)
	commandtest.CheckGolden(t, "optimize", strings.Replace(first, dir, "DIR", 1))
	again := optimized(t, dir, append(args, "--jobs", "1")...)
	if want := strings.Replace(first, " 0 of them from earlier runs", " 16 of them from earlier runs", 1); again != want {
		t.Errorf("the second time it prints\n%s\nwant\n%s", again, want)
	}
}

func TestOptimizeReusesStoredTrials(t *testing.T) {
	dir := newPast(t, 200)
	few := optimized(t, dir, strings.Fields("--param profit_target=0.001,0.003 --json")...)
	more := optimized(t, dir, strings.Fields("--param profit_target=0.001:0.004:4 --method tpe --trials 9 --json")...)
	var a, b backtest.Outcome
	for text, into := range map[string]*backtest.Outcome{few: &a, more: &b} {
		if err := json.Unmarshal([]byte(text), into); err != nil {
			t.Fatal(err)
		}
	}
	if a.Kept != 0 || len(a.Windows[0].Trials) != 3 || b.Kept != 3 || len(b.Windows[0].Trials) != 4 || a.Study != b.Study {
		t.Errorf("study %s kept %d and has %d trials, then %s kept %d and has %d; want 0 and 3, then of the same 3 and 4",
			a.Study, a.Kept, len(a.Windows[0].Trials), b.Study, b.Kept, len(b.Windows[0].Trials))
	}
	if costly := optimized(t, dir, strings.Fields("--param profit_target=0.001,0.003 --commission 0.002")...); !strings.Contains(costly, " 0 of them from earlier runs") {
		t.Errorf("with another commission:\n%s\nwant that no trial was made before", costly)
	}
}

func TestInterruptedOptimizeCanContinue(t *testing.T) {
	dir := newPast(t, 200)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	r := programtest.Run(ctx, "optimize", "XRPUSDT", "--data-dir", dir, "--param", "profit_target=0.001,0.003")
	if r.Code != program.ExitFailure || !strings.Contains(r.Stderr, "hedgehog: interrupted") || r.Stdout != "" {
		t.Errorf("exit code %d, %q and %q; want 1 and that it was interrupted", r.Code, r.Stdout, r.Stderr)
	}
}

func TestSavedStudyHasTheColumnsOfItsRun(t *testing.T) {
	dir := newPast(t, 300)
	optimize := func(args string) string {
		return programtest.Run(t.Context(), append(strings.Fields("optimize "+args+" --csv"), "--data-dir", dir)...).Stdout
	}
	run := optimize("XRPUSDT --strategy dca --param deviation=0.01,0.02 --name mine")
	shown := optimize("show mine")
	want, _, _ := strings.Cut(run, "\n")
	if got, _, _ := strings.Cut(shown, "\n"); got != want || !strings.Contains(got, "deviation,profit_target") {
		t.Errorf("the columns are\n%s\nwant those of release 0.14:\n%s", got, want)
	}
}

func TestListAndShowStudies(t *testing.T) {
	dir := newPast(t, 300)
	run := optimized(t, dir, strings.Fields("--param profit_target=0.001:0.004:4 --name mine --top 2")...)
	var list []backtest.StudyEntry
	if err := json.Unmarshal([]byte(programtest.MustRun(t, "optimize", "list", "--data-dir", dir, "--json")), &list); err != nil {
		t.Fatal(err)
	}
	if len(list) != 1 || list[0].Name != "mine" || list[0].Symbol != "XRPUSDT" || list[0].Objective != "profit" || list[0].Trials != 4 || list[0].Changed == 0 {
		t.Errorf("list %+v, want the study mine with 4 trials", list)
	}
	if text := programtest.MustRun(t, "optimize", "list", "--data-dir", dir); !strings.Contains(text, "mine") {
		t.Errorf("list\n%s\nwant the study mine", text)
	}
	_, windows, _ := strings.Cut(run, "\nwindow 1: in")
	shown := programtest.MustRun(t, "optimize", "show", "mine", "--data-dir", dir, "--top", "2")
	if _, same, _ := strings.Cut(shown, "\nwindow 1: in"); same != windows || same == "" {
		t.Errorf("shown\n%s\nthe run printed\n%s", same, windows)
	}
	programtest.CheckFailure(t, programtest.Run(t.Context(), "optimize", "show", "yours", "--data-dir", dir), program.ExitFailure,
		"optimization yours: no such optimization: hedgehog optimize list lists them")
	r := programtest.Run(t.Context(), "optimize", "XRPUSDT", "--data-dir", dir, "--param", "chunks=1,2", "--name", "mine", "--split", "0.5")
	if r.Code != program.ExitFailure || !strings.Contains(r.Stderr, "with different trades or conditions: give it another --name, or none") {
		t.Errorf("the same name for other windows: exit code %d, %q", r.Code, r.Stderr)
	}
}

func TestBacktestReadsTheDatabaseOfARunningNode(t *testing.T) {
	dir := newPast(t, 300)
	backtest := []string{"backtest", "XRPUSDT", "--data-dir", dir, "--json"}
	before := programtest.Run(t.Context(), backtest...)
	node := commandtest.MustOpenDatabase(t, dir)
	defer commandtest.MustClose(t, node)
	if got := programtest.Run(t.Context(), backtest...); got.Code != program.ExitOK || got != before {
		t.Errorf("backtest %+v\nbefore the node ran %+v", got, before)
	}
	optimized(t, dir, "--param", "chunks=1,3", "--name", "mine")
	if text := programtest.MustRun(t, "optimize", "list", "--data-dir", dir); !strings.Contains(text, "mine") {
		t.Errorf("list\n%s\nwant the study mine", text)
	}
}

func TestStudiesAreLocked(t *testing.T) {
	dir := newPast(t, 300)
	optimized(t, dir, "--param", "chunks=1,3", "--name", "mine")
	other, err := storage.Open(t.Context(), filepath.Join(dir, "studies.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer commandtest.MustClose(t, other)
	r := programtest.Run(t.Context(), "optimize", "XRPUSDT", "--data-dir", dir, "--param", "chunks=1,3")
	if r.Code != program.ExitFailure || !strings.Contains(r.Stderr, "studies.db: database is in use by process") {
		t.Errorf("%+v", r)
	}
	programtest.MustRun(t, "optimize", "show", "mine", "--data-dir", dir)
}

func TestListWithoutStudies(t *testing.T) {
	dir := newPast(t, 10)
	r := programtest.Run(t.Context(), "optimize", "list", "--data-dir", dir)
	if r.Code != program.ExitFailure || !strings.Contains(r.Stderr, "there are no saved optimizations in "+dir+": hedgehog optimize SYMBOL --param") {
		t.Errorf("%+v", r)
	}
}

func TestOptimizeOutputAsCSV(t *testing.T) {
	dir := newPast(t, 300)
	text := optimized(t, dir, strings.Fields("--param profit_target=0.001:0.004:4 --walk-forward 2 --csv")...)
	lines, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	if len(lines) != 9 || strings.Join(lines[0][:15], ",") != "window,rank,budget,buy_down_interval,chunks,min_distance,profit_target,rebuy_interval,stop_loss,trailing_stop,take_profit,max_age,pause,buy_timeout,score" {
		t.Errorf("%d lines, the first %q; want names and 8 trials", len(lines), lines[0])
	}
	if last := strings.Join(lines[8][:5], ","); last != "2,4,1000,0.0001,5" {
		t.Errorf("the last line begins %q", last)
	}
}

func TestOptimizeOnDumpsNeedsNoDatabase(t *testing.T) {
	day := exchangetest.FirstDay.File(t)
	dir := filepath.Join(t.TempDir(), "new")
	r := programtest.Run(t.Context(), "optimize", "XRPETH", "--file", day, "--data-dir", dir, "--budget", "10", "--param", "profit_target=0.001,0.003", "--json")
	var o backtest.Outcome
	if err := json.Unmarshal([]byte(r.Stdout), &o); err != nil {
		t.Fatalf("exit code %d, %q: %v", r.Code, r.Stderr, err)
	}
	if o.Trades < 1000 || len(o.Windows[0].Trials) != 3 || o.Windows[0].Trials[0].In.Cycles == 0 {
		t.Errorf("%d trades, %d trials, %+v; want three trials with cycles", o.Trades, len(o.Windows[0].Trials), o.Windows[0].Trials[0])
	}
	if list := programtest.MustRun(t, "optimize", "list", "--data-dir", dir); !strings.Contains(list, o.Study) {
		t.Errorf("list\n%s\nwant %s", list, o.Study)
	}
}

func TestOptimizeErrors(t *testing.T) {
	dir := newPast(t, 100)
	const usage = "; see hedgehog optimize --help"
	for _, test := range []struct {
		args, want string
		code       int
	}{
		{"", "no parameters given: use --param, such as --param profit_target=0.0005:0.01:20" + usage, program.ExitUsage},
		{"--param chunks=1:2:3", `"chunks=1:2:3": chunks 1.5: want whole numbers` + usage, program.ExitUsage},
		{"--param profit_target=0.5:1.5:3", "parameter profit_target 100%: want 0.01% to 50%" + usage, program.ExitUsage},
		{"--param chunks=1,2 --method guess", `method "guess": want grid, random or tpe` + usage, program.ExitUsage},
		{"--param chunks=1,2 --objective luck", `objective "luck": there is no figure luck: want one of ` + strings.Join(optimize.FigureNames(), ", ") + usage, program.ExitUsage},
		{"--param chunks=1,2 --split half", `--split "half": want a percentage such as 0.5% or a fraction such as 0.005` + usage, program.ExitUsage},
		{"--param chunks=1,2 --split 1", "split 1: want a share of the time above 0 and below 1, such as 0.7" + usage, program.ExitUsage},
		{"--param chunks=1,2 --walk-forward 0", "windows 0: want 1 to 1000" + usage, program.ExitUsage},
		{"--param chunks=1,2 --jobs 0", "jobs 0: want 1 to 1024" + usage, program.ExitUsage},
		{"--param chunks=1,2 --trials 5", "--trials and --seed need --method random or tpe" + usage, program.ExitUsage},
		{"--param chunks=1,2 --memory 4", `--memory "4": want a size such as 500MiB or 4GiB` + usage, program.ExitUsage},
		{"--param chunks=1,2 --name a/b", `invalid optimization name "a/b": want 1 to 64 letters, digits, '.', '_' or '-', the first a letter or digit` + usage, program.ExitUsage},
		{"--param chunks=1,2 --top 0", "--top 0: want 1 or more" + usage, program.ExitUsage},
		{"--param chunks=1,2 --walk-forward 90", "too few trades for these windows: window 2 of 90 has none in its first part (XRPUSDT): choose a longer period, or fewer windows with --walk-forward", program.ExitFailure},
	} {
		t.Run(test.args, func(t *testing.T) {
			r := programtest.Run(t.Context(), append([]string{"optimize", "XRPUSDT", "--data-dir", dir}, strings.Fields(test.args)...)...)
			_, r.Stderr, _ = strings.Cut("\n"+r.Stderr, "\nhedgehog: ")
			r.Stderr = "hedgehog: " + r.Stderr
			programtest.CheckFailure(t, r, test.code, test.want)
		})
	}
	programtest.CheckFailure(t, programtest.Run(t.Context(), "optimize", "show"), program.ExitUsage, "no optimization given: hedgehog optimize list lists them; see hedgehog optimize show --help")
}

func TestOptimizeMemoryLimit(t *testing.T) {
	dir := newPast(t, 30_000) // 1.2 MB
	r := programtest.Run(t.Context(), "optimize", "XRPUSDT", "--data-dir", dir, "--param", "chunks=1,2", "--memory", "1MiB")
	for _, want := range []string{"1048560 bytes hold 26214 trades, those up to 2024-01-01T07:16:53Z", "choose a shorter period with --from and --to, or allow more with --memory"} {
		if r.Code != program.ExitFailure || !strings.Contains(r.Stderr, want) {
			t.Errorf("exit code %d, %q; want 1 and %q", r.Code, r.Stderr, want)
		}
	}
	if r := programtest.Run(t.Context(), "optimize", "XRPUSDT", "--data-dir", dir, "--param", "chunks=1,2", "--memory", "9999999999GiB"); r.Code != program.ExitUsage {
		t.Errorf("a size that does not fit: exit code %d, %q; want wrong usage", r.Code, r.Stderr)
	}
}

func TestOptimizeOnCandlesOfSeveralSymbols(t *testing.T) {
	dir := t.TempDir()
	db := commandtest.MustOpenDatabase(t, dir)
	for n, symbol := range []string{"XRPUSDT", "ADAUSDT", "XRPETH"} {
		var candles []exchange.Candle
		for hour := range 60 * 24 {
			price := decimal.New(int64(5000+500*math.Sin(float64(hour)/float64(20+7*n))), -4)
			candles = append(candles, exchange.Candle{Symbol: symbol, Minutes: 60, StartTime: 1_704_067_200e6 + exchange.Micros(hour)*3600e6,
				Open: price, High: price, Low: price, Close: price, Volume: decimal.New(7, 0), Trades: 5})
		}
		if _, err := db.Market.PutCandles(t.Context(), candles); err != nil {
			t.Fatal(err)
		}
	}
	commandtest.MustClose(t, db)
	run := func(command string) programtest.Result {
		return programtest.Run(t.Context(), strings.Fields(command+" --candles --strategy trend --set minutes=60 --data-dir "+dir)...)
	}
	var o backtest.Outcome
	r := run("optimize XRPUSDT ADAUSDT --param fast=3,6 --objective sharpe*(cycles>=5) --json")
	if err := json.Unmarshal([]byte(r.Stdout), &o); err != nil {
		t.Fatalf("%v: %s", err, r.Stderr)
	}
	w := o.Windows[0]
	if o.Symbol != "XRPUSDT,ADAUSDT" || o.Trades != 2*4*(60*24-130) || len(w.Trials) != 3 || !w.Trials[0].In.Sharpe.GreaterThan(*w.Trials[1].In.Sharpe) {
		t.Errorf("%s\nwant three trials of both symbols, ranked by their Sharpe ratio", r.Stdout)
	}
	var alone struct{ Profit, Sharpe decimal.Decimal }
	r = run("backtest XRPUSDT ADAUSDT --json --to " + w.Split.Time().Format(time.RFC3339))
	if err := json.Unmarshal([]byte(r.Stdout), &alone); err != nil || !alone.Profit.Equal(w.Base.In.Profit) || !alone.Sharpe.Equal(*w.Base.In.Sharpe) {
		t.Errorf("a backtest has %v (%v), the trial %s and %s", alone, err, w.Base.In.Profit, w.Base.In.Sharpe)
	}
	for command, want := range map[string]string{"XRPUSDT XRPETH": "the same quote asset", "XRPUSDT XRPUSDT": "given twice", "XRPUSDT BTCUSDT": "BTCUSDT has no prices"} {
		if r := run("optimize --param fast=3 " + command); r.Code == program.ExitOK || !strings.Contains(r.Stderr, want) {
			t.Errorf("%s: exit code %d, errors %q, want %q", command, r.Code, r.Stderr, want)
		}
	}
}

// Ten minutes are also the default, which follows only exits.
func TestGivenPauseTookTheTrialsOfTheDefaultOne(t *testing.T) {
	dir := newPast(t, 600)
	search := "optimize XRPUSDT --json --strategy dca --param profit_target=0.002,0.003 --data-dir " + dir
	var usual, given backtest.Outcome
	text, _ := mustRunLine(t, search)
	commandtest.MustDecode(t, text, &usual)
	text, _ = mustRunLine(t, search+" --pause 10m")
	commandtest.MustDecode(t, text, &given)
	if trialsOf(t, given) == trialsOf(t, usual) {
		t.Errorf("both searches have the trials\n%s", trialsOf(t, given))
	}
}

func TestGivenPauseLookedLikeTheDefaultOne(t *testing.T) {
	search := "optimize XRPUSDT --strategy dca --stop-loss 9% --data-dir " + newPast(t, 600)
	const given = "10m after each deal"
	text, _ := mustRunLine(t, search+" --param pause=10m,1h")
	for line := range strings.Lines(text) {
		if strings.Contains(line, "current") && strings.Contains(line, given) {
			t.Errorf("the default pause follows only exits: %s", line)
		}
	}
	if !strings.Contains(text, given) {
		t.Errorf("no trial has a pause of %s:\n%s", given, text)
	}
	if text, _ = mustRunLine(t, search+" --param profit_target=0.002,0.003 --pause 10m"); !strings.Contains(text, "pause "+given) {
		t.Errorf("the current settings lack a pause of %s:\n%s", given, text)
	}
}

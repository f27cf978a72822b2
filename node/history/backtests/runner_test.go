package backtests_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/node/history/backtests"
	"hedgehog/node/history/backtests/load"
	"hedgehog/node/process/worker"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/strategy/builtin/naive"
	"hedgehog/strategy/script"
)

func TestMain(m *testing.M) {
	script.Main()
	worker.Main(worker.Normal)
	os.Exit(m.Run())
}

// store is a database with the pool of workers that read it.
type store struct {
	*storage.DB
	pool *worker.Pool
}

// newStore returns a database with the given number of trades of XRPUSDT, one a second, at
// alternating prices. The trades with the missing ids, in ascending order, are left out.
func newStore(t *testing.T, count int64, missing ...int64) *store {
	t.Helper()
	path := filepath.Join(t.TempDir(), "hedgehog.db")
	db, err := storage.Open(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := db.Close(); err != nil {
			t.Error(err)
		}
	})
	var trades []exchange.Trade
	for id := int64(1); id <= count; id++ {
		if len(missing) > 0 && id == missing[0] {
			missing = missing[1:]
			continue
		}
		trade := exchange.Trade{ID: id, Time: exchange.Micros(id) * 1_000_000}
		trade.Price, err = exchange.ParseUnits([]string{"0.5", "0.495", "0.505", "0.51"}[id%4])
		if err != nil {
			t.Fatal(err)
		}
		if trade.Quantity, err = exchange.ParseUnits("1000"); err != nil {
			t.Fatal(err)
		}
		trades = append(trades, trade)
	}
	if _, err := db.Market.PutTrades(t.Context(), "XRPUSDT", trades); err != nil {
		t.Fatal(err)
	}
	return &store{db, worker.NewPool(path)}
}

// task returns a backtest of the default settings on all trades of XRPUSDT, after the changes to its request.
func (s *store) task(t *testing.T, changes ...func(*load.Request)) backtests.Task {
	t.Helper()
	r := load.Request{Symbols: []string{"XRPUSDT"}, Strategies: []load.Strategy{{Name: "naive", Change: []byte(`{"params":{"min_distance":"0"}}`)}}, GuessRules: true}
	for _, change := range changes {
		change(&r)
	}
	setup, err := load.Open(t.Context(), s.DB, r)
	if err != nil {
		t.Fatal(err)
	}
	return backtests.Task{Setup: setup, Notes: []string{"Made by a test."}}
}

// withScript makes a request that of a script.
func withScript(source string) func(*load.Request) {
	return func(r *load.Request) { r.Strategies[0] = load.Strategy{Name: "draft", Source: &source} }
}

// head is the beginning of a script, up to the body of decide in line 4.
const head = "timeframe = \"1m\"\nwarmup = 1\ndef decide(m):\n    "

// endless is a script that runs for hours, with too few steps for their limit.
const endless = head + "zeros = [0] * 1000000\n    while True: 1 in zeros"

// newRunner returns a Runner for a directory. Its clock always returns the same time.
func newRunner(s *store, dir string) *backtests.Runner {
	c := backtests.Config{Dir: dir, MaxWaiting: 2, MaxBacktests: 3, Now: func() exchange.Micros { return 1_000_000 }}
	return backtests.New(c, s.pool, slog.New(slog.DiscardHandler))
}

// start returns a Runner that runs until the test ends or stop is called.
func start(t *testing.T, s *store) (r *backtests.Runner, dir string, stop func()) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "backtests")
	r = newRunner(s, dir)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = r.Run(ctx) // always context.Canceled
	}()
	stop = func() {
		cancel()
		<-ended
	}
	t.Cleanup(stop)
	return r, dir, stop
}

func mustAdd(t *testing.T, r *backtests.Runner, task backtests.Task) api.Backtest {
	t.Helper()
	b, err := r.Add(task)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// await waits until a backtest has ended.
func await(t *testing.T, r *backtests.Runner, id string) api.BacktestResult {
	t.Helper()
	return awaitThat(t, r, id, func(b api.BacktestResult) bool { return b.EndedUS != 0 })
}

// awaitProgress waits until the worker of a backtest has reported progress.
func awaitProgress(t *testing.T, r *backtests.Runner, id string) {
	t.Helper()
	awaitThat(t, r, id, func(b api.BacktestResult) bool { return b.State == api.BacktestRunning && b.Progress > 0 })
}

func awaitThat(t *testing.T, r *backtests.Runner, id string, holds func(api.BacktestResult) bool) api.BacktestResult {
	t.Helper()
	deadline := time.NewTimer(2 * time.Minute)
	defer deadline.Stop()
	ticker := time.NewTicker(time.Millisecond)
	defer ticker.Stop()
	for {
		b, err := r.Get(id)
		if err != nil {
			t.Fatal(err)
		}
		if holds(b) {
			return b
		}
		select {
		case <-ticker.C:
		case <-deadline.C:
			t.Fatalf("the backtest stays as it is: %+v", b.Backtest)
		}
	}
}

// countFiles returns the number of files in a directory, 0 if it does not exist.
func countFiles(t *testing.T, dir string) int {
	t.Helper()
	files, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
	return len(files)
}

func TestTheResultMatchesPackageBacktestAndSurvivesARestart(t *testing.T) {
	s := newStore(t, 5_000)
	r, dir, stop := start(t, s)
	const from, to = 100_000_000, 4_000_000_000
	request := s.task(t, func(r *load.Request) { r.From, r.To = from, to })
	added := mustAdd(t, r, request)
	if added.State != api.BacktestWaiting || added.Symbol != "XRPUSDT" || added.FromUS != from || added.ToUS != to || added.Settings.Strategy != "naive" {
		t.Errorf("added %+v", added)
	}
	b := await(t, r, added.ID)
	var trades []exchange.Trade
	err := s.Market.TradeBatches(t.Context(), "XRPUSDT", market.TradeRange{From: from, To: to}, func(page []exchange.Trade) error {
		trades = append(trades, page...)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	config := backtest.DefaultConfig(request.Setup.Parts[0].Symbol, &naive.Definition)
	config.AssumedRules = load.AssumedRules
	want, err := backtest.Run(t.Context(), config, backtest.Memory(trades))
	if err != nil {
		t.Fatal(err)
	}
	if b.State != api.BacktestDone || b.Progress != 1 || b.Error != "" || b.Summary == nil || b.Result == nil {
		t.Fatalf("backtest %+v, want it done", b)
	}
	if b.Summary.Trades != 3_900 || want.Cycles == 0 || b.Summary.Cycles != want.Cycles || !b.Summary.Profit.Equal(want.Profit) || !b.Result.Fees.Equal(want.Fees) {
		t.Errorf("summary %+v, want %d cycles of 3900 trades and a profit of %s", b.Summary, want.Cycles, want.Profit)
	}
	if c := b.Summary.Coverage; want.Cycles <= 500 || len(b.Result.Positions) != 500 || c.From != from || c.To != to || c.Gaps != 0 {
		t.Errorf("%d positions and coverage %+v, want 500 of %d and the whole period", len(b.Result.Positions), c, want.Cycles)
	}
	if percent := want.ProfitShare.Mul(decimal.New(100, 0)); !b.Summary.ProfitPercent.Equal(percent) {
		t.Errorf("profit %s %%, want %s", b.Summary.ProfitPercent, percent)
	}
	page, err := r.Report(b.ID)
	if err != nil {
		t.Fatal(err)
	}
	content, err := io.ReadAll(page)
	if err := errors.Join(err, page.Close()); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(content), "Made by a test.") || !strings.Contains(string(content), "XRPUSDT") {
		t.Error("the report lacks the symbol or the notes")
	}

	stop()
	again := newRunner(s, dir)
	kept, err := again.Get(b.ID)
	if err != nil || kept.State != api.BacktestDone || kept.Result == nil || !kept.Result.Profit.Equal(want.Profit) {
		t.Errorf("after a restart: %+v, %v", kept, err)
	}
	if other := mustAdd(t, again, request); other.ID == b.ID {
		t.Errorf("two backtests have the id %s", other.ID)
	}
	if err := again.Delete(b.ID); err != nil || countFiles(t, dir) != 0 {
		t.Errorf("delete: %v, %d files remain", err, countFiles(t, dir))
	}
	if _, err := again.Get(b.ID); !errors.Is(err, backtests.ErrNotFound) {
		t.Errorf("get a deleted backtest: %v", err)
	}
}

func TestErrorsExplainWhyThereIsNoResult(t *testing.T) {
	s := newStore(t, 100, 50, 51)
	r, dir, _ := start(t, s)
	other := s.task(t, func(r *load.Request) { r.Symbols[0] = "BTCUSDT" })
	early, late := s.task(t, func(r *load.Request) { r.To = 500_000 }), s.task(t, func(r *load.Request) { r.From = 1_000_000_000 })
	for name, request := range map[string]backtests.Task{"no trades of the symbol": other, "none before": early, "none after": late} {
		if err := request.CheckTrades(); !errors.Is(err, backtests.ErrNoTrades) {
			t.Errorf("%s: %v", name, err)
		}
	}
	holes := mustAdd(t, r, s.task(t))
	if b := await(t, r, holes.ID); b.State != api.BacktestFailed || !strings.Contains(b.Error, "50 to 51") || !strings.Contains(b.Error, "allow holes") || b.Summary != nil {
		t.Errorf("with missing trades: %+v", b.Backtest)
	}
	if _, err := r.Report(holes.ID); !errors.Is(err, backtests.ErrNoReport) {
		t.Errorf("report of a failed backtest: %v", err)
	}
	if n := countFiles(t, dir); n != 1 {
		t.Errorf("%d files, want only the one with the error", n)
	}
	allowed := s.task(t, func(r *load.Request) { r.AllowHoles = true })
	if b := await(t, r, mustAdd(t, r, allowed).ID); b.State != api.BacktestDone || b.Summary.Missing != 2 || b.Summary.Trades != 98 {
		t.Errorf("with holes allowed: %+v", b.Backtest)
	}
	for _, id := range []string{"", "nope", "../" + holes.ID} {
		_, getErr := r.Get(id)
		_, reportErr := r.Report(id)
		for operation, err := range map[string]error{"get": getErr, "report": reportErr, "delete": r.Delete(id)} {
			if !errors.Is(err, backtests.ErrNotFound) {
				t.Errorf("%s %q: %v", operation, id, err)
			}
		}
	}
}

func TestTheQueueAndTheNumberOfKeptBacktestsAreLimited(t *testing.T) {
	s := newStore(t, 200)
	r, dir, _ := start(t, s)
	ids := []string{mustAdd(t, r, s.task(t, withScript(endless))).ID}
	awaitProgress(t, r, ids[0])
	ids = append(ids, mustAdd(t, r, s.task(t)).ID, mustAdd(t, r, s.task(t)).ID)
	if _, err := r.Add(s.task(t)); !errors.As(err, new(*worker.BusyError)) {
		t.Errorf("add to a full queue: %v", err)
	}
	states := func() string {
		var all []string
		for _, b := range r.List() {
			all = append(all, string(b.State))
		}
		return strings.Join(all, " ")
	}
	if got := states(); got != "waiting waiting running" {
		t.Errorf("states, newest first: %s", got)
	}
	// Delete a waiting and the running backtest.
	for _, id := range []string{ids[1], ids[0]} {
		if err := r.Delete(id); err != nil {
			t.Fatal(err)
		}
	}
	await(t, r, ids[2])
	if got, n := states(), countFiles(t, dir); got != "done" || n != 3 {
		t.Errorf("states %s and %d files, want the 3 of the remaining backtest", got, n)
	}
	last := ids[2]
	for range 3 {
		last = mustAdd(t, r, s.task(t)).ID
		await(t, r, last)
	}
	all := r.List()
	if len(all) != 3 || all[0].ID != last || all[2].ID == ids[2] || countFiles(t, dir) != 9 {
		t.Errorf("kept %+v in %d files, want the newest three", all, countFiles(t, dir))
	}
}

func TestUnfinishedBacktestsFailWhenTheNodeStops(t *testing.T) {
	s := newStore(t, 200)
	r, dir, stop := start(t, s)
	ids := []string{mustAdd(t, r, s.task(t, withScript(endless))).ID}
	awaitProgress(t, r, ids[0])
	ids = append(ids, mustAdd(t, r, s.task(t)).ID)
	stop()
	again := newRunner(s, dir)
	for _, id := range ids {
		if b, err := again.Get(id); err != nil || b.State != api.BacktestFailed || !strings.Contains(b.Error, "stopped") {
			t.Errorf("after a restart: %+v, %v", b.Backtest, err)
		}
	}
}

func TestInvalidFilesAreSkipped(t *testing.T) {
	dir := t.TempDir()
	for name, content := range map[string]string{
		"a.json": "{", "b.json": "{}", "c.json": `{"id":"d","ended_us":1}`, "e.html": "", "f.json": `{"id":"f","ended_us":1,"state":"failed"}`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Mkdir(filepath.Join(dir, "g.json"), 0o700); err != nil {
		t.Fatal(err)
	}
	if all := newRunner(newStore(t, 1), dir).List(); len(all) != 1 || all[0].ID != "f" {
		t.Errorf("loaded %s, want f", fmt.Sprint(all))
	}
}

func TestReportOfABasketHasAllItsSymbols(t *testing.T) {
	s := newStore(t, 200, 1, 2, 3) // from the price 0.5, at which naive keeps trading
	var trades []exchange.Trade
	err := s.Market.TradeBatches(t.Context(), "XRPUSDT", market.TradeRange{}, func(page []exchange.Trade) error {
		trades = append(trades, page...)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Market.PutTrades(t.Context(), "ADAUSDT", trades); err != nil {
		t.Fatal(err)
	}
	r, _, _ := start(t, s)
	b := await(t, r, mustAdd(t, r, s.task(t, func(r *load.Request) { r.Symbols, r.Hold = []string{"XRPUSDT", "ADAUSDT"}, 2 })).ID)
	file, err := r.Report(b.ID)
	if err != nil {
		t.Fatal(err)
	}
	html, err := io.ReadAll(file)
	if err := errors.Join(err, file.Close()); err != nil {
		t.Fatal(err)
	}
	if n := strings.Count(string(html), "ADAUSDT"); b.Summary.Cycles < 10 || n <= b.Summary.Cycles {
		t.Errorf("the report names ADAUSDT %d times, want a row for each of its %d positions", n, b.Summary.Cycles)
	}
}

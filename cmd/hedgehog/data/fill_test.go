package data_test

import (
	"database/sql"
	"encoding/json"
	"log/slog"
	"math"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/data/history"
	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/node/history/imports"
	"hedgehog/storage/market"
)

// venue is a simulated exchange with trades of XRPUSDT.
type venue struct {
	url    string
	trades []exchange.TradeEvent // ids 1 upwards
}

// newVenue returns an exchange with a number of trades at a regular distance, the last one now. Its
// API has only the newest of them, as many as remembered.
func newVenue(t testing.TB, trades, remembered int, apart time.Duration) venue {
	t.Helper()
	symbol, err := sim.SymbolFor("XRPUSDT")
	if err != nil {
		t.Fatal(err)
	}
	config := sim.DefaultConfig(sim.InfoFor([]exchange.Symbol{symbol}))
	config.KeepTrades = remembered
	engine, err := sim.New(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := engine.Close(); err != nil {
			t.Error(err)
		}
	})
	var made venue
	now := time.Now().Truncate(time.Second)
	for id := 1; id <= trades; id++ {
		trade := exchange.TradeEvent{
			Symbol: "XRPUSDT", ID: int64(id), TradeTime: exchange.MicrosOf(now.Add(-time.Duration(trades-id) * apart)),
			Price: exchange.Units(int64(5000+id%9)) * 1e4, Quantity: exchange.Units(int64(1+id%5)) * 1e8, BuyerIsMaker: id%2 == 0,
		}
		if err := engine.Trade(trade); err != nil {
			t.Fatal(err)
		}
		made.trades = append(made.trades, trade)
	}
	front, err := binanceserver.New(binanceserver.DefaultConfig(), engine, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	web := httptest.NewServer(front.Handler())
	t.Cleanup(web.Close)
	t.Cleanup(front.Close)
	made.url = web.URL
	return made
}

// store stores the trades first to last in the database in dir.
func (x venue) store(t testing.TB, dir string, first, last int) {
	t.Helper()
	db := commandtest.MustOpenDatabase(t, dir)
	defer commandtest.MustClose(t, db)
	var trades []*exchange.TradeEvent
	for i := first - 1; i < last; i++ {
		trades = append(trades, &x.trades[i])
	}
	if _, err := db.Market.Write(t.Context(), market.Batch{Trades: trades}); err != nil {
		t.Fatal(err)
	}
}

// stored returns the ids of the trades in the database, and checks that they are equal to those of
// the exchange.
func (x venue) stored(t testing.TB, dir string) []int64 {
	t.Helper()
	db := commandtest.MustOpenDatabase(t, dir)
	defer commandtest.MustClose(t, db)
	var ids []int64
	for trade, err := range db.Market.Trades(t.Context(), "XRPUSDT", market.TradeRange{}) {
		if err != nil {
			t.Fatal(err)
		}
		if want := x.trades[trade.ID-1]; trade.Trade() != want.Trade() {
			t.Fatalf("stored %+v, traded %+v", trade, want)
		}
		ids = append(ids, trade.ID)
	}
	return ids
}

func TestFillClosesGaps(t *testing.T) {
	x, dir := newVenue(t, 700, 1000, time.Second), t.TempDir()
	for _, run := range [][2]int{{11, 100}, {102, 300}, {601, 650}} {
		x.store(t, dir, run[0], run[1])
	}
	holes := "XRPUSDT: 301 trades missing in 2 gaps\nFIRST  LAST  TRADES\n101    101   1\n301    600   300\n"
	if shown := programtest.MustRun(t, "data", "fill", "XRPUSDT", "--dry-run", "--data-dir", dir); shown != holes {
		t.Errorf("shown %q, want %q", shown, holes)
	}
	if shown := programtest.MustRun(t, "data", "fill", "xrpusdt", "--data-dir", dir, "--rest-url", x.url); shown != "XRPUSDT: 301 of 301 missing trades downloaded\n" {
		t.Errorf("shown %q", shown)
	}
	if ids := x.stored(t, dir); len(ids) != 640 || ids[0] != 11 || ids[639] != 650 {
		t.Errorf("%d trades are stored, want those from 11 to 650", len(ids))
	}
	if shown := programtest.MustRun(t, "data", "fill", "XRPUSDT", "--data-dir", dir, "--rest-url", x.url); shown != "XRPUSDT: no trades are missing\n" {
		t.Errorf("shown %q", shown)
	}
}

func TestFillReplacesDamagedTrades(t *testing.T) {
	x, dir := newVenue(t, 700, 1000, time.Second), t.TempDir()
	x.store(t, dir, 1, 700)
	db, err := sql.Open("sqlite", filepath.Join(dir, "hedgehog.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if _, err := db.ExecContext(t.Context(), "UPDATE trades SET data = zeroblob(length(data))"); err != nil {
		t.Fatal(err)
	}
	if shown := programtest.MustRun(t, "data", "fill", "XRPUSDT", "--data-dir", dir, "--rest-url", x.url); shown != "XRPUSDT: 700 of 700 missing trades downloaded\n" {
		t.Errorf("shown %q", shown)
	}
	if ids := x.stored(t, dir); len(ids) != 700 {
		t.Errorf("%d trades are stored, want 700", len(ids))
	}
}

func TestFillReportsTradesThatTheExchangeLacks(t *testing.T) {
	x, dir := newVenue(t, 500, 300, time.Second), t.TempDir()
	x.store(t, dir, 1, 100)
	x.store(t, dir, 451, 500)
	r := programtest.Run(t.Context(), "data", "fill", "XRPUSDT", "--data-dir", dir, "--rest-url", x.url, "--json")
	if want := "hedgehog: the exchange does not have the missing trades of XRPUSDT with these ids (100): 101 to 200\n"; r.Code != program.ExitFailure || r.Stderr != want {
		t.Errorf("exit code %d, errors %q, want %q", r.Code, r.Stderr, want)
	}
	var shown struct {
		Symbol                string
		Missing, Stored, Left int64
	}
	if err := json.Unmarshal([]byte(r.Stdout), &shown); err != nil || shown.Symbol != "XRPUSDT" || shown.Missing != 350 || shown.Stored != 250 || shown.Left != 100 {
		t.Errorf("shown %s, %v", r.Stdout, err)
	}
	if ids := x.stored(t, dir); len(ids) != 400 {
		t.Errorf("%d trades are stored, want 400", len(ids))
	}
}

func TestFillRejectsContradictingTrades(t *testing.T) {
	x, other, dir := newVenue(t, 30, 30, time.Second), newVenue(t, 30, 30, time.Minute), t.TempDir()
	x.store(t, dir, 1, 10)
	x.store(t, dir, 12, 30)
	r := programtest.Run(t.Context(), "data", "fill", "XRPUSDT", "--data-dir", dir, "--rest-url", other.url)
	if r.Code != program.ExitFailure || !strings.HasSuffix(r.Stderr, "; choose the exchange that the trades are from with --rest-url\n") {
		t.Errorf("exit code %d, errors %q", r.Code, r.Stderr)
	}
	if ids := x.stored(t, dir); len(ids) != 29 {
		t.Errorf("%d trades are stored, want 29", len(ids))
	}
}

func TestGaps(t *testing.T) {
	db := commandtest.MustOpenDatabase(t, t.TempDir())
	defer commandtest.MustClose(t, db)
	stored := make(map[int64]bool)
	var trades []*exchange.TradeEvent
	for _, id := range []int64{3, 4, 5, 9, 10, 12, 14, 15, 16, 17, 30} {
		stored[id] = true
		trades = append(trades, &exchange.TradeEvent{Symbol: "XRPUSDT", ID: id, TradeTime: exchange.Micros(1000 * id), Price: 1e8, Quantity: 1e8})
	}
	if _, err := db.Market.Write(t.Context(), market.Batch{Trades: trades}); err != nil {
		t.Fatal(err)
	}
	for first := int64(1); first < 33; first++ {
		for last := first - 1; last < 33; last++ {
			var all []history.Gap
			for id := first; id <= last; id++ {
				if n := len(all); !stored[id] && n > 0 && all[n-1].Last == id-1 {
					all[n-1].Last = id
				} else if !stored[id] {
					all = append(all, history.Gap{First: id, Last: id})
				}
			}
			for _, limit := range []int{1, 2, 8} {
				want := all[:min(limit, len(all))]
				got, err := imports.Store{DB: db.Market}.Gaps(t.Context(), "XRPUSDT", first, last, limit)
				if err != nil || !slices.Equal(got, want) {
					t.Fatalf("gaps of %d to %d, at most %d: %v, %v; want %v", first, last, limit, got, err, want)
				}
			}
		}
	}
	for at, want := range map[exchange.Micros][2]int64{0: {0, 3}, 3000: {0, 3}, 3001: {3, 4}, 9000: {5, 9}, 30_000: {17, 30}, 30_001: {30, 0}, math.MaxInt64: {30, 0}} {
		before, after, err := imports.Store{DB: db.Market}.Around(t.Context(), "XRPUSDT", at)
		if err != nil || [2]int64{before, after} != want {
			t.Errorf("around %d are %d and %d, %v; want %v", at, before, after, err, want)
		}
	}
}

func TestFillErrors(t *testing.T) {
	x, dir := newVenue(t, 10, 10, time.Second), t.TempDir()
	x.store(t, dir, 1, 10)
	for _, test := range []struct{ args, want string }{
		{"XRPUSDT --rest-url ftp://x", `--rest-url "ftp://x": want an address like https://api.binance.com; see hedgehog data fill --help`},
		{"", "no symbol given; see hedgehog data fill --help"},
	} {
		r := programtest.Run(t.Context(), append(strings.Fields("data fill "+test.args), "--data-dir", dir)...)
		programtest.CheckFailure(t, r, program.ExitUsage, test.want)
	}
	r := programtest.Run(t.Context(), "data", "fill", "BNBBTC", "--data-dir", dir, "--rest-url", x.url)
	programtest.CheckFailure(t, r, program.ExitFailure, "fill BNBBTC: no trades are stored")
	r = programtest.Run(t.Context(), "data", "fill", "XRPUSDT", "--data-dir", t.TempDir())
	if r.Code != program.ExitFailure || !strings.Contains(r.Stderr, "there is no database in") {
		t.Errorf("exit code %d, errors %q", r.Code, r.Stderr)
	}
}

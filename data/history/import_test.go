package history_test

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"runtime/metrics"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hedgehog/data/dump"
	"hedgehog/data/history"
	"hedgehog/exchange"
	"hedgehog/exchange/exchangetest"
)

// archiveStore is an ImportStore in memory. Like the database, it keeps trades that are
// stored already and returns ErrContradiction if new ones differ.
type archiveStore struct {
	mu       sync.Mutex
	trades   map[string]map[int64]exchange.Trade
	agg      []exchange.AggTrade
	candles  []exchange.Candle
	rates    map[string][]exchange.FundingRate
	imported []history.ImportedDump
	ids      []int64 // limits of the recorded trades, which are not in imported
	order    []int64 // first id of every PutTrades

	before func(puts int) error // called before each PutTrades; may be nil
}

func newArchiveStore() *archiveStore {
	return &archiveStore{trades: make(map[string]map[int64]exchange.Trade), rates: make(map[string][]exchange.FundingRate)}
}

func (s *archiveStore) PutTrades(ctx context.Context, symbol string, trades []exchange.Trade) (written int64, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.before != nil {
		if err := s.before(len(s.order)); err != nil {
			return 0, err
		}
	}
	if ctx.Err() != nil {
		return 0, context.Cause(ctx)
	}
	if s.trades[symbol] == nil {
		s.trades[symbol] = make(map[int64]exchange.Trade)
	}
	for _, t := range trades {
		if old, there := s.trades[symbol][t.ID]; there && old != t {
			return 0, fmt.Errorf("%w: trade %d", history.ErrContradiction, t.ID)
		}
	}
	for _, t := range trades {
		if _, there := s.trades[symbol][t.ID]; !there {
			s.trades[symbol][t.ID] = t
			written++
		}
	}
	s.order = append(s.order, trades[0].ID)
	return written, nil
}

func (s *archiveStore) PutAggTrades(_ context.Context, _ string, trades []exchange.AggTrade) (int64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.agg = append(s.agg, trades...)
	return int64(len(trades)), nil
}

func (s *archiveStore) PutCandles(_ context.Context, candles []exchange.Candle) (int64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.candles = append(s.candles, candles...)
	return int64(len(candles)), nil
}

func (s *archiveStore) PutFundingRates(_ context.Context, symbol string, rates []exchange.FundingRate) (int64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rates[symbol] = append(s.rates[symbol], rates...)
	return int64(len(rates)), nil
}

func (s *archiveStore) Imported(_ context.Context, name string, sum [sha256.Size]byte) (bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.imported, func(d history.ImportedDump) bool { return d.File == name && d.Sum == sum }), nil
}

func (s *archiveStore) PutImported(_ context.Context, d history.ImportedDump) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, run := range d.IDs {
		s.ids = append(s.ids, run.First, run.End)
	}
	if d.IDs == nil {
		s.imported = append(s.imported, d)
	}
	return nil
}

// dumpTrade returns the trade with the id in the dumps of these tests.
func dumpTrade(id int64) exchange.Trade {
	return exchange.Trade{ID: id, Time: exchange.MicrosOfMillis(1570752011620 + id), Price: exchange.Units(100_000 + id), Quantity: 150_000_000, BuyerIsMaker: id%2 == 0}
}

// dumpOf returns a dump of the trades from first to last.
func dumpOf(first, last int64) []byte {
	var text bytes.Buffer
	for id := first; id <= last; id++ {
		t := dumpTrade(id)
		fmt.Fprintf(&text, "%d,0.%08d,1.5,1,%d,%t,true\n", id, t.Price, t.Time.Millis(), t.BuyerIsMaker)
	}
	return text.Bytes()
}

// mustFile writes a file into dir and returns its path.
func mustFile(tb testing.TB, dir, name string, content []byte) string {
	tb.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, content, 0o600); err != nil {
		tb.Fatal(err)
	}
	return path
}

// importInto imports the files.
func importInto(tb testing.TB, ctx context.Context, store history.ImportStore, files ...string) (*history.Importer, error) {
	tb.Helper()
	config := history.DefaultImport(files...)
	config.Batch = 8192 // tests count transactions
	importer, err := history.NewImporter(config, store)
	if err != nil {
		tb.Fatal(err)
	}
	return importer, importer.Run(ctx)
}

// checkTrades checks that the store has exactly the trades of XRPETH from first to last.
func checkTrades(tb testing.TB, s *archiveStore, first, last int64) {
	tb.Helper()
	if n := len(s.trades["XRPETH"]); n != int(last-first+1) {
		tb.Errorf("%d trades are stored, want %d", n, last-first+1)
	}
	for id := first; id <= last; id++ {
		if s.trades["XRPETH"][id] != dumpTrade(id) {
			tb.Fatalf("trade %d is stored as %+v, want %+v", id, s.trades["XRPETH"][id], dumpTrade(id))
		}
	}
}

func TestFilesAreStoredInOrderOfDate(t *testing.T) {
	dir, store := t.TempDir(), newArchiveStore()
	third := mustFile(t, dir, "XRPETH-trades-2019-10-13.csv", dumpOf(30_001, 50_000))
	first := mustFile(t, dir, "XRPETH-trades-2019-10-11.csv", dumpOf(1, 20_000))
	second := mustFile(t, dir, "XRPETH-trades-2019-10-12.csv", dumpOf(20_001, 30_000))
	importer, err := importInto(t, t.Context(), store, third, first, second)
	if err != nil {
		t.Fatal(err)
	}
	checkTrades(t, store, 1, 50_000)
	if !slices.IsSorted(store.order) {
		t.Errorf("stored in the order %v", store.order)
	}
	if p := importer.Progress(); p != (history.ImportProgress{Files: 3, Done: 3, Share: 1, Rows: 50_000}) {
		t.Errorf("at the end the progress is %+v", p)
	}
	var done []string
	for _, r := range importer.Results() {
		done = append(done, fmt.Sprintf("%s %s %d %d", filepath.Base(r.File), r.Kind, r.Rows, r.Written))
	}
	if want := []string{"XRPETH-trades-2019-10-11.csv trades 20000 20000", "XRPETH-trades-2019-10-12.csv trades 10000 10000", "XRPETH-trades-2019-10-13.csv trades 20000 20000"}; !slices.Equal(done, want) {
		t.Errorf("results %q, want %q", done, want)
	}
}

func TestImportOfEveryKind(t *testing.T) {
	dir, store := t.TempDir(), newArchiveStore()
	agg := mustFile(t, dir, "XRPETH-aggTrades-2019-10-11.csv", []byte("7,0.1,23,11,13,1570752011620,True,True\n"))
	klines := mustFile(t, dir, "XRPETH-1m-2019-10-11.csv", []byte(
		"1570752000000,2,3,1,2,9,1570752059999,18,4,1,1,0\n1570752060000,2,2,2,2,0,1570752119999,0,0,0,0,0\n1570752120000,2,3,1,2,9,1570752179999,18,5,1,1,0\n"))
	importer, err := importInto(t, t.Context(), store, klines, agg)
	if err != nil {
		t.Fatal(err)
	}
	if len(store.agg) != 1 || store.agg[0].ID != 7 || store.agg[0].LastID != 13 {
		t.Errorf("aggregate trades %+v", store.agg)
	}
	if len(store.candles) != 2 || store.candles[0].Trades != 4 || store.candles[1].Trades != 5 {
		t.Errorf("candles %+v, want those with trades", store.candles)
	}
	if r := importer.Results()[1]; r.Rows != 2 || r.Empty != 1 || r.Minutes != 1 {
		t.Errorf("result %+v, want one empty candle", r)
	}
	want := []history.ImportedDump{
		{Name: dump.Name{Symbol: "XRPETH", Kind: dump.AggTrades}, File: "XRPETH-aggTrades-2019-10-11.csv", FirstTime: 1570752011620000},
		{Name: dump.Name{Symbol: "XRPETH", Kind: dump.Klines, Minutes: 1}, File: "XRPETH-1m-2019-10-11.csv", FirstTime: 1570752000000000},
	}
	for i, d := range store.imported {
		d.Sum = [sha256.Size]byte{}
		if !reflect.DeepEqual(d, want[i]) {
			t.Errorf("recorded %+v, want %+v", d, want[i])
		}
	}
}

func TestImportedFileIsSkippedUntilItChanges(t *testing.T) {
	dir, store := t.TempDir(), newArchiveStore()
	path := mustFile(t, dir, "XRPETH-trades.csv", dumpOf(1, 10))
	for _, want := range []struct {
		skipped bool
		written int64
		content []byte // before the run
	}{{false, 10, dumpOf(1, 10)}, {true, 0, dumpOf(1, 10)}, {false, 5, dumpOf(1, 15)}, {true, 0, dumpOf(1, 15)}} {
		mustFile(t, dir, "XRPETH-trades.csv", want.content)
		importer, err := importInto(t, t.Context(), store, path)
		if err != nil {
			t.Fatal(err)
		}
		if r := importer.Results()[0]; r.Skipped != want.skipped || r.Written != want.written {
			t.Errorf("result %+v, want %+v", r, want)
		}
	}
	checkTrades(t, store, 1, 15)
}

func TestInvalidFileDoesNotStopTheImport(t *testing.T) {
	whole := dumpOf(1, 10_000) // more than one transaction
	for name, c := range map[string]struct {
		file    string
		content []byte
		sum     string // content of the checksum file; empty: there is none
		want    string // in the error
		stored  int64  // number of stored trades
	}{
		"wrong columns":            {"XRPETH-trades-1.csv", append(slices.Clone(whole), "10001,1,1\n"...), "", "line 10001", 10_000},
		"a bad first line":         {"XRPETH-trades-1.csv", []byte("hello\n"), "", `begins with "hello"`, 0},
		"descending times":         {"XRPETH-trades-1.csv", append(slices.Clone(whole), "10001,1,1,1,1570752011620,True,True\n"...), "", "times must not fall", 10_000},
		"wrong checksum":           {"XRPETH-trades-1.csv", whole, strings.Repeat("0", 64) + "  XRPETH-trades-1.csv", "wrong checksum", 0},
		"checksum of another file": {"XRPETH-trades-1.csv", whole, strings.Repeat("0", 64) + "  XRPETH-trades-2.csv", "wrong checksum", 0},
		"a truncated zip":          {"XRPETH-trades-1.zip", mustZipOf(t, whole)[:5000], "", "not a valid zip file", 0},
		"a zip bomb":               {"XRPETH-trades-1.zip", mustZipOf(t, bytes.Repeat([]byte{'0'}, 8<<20)), "", "too large when unpacked", 0},
		"an empty file":            {"XRPETH-trades-1.csv", nil, "", "the file has no rows", 0},
		"only a header":            {"XRPETH-trades-1.csv", []byte("id,price,qty,quote_qty,time,is_buyer_maker\n"), "", "the file has no rows", 0},
		"a name without symbol":    {"trades.csv", whole, "", "give it with --symbol", 0},
		"2-hour candles":           {"XRPETH-2h-1.csv", []byte("1570752000000,2,3,1,2,9\n"), "", "candles of 2h", 0},
		"a contradiction":          {"XRPETH-trades-1.csv", []byte("20000,7,7,49,1570752011620,True,True\n"), "", "differs from stored data: trade 20000", 0},
	} {
		t.Run(name, func(t *testing.T) {
			dir, store := t.TempDir(), newArchiveStore()
			before := mustFile(t, dir, "XRPETH-trades-0.csv", dumpOf(20_000, 20_000))
			bad := mustFile(t, dir, c.file, c.content)
			if c.sum != "" {
				mustFile(t, dir, c.file+".CHECKSUM", []byte(c.sum))
			}
			after := mustFile(t, dir, "XRPETH-trades-2.csv", dumpOf(20_001, 20_002))
			importer, err := importInto(t, t.Context(), store, before, bad, after)
			if err == nil || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), bad) {
				t.Errorf("error %v, want %q and %s", err, c.want, bad)
			}
			if n := int64(len(store.trades["XRPETH"])); n != c.stored+3 {
				t.Errorf("%d trades are stored, want %d of the bad file and 3 of the others", n, c.stored)
			}
			if n := len(store.imported); n != 2 {
				t.Errorf("%d files are recorded as imported, want the two good ones", n)
			}
			for _, r := range importer.Results() {
				if (r.Error != "") != (r.File == bad) {
					t.Errorf("result %+v", r)
				}
			}
		})
	}
}

// mustZipOf returns a zip archive that contains the text as its only file.
func mustZipOf(tb testing.TB, text []byte) []byte {
	tb.Helper()
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	w, err := archive.Create("XRPETH-trades-1.csv")
	if err == nil {
		_, err = w.Write(text)
	}
	if err := errors.Join(err, archive.Close()); err != nil {
		tb.Fatal(err)
	}
	return out.Bytes()
}

func TestFailedStoreEndsTheImport(t *testing.T) {
	dir, store, full := t.TempDir(), newArchiveStore(), errors.New("the disk is full")
	var files []string
	for i := range int64(10) {
		files = append(files, mustFile(t, dir, fmt.Sprintf("XRPETH-trades-%d.csv", i), dumpOf(20_000*i+1, 20_000*i+20_000)))
	}
	store.before = func(puts int) error {
		if puts == 5 {
			return full
		}
		return nil
	}
	importer, err := importInto(t, t.Context(), store, files...)
	if !errors.Is(err, full) || strings.Count(err.Error(), "\n") > 0 || !strings.Contains(err.Error(), files[1]) {
		t.Errorf("error %v, want %v once, and the file", err, full)
	}
	if p := importer.Progress(); p.Rows != int64(len(store.trades["XRPETH"])) || p.Rows == 0 || len(store.imported) != 1 {
		t.Errorf("progress %+v with %d trades and %d files stored", p, len(store.trades["XRPETH"]), len(store.imported))
	}
	store.before = nil
	importer, err = importInto(t, t.Context(), store, files...)
	if err != nil {
		t.Fatal(err)
	}
	if r := importer.Results(); !r[0].Skipped || r[1].Skipped || r[1].Written >= 20_000 {
		t.Errorf("second run %+v, want the first file skipped and the second continued", r[:2])
	}
	checkTrades(t, store, 1, 200_000)
}

func TestCanceledImportIsResumed(t *testing.T) {
	dir, store := t.TempDir(), newArchiveStore()
	var files []string
	for i := range int64(5) {
		files = append(files, mustFile(t, dir, fmt.Sprintf("XRPETH-trades-%d.csv", i), dumpOf(20_000*i+1, 20_000*i+20_000)))
	}
	ctx, cancel := context.WithCancelCause(t.Context())
	interrupted := errors.New("interrupted")
	store.before = func(puts int) error {
		if puts == 4 {
			cancel(interrupted)
		}
		return nil
	}
	if _, err := importInto(t, ctx, store, files...); !errors.Is(err, interrupted) {
		t.Errorf("error %v, want %v", err, interrupted)
	}
	if len(store.imported) != 1 || len(store.order) != 4 {
		t.Errorf("%d files recorded, %d transactions; want 1 and 4", len(store.imported), len(store.order))
	}
	store.before = nil
	if _, err := importInto(t, t.Context(), store, files...); err != nil {
		t.Fatal(err)
	}
	checkTrades(t, store, 1, 100_000)
}

func TestOverlappingFilesStoreEveryTradeOnce(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		dir, err := os.MkdirTemp(t.TempDir(), "")
		if err != nil {
			rt.Fatal(err)
		}
		store, want := newArchiveStore(), make(map[int64]exchange.Trade)
		var files []string
		for i := range rapid.IntRange(1, 6).Draw(rt, "files") {
			first := rapid.Int64Range(1, 200).Draw(rt, "first")
			last := first + rapid.Int64Range(0, 100).Draw(rt, "trades")
			for id := first; id <= last; id++ {
				want[id] = dumpTrade(id)
			}
			files = append(files, filepath.Join(dir, fmt.Sprintf("XRPETH-trades-%d.csv", i)))
			if err := os.WriteFile(files[i], dumpOf(first, last), 0o600); err != nil {
				rt.Fatal(err)
			}
		}
		config := history.DefaultImport(files...)
		config.Jobs = rapid.IntRange(1, 4).Draw(rt, "jobs")
		importer, err := history.NewImporter(config, store)
		if err != nil {
			rt.Fatal(err)
		}
		if err := importer.Run(t.Context()); err != nil {
			rt.Fatal(err)
		}
		var written int64
		for _, r := range importer.Results() {
			written += r.Written
		}
		got := store.trades["XRPETH"]
		if written != int64(len(want)) || len(got) != len(want) {
			rt.Fatalf("%d trades are stored, %d reported as new, want %d", len(got), written, len(want))
		}
		for id, trade := range want {
			if got[id] != trade {
				rt.Fatalf("trade %d is %+v", id, got[id])
			}
		}
	})
}

// counter is an ImportStore that discards everything, so that only the importer uses
// memory.
type counter struct {
	*archiveStore
	puts, most uint64
}

func (c *counter) PutTrades(_ context.Context, _ string, trades []exchange.Trade) (int64, error) {
	if c.puts%8 == 0 {
		runtime.GC()
		live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}} // without what the readers have allocated since
		metrics.Read(live)
		c.most = max(c.most, live[0].Value.Uint64())
	}
	c.puts++
	return int64(len(trades)), nil
}

// mustDump writes a dump in small parts, and returns its path. The collector could keep a buffer with all of it alive, since it scans
// a preempted goroutine conservatively.
func mustDump(tb testing.TB, path string, first, last int64) string {
	tb.Helper()
	file, err := os.Create(path)
	for ; first <= last && err == nil; first += 1000 {
		_, err = file.Write(dumpOf(first, min(first+999, last)))
	}
	if err := errors.Join(err, file.Close()); err != nil {
		tb.Fatal(err)
	}
	return path
}

func TestImportMemoryDoesNotGrowWithRows(t *testing.T) {
	dir := t.TempDir()
	peak := func(files int64, rows int64) uint64 {
		var paths []string
		for i := range files {
			paths = append(paths, mustDump(t, filepath.Join(dir, fmt.Sprintf("XRPETH-trades-%d-%d.csv", rows, i)), 1+i*rows, rows+i*rows))
		}
		store := &counter{archiveStore: newArchiveStore()}
		if _, err := importInto(t, t.Context(), store, paths...); err != nil {
			t.Fatal(err)
		}
		return store.most
	}
	const few, many = 20_000, 150_000
	small, large := peak(2, few), peak(2, many)
	if large > small+4<<20 {
		t.Errorf("%d bytes for two files of %d rows, %d for two of %d: it grows", small, few, large, many)
	}
}

func TestInvalidImportConfig(t *testing.T) {
	jobs := history.DefaultImport("XRPETH-trades.csv")
	jobs.Jobs = 0
	for want, config := range map[string]history.ImportConfig{"Files": history.DefaultImport(), "Jobs 0": jobs} {
		if _, err := history.NewImporter(config, newArchiveStore()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %q", err, want)
		}
	}
}

func TestDumpsOfTwoDaysAreImported(t *testing.T) {
	files := []string{exchangetest.FirstDay.File(t), exchangetest.SecondDay.File(t)}
	store := newArchiveStore()
	if _, err := importInto(t, t.Context(), store, files...); err != nil {
		t.Fatal(err)
	}
	for id := int64(exchangetest.FirstID); id <= exchangetest.SecondDayLastID; id++ {
		if store.trades["XRPETH"][id].ID != id {
			t.Fatalf("trade %d is missing", id)
		}
	}
	first := exchange.Trade{ID: 27400113, Time: 1570752000001000, Price: 150022, Quantity: 6_700_000_000, BuyerIsMaker: true}
	if n := len(store.trades["XRPETH"]); n != 10_188 || store.trades["XRPETH"][first.ID] != first {
		t.Errorf("%d trades, the first %+v; want 10188 and %+v", n, store.trades["XRPETH"][first.ID], first)
	}
}

func TestImportThatStoresNothingFails(t *testing.T) {
	for want, text := range map[string]string{
		"its candles have a volume of 0":     "1570752000,2,2,2,2,0\n1570752060,2,2,2,2,0\n",
		"nothing is stored: candles without": "time,open,high,low,close,volume\n1570752000,,,,,0\n1570752060,,,,,0\n",
	} {
		store, path := newArchiveStore(), mustFile(t, t.TempDir(), "XRPETH-1m-2019-10-11.csv", []byte(text))
		if _, err := importInto(t, t.Context(), store, path); err == nil || !strings.Contains(err.Error(), want) || len(store.imported) > 0 {
			t.Errorf("error %v after recording %v, want %q", err, store.imported, want)
		}
		// A download must get past such a day.
		if err := (&history.StoreSink{ImportStore: store}).Import(t.Context(), path); err != nil {
			t.Errorf("download: %v", err)
		}
	}
}

func TestImportOfIDsThatBeginAnewSaysWhatToDo(t *testing.T) {
	dir := t.TempDir()
	first := mustFile(t, dir, "XRPETH_2019-10-11.csv", []byte("1,2,3,6,1570752011620,True,True\n"))
	second := mustFile(t, dir, "XRPETH_2019-10-12.csv", []byte("1,3,3,9,1570852011620,True,True\n"))
	if _, err := importInto(t, t.Context(), newArchiveStore(), first, second); !errors.Is(err, history.ErrContradiction) || !strings.Contains(err.Error(), "--file") {
		t.Errorf("error %v, want a contradiction that names --file", err)
	}
}

func TestFuturesAreNotStoredAsTheSpotMarket(t *testing.T) {
	const (
		plain  = "1570752000,2,3,1,2,9\n1570752060,2,3,1,2,9\n"
		column = "symbol,time,open,high,low,close,volume\nS,1570752000,2,3,1,2,9\nS,1570752060,2,3,1,2,9\n"
	)
	for _, c := range []struct{ file, text, symbol, want string }{ // want is empty if the file is refused
		{"ETH-USDT-SWAP-1m.csv", plain, "", ""},
		{"BINANCE_ETHUSDT.P, 1.csv", plain, "", "ETHUSDT.P"},
		{"BINANCE_ETHUSDT.P, 1.csv", plain, "ETHUSDT", ""},
		{"ETH_USDT_USDT-1m-futures.csv", plain, "", "ETHUSDT.P"},
		{"ETH_USD_ETH-1m-futures.csv", plain, "", ""},
		{"ETHUSDT-1m-2019-10.csv", plain, "ETHUSDT.P", "ETHUSDT.P"},
		{"ETHUSDT_perpetual.csv", strings.ReplaceAll(column, "S", "ETH/USDT"), "ETHUSDT.P", "ETHUSDT.P"},
		{"ETHPERPUSDT-1m.csv", plain, "", "ETHPERPUSDT"},
		{"ETH_USDT_USDT-1m-futures.csv", plain, "ETHPERPUSDT", "ETHPERPUSDT"},
		{"ETH_USDT_USDT-1m-mark.csv", plain, "ETHPERPUSDT", "ETHPERPUSDT"},
		{"ETHUSD_250328-1m-2025-01.csv", plain, "", ""},
		{"ETH_USDT_USDT-1m-futures.csv", plain, "ETHUSDT", ""},
		{"ETHUSDT_perpetual.csv", strings.ReplaceAll(column, "S", "ETH/USDT"), "", ""},
		{"ETHUSDT_perpetual.csv", plain, "ETHPERPUSDT", "ETHPERPUSDT"},
		{"ftx_futures.csv", strings.ReplaceAll(column, "S", "ETH-PERP"), "", "ETHPERP"},
		{"SWAP-USDT-1m.csv", plain, "", "SWAPUSDT"},
		{"ETHUSDT_250328.csv", plain, "", "ETHUSDT"},
	} {
		store, config := newArchiveStore(), history.DefaultImport(mustFile(t, t.TempDir(), c.file, []byte(c.text)))
		config.Options.Symbol = c.symbol
		importer, err := history.NewImporter(config, store)
		if err != nil {
			t.Fatal(err)
		}
		err, got := importer.Run(t.Context()), ""
		if len(store.candles) > 0 {
			got = store.candles[0].Symbol
		}
		if got != c.want || c.want == "" && (err == nil || !strings.Contains(err.Error(), "futures prices")) {
			t.Errorf("%s as %q: stored %q with the error %v, want %q", c.file, c.symbol, got, err, c.want)
		}
	}
}

func TestStoredTradesOfAnInvalidFileAreRecorded(t *testing.T) {
	store := newArchiveStore()
	_, err := importInto(t, t.Context(), store, mustFile(t, t.TempDir(), "XRPETH-trades-1.csv", append(dumpOf(5, 10_000), "x\n1,2,3\n"...)))
	if want := []int64{5, 8197, 8197, 10_001}; err == nil || !slices.Equal(store.ids, want) {
		t.Errorf("recorded the ids %v, %v; want %v and an error", store.ids, err, want)
	}
}

func TestNothingOfADamagedPackedFileIsStored(t *testing.T) {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	if _, err := w.Write(dumpOf(1, 10_000)); err != nil || w.Close() != nil {
		t.Fatal(err)
	}
	gz, zipped := packed.Bytes(), mustZipOf(t, dumpOf(1, 10_000))
	flipped := func(content []byte, at int) []byte {
		content = slices.Clone(content)
		content[at] ^= 1
		return content
	}
	for name, content := range map[string][]byte{
		"checksum.csv.gz": flipped(gz, len(gz)-8), "middle.csv.gz": flipped(gz, len(gz)/2), "cut.csv.gz": gz[:len(gz)-100],
		"middle.zip": flipped(zipped, len(zipped)/2),
	} {
		store := newArchiveStore()
		_, err := importInto(t, t.Context(), store, mustFile(t, t.TempDir(), "XRPETH-trades-"+name, content))
		if err == nil || !strings.Contains(err.Error(), "it is damaged") || len(store.order) > 0 {
			t.Errorf("%s: %v after %d transactions, want none", name, err, len(store.order))
		}
	}
}

func TestRowsOfTheFutureAreRefused(t *testing.T) {
	now := time.Date(2026, time.March, 10, 12, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		header, row, layout string
		stored              int // transactions
	}{
		"trades without a zone":  {"id,price,quantity,time,buyer_is_maker", "%d,1,1,%s,true", time.DateTime, 0},
		"candles without a zone": {"volume,time,open,high,low,close", "%d,%s,1,1,1,1", time.DateTime, 0},
		"trades with a zone":     {"id,price,quantity,time,buyer_is_maker", "%d,1,1,%s,true", time.RFC3339, 2},
	} {
		text := c.header + "\n"
		for i := range 6 {
			text += fmt.Sprintf(c.row+"\n", i+1, now.Add(time.Duration(i-3)*time.Hour).Format(c.layout))
		}
		config, store := history.DefaultImport(mustFile(t, t.TempDir(), "XRPETH.csv", []byte(text))), newArchiveStore()
		config.Now, config.Batch = now, 2
		importer, err := history.NewImporter(config, store)
		if err == nil {
			err = importer.Run(t.Context())
		}
		if err == nil || !strings.Contains(err.Error(), "of 2026-03-10 13:00 UTC is in the future") || strings.Contains(err.Error(), "--timezone") != (c.layout == time.DateTime) ||
			len(store.order)+len(store.candles) != c.stored {
			t.Errorf("%s: %v after %d transactions, want %d", name, err, len(store.order)+len(store.candles), c.stored)
		}
	}
}

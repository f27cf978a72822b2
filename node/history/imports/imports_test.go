package imports_test

import (
	"archive/zip"
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/node/history/imports"
	"hedgehog/node/process/worker"
	"hedgehog/storage"
	"hedgehog/storage/market"
)

func TestMain(m *testing.M) {
	worker.Main(worker.Normal)
	os.Exit(m.Run())
}

var now = time.Date(2026, time.March, 10, 0, 7, 0, 0, time.UTC)

func ago(d time.Duration) exchange.Micros { return exchange.MicrosOf(now.Add(-d)) }

// generatedMarket has generated prices of a few symbols. It fails requests that do not have low priority.
type generatedMarket struct {
	*sim.GeneratedMarket
	blocked atomic.Bool // requests for candles never end
	// failing returns the error for a request for candles before a time. It may be nil.
	failing func(before exchange.Micros) error
	// asked is called with each call of Rules, such as before a batch of uploaded trades is stored. It may be nil.
	asked func()
}

func (m *generatedMarket) Rules(symbol string) (exchange.Symbol, error) {
	if m.asked != nil {
		m.asked()
	}
	_, err := m.GeneratedMarket.TradesFrom(context.Background(), symbol, 0, 1)
	return exchange.Symbol{}, err
}

func (m *generatedMarket) TradesFrom(ctx context.Context, symbol string, id int64, limit int) ([]exchange.TradeEvent, error) {
	if !exchange.LowPriority(ctx) {
		return nil, errors.New("high priority")
	}
	return m.GeneratedMarket.TradesFrom(ctx, symbol, id, limit)
}

func (m *generatedMarket) CandlesBefore(ctx context.Context, symbol string, minutes int, before exchange.Micros) ([]exchange.Candle, error) {
	if !exchange.LowPriority(ctx) {
		return nil, errors.New("high priority")
	}
	if m.blocked.Load() {
		<-ctx.Done()
	}
	if m.failing != nil {
		if err := m.failing(before); err != nil {
			return nil, err
		}
	}
	return m.GeneratedMarket.CandlesBefore(ctx, symbol, minutes, before)
}

type fixture struct {
	*imports.Runner
	db     *storage.DB
	market *generatedMarket
	dir    string
	pool   *worker.Pool
	room   atomic.Int64 // on the disk
}

func start(t *testing.T, archive string, changes ...func(*imports.Config)) *fixture {
	t.Helper()
	clock := func() time.Time { return now }
	generated, err := sim.NewGeneratedMarket([]string{"XRPUSDT", "BTCUSDT", "ETHUSDT", "LTCUSDT.P"}, clock)
	if err != nil {
		t.Fatal(err)
	}
	generated.Open(sim.Prices{Seed: 1})
	f := &fixture{market: &generatedMarket{GeneratedMarket: generated}, dir: t.TempDir()}
	if f.db, err = storage.Open(t.Context(), filepath.Join(f.dir, "hedgehog.db")); err != nil {
		t.Fatal(err)
	}
	f.room.Store(1 << 40)
	f.pool = worker.NewPool(filepath.Join(f.dir, "hedgehog.db"))
	config := imports.Config{DataDir: f.dir, ArchiveURL: archive, Unlimited: true, MaxFile: 1 << 20, Room: f.room.Load, Now: clock}
	if archive != "" {
		config.Traits.Archive = exchange.BinanceArchive
	}
	for _, change := range changes {
		change(&config)
	}
	f.Runner = imports.New(config, f.db, f.pool, f.market, f.market, slog.New(slog.DiscardHandler))
	ended := make(chan error)
	go func() { ended <- f.Run(t.Context()) }()
	t.Cleanup(func() {
		<-ended
		if err := f.db.Close(); err != nil {
			t.Error(err)
		}
	})
	return f
}

func (f *fixture) mustStart(t *testing.T, request api.DownloadRequest) {
	t.Helper()
	if d, err := f.Start(t.Context(), request); err != nil || d.State != api.DownloadRunning {
		t.Fatalf("start: %+v, %v", d, err)
	}
}

// ended waits for the end of the symbol's download.
func (f *fixture) ended(symbol string) api.Download {
	for range time.Tick(5 * time.Millisecond) {
		if d, _ := f.Download(symbol); d.State != api.DownloadRunning {
			return d
		}
	}
	panic("unreachable")
}

func (f *fixture) stored(t *testing.T, symbol string) market.Range {
	t.Helper()
	ranges, err := f.db.Market.Ranges(t.Context(), symbol)
	if err != nil || len(ranges) != 1 {
		t.Fatalf("ranges %+v, %v; want one", ranges, err)
	}
	return ranges[0]
}

func TestDownloadStoresTheClosedCandlesOfThePeriod(t *testing.T) {
	t.Parallel()
	f := start(t, "")
	request := api.DownloadRequest{Symbol: "XRPUSDT", Minutes: 15, FromUS: ago(25 * 24 * time.Hour)}
	for _, written := range []int64{2400, 0} {
		f.mustStart(t, request)
		if d := f.ended("XRPUSDT"); d.State != api.DownloadDone || d.Written != written || d.Progress != 1 || d.ToUS != ago(0) {
			t.Errorf("download %+v, want %d new candles", d, written)
		}
	}
	if r := f.stored(t, "XRPUSDT"); r.Count != 2400 || r.Missing != 0 || r.LastTime != ago(22*time.Minute) {
		t.Errorf("stored %+v", r)
	}
	want, err := f.market.Candles(t.Context(), "XRPUSDT", 15, 2)
	got, _, errStored := f.db.Market.LastCandle(t.Context(), "XRPUSDT", 15)
	if err != nil || errStored != nil || fmt.Sprint(got) != fmt.Sprint(want[0]) {
		t.Errorf("last candle %v, %v; want %v, %v", got, errStored, want[0], err)
	}
}

func TestOneTimeoutEndedADownloadOfCandles(t *testing.T) {
	for outage, want := range map[time.Duration]api.DownloadState{time.Minute: api.DownloadDone, time.Hour: api.DownloadFailed} {
		synctest.Test(t, func(t *testing.T) {
			f, back := start(t, ""), time.Now().Add(outage)
			f.market.failing = func(before exchange.Micros) error {
				if before < ago(time.Hour) && time.Now().Before(back) { // from the second page on
					return fmt.Errorf("%w: no response", exchange.ErrUnavailable)
				}
				return nil
			}
			f.mustStart(t, api.DownloadRequest{Symbol: "XRPUSDT", Minutes: 1, FromUS: ago(2000 * time.Minute)})
			time.Sleep(30 * time.Second)
			waiting, _ := f.Download("XRPUSDT")
			if waiting.State != api.DownloadRunning || waiting.Progress == 0 || !strings.Contains(waiting.Waiting, "no response; next attempt") {
				t.Errorf("during the outage: %+v", waiting)
			}
			time.Sleep(10 * time.Minute)
			d := f.ended("XRPUSDT")
			if failed := strings.Contains(d.Error, "no response") && d.Progress == waiting.Progress; d.State != want || d.Waiting != "" || failed != (want == api.DownloadFailed) {
				t.Errorf("after an outage of %s: %+v, want %s", outage, d, want)
			}
		})
	}
}

func TestDownloadOfTradesJoinsCollectedOnes(t *testing.T) {
	t.Parallel()
	f := start(t, "")
	collected, err := f.market.GeneratedMarket.TradesFrom(t.Context(), "XRPUSDT", 0, 100)
	if err != nil {
		t.Fatal(err)
	}
	f.mustStart(t, api.DownloadRequest{Symbol: "XRPUSDT", FromUS: ago(10 * time.Minute)})
	for i := range collected {
		if _, err := f.db.Market.Write(t.Context(), market.Batch{Trades: []*exchange.TradeEvent{&collected[i]}}); err != nil {
			t.Fatal(err)
		}
	}
	d, r := f.ended("XRPUSDT"), f.stored(t, "XRPUSDT")
	if d.State != api.DownloadDone || r.Missing != 0 || r.LastID != collected[99].ID || r.FirstTime < d.FromUS || r.FirstTime > d.FromUS+1e6 {
		t.Errorf("download %+v, stored %+v", d, r)
	}
	if pruned, err := f.db.Market.Prune(t.Context(), "XRPUSDT", market.PruneOptions{Before: ago(0), KeepImported: true}); err != nil || pruned != nil {
		t.Errorf("downloaded trades are deleted as old ones: %+v, %v", pruned, err)
	}
	if imported, err := f.db.Market.HasImported(t.Context(), "XRPUSDT", 0); imported || err != nil {
		t.Errorf("trades of the node's exchange count as those of a file (%v)", err)
	}
}

// csv returns trades in the format of the archive.
func csv(trades ...exchange.TradeEvent) string {
	var text strings.Builder
	for _, t := range trades {
		fmt.Fprintf(&text, "%d,%s,%s,1,%d,%t,true\n", t.ID, t.Price, t.Quantity, t.TradeTime, t.Trade().BuyerIsMaker)
	}
	return text.String()
}

func TestDownloadTakesTradesFromTheArchive(t *testing.T) {
	t.Parallel()
	const name = "XRPUSDT-trades-2026-01-02"
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	file, _ := archive.Create(name + ".csv")
	io.WriteString(file, "7,0.5,10,5,1767312000000000,true,true\n8,0.6,10,6,1767312001000000,false,true\n")
	archive.Close()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch path.Base(r.URL.Path) {
		case name + ".zip":
			w.Write(packed.Bytes())
		case name + ".zip.CHECKSUM":
			fmt.Fprintf(w, "%x  %s.zip\n", sha256.Sum256(packed.Bytes()), name)
		default:
			http.NotFound(w, r)
		}
	}))
	defer server.Close()
	f := start(t, server.URL)
	from := time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC)
	f.mustStart(t, api.DownloadRequest{Symbol: "XRPUSDT", FromUS: exchange.MicrosOf(from), ToUS: exchange.MicrosOf(from.AddDate(0, 0, 2))})
	d := f.ended("XRPUSDT")
	if d.State != api.DownloadDone || d.Written != 2 || fmt.Sprint(d.Notes) != "[not in the archive (1): XRPUSDT-trades-2026-01-01.zip]" {
		t.Errorf("download %+v", d)
	}
}

func TestDownloadsAreLimitedAndEnd(t *testing.T) {
	t.Parallel()
	f := start(t, "")
	f.market.blocked.Store(true)
	request := func(symbol string) api.DownloadRequest {
		return api.DownloadRequest{Symbol: symbol, Minutes: 60, FromUS: ago(24 * time.Hour)}
	}
	refused := func(symbol, why string) {
		t.Helper()
		if _, err := f.Start(t.Context(), request(symbol)); !errors.Is(err, imports.ErrBusy) || !strings.Contains(err.Error(), why) {
			t.Errorf("start of %s: %v, want %q", symbol, err, why)
		}
	}
	f.mustStart(t, request("XRPUSDT"))
	refused("XRPUSDT", "downloading XRPUSDT")
	f.mustStart(t, request("BTCUSDT"))
	refused("ETHUSDT", "downloading BTCUSDT and XRPUSDT")
	err := f.Cancel(t.Context(), "XRPUSDT")
	if d, _ := f.Download("XRPUSDT"); err != nil || d.State != api.DownloadCanceled {
		t.Errorf("after cancel: %+v, %v", d, err)
	}
	f.room.Store(0)
	refused("ETHUSDT", "is nearly full")
	if d := f.ended("BTCUSDT"); d.State != api.DownloadFailed || !strings.Contains(d.Error, "is nearly full") {
		t.Errorf("with a full disk: %+v", d)
	}
}

func TestInvalidDownloadsAreRefused(t *testing.T) {
	t.Parallel()
	f, from := start(t, ""), ago(time.Hour)
	for request, want := range map[api.DownloadRequest]string{
		{Symbol: "../x", FromUS: from}:                "is not a valid symbol",
		{Symbol: "NOPE", FromUS: from}:                "unknown symbol",
		{Symbol: "XRPUSDT", FromUS: from, Minutes: 7}: "minutes 7",
		{Symbol: "XRPUSDT"}:                           "from_us 0",
		{Symbol: "XRPUSDT", FromUS: 1}:                "last 20 years",
		{Symbol: "XRPUSDT", FromUS: ago(-time.Hour)}:  "last 20 years",
		{Symbol: "XRPUSDT", FromUS: from, ToUS: from}: "want a time after from_us",
	} {
		if _, err := f.Start(t.Context(), request); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %q", request, err, want)
		}
	}
}

const hours = "time,open,high,low,close,volume\n2026-01-01 01:00,1,2,1,2,5\n2026-01-01 02:00,2,3,2,3,5\n"

func TestImportOfFiles(t *testing.T) {
	t.Parallel()
	f := start(t, "")
	own, err := f.market.GeneratedMarket.TradesFrom(t.Context(), "XRPUSDT", 0, 3)
	if err != nil {
		t.Fatal(err)
	}
	changed, ahead := own[0], own[2]
	changed.Price *= 2
	ahead.ID++
	for _, tt := range []struct {
		query         api.FileQuery
		content, want string // want: content, new rows, note and the beginning of the error
	}{
		{api.FileQuery{Name: "btc_usdt.csv", Timezone: "Europe/Berlin"}, hours, "BTCUSDT 1h candles|2|times read as Europe/Berlin (--timezone)|"},
		{api.FileQuery{Name: "a.csv", Symbol: "eth/usdt"}, hours + "2026-01-01 03:00,2,3,2,x,5\n", "ETHUSDT 1h candles|2|times read as UTC (--timezone), incomplete, see the error|a.csv"},
		{api.FileQuery{Name: "a.csv"}, hours, "-|0|incomplete, see the error|a.csv: "},
		{api.FileQuery{Name: "XRPUSDT.csv"}, strings.ReplaceAll(hours, "2026", "2027"), "-|0|times read as UTC (--timezone), incomplete, see the error|import XRPUSDT.csv: the candle of 2027-01-01 01:00 UTC is in the future"},
		{api.FileQuery{Name: "XRPUSDT-trades.csv"}, csv(changed), "XRPUSDT trades|0|incomplete, see the error|import XRPUSDT-trades.csv: the trades of XRPUSDT are not from this node's exchange"},
		{api.FileQuery{Name: "XRPUSDT-trades.csv"}, csv(ahead), "XRPUSDT trades|0|incomplete, see the error|import XRPUSDT-trades.csv: the trades of XRPUSDT are not from this node's exchange"},
		{api.FileQuery{Name: "XRPUSDT-trades.csv", Symbol: "OTHERUSDT"}, csv(ahead), "OTHERUSDT trades|1||"},
		{api.FileQuery{Name: "XRPUSDT-trades.csv"}, csv(own...), "XRPUSDT trades|3||"},
		{api.FileQuery{Name: "XRPUSDT-trades.csv"}, csv(own...), "-|0|already imported|"},
	} {
		r, err := f.Import(t.Context(), tt.query, strings.NewReader(tt.content), -1)
		got := fmt.Sprintf("%s|%d|%s|%s", r.Content, r.Written, r.Note, r.Error)
		if err != nil || !strings.HasPrefix(got, tt.want) || strings.HasSuffix(tt.want, "|") && r.Error != "" || strings.Contains(got, f.dir) {
			t.Errorf("%+v: %s, %v\nwant %s", tt.query, got, err, tt.want)
		}
	}
	if imported, err := f.db.Market.HasImported(t.Context(), "BTCUSDT", 0); imported || err != nil {
		t.Errorf("imported candles keep the node from deleting old trades (%v)", err)
	}
}

func TestInvalidUploadsAreRefusedAndLeaveNoFile(t *testing.T) {
	t.Parallel()
	f := start(t, "")
	refused := func(q api.FileQuery, content io.Reader, want string) {
		t.Helper()
		if _, err := f.Import(t.Context(), q, content, -1); !errors.Is(err, imports.ErrInvalid) || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %q", q, err, want)
		}
	}
	for _, name := range []string{"", ".", "..", "../a.csv", "b/a.csv", "a\x00.csv", strings.Repeat("a", 201)} {
		refused(api.FileQuery{Name: name}, strings.NewReader(hours), "want the name of a file")
	}
	refused(api.FileQuery{Name: "a.csv", Interval: "7m"}, strings.NewReader(hours), `--interval "7m"`)
	refused(api.FileQuery{Name: "a.csv", Timezone: "Nowhere"}, strings.NewReader(hours), `--timezone "Nowhere"`)
	refused(api.FileQuery{Name: "a.csv"}, bytes.NewReader(make([]byte, 1<<20+1)), "larger than 1 MB")
	refused(api.FileQuery{Name: "BTCUSDT.csv"}, io.MultiReader(strings.NewReader(hours), iotest.ErrReader(io.ErrUnexpectedEOF)), "not arrived completely")
	if _, err := os.Stat(filepath.Join(f.dir, "upload")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the directory for uploads: %v, want none", err)
	}
}

func TestUploadLeftByACrashIsRemovedBeforeRun(t *testing.T) {
	dir := t.TempDir()
	left := filepath.Join(dir, "upload")
	if err := os.Mkdir(left, 0o700); err != nil {
		t.Fatal(err)
	}
	imports.New(imports.Config{DataDir: dir}, nil, nil, nil, nil, nil)
	if _, err := os.Stat(left); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the directory for uploads: %v, want none", err)
	}
}

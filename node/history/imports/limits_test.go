package imports_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/parquet-go/parquet-go"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/history/imports"
	"hedgehog/storage/market"
)

var tradesFile = api.FileQuery{Name: "OTHERUSDT-trades.csv"}

// manyTrades returns a file with three batches of trades.
func manyTrades() io.Reader {
	var text bytes.Buffer
	for id := range 6000 {
		fmt.Fprintf(&text, "%d,1,1,1,%d,true,true\n", id+1, 1700000000000+id)
	}
	return &text
}

// checkClean checks that an import has left neither a process nor a file.
func (f *fixture) checkClean(t *testing.T) {
	t.Helper()
	if _, err := os.Stat(filepath.Join(f.dir, "upload")); !errors.Is(err, os.ErrNotExist) || f.pool.Free()["import"] != 1 {
		t.Errorf("the directory for uploads: %v; free workers: %v", err, f.pool.Free())
	}
}

func TestUploadThatDoesNotFitIsRefusedBeforeItIsRead(t *testing.T) {
	t.Parallel()
	f := start(t, "")
	f.room.Store(1000)
	for size, want := range map[int64]error{1001: imports.ErrBusy, 2 << 20: imports.ErrInvalid} {
		if _, err := f.Import(t.Context(), tradesFile, iotest.ErrReader(io.ErrClosedPipe), size); !errors.Is(err, want) || errors.Is(err, io.ErrClosedPipe) {
			t.Errorf("%d bytes: %v, want %v", size, err, want)
		}
	}
}

// filling is an endless file that leaves no room on the disk when it is read.
type filling struct{ *fixture }

func (f filling) Read(p []byte) (int, error) {
	f.room.Store(0)
	return len(p), nil
}

func TestImportEndsAtTheReserveOfTheDisk(t *testing.T) {
	t.Parallel()
	f := start(t, "")
	if _, err := f.Import(t.Context(), tradesFile, filling{f}, -1); !errors.Is(err, imports.ErrBusy) {
		t.Errorf("while the file arrives: %v", err)
	}
	f.room.Store(2)
	f.market.asked = func() { f.room.Add(-1) }
	r, err := f.Import(t.Context(), tradesFile, manyTrades(), -1)
	if stored := f.stored(t, "OTHERUSDT").Count; stored != 2000 || !strings.Contains(fmt.Sprint(r.Error, err), "is nearly full") {
		t.Errorf("while rows are stored: %+v, %v with %d trades, want one batch", r, err, stored)
	}
	f.checkClean(t)
}

func TestCanceledImportEndsItsWorkerAndKeepsItsTrades(t *testing.T) {
	t.Parallel()
	f := start(t, "")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	batches := 0
	f.market.asked = func() {
		if batches++; batches == 3 {
			brief, stop := context.WithTimeout(ctx, time.Millisecond)
			defer stop()
			if _, err := f.Pause(brief); err == nil || f.pool.Free()["import"] != 0 {
				t.Errorf("during the import: pause %v, free workers %v", err, f.pool.Free())
			}
			cancel()
		}
	}
	if r, err := f.Import(ctx, tradesFile, manyTrades(), -1); !errors.Is(err, context.Canceled) {
		t.Errorf("result %+v, %v", r, err)
	}
	f.checkClean(t)
	_, err := f.db.Market.Prune(t.Context(), "OTHERUSDT", market.PruneOptions{Before: ago(0), KeepImported: true})
	if stored := f.stored(t, "OTHERUSDT").Count; err != nil || stored != 4000 {
		t.Errorf("%d trades are kept, %v; want two batches", stored, err)
	}
}

func TestTradesInAGapOfAFileAreNotKept(t *testing.T) {
	t.Parallel()
	f := start(t, "")
	if r, err := f.Import(t.Context(), tradesFile, strings.NewReader("1,1,1,1,1700000000001,true,true\n4,1,1,1,1700000000004,true,true\n"), -1); err != nil || r.Written != 2 {
		t.Fatalf("result %+v, %v", r, err)
	}
	collected := []exchange.Trade{{ID: 2, Price: 1, Quantity: 1, Time: 1700000000002000}, {ID: 3, Price: 1, Quantity: 1, Time: 1700000000003000}}
	if _, err := f.db.Market.PutTrades(t.Context(), "OTHERUSDT", collected); err != nil {
		t.Fatal(err)
	}
	_, err := f.db.Market.Prune(t.Context(), "OTHERUSDT", market.PruneOptions{Before: ago(0), KeepImported: true})
	if r := f.stored(t, "OTHERUSDT"); err != nil || r.Count != 2 || r.FirstID != 1 {
		t.Errorf("stored %+v, %v; want the trades of the file", r, err)
	}
}

func TestSymbolsOfAnUploadAreLimited(t *testing.T) {
	t.Parallel()
	text := bytes.NewBufferString("symbol,time,open,high,low,close,volume\n")
	for i := range 1001 {
		fmt.Fprintf(text, "S%dUSDT,1700000040000,1,2,1,1,1\n", i)
	}
	r, err := start(t, "").Import(t.Context(), api.FileQuery{Name: "many.csv", Interval: "1m"}, text, -1)
	if err != nil || r.Written != 1000 || !strings.Contains(r.Error, "more than 1000 symbols") {
		t.Errorf("%d rows, %q, %v", r.Written, r.Error, err)
	}
}

// It is not parallel, since it counts the allocations of the whole process.
func TestSmallFileDoesNotTakeTheMemoryOfTheNode(t *testing.T) {
	type row struct {
		Time, Open, High, Low, Close, Volume int64
		Note                                 string `parquet:",dict"`
	}
	var file bytes.Buffer
	rows, note := make([]row, 500), strings.Repeat("a", 50<<10)
	for i := range rows {
		rows[i] = row{1500000000000 + int64(i)*60_000, 1, 1, 1, 1, 1, note}
	}
	if err := parquet.Write(&file, rows, parquet.Compression(&parquet.Zstd), parquet.DataPageStatistics(false)); err != nil {
		t.Fatal(err)
	}
	f := start(t, "")
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	r, err := f.Import(t.Context(), api.FileQuery{Name: "AUSDT-1m.parquet"}, &file, -1)
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; err != nil || r.Written != 500 || allocated > 10<<20 {
		t.Errorf("result %+v, %v after allocating %d MB", r, err, allocated>>20)
	}
}

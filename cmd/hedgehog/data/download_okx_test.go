package data_test

import (
	"archive/zip"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"hedgehog/cmd/hedgehog/program/programtest"
)

func TestDownloadFromOKX(t *testing.T) {
	// The day of January 2 begins on January 1 at 16:00 UTC.
	files := map[string]string{
		"20260101/XRP-USDT-trades-2026-01-01.zip": "trade_id/\xbd\xbbid,side/\xb7\xbd,size/\xca\xfd,price/\xbc\xdb,created_time/\xca\xb1\r\n" + // the older form
			"7,buy,30,2.1,1767283199999\r\n6,sell,1,2,1767283199000\r\n",
		"20260102/XRP-USDT-trades-2026-01-02.zip": "instrument_name,trade_id,side,price,size,created_time,source\r\nXRP-USDT,8,sell,2.0999,0.5,1767283200000,1\r\n",
	}
	var requests atomic.Int64
	archive := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		rows, ok := files[strings.TrimPrefix(r.URL.Path, "/cdn/okex/traderecords/trades/daily/")]
		if !ok {
			http.NotFound(w, r)
			return
		}
		packed := zip.NewWriter(w)
		defer packed.Close()
		if csv, err := packed.Create("XRP-USDT-trades.csv"); err == nil {
			fmt.Fprint(csv, rows)
		}
	}))
	defer archive.Close()
	dir := t.TempDir()
	for range 2 {
		programtest.MustRun(t, "data", "download", "xrpusdt", "--exchange", "okx", "--from", "2026-01-01", "--to", "2026-01-02",
			"--base-url", archive.URL, "--rest-url", archive.URL, "--data-dir", dir)
	}
	if requests.Load() != 2 {
		t.Errorf("%d requests, want one for each file", requests.Load())
	}
	got := programtest.MustRun(t, "data", "export", "trades", "XRP-USDT", "--output", "-", "--data-dir", dir)
	if !strings.HasSuffix(got, "\nXRP-USDT,6,2,1,2026-01-01T15:59:59.000000Z,true\nXRP-USDT,7,2.1,30,2026-01-01T15:59:59.999000Z,false\nXRP-USDT,8,2.0999,0.5,2026-01-01T16:00:00.000000Z,true\n") {
		t.Errorf("stored:\n%s", got)
	}
	for _, name := range []string{"a.csv", "a.parquet"} {
		file, other := filepath.Join(t.TempDir(), name), t.TempDir()
		programtest.MustRun(t, "data", "export", "trades", "XRP-USDT", "--output", file, "--data-dir", dir)
		programtest.MustRun(t, "data", "import", file, "--data-dir", other)
		if again := programtest.MustRun(t, "data", "export", "trades", "--output", "-", "--data-dir", other); again != got {
			t.Errorf("after the import of %s:\n%s", name, again)
		}
	}
}

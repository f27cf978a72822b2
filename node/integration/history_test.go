package integration_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/storage/storagetest"
)

func TestHistoryIsDownloadedAndUploadedWhileTheNodeCollects(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		skipTo2025()
		n := startNode(t, func(c *node.Config) { c.SimSymbols = []string{"XRPUSDT"} })
		n.mustChange(t, "XRPUSDT", api.Change{Streaming: ptr(true), CollectTrades: ptr(true)})
		root := n.createToken(t, "root", "admin")
		n.Client = n.withToken(t, root)
		reader, trader := n.withToken(t, n.createToken(t, "reader", "read")), n.withToken(t, n.createToken(t, "trader", "trade"))
		history := func() api.History {
			h, err := reader.History(t.Context(), "xrp/usdt")
			if err != nil {
				t.Fatal(err)
			}
			return h
		}
		waitFor(t, "collected trades", func() (api.History, bool) { h := history(); return h, len(h.Stored) > 0 })

		request := api.DownloadRequest{Symbol: "XRPUSDT", FromUS: exchange.MicrosOf(time.Now().Add(-10 * time.Minute))}
		file := api.FileQuery{Name: "ABC_USDT-1d.csv"}
		candles := "time,open,high,low,close,volume\n2024-01-01,1,2,1,2,5\n2024-01-02,2,3,2,3,5\n"
		_, errStart := reader.StartDownload(t.Context(), request)
		_, errFile := reader.ImportFile(t.Context(), file, strings.NewReader(candles))
		for _, err := range []error{errStart, errFile, reader.CancelDownload(t.Context(), "XRPUSDT")} {
			if !hasStatus(err, http.StatusForbidden) {
				t.Errorf("with the role read: %v, want 403", err)
			}
		}

		if _, err := trader.StartDownload(t.Context(), request); err != nil {
			t.Fatal(err)
		}
		f, err := trader.ImportFile(t.Context(), file, strings.NewReader(candles))
		if err != nil || f.Written != 2 || f.Content != "ABCUSDT 1d candles" {
			t.Errorf("imported %+v, %v", f, err)
		}
		done := waitFor(t, "the download to end", func() (api.Download, bool) {
			d, err := reader.Download(t.Context(), "XRPUSDT")
			return d, err == nil && d.State != api.DownloadRunning
		})
		h := waitFor(t, "newer collected trades", func() (api.History, bool) { h := history(); return h, h.Stored[0].ToUS > done.ToUS })
		if trades := h.Stored[0]; done.State != api.DownloadDone || trades.FromUS > request.FromUS+1e6 || trades.Missing != 0 || !h.Listed || h.Download == nil {
			t.Errorf("download %+v, history %+v", done, h)
		}
		imported, err := reader.History(t.Context(), "ABCUSDT")
		if err != nil || len(imported.Stored) != 1 {
			t.Fatalf("imported %+v, %v", imported, err)
		}
		if days := imported.Stored[0]; days.Minutes != 1440 || days.ToUS.Time().Format(time.DateOnly) != "2024-01-03" {
			t.Errorf("candles %+v, want them to end with January 2", days)
		}

		d := newValidator(t, n)
		d.token = root
		for _, tt := range []struct {
			method, path, body string
			status             int
		}{
			{"GET", "?symbol=XRPUSDT", "", 200},
			{"GET", "?symbol=UNLISTED", "", 200},
			{"GET", "?symbol=a%20%00", "", 400},
			{"POST", "/downloads", `{"symbol":"XRPUSDT"}`, 400},
			{"POST", "/downloads", `{"symbol":"XRPUSDT","base_url":"x"}`, 400},
			{"GET", "/downloads/NOPE", "", 404},
			{"DELETE", "/downloads/XRPUSDT", "", 204},
			{"POST", "/files?name=a.csv", "no table", 200},
			{"POST", "/files?name=a%2Fb.csv", candles, 400},
		} {
			if status, text := d.request(t, tt.method, "/api/v1/history"+tt.path, tt.body); status != tt.status {
				t.Errorf("%s %s: %d %.300s, want %d", tt.method, tt.path, status, text, tt.status)
			}
		}
	})
}

func TestImportReplacesTheCandlesThatANodeHasGeneratedButNotItsTrades(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		skipTo2025()
		time.Sleep(17 * time.Second) // so that the node begins within a candle
		dir := storagetest.Dir(t)
		start := func() *testNode {
			return startNode(t, func(c *node.Config) { c.DataDir, c.SimSymbols = dir, []string{"XRPUSDT"} })
		}
		n, on := start(), new(true)
		n.mustChange(t, "XRPUSDT", api.Change{Streaming: on, Aggregating: on, CollectTrades: on, CollectOHLC: on})
		began := exchange.MicrosOf(time.Now())
		for round := range 3 {
			time.Sleep(6*time.Minute + 11*time.Second)
			orFail(0, n.stop())(t)
			time.Sleep(3 * time.Minute)
			n = start()
			time.Sleep(70 * time.Second)
			minute := time.Now().Truncate(time.Minute).Add(-time.Minute).Unix()
			file := fmt.Sprintf("time,open,high,low,close,volume\n%d,7,7,7,7,5\n", minute)
			f := orFail(n.ImportFile(t.Context(), api.FileQuery{Name: "XRP_USDT-1m.csv"}, strings.NewReader(file)))(t)
			if f.Written != 1 || !strings.Contains(f.Note, "is replaced") {
				t.Fatalf("round %d: imported %+v", round, f)
			}
			time.Sleep(3 * time.Minute)
			h := orFail(n.History(t.Context(), "XRPUSDT"))(t)
			if trades := h.Stored[0]; trades.Kind != "trades" || trades.FromUS > began+exchange.Minute || trades.Missing > 0 {
				t.Errorf("round %d: stored %+v, want all trades since the start", round, h.Stored)
			}
		}
	})
}

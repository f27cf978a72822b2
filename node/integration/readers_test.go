package integration_test

import (
	"bytes"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/storage"
)

// collectOn has each of the nodes collect 20 trades of XRPUSDT in turn, from id 1 on. No node makes background copies.
func collectOn(t *testing.T, owners ...string) *testCluster {
	t.Helper()
	m := newExchange(t)
	c := startClusterWith(t, m, func(c *node.Config) { c.HistoryCopies = 1 }, "n1", "n2", "n3")
	c.any().mustChange(t, "XRPUSDT", collectTrades())
	id := int64(0)
	for _, owner := range owners {
		if _, err := c.any().Pin(t.Context(), api.PinRequest{Symbols: []string{"XRPUSDT"}, Node: owner}); err != nil {
			t.Fatal(err)
		}
		waitFor(t, owner+" to stream", func() (api.Status, bool) {
			s, err := c.nodes[owner].Status(t.Context())
			return s, err == nil && slices.ContainsFunc(s.Symbols, func(s api.SymbolStatus) bool { return s.Node == owner && s.StreamConnected })
		})
		for range 20 {
			id++
			m.trade(t, id, "0.5")
		}
		for _, dir := range c.dirs {
			waitFor(t, "the watermark", func() (storedTrades, bool) {
				time.Sleep(time.Second) // reading is slow
				s := readStoredTrades(t, dir)
				return s, s.watermark == id
			})
		}
	}
	return c
}

func TestReadersFetchWhatTheyNeed(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := collectOn(t, "n1", "n2")
		n1, n2, n3 := c.nodes["n1"], c.nodes["n2"], c.nodes["n3"]
		if h, err := n3.History(t.Context(), "XRPUSDT"); err != nil || len(h.Stored) > 0 || len(h.Elsewhere) != 1 || h.Elsewhere[0].Count != 40 {
			t.Errorf("history %+v, %v; want 40 trades on other nodes", h, err)
		}
		n3.OnMissing(func(nodes []string, gaps []api.Gap) { t.Errorf("the list lacks %v %v", nodes, gaps) })
		if list, err := n3.Trades(t.Context(), "XRPUSDT", 10); err != nil || len(list) != 10 || list[0].ID != 31 {
			t.Errorf("list %v, %v; want the trades 31 to 40", list, err)
		}
		if s := readStoredTrades(t, c.dirs["n3"]); s.trades > 10 {
			t.Errorf("a list of ten trades has copied %+v", s)
		}
		var file bytes.Buffer
		if _, err := n3.Export(t.Context(), api.ExportQuery{Kind: "trades"}, &file); err != nil || strings.Count(file.String(), "XRPUSDT,") != 40 {
			t.Errorf("export: %v, want 40 trades in\n%s", err, &file)
		}
		if last, err := n1.Replay(t.Context(), api.Replay{Symbol: "XRPUSDT"}, func(api.ReplayProgress) {}); err != nil || last.Published != 40 {
			t.Errorf("replay %+v, %v; want 40 trades", last, err)
		}
		if chart, err := n2.Preview(t.Context(), api.BacktestRequest{Symbol: "XRPUSDT"}); err != nil || chart.Result.Trades != 40 || chart.Gaps != nil {
			t.Errorf("backtest on %d trades, %v, %v; want 40", chart.Result.Trades, chart.Gaps, err)
		}
	})
}

func TestReadersNameANodeThatIsDown(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := collectOn(t, "n3", "n1")
		c.exchange.stop()
		c.stop("n3")
		n := c.nodes["n2"]
		check := func(what string, gaps []api.Gap, err error) {
			t.Helper()
			if err != nil || len(gaps) == 0 || !slices.Contains(gaps[0].Nodes, "n3") || !strings.Contains(gaps[0].Text, "node n3") {
				t.Errorf("%s: gaps %v, %v; want one that names n3", what, gaps, err)
			}
		}
		var listed []api.Gap
		n.OnMissing(func(_ []string, gaps []api.Gap) { listed = gaps })
		if list, err := n.Trades(t.Context(), "XRPUSDT", 10); err != nil || len(list) != 10 || listed != nil {
			t.Errorf("%d of the newest 10 trades, gaps %v, %v", len(list), listed, err)
		}
		_, err := n.Trades(t.Context(), "XRPUSDT", 100)
		check("trades", listed, err)
		listed = nil
		_, err = n.Fills(t.Context(), "XRPUSDT", 100)
		check("fills", listed, err)

		_, err = n.Export(t.Context(), api.ExportQuery{Kind: "trades"}, io.Discard)
		if refused, ok := errors.AsType[*api.StatusError](err); !ok || refused.Status != http.StatusConflict || !strings.Contains(refused.Message, "node n3") {
			t.Errorf("export without allow_gaps: %v", err)
		}
		notes, err := n.Export(t.Context(), api.ExportQuery{Kind: "trades", AllowGaps: true}, io.Discard)
		check("export", notes.Gaps, err)
		gaps, err := n.Fetch(t.Context(), api.FetchRequest{Kind: "trades"}, func(int64) {})
		check("fetch", gaps, err)
		last, err := n.Replay(t.Context(), api.Replay{Symbol: "XRPUSDT"}, func(api.ReplayProgress) {})
		check("replay", last.Gaps, err)
		chart, err := n.Preview(t.Context(), api.BacktestRequest{Symbol: "XRPUSDT"})
		check("backtest", chart.Gaps, err)
		if notes := fmt.Sprint(chart.Notes); !strings.Contains(notes, "node n3") {
			t.Errorf("notes of the backtest: %s", notes)
		}
	})
}

func TestExportThatFailsMidwayAbortsTheDownload(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		dir := t.TempDir()
		db, err := storage.Open(t.Context(), filepath.Join(dir, "hedgehog.db"))
		if err != nil {
			t.Fatal(err)
		}
		var trades []exchange.Trade
		for id := range int64(2000) {
			trades = append(trades, exchange.Trade{ID: id + 1, Time: exchange.MicrosOf(time.Now()), Price: 1, Quantity: 1})
		}
		_, first := db.Market.PutTrades(t.Context(), "AUSDT", trades)
		_, second := db.Market.PutTrades(t.Context(), "BUSDT", trades)
		if err := errors.Join(first, second, db.Close()); err != nil {
			t.Fatal(err)
		}
		raw, err := sql.Open("sqlite", filepath.Join(dir, "hedgehog.db"))
		if err != nil {
			t.Fatal(err)
		}
		_, err = raw.ExecContext(t.Context(), "UPDATE trades SET data = zeroblob(20) WHERE symbol = 'BUSDT'")
		if err := errors.Join(err, raw.Close()); err != nil {
			t.Fatal(err)
		}
		m := newExchange(t)
		n := startNode(t, func(c *node.Config) { c.Exchange, c.DataDir = m.url, dir })
		var file bytes.Buffer
		if _, err := n.Export(t.Context(), api.ExportQuery{Kind: "trades"}, &file); !errors.Is(err, io.ErrUnexpectedEOF) || file.Len() == 0 {
			t.Errorf("%v after %d bytes, want a part and an unexpected end", err, file.Len())
		}
	})
}

package integration_test

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/okxserver"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/node/member/backup"
	"hedgehog/storage/storagetest"
)

// keptOrders is more than any test places in a symbol. Like Binance, the exchange then forgets no order and no fill.
const keptOrders = 1_000_000

// fillJournal has the fills of an exchange's journal.
type fillJournal struct {
	mu    sync.Mutex
	fills []string // time and fee of each
}

func (j *fillJournal) add(e sim.JournalEntry) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if e.Event == sim.JournalFill {
		j.fills = append(j.fills, fmt.Sprint(e.Time.Time().UTC().Format(time.DateTime), " ", e.Commission, " ", e.CommissionAsset))
	}
}

func (j *fillJournal) sorted() []string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Sorted(slices.Values(j.fills))
}

// exportedFills returns the rows of an export for Koinly in the form of fillJournal.sorted.
func exportedFills(t *testing.T, file io.Reader) (fills []string) {
	t.Helper()
	for _, row := range orFail(csv.NewReader(file).ReadAll())(t)[1:] {
		fills = append(fills, row[0]+" "+row[5]+" "+row[6])
	}
	slices.Sort(fills)
	return fills
}

// taxRun is a cluster that loses its data, at an exchange whose journal judges the tax export.
type taxRun struct {
	*testCluster
	backups string
	dash    string // between the assets in a symbol's name
	trades  int64
	journal fillJournal
}

func startTaxRun(t *testing.T, protocol string) *taxRun {
	r := &taxRun{backups: t.TempDir()}
	config := sim.DefaultConfig(exchangetest.RealMarket(t, "XRPUSDT", "ADAUSDT", "DOGEUSDT", "TRXUSDT"))
	config.KeepOrders, config.KeepFills = keptOrders, keptOrders
	config.OnJournalEntry = func(e sim.JournalEntry) {
		if e.Symbol != "TRXUSDT" { // only the user trades that
			r.journal.add(e)
		}
	}
	var m *testExchange
	if protocol == "okx" {
		m = &testExchange{engine: orFail(sim.New(config))(t)}
		t.Cleanup(func() { _ = m.engine.Close() })
		m.url, r.dash = "okx+"+serveAsOKX(t, okxserver.DefaultConfig(), m.engine), "-"
	} else {
		m = serveExchange(t, config)
	}
	r.testCluster = startClusterWith(t, m, func(c *node.Config) { c.BackupDir, c.Profile = r.backups, "wan" }, "n1")
	r.price("0.5")
	return r
}

// price makes a trade in each symbol.
func (r *taxRun) price(price string) {
	r.trades++
	for _, symbol := range r.exchange.engine.Info().Symbols {
		trade := exchange.Trade{ID: r.trades, Time: exchange.MicrosOf(time.Now()), Price: exchange.MustParseUnits(price), Quantity: 1e14}
		orFail(0, r.exchange.engine.Trade(trade.Event(symbol.Name)))(r.t)
	}
}

// buy opens a position with a stop order 10 % below its price.
func (r *taxRun) buy(coin string) {
	r.t.Helper()
	n, symbol := r.any(), coin+r.dash+"USDT"
	n.mustChange(r.t, symbol, api.Change{Streaming: ptr(true), Book: "manual", Trading: []byte(`{"strategy":"manual","status":"on"}`)})
	time.Sleep(5 * time.Second)
	r.price("0.5")
	time.Sleep(time.Second)
	orFail(n.PlaceOrder(r.t.Context(), api.ManualOrder{Symbol: symbol, Side: exchange.Buy, Spend: decimal.New(50, 0)}))(r.t)
	n.mustChange(r.t, symbol, api.Change{Book: "manual", Trading: []byte(`{"stop_loss":"0.1"}`)})
	waitFor(r.t, "a stop order", func() (int, bool) {
		open := len(r.exchange.engine.OpenOrders("hedgehog", coin+"USDT"))
		return open, open == 1
	})
}

// tradeAtExchange places market orders that buy and sell in turn.
func (r *taxRun) tradeAtExchange(symbol string, orders int) {
	for i := range orders {
		o := exchange.OrderRequest{Symbol: symbol, ClientID: fmt.Sprint("web", i), Type: exchange.Market, Side: exchange.Buy}
		o.Quantity = decimal.New(21, 0)
		if i%2 == 1 {
			o.Side, o.Quantity = exchange.Sell, decimal.New(20, 0)
		}
		time.Sleep(time.Second)
		r.price("0.5")
		orFail(r.exchange.engine.Place(sim.PlaceRequest{Account: "hedgehog", Order: o}))(r.t)
	}
}

// copyBackups waits for the next backups, and returns a copy of their directory.
func (r *taxRun) copyBackups() string {
	time.Sleep(65 * time.Second)
	dir := r.t.TempDir()
	orFail(0, os.CopyFS(dir, os.DirFS(r.backups)))(r.t)
	return dir
}

// restore replaces the cluster by one with the node m1.
func (r *taxRun) restore(source string) backup.History {
	r.t.Helper()
	r.stopAll()
	clear(r.nodes)
	r.dirs = map[string]string{"m1": filepath.Join(r.t.TempDir(), "data")}
	restored := orFail(node.Restore(r.t.Context(), node.RestoreConfig{Source: source, DataDir: r.dirs["m1"], Name: "m1"}))(r.t)
	r.start("m1")
	return restored.History
}

// export returns the rows of a node's tax export in the form of the journal's fills, and the gaps that a restore has caused.
func (r *taxRun) export(name string, from exchange.Micros) (fills []string, gaps []api.Gap) {
	r.t.Helper()
	var file bytes.Buffer
	q := api.ExportQuery{Kind: "fills", Format: "koinly", FromUS: from, AllowGaps: true}
	notes := orFail(r.nodes[name].Export(r.t.Context(), q, &file))(r.t)
	return exportedFills(r.t, &file), slices.DeleteFunc(notes.Gaps, func(g api.Gap) bool { return !g.AfterRestore })
}

// wantJournal checks that a node's export has no gap, and all fills of the journal.
func (r *taxRun) wantJournal(name string) {
	r.t.Helper()
	got, gaps := r.export(name, 0)
	if want := r.journal.sorted(); !slices.Equal(got, want) || len(gaps) > 0 {
		r.t.Fatalf("%s exports %d fills with the gaps %v, want the journal's %d", name, len(got), gaps, len(want))
	}
}

func TestTaxExportEqualsTheJournalAfterARestore(t *testing.T) {
	for _, protocol := range []string{"binance", "okx"} {
		t.Run(protocol, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startTaxRun(t, protocol)
				r.buy("ADA")
				r.price("0.4") // the stop sells
				time.Sleep(5 * time.Second)
				r.any().mustChange(t, "ADA"+r.dash+"USDT", api.Change{Book: "manual", Trading: []byte(`{"status":"stopping"}`)})
				time.Sleep(5 * time.Second)
				r.any().mustChange(t, "ADA"+r.dash+"USDT", api.Change{Streaming: ptr(false)})
				r.buy("XRP")
				saved := r.copyBackups()
				r.buy("DOGE") // the backup does not know this symbol
				r.stopAll()
				r.tradeAtExchange("ADAUSDT", 10_000)
				r.tradeAtExchange("TRXUSDT", 2)

				if h := r.restore(saved); h.Fills != 3 || h.Until == 0 || len(h.Skipped) > 0 {
					t.Errorf("restored %+v, want 3 fills", h)
				}
				if _, gaps := r.export("m1", 0); len(gaps) != 1 || !strings.Contains(gaps[0].Text, "still fetching") {
					t.Errorf("during the fetch, the gaps are %v", gaps)
				}
				time.Sleep(4 * time.Minute)
				r.wantJournal("m1")

				r.price("0.4") // also fills the lost strategy's stop
				time.Sleep(5 * time.Second)
				r.wantJournal("m1")
				r.dirs["m2"] = storagetest.Dir(t)
				r.start("m2")
				r.waitForNodes(2)
				r.wantJournal("m2")
			})
		})
	}
}

func TestTaxExportHasOrNamesWhatTheExchangeHasForgotten(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startTaxRun(t, "okx")
		r.buy("XRP")
		bought, early := exchange.MicrosOf(time.Now()), r.copyBackups()
		r.stopAll()
		time.Sleep(100 * 24 * time.Hour)
		r.price("0.5")
		r.start("n1")
		r.buy("ADA")
		complete, without, damaged := r.copyBackups(), r.copyBackups(), r.copyBackups()
		orFail(0, os.RemoveAll(filepath.Join(without, backup.HistoryDir)))(t)
		writeFile(t, orFail(filepath.Glob(filepath.Join(damaged, backup.HistoryDir, "*", "*", "*.orders.gz")))(t)[0], "damaged")

		r.restore(complete)
		time.Sleep(2 * time.Minute)
		r.wantJournal("m1")

		for _, c := range []struct {
			name, source string
			fills        int
			at           exchange.Micros // a time in the gap
		}{
			{"without history", without, 1, bought},
			{"with a damaged day", damaged, 1, bought},
			{"100 days old", early, 2, bought + 5*exchange.Day},
		} {
			r.restore(c.source)
			time.Sleep(2 * time.Minute)
			fills, gaps := r.export("m1", 0)
			named := len(gaps) > 0 && gaps[0].FromUS <= c.at && c.at <= gaps[0].ToUS && strings.Contains(gaps[0].Text, "no longer lists")
			if len(fills) != c.fills || !named {
				t.Errorf("backup %s: fills %q and gaps %v, want %d and a gap at %s", c.name, fills, gaps, c.fills, c.at.Time())
			}
			if fills, gaps := r.export("m1", bought+50*exchange.Day); len(fills) != 1 || len(gaps) > 0 {
				t.Errorf("backup %s: a later period has the fills %q and the gaps %v, want one fill", c.name, fills, gaps)
			}
		}
	})
}

func TestRestoreBringsBackFormerAccounts(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		var journals purchases
		var configure func(*node.Config)
		dir, backups, began := storagetest.Dir(t), t.TempDir(), time.Now()
		start := func() *testNode {
			return startNodeIn(t, environment(t), func(c *node.Config) { c.DataDir, c.BackupDir = dir, backups; configure(c) })
		}
		for _, v := range []venue{onBinance, venues[6]} {
			configure = journals.serve(t, v)
			n := start()
			v.buy(t, n)
			time.Sleep(65 * time.Second)
			orFail(0, n.stop())(t)
		}
		files := orFail(backup.List(backups))(t)
		backups = t.TempDir() // the restored nodes must not delete the others
		alone := filepath.Join(t.TempDir(), "copy.gz")
		writeFile(t, alone, readText(t, files[0].Path))
		for source, archives := range map[string]int{files[0].Path: 1, alone: 0} {
			dir = filepath.Join(t.TempDir(), "data")
			r := orFail(node.Restore(t.Context(), node.RestoreConfig{Source: source, DataDir: dir, Name: "n1"}))(t)
			n := start()
			time.Sleep(2 * time.Minute)
			_, err := n.Export(t.Context(), api.ExportQuery{Kind: "fills", Format: "koinly"}, new(bytes.Buffer))
			if r.History.FormerAccounts != archives || (err == nil) != (archives == 1) {
				t.Errorf("restored %+v, and the export has the error %v; want %d archives", r.History, err, archives)
			}
			if archives == 1 {
				checkTax(t, n, began, journals.all(), "")
			}
			orFail(0, n.stop())(t)
		}
	})
}

func TestCoinsOfALostBookAreFoundBeyondTheLatestOrders(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		r.backUp()
		r.buy(`"spend":"500"`)
		for range 550 {
			r.onWebsite(exchange.Buy, "0.2")
			r.onWebsite(exchange.Sell, "0.1")
		}
		r.restore()
		r.settle()
		r.wantUnclaimed("bought 4.995 LTC for 500 USDT")
	})
}

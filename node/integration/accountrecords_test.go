package integration_test

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/storage/storagetest"
)

// purchases collects the fills in the journals of exchanges, in the form of taxRows.
type purchases struct {
	mu   sync.Mutex
	rows []string
}

func (p *purchases) serve(t *testing.T, v venue) func(*node.Config) {
	return v.serveWithJournal(t, func(e sim.JournalEntry) {
		p.mu.Lock()
		defer p.mu.Unlock()
		if v.real && e.Event == sim.JournalFill {
			p.rows = append(p.rows, fmt.Sprintf("%s,%s,USDT,%s,XRP,%s,%s,manual",
				e.Time.Time().Format(time.DateTime), e.Price.Mul(e.Quantity), e.Quantity, e.Commission, e.CommissionAsset))
		}
	})
}

func (p *purchases) all() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.rows)
}

// exportRows returns the rows of an export without its header, and its warnings.
func exportRows(t *testing.T, n *testNode, q api.ExportQuery) (rows [][]string, warnings string) {
	t.Helper()
	var file bytes.Buffer
	q.AllowGaps = true
	notes := orFail(n.Export(t.Context(), q, &file))(t)
	return orFail(csv.NewReader(&file).ReadAll())(t)[1:], strings.Join(notes.Warnings, "\n")
}

// checkTax compares the dates, amounts, fees and descriptions of a tax export. It must have the warning, or if that is empty, lack nothing.
func checkTax(t *testing.T, n *testNode, from time.Time, want []string, warning string) {
	t.Helper()
	rows, warnings := exportRows(t, n, api.ExportQuery{Kind: "fills", Format: "koinly", FromUS: exchange.MicrosOf(from)})
	var got []string
	for _, row := range rows {
		got = append(got, strings.Join(append(row[:7], row[10]), ","))
	}
	if !slices.Equal(got, want) || !strings.Contains(warnings, warning) || warning == "" && strings.Contains(warnings, "lack") {
		t.Errorf("the tax export has %q with the warnings %q, want %q and %q", got, warnings, want, warning)
	}
}

func TestTaxExportEqualsTheJournalsOfAllRealAccounts(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		var journals purchases
		var n *testNode
		var switched []time.Time
		dir, began := storagetest.Dir(t), time.Now()
		for i, v := range []venue{onPaper, onBinance, venues[2], venues[6], venues[4]} {
			if i > 0 {
				orFail(0, n.stop())(t)
			}
			configure := journals.serve(t, v)
			n = startNodeIn(t, environment(t), func(c *node.Config) { c.DataDir = dir; configure(c) })
			switched = append(switched, time.Now())
			v.buy(t, n)
			if i > 0 {
				checkTax(t, n, began, journals.all(), "")
			}
		}
		both := journals.all()
		if len(both) != 2 {
			t.Fatalf("the journals have %q, want a fill at each real exchange", both)
		}
		archives := orFail(filepath.Glob(filepath.Join(dir, "former-accounts", "*Z")))(t)
		if _, warnings := exportRows(t, n, api.ExportQuery{Kind: "orders"}); strings.Count(warnings, "--data-dir") != 2 ||
			!strings.Contains(warnings, archives[1]) || !strings.Contains(warnings, archives[3]) {
			t.Errorf("the export of orders warns %q, want the archives of both real accounts", warnings)
		}

		orFail(0, os.RemoveAll(archives[0]))(t)
		checkTax(t, n, began, both, "")
		at := func(archive string) string {
			return orFail(time.Parse("20060102T150405Z", filepath.Base(archive)))(t).Format(time.DateTime)
		}
		lacks := "lacks the fills of the former account at binance between " + at(archives[0]) + " and " + at(archives[1])
		orFail(0, os.RemoveAll(archives[1]))(t)
		checkTax(t, n, began, both[1:], lacks)
		checkTax(t, n, switched[3], both[1:], "")
		writeFile(t, filepath.Join(archives[1], "hedgehog.db"), strings.Repeat("damaged", 1000))
		checkTax(t, n, began, both[1:], "its archive cannot be read")
	})
}

func TestEveryNodeExportsOrNamesTheFormerAccount(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		var journals purchases
		began, former, next := time.Now(), journals.serve(t, onBinance), journals.serve(t, venues[6])
		c := startClusterWith(t, newExchange(t), func(c *node.Config) { former(c); c.Bind = bindOf(c.Name) }, "n1", "n2", "n3")
		c.waitForVoters("n1", "n2", "n3")
		onBinance.buy(t, c.nodes["n1"])
		time.Sleep(65 * time.Second) // nodes copy orders once a minute
		c.stopAll()
		c.dirs["n4"] = storagetest.Dir(t)
		open := func(name string) {
			c.nodes[name] = openNode(t, "", c.env, func(config *node.Config) {
				next(config)
				config.Name, config.DataDir = name, c.dirs[name]
				config.Secret, config.NewAccount = c.secret, name == "n1" || name == "n2"
				config.Bind, config.Join = bindOf(name), []string{bindOf("n1"), bindOf("n2")}
			})
		}
		open("n1")
		open("n2")
		time.Sleep(time.Minute)
		open("n3")
		open("n4")
		time.Sleep(time.Minute)
		switcher := "n1"
		if rowsIn(t, orFail(filepath.Glob(filepath.Join(c.dirs["n1"], "former-accounts", "*Z")))(t)[0], "positions") == 0 {
			switcher = "n2"
		}
		checkTax(t, c.nodes[switcher], began, journals.all(), "")
		checkTax(t, c.nodes["n3"], began, journals.all(), "only the node that made the switch can check")
		checkTax(t, c.nodes["n4"], began, nil, "lacks the fills of the former account at binance before ")

		orFail(0, os.CopyFS(filepath.Join(c.dirs["n4"], "former-accounts"), os.DirFS(filepath.Join(c.dirs[switcher], "former-accounts"))))(t)
		checkTax(t, c.nodes["n4"], began, journals.all(), "")
	})
}

func TestImportedCandlesOutlastSwitchesAndGeneratedOnesDoNot(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2024, 1, 10, 0, 0, 0, 0, time.UTC)))
		dir, hour := storagetest.Dir(t), exchange.CandleStart(exchange.MicrosOf(time.Now()), 60)
		start := func(v venue) *testNode {
			configure := v.serve(t)
			return startNodeIn(t, environment(t), func(c *node.Config) { c.DataDir = dir; configure(c) })
		}
		n, file := start(venues[0]), "time,open,high,low,close,volume\n"
		for i := range exchange.Micros(3) {
			file += (hour + (i-100)*exchange.Hour).Time().Format(time.RFC3339) + ",7,9,6,8,1000\n"
		}
		query := api.FileQuery{Name: "a.csv", Symbol: "XRPUSDT", Interval: "1h"}
		t.Logf("import: %+v", orFail(n.ImportFile(t.Context(), query, strings.NewReader(file)))(t))
		for _, minutes := range []int{60, 15} {
			orFail(n.StartDownload(t.Context(), api.DownloadRequest{Symbol: "XRPUSDT", Minutes: minutes, FromUS: hour - exchange.Day}))(t)
			time.Sleep(10 * time.Second)
		}
		if rows, _ := exportRows(t, n, api.ExportQuery{Kind: "candles"}); len(rows) < 3+24+96 {
			t.Fatalf("%d candles, want a day of generated ones beside the file", len(rows))
		}
		for _, v := range []venue{onPaper, venues[6]} {
			orFail(0, n.stop())(t)
			n = start(v)
			time.Sleep(5 * time.Second)
			rows, _ := exportRows(t, n, api.ExportQuery{Kind: "candles"})
			if len(rows) != 3 || slices.ContainsFunc(rows, func(row []string) bool { return !slices.Contains(row, "1000") }) {
				t.Errorf("%s has the candles %q, want the three of the file", v.name, rows)
			}
		}
	})
}

func TestTaxExportOfASymbolHasEveryAccountsSpelling(t *testing.T) {
	for _, order := range [][]venue{{onBinance, venues[6]}, {venues[6], onBinance}} {
		t.Run(order[0].name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				var journals purchases
				var n *testNode
				dir := storagetest.Dir(t)
				for i, v := range order {
					if i > 0 {
						orFail(0, n.stop())(t)
					}
					configure := journals.serve(t, v)
					n = startNodeIn(t, environment(t), func(c *node.Config) { c.DataDir = dir; configure(c) })
					v.buy(t, n)
				}
				both := len(journals.all())
				for symbol, want := range map[string]int{"XRPUSDT": both, "XRP-USDT": both, "XRP": both, "XRPUSDC": 0, "ETHUSDT": 0} {
					var file bytes.Buffer
					notes := orFail(n.Export(t.Context(), api.ExportQuery{Kind: "fills", Format: "koinly", Symbol: symbol}, &file))(t)
					named := strings.Contains(strings.Join(notes.Warnings, "\n"), "has fills of "+order[0].symbol)
					if rows := strings.Count(file.String(), "\n") - 1; rows != want || named != (symbol == "XRPUSDC") {
						t.Errorf("%s: %d rows with the warnings %q, want %d", symbol, rows, notes.Warnings, want)
					}
				}
			})
		})
	}
}

func TestExportsWarnOfOrdersThatASwitchLeftOpen(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		var journal purchases
		dir, began, binance := storagetest.Dir(t), time.Now(), journal.serve(t, onBinance)
		start := func(configure func(*node.Config)) *testNode {
			return startNodeIn(t, environment(t), func(c *node.Config) { c.DataDir = dir; configure(c) })
		}
		n := start(binance)
		time.Sleep(time.Minute)
		bought := exchange.MicrosOf(time.Now())
		onBinance.buy(t, n)
		orFail(0, n.stop())(t)
		n = start(onPaper.serve(t))
		time.Sleep(time.Minute)
		const left = "was left with 1 open order in XRPUSDT"
		checkTax(t, n, began, journal.all(), left)
		checkTax(t, n, time.Now(), nil, left)
		for _, q := range []api.ExportQuery{{Symbol: "ETHUSDT"}, {ToUS: bought - exchange.Second}} {
			q.Kind, q.Format = "fills", "koinly"
			if _, warnings := exportRows(t, n, q); warnings != "" {
				t.Errorf("%+v warns %q", q, warnings)
			}
		}
		if _, warnings := exportRows(t, n, api.ExportQuery{Kind: "equity"}); !strings.Contains(warnings, "lacks the positions of the former") {
			t.Errorf("the export of positions warns %q, want the former account", warnings)
		}

		// Without the archive, the file has only what the node reads from the exchange after its return.
		orFail(0, n.stop())(t)
		n = start(binance)
		orFail(0, os.RemoveAll(filepath.Join(dir, "former-accounts")))(t)
		n.mustChange(t, "XRPUSDT", api.Change{Streaming: ptr(true), CollectOrders: ptr(true)})
		time.Sleep(2 * time.Minute)
		checkTax(t, n, began, journal.all(), "no archive")
	})
}

package integration_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/okx"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/exchange/sim/okxserver"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/storage"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

// venue is a value of --exchange.
type venue struct {
	name, symbol, prices string
	real                 bool
}

var (
	onPaper   = venue{"paper", "XRPUSDT", "Binance", false}
	onBinance = venue{"binance", "XRPUSDT", "Binance", true}
	venues    = []venue{
		{"sim", "XRPUSDT", "generated", false}, onPaper, {"binance-demo", "XRPUSDT", "Binance's demo", false}, onBinance,
		{"paper-okx", "XRP-USDT", "OKX", false}, {"okx-demo", "XRP-USDT", "OKX's demo", false}, {"okx-eea", "XRP-USDT", "OKX", true},
	}
)

// serve starts an exchange with an unused account, and returns the settings of a node that switches to it. Its trades are those of
// all exchanges of the test, once a second.
func (v venue) serve(t *testing.T) func(*node.Config) { return v.serveWithJournal(t, nil) }

// serveWithJournal is serve for an exchange that passes its journal to record.
func (v venue) serveWithJournal(t *testing.T, record func(sim.JournalEntry)) func(*node.Config) {
	var at exchange.Config
	if v.name != "sim" {
		config := sim.DefaultConfig(exchangetest.RealMarket(t, "XRPUSDT"))
		config.OnJournalEntry = record
		m := serveExchange(t, config)
		trade := func() { m.trade(t, time.Now().Unix(), "0.5") }
		trade()
		done := make(chan struct{})
		t.Cleanup(func() { <-done })
		go func() {
			defer close(done)
			for exchange.Sleep(t.Context(), time.Second) == nil {
				trade()
			}
		}()
		at = binance.At(m.url)
		at.APIKey, at.Secret = binanceserver.DefaultAPIKey, binanceserver.DefaultAPISecret
		if strings.Contains(v.name, "okx") {
			front := okxserver.DefaultConfig()
			front.Demo = v.name == "okx-demo"
			at = okx.At(serveAsOKX(t, front, m.engine))
			at.APIKey, at.Secret = okxserver.DefaultAPIKey, okxserver.DefaultAPISecret
		}
	}
	return func(c *node.Config) {
		c.Exchange, c.NewAccount = v.name, true
		c.SimSymbols, c.RESTURL = []string{"XRPUSDT"}, at.RESTURL
		c.StreamURL, c.APIURL = at.StreamURL, at.APIURL
		c.APIKey, c.APISecret = at.APIKey, at.Secret
		c.Profile = "wan" // the fewest heartbeats to simulate
		c.APIPassphrase = okxserver.DefaultPassphrase
		if v.real {
			sendAlerts(c)
		}
	}
}

// buy opens a position with a stop order, and waits until its orders and a trade are recorded.
func (v venue) buy(t *testing.T, n *testNode) {
	t.Helper()
	if v.real {
		allowRealMoney(t, n.Client)
	}
	n.mustChange(t, v.symbol, api.Change{Streaming: ptr(true), CollectOrders: ptr(true), CollectTrades: ptr(true)})
	time.Sleep(3 * time.Second)
	orFail(n.PlaceOrder(t.Context(), api.ManualOrder{Symbol: v.symbol, Side: exchange.Buy, Spend: decimal.New(50, 0)}))(t)
	n.mustChange(t, v.symbol, api.Change{Book: "manual", Trading: []byte(`{"stop_loss":"0.1"}`)})
	waitFor(t, "a stop order and a fill", func() ([]exchange.Order, bool) {
		open := orFail(n.Orders(t.Context(), v.symbol, true, 10))(t)
		return open, len(open) == 1 && len(orFail(n.Fills(t.Context(), v.symbol, 10))(t)) > 0
	})
}

// orFail returns a function that returns the value, or ends the test with the error.
func orFail[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

// rowsIn counts the rows of a table in a data directory.
func rowsIn(t *testing.T, dir, table string) (rows int) {
	t.Helper()
	db := orFail(storage.OpenReadOnly(t.Context(), filepath.Join(dir, "hedgehog.db")))(t)
	defer func() { _ = db.Close() }()
	if err := db.File.Row(t.Context(), "SELECT count(*) FROM "+table).Scan(&rows); err != nil {
		t.Fatal(err)
	}
	return rows
}

// checkArchived checks that the tables of a node are empty, and that its latest archive has rows in them.
func checkArchived(t *testing.T, dir string, tables ...string) {
	t.Helper()
	archives := orFail(filepath.Glob(filepath.Join(dir, "former-accounts", "*Z")))(t)
	if len(archives) == 0 {
		t.Fatal("there is no archive")
	}
	for _, table := range tables {
		if left, archived := rowsIn(t, dir, table), rowsIn(t, archives[len(archives)-1], table); left > 0 || archived == 0 {
			t.Errorf("%s: %d rows are left, and %d are archived", table, left, archived)
		}
	}
}

// Each stride visits all seven venues and returns to the first, so six strides make all 42 switches.
func TestNewAccountInheritsNothing(t *testing.T) {
	parallelIfThreads(t)
	for stride := 1; stride < len(venues); stride++ {
		t.Run(venues[stride].name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				dir := storagetest.Dir(t)
				for step := range len(venues) + 1 {
					to := venues[step*stride%len(venues)]
					began, configure := exchange.MicrosOf(time.Now()), to.serve(t)
					n := startNodeIn(t, environment(t), func(c *node.Config) { c.DataDir = dir; configure(c) })
					if step > 0 {
						checkSwitch(t, n, dir, venues[(step-1)*stride%len(venues)], to, began)
					}
					to.buy(t, n)
					orFail(0, n.stop())(t)
				}
			})
		})
	}
}

func checkSwitch(t *testing.T, n *testNode, dir string, from, to venue, began exchange.Micros) {
	t.Helper()
	t.Log(from.name, "to", to.name)
	checkArchived(t, dir, "orders", "fills", "positions")
	earlier := fmt.Sprint("trades WHERE first_time < ", int64(began-exchange.Second))
	if from.prices != to.prices {
		checkArchived(t, dir, earlier)
	} else if rowsIn(t, dir, earlier) == 0 {
		t.Error("the recorded trades are gone")
	}
	s, err := n.Symbol(t.Context(), from.symbol)
	if stays := err == nil && len(s.Books) == 1 && s.Books[0].Status == strategy.Off; stays != (from.symbol == to.symbol) {
		t.Errorf("the former symbol has the books %+v, %v", s.Books, err)
	}
	time.Sleep(5 * time.Second)
	issues := slices.DeleteFunc(orFail(n.Overview(t.Context()))(t).Issues, func(i api.Issue) bool {
		return i.Severity != api.Critical && i.Symbol == ""
	})
	named := len(issues) == 1 && strings.Contains(issues[0].Text, from.symbol+" (99.9 held, 1 order)")
	if from.real && !named || !from.real && len(issues) > 0 {
		t.Errorf("issues %+v", issues)
	}
}

func TestSwitchWaitsForKeyAndBackupAndHappensOnce(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		dir, paper, account := storagetest.Dir(t), onPaper.serve(t), onBinance.serve(t)
		archive := filepath.Join(dir, "former-accounts")
		n := startNodeIn(t, environment(t), func(c *node.Config) { c.DataDir = dir; paper(c) })
		onPaper.buy(t, n)
		orFail(n.Halt(t.Context(), api.Halt{Level: strategy.HaltBuying}))(t)
		restart := func(change func(*node.Config)) {
			orFail(0, n.stop())(t)
			n = openNode(t, "", environment(t), func(c *node.Config) { c.DataDir = dir; account(c); change(c) })
			time.Sleep(15 * time.Second)
		}
		holds := func(name, reason string) {
			t.Helper()
			a, status := orFail(n.Account(t.Context()))(t), orFail(n.Status(t.Context()))(t).Exchange
			if a.Exchange != name || !strings.Contains(status.Error, reason) {
				t.Errorf("exchange %s with the error %q, want %s and %q", a.Exchange, status.Error, name, reason)
			}
			if rowsIn(t, dir, "positions") != 1 || rowsIn(t, dir, "fills") == 0 {
				t.Error("the position or its fills are gone")
			}
		}
		restart(func(c *node.Config) { c.APIKey = "wrong" })
		holds("paper", "API key")
		restart(func(c *node.Config) { c.APIKey, c.APISecret = "", "" })
		holds("paper", "API key")
		orFail(0, os.WriteFile(archive, nil, 0o600))(t)
		restart(account)
		holds("paper", "back up")

		// The node stops after the cluster has switched, and before its orders are deleted.
		storagetest.Exec(t, filepath.Join(dir, "hedgehog.db"), "CREATE TRIGGER fails BEFORE DELETE ON fills BEGIN SELECT raise(ABORT, 'fails'); END")
		orFail(0, os.Remove(archive))(t)
		time.Sleep(3 * time.Second)
		orFail(0, n.stop())(t)
		storagetest.Exec(t, filepath.Join(dir, "hedgehog.db"), "DROP TRIGGER fails")
		restart(func(c *node.Config) { c.NewAccount = false })
		checkArchived(t, dir, "orders", "fills", "positions")

		onBinance.buy(t, n)
		restart(account)
		holds("binance", "")
		if halt := orFail(n.Account(t.Context()))(t).Halt; halt.Level != strategy.NotHalted {
			t.Errorf("the former account's halt is back: %+v", halt)
		}

		restart(func(c *node.Config) { c.APIKey, c.APISecret = "", "" })
		issues := orFail(n.Overview(t.Context()))(t).Issues
		if !slices.ContainsFunc(issues, func(i api.Issue) bool { return i.Kind == "api key" && i.Severity == api.Critical }) {
			t.Errorf("a position without a key has the issues %+v", issues)
		}
	})
}

func TestNodeThatMissedTheSwitchFollowsIt(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		paper, account := onPaper.serve(t), onBinance.serve(t)
		c := startClusterWith(t, newExchange(t), func(c *node.Config) { paper(c); c.Bind = bindOf(c.Name) }, "n1", "n2", "n3")
		c.waitForVoters("n1", "n2", "n3")
		onPaper.buy(t, c.nodes["n1"])
		time.Sleep(65 * time.Second) // nodes copy orders once a minute
		c.stopAll()
		open := func(name string, at func(*node.Config), flag bool) {
			c.nodes[name] = openNode(t, "", c.env, func(config *node.Config) {
				at(config)
				config.Name, config.DataDir = name, c.dirs[name]
				config.Secret, config.NewAccount = c.secret, flag
				config.Bind, config.Join = bindOf(name), []string{bindOf("n1"), bindOf("n2")}
			})
		}
		archived := func(name string) {
			_ = waitFor(t, name+" to be ready", func() (error, bool) {
				s, err := c.nodes[name].Status(t.Context())
				return err, err == nil && s.Exchange.Ready
			})
			checkArchived(t, c.dirs[name], "orders", "fills")
		}
		open("n1", account, true)
		open("n2", account, true)
		archived("n1")
		archived("n2")

		open("n3", paper, true)
		_ = waitFor(t, "n3 to end", func() (error, bool) {
			_, err := c.nodes["n3"].Status(t.Context())
			return err, errors.Is(err, api.ErrUnreachable)
		})
		if err := c.nodes["n3"].stop(); err == nil || !strings.Contains(err.Error(), "the cluster trades with") {
			t.Fatalf("the node with the former settings and flag has ended with %v", err)
		}
		open("n3", account, false)
		archived("n3")
		time.Sleep(30 * time.Second) // the former leases end
		onBinance.buy(t, c.nodes["n3"])
		for name, n := range c.nodes {
			if orders := orFail(n.Orders(t.Context(), "XRPUSDT", false, 10))(t); len(orders) != 2 {
				t.Errorf("%s has the orders %+v, want the purchase and its stop", name, orders)
			}
		}
	})
}

func userSwitchesToPaper(r *problemRun) {
	r.stop("n1")
	former := r.change
	r.change = func(c *node.Config) {
		former(c)
		c.Exchange, c.NewAccount = "paper", true
	}
	r.start("n1")
}

package integration_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/exchange/sim/okxserver"
	"hedgehog/node"
	"hedgehog/node/api"
)

// acceptedOrders has the orders in an exchange's journal.
type acceptedOrders struct {
	mu      sync.Mutex
	entries []sim.JournalEntry
}

func (a *acceptedOrders) note(e sim.JournalEntry) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if e.Event == sim.JournalOrder {
		a.entries = append(a.entries, e)
	}
}

func (a *acceptedOrders) since(from time.Time) []sim.JournalEntry {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(a.entries), func(e sim.JournalEntry) bool { return e.Time < exchange.MicrosOf(from) })
}

// newJournaledExchange serves an exchange, and checks at the end of the test that it has accepted no order id twice.
func newJournaledExchange(t *testing.T, symbols ...string) (*testExchange, *acceptedOrders) {
	t.Helper()
	orders, config := new(acceptedOrders), sim.DefaultConfig(exchangetest.RealMarket(t, symbols...))
	config.OnJournalEntry = orders.note
	t.Cleanup(func() {
		used := make(map[string]bool)
		for _, e := range orders.since(time.Unix(0, 0)) {
			if used[e.ClientOrderID] {
				t.Errorf("the order id %s was used twice", e.ClientOrderID)
			}
			used[e.ClientOrderID] = true
		}
	})
	return serveExchange(t, config), orders
}

// restartAll stops all nodes, calls change with the data directory of each, and starts them at their former addresses.
func (c *testCluster) restartAll(change func(name, dir string)) {
	c.t.Helper()
	c.stopAll()
	clear(c.nodes)
	for name, dir := range c.dirs {
		change(name, dir)
	}
	for i := range len(c.dirs) {
		c.start(fmt.Sprint("n", i+1))
	}
	c.waitForNodes(len(c.dirs))
}

// copyData restarts all nodes to copy their data directories. rollBack restarts them with these copies, and returns when.
func (c *testCluster) copyData() (rollBack func() time.Time) {
	c.t.Helper()
	copies := c.t.TempDir()
	replace := func(dir, with string) {
		if err := os.RemoveAll(dir); err != nil {
			c.t.Fatal(err)
		}
		if err := os.CopyFS(dir, os.DirFS(with)); err != nil {
			c.t.Fatal(err)
		}
	}
	c.restartAll(func(name, dir string) { replace(filepath.Join(copies, name), dir) })
	return func() (at time.Time) {
		c.restartAll(func(name, dir string) {
			replace(dir, filepath.Join(copies, name))
			time.Sleep(time.Millisecond) // a stop takes no virtual time, so the last order can have the time of this instant
			at = time.Now()
		})
		return at
	}
}

// startFixedCluster starts nodes n1, n2, ..., which have the same addresses after a restart.
func startFixedCluster(t *testing.T, m *testExchange, names ...string) *testCluster {
	t.Helper()
	return startClusterWith(t, m, func(c *node.Config) {
		c.Bind, c.Peer = "127.0.0.1:700"+c.Name[1:], "127.0.0.1:710"+c.Name[1:]
	}, names...)
}

// problems returns the problems of a kind.
func (c *testCluster) problems(kind string) []api.Issue {
	c.t.Helper()
	o, err := c.any().Overview(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	return slices.DeleteFunc(o.Issues, func(i api.Issue) bool { return i.Kind != kind })
}

// awaitRollback checks that the cluster reports a rollback, and sends no order in the minute after it.
func (c *testCluster) awaitRollback(orders *acceptedOrders, at time.Time) {
	c.t.Helper()
	waitFor(c.t, "the rollback to be reported", func() ([]api.Issue, bool) {
		p := c.problems("rolled back")
		return p, len(p) == 1 && p[0].Severity == api.Warning
	})
	for time.Since(at) < time.Minute {
		c.exchange.trade(c.t, nextTradeID(c.exchange), "0.45")
		time.Sleep(time.Second)
	}
	if sent := orders.since(at); len(sent) > 0 {
		c.t.Errorf("orders within a minute of the rollback: %+v", sent)
	}
}

func (c *testCluster) tradeOneChunk() {
	c.t.Helper()
	c.any().mustChange(c.t, "XRPUSDT", allPartsWith(`"budget":"100","params":{"chunks":"1"}`))
	waitForStream(c.t, c.any())
}

func (c *testCluster) waitForPosition(number int64) {
	c.t.Helper()
	waitFor(c.t, fmt.Sprint("position ", number, " with its sell order"), func() ([]*api.Position, bool) {
		p := c.positions(false)
		return p, len(p) == 1 && p[0].Number == number && accepted(p[0].Last(exchange.Sell, 0))
	})
}

// orderByHand places an order of XRPUSDT in the book manual.
func (c *testCluster) orderByHand(o api.ManualOrder) {
	c.t.Helper()
	c.any().mustChange(c.t, "XRPUSDT", api.Change{Streaming: new(true), Book: "manual", Trading: []byte(`{"strategy":"manual","status":"on"}`)})
	o.Symbol = "XRPUSDT"
	_ = waitFor(c.t, "the order by hand", func() (error, bool) {
		c.exchange.trade(c.t, nextTradeID(c.exchange), "0.5")
		_, err := c.any().PlaceOrder(c.t.Context(), o)
		return err, err == nil
	})
}

func TestRolledBackClusterContinuesAsAfterARestore(t *testing.T) {
	for _, names := range [][]string{{"n1"}, {"n1", "n2", "n3"}} {
		t.Run(strings.Join(names, ","), func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				m, orders := newJournaledExchange(t, "XRPUSDT")
				c := startFixedCluster(t, m, names...)
				c.tradeOneChunk()
				c.buy()
				rollBack := c.copyData()
				c.sell("0.6", 1)
				c.buy()
				if p := c.problems("rolled back"); len(p) > 0 {
					t.Fatalf("after a normal restart: %+v", p)
				}

				c.awaitRollback(orders, rollBack())
				c.waitForPosition(1)
				c.restartAll(func(string, string) {})
				c.sell("0.7", 2)
				c.buy()
				c.judgeOrders(3)
			})
		})
	}
}

// The copy has no position, and the exchange no open order.
func TestRolledBackNodeFindsFinishedOrdersByHand(t *testing.T) {
	buy := api.ManualOrder{Side: exchange.Buy, Quantity: decimal.New(100, 0)}
	inVirtualTime(t, func(t *testing.T) {
		m, orders := newJournaledExchange(t, "XRPUSDT")
		c := startFixedCluster(t, m, "n1")
		rollBack := c.copyData()
		c.orderByHand(buy)
		waitFor(t, "the purchase", func() ([]*api.Position, bool) {
			m.trade(t, nextTradeID(m), "0.5")
			p := c.positions(false)
			return p, len(p) == 1 && p[0].Held.Sign() > 0
		})

		at := rollBack()
		c.orderByHand(buy) // the copy does not have the book
		if len(orders.since(at)) != 1 || len(c.problems("rolled back")) != 1 {
			t.Errorf("orders %+v and problems %+v, want one of each", orders.since(at), c.problems("rolled back"))
		}
		time.Sleep(time.Minute)
		waitFor(t, "the coins of the lost order", func() ([]api.Issue, bool) {
			p := c.problems("coins differ")
			return p, len(p) == 1 && strings.Contains(p[0].Text, "for 50 USDT that no strategy holds")
		})
	})
}

// The later orders belong to a position that the copy has.
func TestRolledBackNodeFindsALaterOrderOfAKnownPosition(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		m, orders := newJournaledExchange(t, "XRPUSDT")
		c := startFixedCluster(t, m, "n1")
		c.tradeOneChunk()
		c.buy()
		rollBack := c.copyData()
		first := m.openOrders(t)[0]
		if _, err := sim.NewClient(m.engine, "hedgehog", "test").CancelOrder(t.Context(), exchange.OrderRef{Symbol: first.Symbol, ID: first.ID}); err != nil {
			t.Fatal(err)
		}
		waitFor(t, "another sell order", func() ([]exchange.Order, bool) {
			m.trade(t, nextTradeID(m), "0.45")
			open := m.openOrders(t)
			return open, len(open) == 1
		})
		c.stopAll() // before the sale, so that no purchase follows
		m.trade(t, nextTradeID(m), "0.6")
		if sent := orders.since(time.Unix(0, 0)); len(sent) != 3 {
			t.Fatalf("orders %+v, want a buy and two sells", sent)
		}

		c.awaitRollback(orders, rollBack())
		waitForProfit(t, c.any(), "the sale", func(p api.Profit) bool { return p.Cycles == 1 && p.Held.LessThan(decimal.New(1, 0)) })
	})
}

// At the exchange, this looks like a cluster that was restored elsewhere and trades now.
func TestSecondRollbackToTheSameCopyStopsTrading(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))) // generations count the minutes since 2025
		m, orders := newJournaledExchange(t, "XRPUSDT")
		m.changeRules(t, exchangetest.WidenBand)
		c := startFixedCluster(t, m, "n1")
		c.tradeOneChunk()
		c.buy()
		rollBack := c.copyData()
		c.sell("0.6", 1)
		c.buy()
		c.awaitRollback(orders, rollBack())
		c.waitForPosition(1)
		c.sell("0.7", 2)
		c.buy()

		at := rollBack()
		for range 15 {
			m.trade(t, nextTradeID(m), "0.45")
			time.Sleep(10 * time.Second)
		}
		if sent := orders.since(at); len(sent) > 0 {
			t.Errorf("orders after the second rollback: %+v", sent)
		}
		o, err := c.any().Overview(t.Context())
		if err != nil || !slices.ContainsFunc(o.Issues, func(i api.Issue) bool { return strings.Contains(i.Text, "'hedgehog cluster recover'") }) {
			t.Fatalf("problems %+v, %v; want one that names the remedy", o.Issues, err)
		}

		c.restartAll(func(name, dir string) {
			if _, err := node.Recover(t.Context(), dir, name); err != nil {
				t.Fatal(err)
			}
		})
		time.Sleep(time.Minute)
		c.waitForPosition(2)
		c.sell("0.8", 3)
		c.buy()
		c.judgeOrders(4)
	})
}

// history counts the requests for the latest 100 orders of a symbol, and can keep them waiting.
type history struct {
	requests atomic.Int64
	blocked  atomic.Bool
}

// serveWithHistory serves the exchange again, in the protocol of Binance or OKX, and makes that its address.
func (m *testExchange) serveWithHistory(t *testing.T, protocol string) *history {
	t.Helper()
	binance, err := binanceserver.New(binanceserver.DefaultConfig(), m.engine, discardLog())
	if err != nil {
		t.Fatal(err)
	}
	okx, err := okxserver.New(okxserver.DefaultConfig(), m.engine, discardLog())
	if err != nil {
		t.Fatal(err)
	}
	listener, err := networkOf(t).Listen(t.Context(), "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	h, next := new(history), okx.Handler(binance.Handler())
	web := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("limit") == "100" && (strings.HasSuffix(r.URL.Path, "/allOrders") || strings.HasSuffix(r.URL.Path, "/orders-history")) {
			h.requests.Add(1)
			for h.blocked.Load() && exchange.Sleep(r.Context(), 100*time.Millisecond) == nil {
			}
		}
		next.ServeHTTP(w, r)
	})}
	var serving sync.WaitGroup
	serving.Go(func() { _ = web.Serve(listener) })
	t.Cleanup(func() {
		_ = web.Close()
		okx.Close()
		binance.Close()
		serving.Wait()
	})
	if m.url = "http://" + listener.Addr().String(); protocol == "okx" {
		m.url = "okx+" + m.url
	}
	return h
}

func TestRolledBackNodeReusesNoIDWithoutTheOrderHistory(t *testing.T) {
	for protocol, symbol := range map[string]string{"binance": "XRPUSDT", "okx": "XRP-USDT"} {
		t.Run(protocol, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				m, orders := newJournaledExchange(t, "XRPUSDT")
				history := m.serveWithHistory(t, protocol)
				m.walk(t, "XRPUSDT")
				awaitOrders := func(n int) {
					from := time.Now()
					waitFor(t, "more orders", func() (int, bool) { return len(orders.since(from)), len(orders.since(from)) >= n })
				}
				c := startFixedCluster(t, m, "n1")
				c.turnOn(symbol)
				awaitOrders(2)
				rollBack := c.copyData()
				awaitOrders(6)

				history.blocked.Store(true)
				rollBack()
				waitFor(t, "the rollback to be reported", func() ([]api.Issue, bool) {
					p := c.problems("rolled back")
					return p, len(p) == 1
				})
				noticed := time.Now()
				history.blocked.Store(false)
				time.Sleep(59 * time.Second)
				if sent := orders.since(noticed.Add(time.Second)); len(sent) > 0 {
					t.Errorf("orders before the minute has passed: %+v", sent)
				}
				awaitOrders(2)
			})
		})
	}
}

// No trade arrives, so there is no new order whose id could reveal the rollback.
func TestOpenOrdersRevealARollbackWithoutTheOrderHistory(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		m, _ := newJournaledExchange(t, "XRPUSDT")
		history := m.serveWithHistory(t, "binance")
		c := startFixedCluster(t, m, "n1")
		c.tradeOneChunk()
		rollBack := c.copyData()
		waitForStream(t, c.any())
		c.buy()
		history.blocked.Store(true)
		rollBack()
		waitFor(t, "the rollback to be reported", func() ([]api.Issue, bool) {
			p := c.problems("rolled back")
			return p, len(p) == 1
		})
	})
}

func TestClusterTradesWithoutTheOrderHistory(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		m, _ := newJournaledExchange(t, "XRPUSDT")
		history := m.serveWithHistory(t, "binance")
		history.blocked.Store(true)
		c := startCluster(t, m, "n1", "n2", "n3")
		c.tradeOneChunk()
		c.buy()
		c.sell("0.6", 1)
		c.buy()
		history.blocked.Store(false)
		time.Sleep(30 * time.Second)
		if p := c.problems("rolled back"); len(p) > 0 {
			t.Errorf("its own orders have raised %+v", p)
		}
		c.judgeOrders(2)
	})
}

func TestNewOwnerDoesNotWaitForTheOrderHistory(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		m, _ := newJournaledExchange(t, "XRPUSDT")
		history := m.serveWithHistory(t, "binance")
		c := startCluster(t, m, "n1", "n2", "n3")
		c.tradeOneChunk()
		c.buy()
		time.Sleep(5 * time.Second)
		before := history.requests.Load()
		c.stop(c.owners()["XRPUSDT"])
		c.sell("0.6", 1)
		c.buy()
		if after := history.requests.Load(); before == 0 || after != before {
			t.Errorf("%d requests before the takeover and %d after it, want some and no more", before, after)
		}
	})
}

func TestOrdersOfAnotherClusterAreAProblem(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		m, orders := newJournaledExchange(t, "XRPUSDT", "BTCUSDT")
		ours := startCluster(t, m, "n1")
		ours.tradeOneChunk()
		ours.buy()
		account := sim.NewClient(m.engine, "hedgehog", "test")
		for _, o := range []exchange.OrderRequest{
			{Symbol: "XRPUSDT", ClientID: "web_1234", Price: decimal.New(3, -1), Quantity: decimal.New(20, 0)},
			{Symbol: "XRPUSDT", ClientID: "verify-19b2f-1", Price: decimal.New(3, -1), Quantity: decimal.New(20, 0)},
			{Symbol: "BTCUSDT", ClientID: "k3f9a-1-x7b2qz-2s-0-b0-1", Price: decimal.New(50_000, 0), Quantity: decimal.New(2, -4)},
		} {
			o.Side, o.Type = exchange.Buy, exchange.Limit
			if _, err := account.PlaceOrder(t.Context(), o); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(90 * time.Second)
		if p := ours.problems("another cluster"); len(p) > 0 {
			t.Fatalf("with the user's orders, and another cluster's in another symbol: %+v", p)
		}

		began := time.Now()
		other := startCluster(t, m, "n1")
		other.tradeOneChunk()
		order := waitFor(t, "an order of the other cluster", func() ([]sim.JournalEntry, bool) {
			m.trade(t, nextTradeID(m), "0.45")
			sent := orders.since(began)
			return sent, len(sent) > 0
		})[0]
		other.stop("n1")
		prefix, _, _ := strings.Cut(order.ClientOrderID, "-")
		waitFor(t, "the problem", func() ([]api.Issue, bool) {
			p := ours.problems("another cluster")
			return p, len(p) == 1 && p[0].Severity == api.Critical && p[0].Symbol == "XRPUSDT" && strings.Contains(p[0].Text, "begin with "+prefix+"-,")
		})

		for _, o := range m.openOrders(t) {
			if strings.HasPrefix(o.ClientID, prefix) {
				if _, err := account.CancelOrder(t.Context(), exchange.OrderRef{Symbol: o.Symbol, ID: o.ID}); err != nil {
					t.Fatal(err)
				}
			}
		}
		waitFor(t, "the problem to end", func() ([]api.Issue, bool) {
			p := ours.problems("another cluster")
			return p, len(p) == 0
		})
	})
}

package integration_test

import (
	"fmt"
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
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/storage"
	"hedgehog/storage/market"
)

// waitForOwnRows waits until read finds the wanted rows in a node's own database.
func (c *testCluster) waitForOwnRows(name string, want []string, read func(*market.DB) ([]string, error)) {
	c.t.Helper()
	db, err := storage.OpenReadOnly(c.t.Context(), filepath.Join(c.dirs[name], "hedgehog.db"))
	if err != nil {
		c.t.Fatal(err)
	}
	defer func() { _ = db.Close() }()
	for deadline := time.Now().Add(3 * time.Minute); ; time.Sleep(time.Second) {
		got, err := read(db.Market)
		if err == nil && slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
			return
		}
		if time.Now().After(deadline) {
			c.t.Fatalf("%s has\n%v, %v; want\n%v", name, got, err, want)
		}
	}
}

// handXRPTo moves XRPUSDT to a node.
func (c *testCluster) handXRPTo(name string) {
	c.t.Helper()
	waitFor(c.t, name+" to own the symbol", func() (string, bool) {
		_, err := c.nodes[name].Pin(c.t.Context(), api.PinRequest{Symbols: []string{"XRPUSDT"}, Node: name})
		return fmt.Sprint(err), err == nil && c.owners()["XRPUSDT"] == name
	})
}

func TestFillsOfALostOwnerReachANewNode(t *testing.T) {
	for _, money := range []string{"exchange", "paper"} {
		t.Run(money, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				var mu sync.Mutex
				var journal, ordered []string
				config := sim.DefaultConfig(exchangetest.RealMarket(t, "XRPUSDT"))
				config.OnJournalEntry = func(e sim.JournalEntry) {
					mu.Lock()
					defer mu.Unlock()
					if e.Event == "fill" {
						journal = append(journal, fmt.Sprint(e.OrderID, e.TradeID, e.Price, e.Quantity, e.Commission))
					}
				}
				m, walk := serveExchange(t, config), sim.DefaultWalk([]string{"XRPUSDT"})
				walk.PerSecond = 2
				m.walkWith(t, walk)
				waitFor(t, "a fill that no node sees in its order stream", func() (string, bool) {
					_, err := sim.NewClient(m.engine, "hedgehog", "test").PlaceOrder(t.Context(), exchange.OrderRequest{
						Symbol: "XRPUSDT", ClientID: "unseen", Side: exchange.Buy, Type: exchange.Market, Quantity: decimal.New(50, 0),
					})
					return fmt.Sprint(err), err == nil
				})
				c := startClusterWith(t, m, func(c *node.Config) {
					if socket := strings.Replace(m.url, "http", "ws", 1); money == "paper" {
						c.Exchange, c.RESTURL, c.StreamURL, c.APIURL = "paper", m.url, socket, socket+"/ws-api/v3"
					}
				}, "n1", "n2", "n3")
				c.any().mustChange(t, "XRPUSDT", api.Change{Streaming: ptr(true)})
				for i, owner := range []string{"n2", "n3"} {
					c.handXRPTo(owner)
					time.Sleep(5 * time.Second) // the copies that follow a move must not get the order
					quantity := decimal.New(int64(100+i), 0)
					if _, err := c.nodes[owner].PlaceOrder(t.Context(), api.ManualOrder{Symbol: "XRPUSDT", Side: exchange.Buy, Quantity: quantity}); err != nil {
						t.Fatal(err)
					}
					ordered = append(ordered, quantity.String())
				}
				c.stop("n3")
				c.handXRPTo("n1")
				c.dirs["n4"] = t.TempDir()
				c.start("n4")
				mu.Lock()
				want := slices.Clone(journal)
				mu.Unlock()
				describe := func(f exchange.Fill) string {
					return fmt.Sprint(f.OrderID, f.TradeID, f.Price, f.Quantity, f.Commission)
				}
				if money == "paper" {
					want, describe = ordered, func(f exchange.Fill) string { return f.Quantity.String() }
				}
				if len(want) < 2 {
					t.Fatalf("fills %v, want one of each order", want)
				}
				for name := range c.nodes {
					c.waitForOwnRows(name, want, func(db *market.DB) (rows []string, err error) {
						fills, err := db.LatestFills(t.Context(), "XRPUSDT", 0, 100)
						for _, f := range fills {
							rows = append(rows, describe(f))
						}
						return rows, err
					})
				}
			})
		})
	}
}

func TestCandlesOfEveryLengthAreCompleteAfterMovesAndAFailover(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		day := time.Now().Truncate(24 * time.Hour)
		midnight := day.Add(24 * time.Hour)
		time.Sleep(time.Until(midnight) - 40*time.Second)
		m := serveExchange(t, sim.DefaultConfig(exchangetest.RealMarket(t, "XRPUSDT")))
		c := startCluster(t, m, "n1", "n2", "n3")
		c.any().mustChange(t, "XRPUSDT", api.Change{Streaming: ptr(true), Aggregating: ptr(true), CollectTrades: ptr(true), CollectOHLC: ptr(true)})
		var id int64
		trade := func(price string) {
			id++
			now := exchange.MicrosOf(time.Now())
			if err := m.engine.Trade(exchange.TradeEvent{Symbol: "XRPUSDT", ID: id, Price: exchange.MustParseUnits(price), Quantity: 1e8, TradeTime: now}); err != nil {
				t.Fatal(err)
			}
		}
		for i, owner := range []string{"n2", "n3", "n2"} {
			c.handXRPTo(owner)
			waitForStream(t, c.nodes[owner])
			trade([]string{"0.5", "0.52", "0.48"}[i])
			time.Sleep(3 * time.Second)
		}
		c.stop("n2")
		trade("0.51")
		c.handXRPTo("n3")
		c.start("n2")
		c.waitForNodes(3)
		c.handXRPTo("n1")
		time.Sleep(time.Until(midnight))
		trade("0.5") // the last one, so the aggregator never asks the exchange for its candles
		for _, name := range []string{"n1", "n2", "n3"} {
			if name == "n2" {
				c.handXRPTo(name) // which starts a round of copies
			}
			c.waitForOwnRows(name, slices.Repeat([]string{"0.5 0.52 0.48 0.51 4 4"}, len(exchange.CandleMinutes)), func(db *market.DB) (rows []string, err error) {
				for _, minutes := range exchange.CandleMinutes {
					k, _, err := db.LastCandle(t.Context(), "XRPUSDT", minutes)
					if err != nil {
						return nil, err
					}
					rows = append(rows, fmt.Sprint(k.Open, k.High, k.Low, k.Close, k.Volume, k.Trades))
				}
				return rows, nil
			})
		}
	})
}

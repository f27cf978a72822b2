package integration_test

import (
	"cmp"
	"context"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/storage"
	"hedgehog/storage/market"
)

// keepPort returns a function that listens on the same port each time. It is for tests in virtual time,
// where nothing else gets the port between two listeners.
func keepPort(t *testing.T) (listen func() net.Listener) {
	address := "127.0.0.1:0"
	return func() net.Listener {
		t.Helper()
		l, err := networkOf(t).Listen(t.Context(), address)
		if err != nil {
			t.Fatal(err)
		}
		address = l.Addr().String()
		return l
	}
}

// serveNewExchange serves an exchange without any history. It makes a trade of XRPUSDT every
// 10 ms, with rising ids from id and times 20 seconds apart, until stop is called.
func serveNewExchange(t *testing.T, listener net.Listener, id int64, at time.Time) (engine *sim.Engine, url string, stop func()) {
	t.Helper()
	engine = orFail(sim.New(sim.DefaultConfig(exchangetest.RealMarket(t, "XRPUSDT"))))(t)
	front, err := binanceserver.New(binanceserver.DefaultConfig(), engine, discardLog())
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{}, 2)
	go func() {
		_ = front.Run(ctx, listener)
		ended <- struct{}{}
	}()
	go func() {
		defer func() { ended <- struct{}{} }()
		ticker := time.NewTicker(10 * time.Millisecond)
		defer ticker.Stop()
		for ; ctx.Err() == nil; id++ {
			if err := engine.Trade(exchange.TradeEvent{Symbol: "XRPUSDT", ID: id, Price: 5e7, Quantity: 10e8,
				TradeTime: exchange.MicrosOf(at)}); err != nil {
				t.Errorf("trade: %v", err)
				return
			}
			at = at.Add(20 * time.Second)
			<-ticker.C
		}
	}()
	return engine, "http://" + listener.Addr().String(), func() {
		cancel()
		<-ended
		<-ended
		if err := engine.Close(); err != nil {
			t.Error(err)
		}
	}
}

func TestNodeContinuesAfterAResetOfTheExchange(t *testing.T) {
	if testing.Short() {
		t.Skip("trades for seconds")
	}
	parallelIfThreads(t)
	for name, down := range map[string]bool{"while the node runs": false, "while the node is stopped": true} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				started, dir := time.Now().Add(-12*time.Hour), t.TempDir()
				listen := keepPort(t)
				_, url, stop := serveNewExchange(t, listen(), 100_000, started)
				start := func() *testNode {
					return startNode(t, func(c *node.Config) { c.Exchange, c.DataDir = url, dir })
				}
				n := start()
				n.mustChange(t, "XRPUSDT", allParts())
				waitFor(t, "an order and a watermark", func() ([]exchange.Order, bool) {
					orders, err := n.Orders(t.Context(), "XRPUSDT", true, 10)
					return orders, err == nil && len(orders) > 0 && readStoredTrades(t, dir).watermark > 100_000
				})
				if down {
					if err := n.stop(); err != nil {
						t.Fatal(err)
					}
				}
				stop()
				_, _, stop = serveNewExchange(t, listen(), 0, started.Add(6*time.Hour))
				defer stop()
				if down {
					n = start()
				}
				waitFor(t, "only trades with new ids, and their watermark", func() (storedTrades, bool) {
					s := readStoredTrades(t, dir)
					return s, s.trades > 10 && s.last < 100_000 && s.watermark >= s.first && s.watermark <= s.last && s.trades == s.last-s.first+1
				})
				// The trader replaces the order when it has given up finding it, a minute later.
				waitFor(t, "the old order to be deleted", func() ([]exchange.Order, bool) {
					orders, err := n.Orders(t.Context(), "XRPUSDT", true, 10)
					return orders, err == nil && len(orders) == 0
				})
				waitFor(t, "candles", func() ([]exchange.Candle, bool) {
					candles, err := n.Candles(t.Context(), "XRPUSDT", 1, 1)
					return candles, err == nil && len(candles) == 1 && candles[0].StartTime > exchange.MicrosOf(started.Add(6*time.Hour))
				})
			})
		})
	}
}

func TestTradesOfAnotherExchangeAreNotDeleted(t *testing.T) {
	parallelIfThreads(t)
	for name, real := range map[string]string{
		"the node uses Binance": "binance", "the node uses demo mode": "binance-demo", "the trades were imported": "",
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				started, dir := time.Now().Add(-12*time.Hour), t.TempDir()
				db, err := storage.Open(t.Context(), filepath.Join(dir, "hedgehog.db"))
				if err != nil {
					t.Fatal(err)
				}
				_, err = db.Market.Write(t.Context(), market.Batch{Trades: []*exchange.TradeEvent{{Symbol: "XRPUSDT", ID: 1_000_000,
					Price: 5e7, Quantity: 1e8, TradeTime: exchange.MicrosOf(started)}}})
				if err == nil && real == "" {
					err = db.Market.PutImported(t.Context(), market.ImportedDump{Name: "XRPUSDT-trades.csv", Symbol: "XRPUSDT", Kind: market.KindTrades})
				}
				if err != nil {
					t.Fatal(err)
				}
				if err := db.Close(); err != nil {
					t.Fatal(err)
				}
				_, url, stop := serveNewExchange(t, keepPort(t)(), 0, started.Add(time.Hour))
				defer stop()
				env := environment(t)
				env.Exchange = func(c *exchange.Config) {
					c.Dial = networkOf(t).Dial
					at := binance.At(url)
					c.RESTURL, c.StreamURL, c.APIURL, c.MaxLead = at.RESTURL, at.StreamURL, at.APIURL, at.MaxLead
				}
				n := startNodeIn(t, env, func(c *node.Config) {
					c.DataDir, c.Exchange = dir, cmp.Or(real, url)
				})
				n.mustChange(t, "XRPUSDT", collectTrades())
				waitFor(t, "an error that suggests another data directory", func() (api.Status, bool) {
					s, err := n.Status(t.Context())
					if err != nil || len(s.Symbols) != 1 {
						return s, false
					}
					for _, p := range s.Symbols[0].Parts {
						if strings.Contains(p.LastError, "--data-dir") {
							return s, true
						}
					}
					return s, false
				})
				if s := readStoredTrades(t, dir); s.last != 1_000_000 {
					t.Errorf("stored %+v, want trade 1000000", s)
				}
			})
		})
	}
}

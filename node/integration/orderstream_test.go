package integration_test

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node"
	"hedgehog/node/api"
)

// orderStreamCut passes requests on to an exchange, but for those to its WebSocket API while that is cut.
// Order updates come from there.
type orderStreamCut struct {
	http.Handler
	mu      sync.Mutex
	ctx     context.Context // of the connections
	running sync.WaitGroup
}

func (c *orderStreamCut) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !strings.HasPrefix(r.URL.Path, "/ws-api/") {
		c.Handler.ServeHTTP(w, r)
		return
	}
	c.mu.Lock()
	ctx := c.ctx
	c.running.Add(1)
	c.mu.Unlock()
	defer c.running.Done()
	if ctx.Err() != nil {
		http.Error(w, "cut", http.StatusServiceUnavailable)
		return
	}
	c.Handler.ServeHTTP(w, r.WithContext(ctx))
}

// connect allows connections until the returned function is called, which returns when all have ended.
func (c *orderStreamCut) connect() (cut func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	ctx, cancel := context.WithCancel(context.Background())
	c.ctx = ctx
	return func() {
		cancel()
		c.running.Wait()
	}
}

// The simulation cannot tell, since the trader compares its orders every two minutes anyway.
func TestAnOrderFilledWhileTheOrderStreamIsCutIsNoticedWhenItIsBack(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		m := newExchange(t)
		proxy := &orderStreamCut{Handler: proxyTo(t, m.url)}
		cut := proxy.connect()
		address := serveHTTP(t, proxy)
		n := startNode(t, func(c *node.Config) { c.Exchange = address })
		t.Cleanup(func() { cut() })
		n.mustChange(t, "XRPUSDT", allParts())
		waitForStream(t, n)
		m.trade(t, nextTradeID(m), "0.5")
		position := waitFor(t, "a buy order", func() (*api.Position, bool) {
			p, err := n.Positions(t.Context(), "XRPUSDT", false)
			if err != nil || len(p) != 1 {
				return nil, false
			}
			return p[0], accepted(p[0].Last(exchange.Buy, 0))
		})
		id := position.Last(exchange.Buy, 0).ClientID

		cut()
		m.trade(t, nextTradeID(m), "0.499") // fills it
		cut = proxy.connect()
		began := time.Now()
		waitFor(t, "a sell order", func() ([]*api.Position, bool) {
			p, err := n.Positions(t.Context(), "XRPUSDT", false)
			return p, err == nil && len(p) == 1 && accepted(p[0].Last(exchange.Sell, 0))
		})
		waitFor(t, "the filled order in the list of orders", func() ([]exchange.Order, bool) {
			orders, err := n.Orders(t.Context(), "XRPUSDT", false, 10)
			return orders, err == nil && slices.ContainsFunc(orders, func(o exchange.Order) bool {
				return o.ClientID == id && o.Status == exchange.Filled
			})
		})
		if took := time.Since(began); took > 10*time.Second {
			t.Errorf("noticed after %s, when the orders are read once more after a start", took)
		}
	})
}

// At OKX, a symbol can move on before its owner has read the past orders.
func TestAnOrderThatOnlyTheTraderHasSeenIsStoredWithItsFills(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		proxy := proxyTo(t, newActiveExchange(t, "XRPUSDT").url)
		address := serveHTTP(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.HasPrefix(r.URL.Path, "/ws-api/") || strings.HasSuffix(r.URL.Path, "/allOrders") {
				http.Error(w, "cut", http.StatusServiceUnavailable)
				return
			}
			proxy.ServeHTTP(w, r)
		}))
		n := startNode(t, func(c *node.Config) { c.Exchange = address })
		if _, err := n.PlaceOrder(t.Context(), api.ManualOrder{Symbol: "XRPUSDT", Side: exchange.Buy, Spend: decimal.New(100, 0)}); err != nil {
			t.Fatal(err)
		}
		orders := waitFor(t, "the stored order", func() ([]exchange.Order, bool) {
			orders, err := n.Orders(t.Context(), "XRPUSDT", false, 10)
			return orders, err == nil && len(orders) > 0
		})
		if o := orders[0]; len(orders) != 1 || o.Status != exchange.Filled || o.Time == 0 {
			t.Errorf("orders %+v, want one that is filled", orders)
		}
		fills, err := n.Fills(t.Context(), "XRPUSDT", 10)
		if err != nil || len(fills) != 1 || !fills[0].Quantity.Equal(orders[0].ExecutedQuantity) {
			t.Errorf("fills %+v, %v; want one of %s", fills, err, orders[0].ExecutedQuantity)
		}
	})
}

package node_test

import (
	"slices"
	"strings"
	"sync"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node"
	"hedgehog/node/api"
)

func TestPaperOrdersFillAfterARestart(t *testing.T) {
	t.Parallel()
	m, dir := newExchange(t), t.TempDir()
	onPaper := func(c *node.Config) {
		socket := strings.Replace(m.url, "http", "ws", 1)
		c.Exchange, c.RESTURL, c.StreamURL, c.APIURL = "paper", m.url, socket, socket+"/ws-api/v3"
		c.DataDir = dir
		c.APIKey, c.APISecret = "real", "money" // must not be used
	}
	n := startNode(t, onPaper)
	n.mustChange(t, "XRPUSDT", allParts())
	m.tradeUntil(t, n, "0.5", "an open order", func(s api.SymbolStatus) bool {
		open, err := n.Orders(t.Context(), "XRPUSDT", true, 10)
		return err == nil && len(open) > 0
	})
	before, err := n.Orders(t.Context(), "XRPUSDT", true, 10)
	if err != nil || len(before) != 1 || before[0].Side != exchange.Buy {
		t.Fatalf("orders %+v, %v, want a buy order", before, err)
	}
	if err := n.stop(); err != nil {
		t.Fatal(err)
	}
	m.trade(t, nextTradeID(m), "0.4")
	m.trade(t, nextTradeID(m), "0.5")

	n = startNode(t, onPaper)
	waitFor(t, "the buy order to be filled", func() ([]exchange.Order, bool) {
		orders, err := n.Orders(t.Context(), "XRPUSDT", false, 10)
		return orders, err == nil && slices.ContainsFunc(orders, func(o exchange.Order) bool {
			return o.ClientID == before[0].ClientID && o.Status == exchange.Filled
		})
	})
	if reports := m.engine.Counts().Reports; reports != 0 {
		t.Errorf("%d reports of orders at the exchange, want none", reports)
	}
}

func TestPaperOrdersHaveTheSlippageOfTheNode(t *testing.T) {
	t.Parallel()
	m := newExchange(t)
	n := startNode(t, func(c *node.Config) {
		socket := strings.Replace(m.url, "http", "ws", 1)
		c.Exchange, c.RESTURL, c.StreamURL, c.APIURL = "paper", m.url, socket, socket+"/ws-api/v3"
		c.Slippage = decimal.New(5, -4)
	})
	n.mustChange(t, "XRPUSDT", allParts())
	var placing sync.WaitGroup // it waits for a trade
	defer placing.Wait()
	placing.Go(func() {
		if _, err := n.PlaceOrder(t.Context(), api.ManualOrder{Symbol: "XRPUSDT", Side: exchange.Buy, Quantity: decimal.New(100, 0)}); err != nil {
			t.Error(err)
		}
	})
	m.tradeUntil(t, n, "0.5", "a purchase for 50.025", func(api.SymbolStatus) bool {
		orders, _ := n.Orders(t.Context(), "XRPUSDT", false, 10)
		return slices.ContainsFunc(orders, func(o exchange.Order) bool { return o.QuoteQuantity.String() == "50.025" })
	})
}

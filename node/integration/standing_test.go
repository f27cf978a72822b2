package integration_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

func (r *testNode) mustLimit(t *testing.T, l strategy.AssetLimits) {
	t.Helper()
	if _, err := r.SetLimits(t.Context(), strategy.Limits{Assets: map[string]strategy.AssetLimits{"USDT": l}}); err != nil {
		t.Fatal(err)
	}
}

func TestOpenOrdersBoughtBeyondALimit(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		m := newActiveExchange(t, "XRPUSDT")
		n := startNode(t, func(c *node.Config) { c.Exchange = m.url })
		buy := func(price decimal.Decimal) (api.Position, error) {
			return n.PlaceOrder(t.Context(), api.ManualOrder{Symbol: "XRPUSDT", Side: exchange.Buy, Spend: decimal.New(100, 0), Price: price})
		}
		wantOpen := func(when string, want ...string) {
			t.Helper()
			waitFor(t, "the open orders "+when, func() (ids []string, ok bool) {
				for _, o := range m.engine.OpenOrders("hedgehog", "XRPUSDT") {
					ids = append(ids, o.ClientID)
				}
				return ids, slices.Equal(ids, want)
			})
		}
		if _, err := buy(decimal.Zero); err != nil {
			t.Fatal(err)
		}
		price := waitForProfit(t, n, "the purchase", func(p api.Profit) bool { return p.Held.IsPositive() && p.LastPrice != nil }).LastPrice
		var ids []string
		for range 3 {
			p, err := buy(price.Mul(decimal.New(6, -1)))
			if err != nil {
				t.Fatal(err)
			}
			ids = append(ids, p.Orders[0].ClientID)
		}
		n.mustLimit(t, strategy.AssetLimits{Budget: decimal.New(200, 0)})
		wantOpen("within the budget", ids[0])

		// Each round trip loses the commissions.
		n.mustLimit(t, strategy.AssetLimits{Drawdown: decimal.New(1, -8)})
		waitFor(t, "a refusal that says what resume does", func() (string, bool) {
			_, _ = n.PlaceOrder(t.Context(), api.ManualOrder{Symbol: "XRPUSDT", Side: exchange.Sell})
			_, err := buy(decimal.Zero)
			return fmt.Sprint(err), strings.Contains(fmt.Sprint(err), "drawdown: ")
		})
		wantOpen("after the loss")
		if _, err := buy(decimal.Zero); err == nil || strings.Contains(err.Error(), "halted") || !strings.Contains(err.Error(), "hedgehog resume") {
			t.Errorf("order after the loss: %v, want the limit named, and what resume does", err)
		}
	})
}

func TestOrderSpentTheCoinsOfAnotherBook(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		config := sim.DefaultConfig(exchangetest.RealMarket(t, "ETHUSDT", "XRPETH"))
		config.Balances["ETH"] = decimal.New(1, 0)
		m := serveExchange(t, config)
		m.walk(t, "ETHUSDT", "XRPETH")
		n := startNode(t, func(c *node.Config) { c.Exchange = m.url })
		buy := func(symbol, spend string, price decimal.Decimal) error {
			_, err := n.PlaceOrder(t.Context(), api.ManualOrder{Symbol: symbol, Side: exchange.Buy, Spend: decimal.RequireFromString(spend), Price: price})
			return err
		}
		if err := buy("ETHUSDT", "10000", decimal.Zero); err != nil {
			t.Fatal(err)
		}
		if err := buy("XRPETH", "1.2", decimal.Zero); err == nil || !strings.Contains(err.Error(), "held coins") {
			t.Fatalf("first order with ETH, for more than the user's own: %v", err)
		}
		_, err := n.Change(t.Context(), "XRPETH", api.Change{Book: "dca", Trading: []byte(`{"status":"on","strategy":"dca","budget":"1.2"}`)})
		if err == nil || !strings.Contains(err.Error(), "only 1 ETH beside the") {
			t.Errorf("budget of more than the user's own ETH: %v, want what books hold named", err)
		}
		if err := buy("XRPETH", "0.1", decimal.Zero); err != nil {
			t.Fatal(err)
		}
		price := waitFor(t, "the price", func() (decimal.Decimal, bool) {
			p, err := n.Profit(t.Context(), "XRPETH")
			if err != nil || len(p) == 0 || p[0].LastPrice == nil {
				return decimal.Zero, false
			}
			return p[0].LastPrice.Mul(decimal.New(6, -1)), true
		})
		if err := buy("XRPETH", "0.8", price); err != nil {
			t.Fatal(err)
		}
		if err := buy("XRPETH", "0.5", price); err == nil {
			t.Error("an order for 0.5 ETH was accepted with 0.1 to spare")
		}
		waitFor(t, "only the order that the user's own ETH can pay", func() (int, bool) {
			open := len(m.engine.OpenOrders("hedgehog", "XRPETH"))
			return open, open == 1
		})
		if err := buy("XRPETH", "0.2", decimal.Zero); err == nil || !strings.Contains(err.Error(), "held coins") {
			t.Errorf("order for 0.2 ETH with 0.1 to spare: %v", err)
		}
		waitFor(t, "an order for 0.09 ETH to be allowed", func() (string, bool) { // the log learns of the cancellation after the exchange
			err := buy("XRPETH", "0.09", price)
			return fmt.Sprint(err), err == nil
		})
	})
}

package node_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/shopspring/decimal"

	"hedgehog/exchange"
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
	t.Parallel()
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
	if _, err := buy(decimal.Zero); err == nil || strings.Contains(err.Error(), "halted") || !strings.Contains(err.Error(), "resets the limits") {
		t.Errorf("order after the loss: %v, want the limit named, and what resume does", err)
	}
}

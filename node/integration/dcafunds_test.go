package integration_test

import (
	"fmt"
	"net/http"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
)

// The safety orders are at 1.96 and 1.92, and the added one is at 1.88. Its share of the budget is the whole amount at 499.5.
func TestThePreviewOfAddedFundsEqualsTheJournal(t *testing.T) {
	for _, tt := range []struct {
		name, amount string
		price        float64
	}{
		{"a small amount", "100", 1.91},
		{"nearly the order's share", "470", 1.91},
		{"more than its share", "2000", 1.91},
		{"the price is below the order", "100", 1.85},
	} {
		t.Run(tt.name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) { checkAddedFunds(t, tt.amount, tt.price) })
		})
	}
}

// checkAddedFunds lets the price fall, adds an amount as the web UI does, and compares the preview with the journal.
func checkAddedFunds(t *testing.T, amount string, price float64) {
	m := newFallingMarket(t)
	m.trade(t, 1, "2")
	n := startNode(t, func(c *node.Config) { c.Exchange = m.url })
	trading := `{"strategy":"dca","budget":"777","stop_loss":"15%","params":{"safety_orders":"2","deviation":"2%","step_scale":"1"}}`
	if _, err := n.Start(t.Context(), api.StartRequest{Symbols: []string{"XRPUSDT"}, Trading: []byte(trading)}); err != nil {
		t.Fatal(err)
	}
	waitForStream(t, n)
	m.stay(t, 2)
	query := api.PositionPreviewQuery{Symbol: "XRPUSDT", Book: "dca", Add: amount}
	if _, err := n.PreviewPosition(t.Context(), query); statusOf(t, err) != http.StatusBadRequest {
		t.Errorf("with open safety orders: %v, want a refusal", err)
	}
	m.stay(t, price)
	for _, invalid := range []string{"0", "-5", "much", "1e999", "0.0001"} {
		wrong := api.PositionPreviewQuery{Symbol: "XRPUSDT", Book: "dca", Add: invalid}
		if _, err := n.PreviewPosition(t.Context(), wrong); statusOf(t, err) != http.StatusBadRequest {
			t.Errorf("an amount of %s: %v, want a refusal", invalid, err)
		}
	}
	preview, err := n.PreviewPosition(t.Context(), query)
	if err != nil {
		t.Fatal(err)
	}
	added := preview.Added
	if want := decimal.RequireFromString(amount).Add(decimal.New(777, 0)); !added.Budget.Equal(want) || added.AtOnce != (price < 1.88) {
		t.Errorf("the preview is %+v, want a budget of %s", added, want)
	}
	change := fmt.Appendf(nil, `{"budget":"%s","params":{"safety_orders":"%d"}}`, added.Budget, added.Order.Number)
	n.mustChange(t, "XRPUSDT", api.Change{Book: "dca", Trading: change})
	m.stay(t, price)
	m.stay(t, min(price, 1.879))

	fills := m.entries(sim.JournalFill, exchange.Buy)
	if len(fills) != 4 {
		t.Fatalf("the journal has %d purchases, want 4", len(fills))
	}
	var cost, coins, stop, target decimal.Decimal
	for _, f := range fills {
		cost, coins = cost.Add(f.Price.Mul(f.Quantity)), coins.Add(f.Quantity)
	}
	for _, o := range m.entries(sim.JournalOrder, exchange.Sell) {
		if o.StopPrice.Sign() > 0 {
			stop = o.StopPrice
		} else {
			target = o.Price
		}
	}
	row, last := added.Order, fills[3]
	got := fmt.Sprint(row.Price, row.Amount, row.Average.Round(6), row.Stop, row.Target)
	if want := fmt.Sprint(last.Price, last.Price.Mul(last.Quantity), cost.DivRound(coins, 6), stop, target); got != want {
		t.Errorf("the preview has %s, and the journal %s", got, want)
	}
}

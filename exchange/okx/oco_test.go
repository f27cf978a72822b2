package okx_test

import (
	"slices"
	"testing"

	"hedgehog/exchange"
)

func refOf(u exchange.OrderUpdate) exchange.OrderRef {
	return exchange.OrderRef{Symbol: u.Symbol, ID: u.ID, ClientID: u.ClientID, Type: u.Type}
}

// placeTwoOCOs places OCOs with consecutive ids, and returns the take-profit of the first, at 0.6, and both orders of the second.
func placeTwoOCOs(t *testing.T, m *market, formerIDs bool) (profit, otherProfit, otherStop exchange.OrderUpdate) {
	t.Helper()
	config := m.config
	config.FormerOCOIDs = formerIDs
	c := newClient(t, config)
	m.trade("0.5", "1000")
	profit, stop, err := c.PlaceOCO(t.Context(), oco(m.symbol.Name, "0.4", "0.6"))
	must(t, err)
	other := oco(m.symbol.Name, "0.4", "0.7")
	other.Above.ClientID, other.Below.ClientID = "other-1", "other-2"
	otherProfit, otherStop, err = c.PlaceOCO(t.Context(), other)
	want(t, otherStop.ID-stop.ID, err, "1")
	return profit, otherProfit, otherStop
}

func TestTakeProfitHadTheIDOfTheNextOCO(t *testing.T) {
	t.Parallel()
	m := serve(t)
	placeTwoOCOs(t, m, false)
	orders, err := newClient(t, m.config).AllOrders(t.Context(), m.symbol.Name, 0, 10)
	want(t, len(slices.CompactFunc(orders, func(a, b exchange.Order) bool { return a.ID == b.ID })), err, "4")
}

// Stored orders and positions have the ids of OCOs, also of those that release 0.9 has placed.
func TestOCOsKeepTheirIDsInAnotherClient(t *testing.T) {
	t.Parallel()
	for formerIDs, offset := range map[bool]string{true: "1", false: "2048"} {
		m := serve(t)
		profit, otherProfit, otherStop := placeTwoOCOs(t, m, formerIDs)
		want(t, profit.ID-profit.ListID, nil, offset)
		m.trade("0.6", "1000")
		m.trade("0.61", "1000")
		for _, listsFirst := range []bool{false, true} {
			ctx, c := t.Context(), newClient(t, m.config)
			if listsFirst {
				_, err := c.OpenOrders(ctx, m.symbol.Name)
				must(t, err)
			}
			o, err := c.Order(ctx, refOf(profit))
			want(t, o.Status, err, "FILLED")
			fills, err := c.Fills(ctx, o.Symbol, o.ID)
			want(t, len(fills) == 1 && fills[0].OrderID == profit.ID, err, "true")
			o, err = c.Order(ctx, refOf(otherStop))
			want(t, o.Status, err, "NEW")
		}
		c := newClient(t, m.config)
		cancelled, err := c.CancelOrder(t.Context(), refOf(otherProfit))
		want(t, cancelled.Status, err, "CANCELED")
		listed, err := c.AllOrders(t.Context(), m.symbol.Name, profit.ID, 10)
		must(t, err)
		for _, u := range []exchange.OrderUpdate{profit, otherProfit} {
			if !slices.ContainsFunc(listed, func(o exchange.Order) bool { return o.ID == u.ID && o.ClientID == u.ClientID }) {
				t.Errorf("former ids %t: order %d is not among %+v", formerIDs, u.ID, listed)
			}
		}
	}
}

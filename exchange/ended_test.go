package exchange_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

func TestEndedAmongLeavesOutWhatTheListsDoNotProve(t *testing.T) {
	one, two := decimal.New(1, 0), decimal.New(2, 0)
	order := func(clientID string, status exchange.Status, executed decimal.Decimal) []exchange.Order {
		return []exchange.Order{{ID: 7, ClientID: clientID, Status: status, ExecutedQuantity: executed}}
	}
	fills := []exchange.Fill{{OrderID: 7, Quantity: one}, {OrderID: 8, Quantity: one}, {OrderID: 7, Quantity: one}}
	for _, c := range []struct {
		name   string
		listed []exchange.Order
		fills  []exchange.Fill
		want   int
	}{
		{"filled", order("a", exchange.Filled, two), fills, 1},
		{"cancelled without a fill", order("a", exchange.Canceled, decimal.Zero), nil, 1},
		{"listed twice", append(order("a", exchange.Filled, two), order("a", exchange.Filled, two)...), fills, 1},
		{"too old for the orders", nil, fills, 0},
		{"too old for the fills", order("a", exchange.Filled, two), fills[1:], 0},
		{"the orders are behind", order("a", exchange.PartiallyFilled, two), fills, 0},
		{"the fills are behind", order("a", exchange.Filled, two), nil, 0},
		{"another order with the id", order("b", exchange.Filled, two), fills, 0},
	} {
		if got := exchange.EndedAmong(order("a", exchange.New, decimal.Zero), c.listed, c.fills); len(got) != c.want {
			t.Errorf("%s: %d orders, want %d", c.name, len(got), c.want)
		}
	}
}

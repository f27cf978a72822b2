package copies

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/market"
	"hedgehog/storage/sqlite"
)

// filledOrder returns an order of A that was placed id hours after firstDay, with its fill.
func filledOrder(id int64) *exchange.OrderUpdate {
	one := decimal.NewFromInt(1)
	return &exchange.OrderUpdate{
		Order: exchange.Order{
			Symbol: "A", ID: id, ClientID: "a", Side: exchange.Buy, Type: exchange.Limit, Status: exchange.Filled,
			Price: one, OriginalQuantity: one, ExecutedQuantity: one, QuoteQuantity: one, Time: firstDay + exchange.Micros(id)*exchange.Hour,
		},
		Fills: []exchange.Fill{{Symbol: "A", OrderID: id, TradeID: id, Side: exchange.Buy, Price: one, Quantity: one}},
	}
}

func openOrder(id int64) *exchange.OrderUpdate {
	u := filledOrder(id)
	u.Status, u.ExecutedQuantity, u.Fills = exchange.New, decimal.Zero, nil
	return u
}

func (n *rowsNode) putOrders(updates ...*exchange.OrderUpdate) {
	n.write(market.Batch{Orders: updates})
}

// wantFills checks the trade ids of all stored fills.
func (n *rowsNode) wantFills(want ...int64) {
	n.t.Helper()
	var got []int64
	for f, err := range n.db.Market.SelectFills(n.t.Context(), sqlite.Selection{}) {
		if err != nil {
			n.t.Fatal(err)
		}
		got = append(got, f.TradeID)
	}
	if !slices.Equal(got, want) {
		n.t.Errorf("%s has the fills %v, want %v", n.name, got, want)
	}
}

func TestNodeGetsOnlyTheOrdersThatItLacks(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, b *rowsNode) {
		var all, some []*exchange.OrderUpdate
		var ids []int64
		for id := int64(1); id <= 1002; id++ {
			u := filledOrder(id)
			switch all, ids = append(all, filledOrder(id)), append(ids, id); id {
			case 1, 500:
				u = openOrder(id)
			case 600:
				u.Fills = nil
			case 2, 700:
				continue
			}
			some = append(some, u)
		}
		a.putOrders(all...)
		b.putOrders(some...)
		a.RaiseOrdersListed("A", 900)
		b.round(t.Context())
		b.wantFills(ids...)
		if b.received > 4*24 || b.OrdersListed("A") != 900 {
			t.Errorf("%d orders received, listed until %d; want those of four days at most, and 900", b.received, b.OrdersListed("A"))
		}
		b.wantNoReads()

		// An old order that arrives after its day was compared, and ends with an update that has no time.
		late, ended := openOrder(2000), filledOrder(2000)
		late.Time, ended.Time = firstDay, 0
		for _, u := range []*exchange.OrderUpdate{late, ended} {
			a.putOrders(u)
			b.round(t.Context())
		}
		b.wantFills(append(ids, 2000)...)
	})
}

func TestCopiesCountNoQuantityTwice(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, b *rowsNode) {
		summed, rematched, afterReset := filledOrder(1), filledOrder(2), filledOrder(3)
		summed.Fills[0].TradeID, rematched.Fills[0].TradeID, afterReset.Fills[0].TradeID = -1, 20, 0
		afterReset.ClientID, afterReset.Time = "b", firstDay+exchange.Day
		a.putOrders(filledOrder(1), filledOrder(2), filledOrder(3))
		b.putOrders(summed, rematched, afterReset)
		for _, n := range []*rowsNode{b, a} {
			n.round(t.Context())
			n.wantFills(1, 20, 0)
		}
	})
}

func TestFillsThatNoNodeHasComeFromTheExchange(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, b *rowsNode) {
		a.putOrders(filledOrder(1), &exchange.OrderUpdate{Order: filledOrder(2).Order})
		b.config.Fills = func(context.Context, string, int64) ([]exchange.Fill, error) { return nil, exchange.ErrUnavailable }
		b.wantGap(Want{Kind: Orders}, "02:00:00 UTC are missing: no node has all fills")
		b.config.Fills = func(_ context.Context, _ string, id int64) ([]exchange.Fill, error) {
			return filledOrder(id).Fills, nil
		}
		b.wantGap(Want{Kind: Orders}, "")
		b.wantFills(1, 2)
	})
}

func TestOrdersThatCannotBeCopiedAreAGap(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, b *rowsNode) {
		a.putOrders(filledOrder(1))
		b.full = true
		b.wantGap(Want{Kind: Orders}, "the disk of node b is nearly full")
		b.wantFills()
		b.full, a.down = false, true
		b.wantGap(Want{Kind: Orders, To: firstDay + exchange.Day}, "node a does not answer")
		a.down = false
		a.round(t.Context())
		b.round(t.Context())
		a.down, b.down = true, true
		b.wantGap(Want{Kind: Orders}, "after 1999-12-31 23:59:00 UTC may be missing: node a does not answer")
		b.wantGap(Want{Kind: Orders, To: firstDay + exchange.Day}, "")
		a.wantGap(Want{Kind: Orders}, "") // b has not owned the symbol
	})
}

func TestInvalidOrdersOfOtherNodesAreRefused(t *testing.T) {
	valid, err := json.Marshal(rowsAnswer{Orders: []*exchange.OrderUpdate{filledOrder(7)}})
	if err != nil {
		t.Fatal(err)
	}
	for _, change := range [][2]string{
		{"", ""}, {`"A"`, `"B"`}, {`"FILLED"`, `"DONE"`}, {`"LIMIT"`, `""`}, {`"order_id":7`, `"order_id":8`}, {`"commission":"0"`, `"commission":"1e999"`},
		{`"orders":[`, `"orders":[null,`},
	} {
		var answer rowsAnswer
		if err := json.Unmarshal([]byte(strings.Replace(string(valid), change[0], change[1], 1)), &answer); err != nil {
			t.Fatal(err)
		}
		if err := market.ValidateOrders("A", answer.Orders); (err == nil) != (change[0] == "") {
			t.Errorf("with %s: error %v", change[1], err)
		}
	}
}

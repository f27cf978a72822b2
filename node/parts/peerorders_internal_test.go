package parts

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"hedgehog/data/collector"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/storagetest"
)

// filledOrder returns an order of A that was placed at the time id, with its fill.
func filledOrder(id int64) *exchange.OrderUpdate {
	one := decimal.NewFromInt(1)
	return &exchange.OrderUpdate{
		Order: exchange.Order{
			Symbol: "A", ID: id, ClientID: "a", Side: exchange.Buy, Type: exchange.Limit, Status: exchange.Filled,
			Price: one, OriginalQuantity: one, ExecutedQuantity: one, QuoteQuantity: one, Time: exchange.Micros(id),
		},
		Fills: []exchange.Fill{{Symbol: "A", OrderID: id, TradeID: id, Side: exchange.Buy, Price: one, Quantity: one}},
	}
}

func TestNodeGetsOnlyTheOrdersThatItLacks(t *testing.T) {
	var all, some []*exchange.OrderUpdate
	for id := int64(1); id <= sharedOrders+2; id++ {
		u := filledOrder(id)
		switch all = append(all, filledOrder(id)); id {
		case 1, 500: // the first is not among the latest
			u.Status, u.ExecutedQuantity, u.Fills = exchange.New, decimal.Zero, nil
		case 600:
			u.Fills = nil
		case 2, 700:
			continue
		}
		some = append(some, u)
	}
	asking, answering := newRunner(), newRunner()
	for r, orders := range map[*Runner][]*exchange.OrderUpdate{asking: some, answering: all} {
		r.db = storagetest.New(t)
		if err := (store{r.db}).Write(t.Context(), collector.Batch{Orders: orders}); err != nil {
			t.Fatal(err)
		}
	}
	answering.listed.raise("A", 900)
	q, err := asking.ordersRequest(t.Context(), "A")
	if err != nil {
		t.Fatal(err)
	}
	answer, err := answering.MissedOrders(t.Context(), q)
	var fills []int64
	for _, u := range answer.Orders {
		fills = append(fills, u.Fills[0].TradeID)
	}
	if err != nil || answer.ListedUntil != 900 || !slices.Equal(fills, []int64{700, 600, 500, 1}) {
		t.Errorf("the orders with the fills %v, listed until %d, %v", fills, answer.ListedUntil, err)
	}
	if _, err := answering.MissedOrders(t.Context(), OrdersRequest{}); err == nil {
		t.Error("a request without a symbol is answered")
	}
}

func TestInvalidOrdersOfOtherNodesAreRefused(t *testing.T) {
	valid, err := json.Marshal(OrdersAnswer{Orders: []*exchange.OrderUpdate{filledOrder(7)}})
	if err != nil {
		t.Fatal(err)
	}
	for _, change := range [][2]string{
		{"", ""}, {`"A"`, `"B"`}, {`"FILLED"`, `"DONE"`}, {`"LIMIT"`, `""`}, {`"order_id":7`, `"order_id":8`}, {`"commission":"0"`, `"commission":"1e999"`},
		{`"orders":[`, `"orders":[null,`}, {`"listed_until":0`, `"listed_until":9000000000000000`},
	} {
		var answer OrdersAnswer
		if err := json.Unmarshal([]byte(strings.Replace(string(valid), change[0], change[1], 1)), &answer); err != nil {
			t.Fatal(err)
		}
		if err := answer.validate("A", 10); (err == nil) != (change[0] == "") {
			t.Errorf("with %s: error %v", change[1], err)
		}
	}
}

package trader_test

import (
	"fmt"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// lostOrders returns the orders of texts such as "3 SELL 1/2": the position, the side, and the executed and the whole quantity.
// Their price is 100.
func lostOrders(t *testing.T, texts string) (orders []exchange.Order) {
	for text := range strings.SplitSeq(texts, ", ") {
		id := trader.OrderID{Prefix: trader.Prefix("cluster", 1, "SOLUSDT", "book"), Attempt: 1}
		var executed, whole float64
		if _, err := fmt.Sscanf(text, "%d %s %g/%g", &id.Number, &id.Side, &executed, &whole); err != nil {
			t.Fatal(err)
		}
		o := exchange.Order{ClientID: id.String(), Side: id.Side, Status: exchange.New}
		o.OriginalQuantity, o.ExecutedQuantity = decimal.NewFromFloat(whole), decimal.NewFromFloat(executed)
		o.QuoteQuantity = o.ExecutedQuantity.Shift(2)
		if executed == whole {
			o.Status = exchange.Filled
		} else {
			o.StopPrice = decimal.New(100, 0)
		}
		orders = append(orders, o)
	}
	return orders
}

func TestUnboughtSalesAreThoseThatNothingElseExplains(t *testing.T) {
	symbol := exchange.Symbol{Name: "SOLUSDT", Filters: exchange.Filters{StepSize: decimal.New(1, -3), MinNotional: decimal.New(5, 0)}}
	holding := strategy.BookState{NextNumber: 1, Totals: strategy.Totals{Positions: 1}}
	for name, c := range map[string]struct {
		orders string
		state  strategy.BookState
		renews bool
		want   string
	}{
		"a purchase with its sale":   {orders: "0 BUY 2/2, 0 SELL 0/2", want: "0 from 0"},
		"an OCO":                     {orders: "0 BUY 2/2, 0 SELL 0/2, 0 SELL 0/2", want: "0 from 0"},
		"dust":                       {orders: "0 BUY 2/2, 0 SELL 2.04/2.04", want: "0 from 0"},
		"the remainder":              {orders: "0 SELL 1/1", state: strategy.BookState{Remainder: decimal.New(1, 0)}, want: "0 from 0"},
		"a position of the log":      {orders: "0 SELL 1/1", state: holding, want: "0 from 0"},
		"an earlier recovery":        {orders: "0 SELL 1/1", state: strategy.BookState{Generation: 2}, want: "0 from 0"},
		"a renewal":                  {orders: "0 BUY 2/2, 1 SELL 1/2", renews: true, want: "0 from 0"},
		"a renewal from the log":     {orders: "1 SELL 1/2", state: holding, renews: true, want: "0 from 0"},
		"after a deal of the log":    {orders: "1 SELL 1/2", state: holding, want: "2 from 1"},
		"a portfolio":                {orders: "0 SELL 1/1", renews: true, want: "1 from 0"},
		"with a safety order":        {orders: "0 BUY 2/2, 0 SELL 2/2, 1 BUY 3/3, 1 BUY 0/6, 1 SELL 0/8", want: "5 from 1"},
		"levels of a grid, and more": {orders: "3 SELL 1/1, 2 SELL 0/1, 4 BUY 1/1, 4 SELL 0/1", want: "2 from 2"},
	} {
		u := trader.FindUnbought(lostOrders(t, c.orders), &c.state, c.renews, &symbol)
		if got := fmt.Sprint(u.Quantity, " from ", u.From); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

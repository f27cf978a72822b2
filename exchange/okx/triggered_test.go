package okx_test

import (
	"fmt"
	"testing"

	"hedgehog/exchange"
)

func TestRegularCheckQueriesNoSingleAlgoOrder(t *testing.T) {
	const triggered = 30
	m := serve(t)
	owner := newClient(t, m.config)
	m.trade("0.5", "1000")
	for i := range triggered {
		o := oco(m.symbol.Name, "0.4", "0.6")
		o.ClientID, o.Above.ClientID, o.Below.ClientID = fmt.Sprint(i, "-s0"), fmt.Sprint(i, "-s0"), fmt.Sprint(i, "-s2")
		_, _, err := owner.PlaceOCO(t.Context(), o)
		must(t, err)
	}
	m.trade("0.6", "1000") // their limit orders stay open
	var seen []string
	m.config.Transport = paths{&seen}
	checker := newClient(t, m.config)
	for _, requests := range []string{"[orders-algo-pending orders-pending orders-algo-history]", "[orders-algo-pending orders-pending]"} {
		seen = nil
		open, err := checker.OpenOrders(exchange.WithRegular(t.Context()), "")
		must(t, err)
		want(t, []any{len(open), open[0].ClientID, seen}, nil, fmt.Sprintf("[%d 0-s0 %s]", triggered, requests))
	}
}

func TestRegularCheckDoesNotLookForTheParentOfABotsOrder(t *testing.T) {
	x := &canned{answers: map[string]string{
		"trade/orders-pending": "[" + with(limitOrder, `"algoId":"4096","source":"13"`) + "]",
		"trade/order-algo":     `401 {"code":"50120","msg":"","data":[]}`,
	}}
	open, err := x.client(t).OpenOrders(exchange.WithRegular(t.Context()), "")
	want(t, len(open), err, "1")
}

package streamer_test

import (
	"context"
	"fmt"
	"math"
	"slices"
	"testing"

	"hedgehog/data/bus"
	"hedgehog/data/streamer"
	"hedgehog/exchange"
)

// slowAccount is an account whose order n was placed at second n. It records the sizes of lists, and single queries.
type slowAccount struct{ *account }

func timed(o exchange.Order) exchange.Order {
	o.Time = exchange.Micros(o.ID) * exchange.Second
	return o
}

func (a slowAccount) AllOrders(ctx context.Context, symbol string, fromID int64, limit int) ([]exchange.Order, error) {
	a.requests = append(a.requests, fmt.Sprint("list ", limit))
	orders, err := a.Client.AllOrders(ctx, symbol, fromID, limit)
	for i := range orders {
		orders[i] = timed(orders[i])
	}
	return orders, err
}

func (a slowAccount) Order(ctx context.Context, ref exchange.OrderRef) (exchange.Order, error) {
	a.requests = append(a.requests, fmt.Sprint("order ", ref.ID))
	o, err := a.Client.Order(ctx, ref)
	return timed(o), err
}

func TestCatchUpSinceReadsOnlyWhatTheStoreLacks(t *testing.T) {
	const orders, now = 400, exchange.Micros(500 * exchange.Second)
	a, l := slowAccount{newAccount(t, symbol)}, newMemoryStore()
	for id := int64(1); id <= orders; id++ {
		a.trade(2*id-1, "0.5") // so that the order rests
		u := a.buy(symbol, "0.4")
		a.trade(2*id, "0.3")
		switch id {
		case 5: // is stored as open
		case 6:
			u.Order = a.state(id).Order // without its fill
		case 7, 250, 390:
			continue
		default:
			u = a.state(id)
		}
		u.Order = timed(u.Order)
		l.put(u)
	}
	b := bus.New()
	seen := subscribe(t, b, bus.Orders(symbol))
	for _, step := range []struct {
		since               exchange.Micros
		requests, published []string
	}{
		{math.MaxInt64, []string{"list 100", "fills XRPETH 390", "order 5", "fills XRPETH 5", "fills XRPETH 6"},
			[]string{"order-390 FILLED, 1 fills", "order-5 FILLED, 1 fills", "order-6 FILLED, 1 fills"}},
		{350 * exchange.Second, []string{"list 100"}, nil},
		{240 * exchange.Second, []string{"list 100", "list 260", "fills XRPETH 250"}, []string{"order-250 FILLED, 1 fills"}},
		{0, []string{"list 100", "list 1000", "fills XRPETH 7"}, []string{"order-7 FILLED, 1 fills"}},
	} {
		a.requests = nil
		newest, err := streamer.NewOrders(a, l, b, nil, discardLog()).CatchUpSince(t.Context(), symbol, step.since, now)
		if err != nil || newest != orders*exchange.Second || !slices.Equal(a.requests, step.requests) {
			t.Errorf("since %d: newest %d, %v, requests %q; want %q", step.since, newest, err, a.requests, step.requests)
		}
		wantUpdates(t, queuedUpdates(t, seen), step.published...)
	}
}

func TestOpenOrderThatTheExchangeHasForgottenWasCancelled(t *testing.T) {
	a, l := newAccount(t, symbol), newMemoryStore()
	l.put(exchange.OrderUpdate{Order: exchange.Order{Symbol: symbol, ID: 9, ClientID: "a", Status: exchange.New, Time: exchange.Day}})
	for _, step := range []struct {
		minutes int
		want    exchange.Status
	}{{119, exchange.New}, {121, exchange.Canceled}} {
		_, err := streamer.NewOrders(a, l, bus.New(), nil, discardLog()).CatchUpSince(t.Context(), symbol, 0, exchange.Day+exchange.Minutes(step.minutes))
		if err != nil || l.orders[9].Status != step.want {
			t.Errorf("after %d minutes: %s, %v", step.minutes, l.orders[9].Status, err)
		}
	}
}

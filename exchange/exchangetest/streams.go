package exchangetest

import (
	"context"
	"errors"
	"testing"

	"hedgehog/exchange"
)

// errFromSink is returned by sinks that end their stream.
var errFromSink = errors.New("error from sink")

// recorder is a sink that sends its events to a channel. Calls of Connected are nil
// events.
type recorder[E any] struct {
	got  chan *E
	fail func(*E) error // returns the result of the sink's methods
}

func newRecorder[E any]() recorder[E] {
	return recorder[E]{got: make(chan *E), fail: func(*E) error { return nil }}
}

func (r recorder[E]) Connected(ctx context.Context) error { return r.record(ctx, nil) }

func (r recorder[E]) record(ctx context.Context, event *E) error {
	select {
	case r.got <- event:
		return r.fail(event)
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

type tradeRecorder struct{ recorder[exchange.TradeEvent] }

func newTradeRecorder() *tradeRecorder { return &tradeRecorder{newRecorder[exchange.TradeEvent]()} }

func (r *tradeRecorder) Trade(ctx context.Context, t *exchange.TradeEvent) error {
	return r.record(ctx, t)
}

type orderRecorder struct{ recorder[exchange.OrderUpdate] }

func newOrderRecorder() *orderRecorder { return &orderRecorder{newRecorder[exchange.OrderUpdate]()} }

func (r *orderRecorder) OrderUpdate(ctx context.Context, u *exchange.OrderUpdate) error {
	return r.record(ctx, u)
}

// startStream runs stream in a goroutine. The returned function cancels it with cause,
// waits for its end and returns its error.
func startStream(ctx context.Context, stream func(context.Context) error) (end func(cause error) error) {
	ctx, cancel := context.WithCancelCause(ctx)
	done := make(chan error, 1)
	go func() { done <- stream(ctx) }()
	return func(cause error) error {
		cancel(cause)
		return <-done
	}
}

// receive waits for the next event of a recorder.
func receive[T any](ctx context.Context, tb testing.TB, got <-chan T) T {
	tb.Helper()
	select {
	case v := <-got:
		return v
	case <-ctx.Done():
		tb.Fatalf("no event: %v", context.Cause(ctx))
		panic("unreachable")
	}
}

func returnsTradeSinkError(ctx context.Context, t *testing.T, f Fixture) {
	for _, c := range []struct {
		name string
		fail func(*exchange.TradeEvent) error
	}{
		{"Connected", func(t *exchange.TradeEvent) error { return errFromSink }},
		{"Trade", func(t *exchange.TradeEvent) error {
			if t == nil {
				return nil
			}
			return errFromSink
		}},
	} {
		sink := newTradeRecorder()
		sink.fail = c.fail
		done := make(chan error, 1)
		go func() { done <- f.Exchange.StreamTrades(ctx, f.Symbol.Name, sink) }()
		receive(ctx, t, sink.got)
		if c.name == "Trade" {
			f.Trade("0.5", "10")
			receive(ctx, t, sink.got)
		}
		wantError(t, c.name, receive(ctx, t, done), errFromSink)
	}
}

func endsTradesWithCause(ctx context.Context, t *testing.T, f Fixture) {
	cause := errors.New("assignment lost")
	sink := newTradeRecorder()
	end := startStream(ctx, func(ctx context.Context) error { return f.Exchange.StreamTrades(ctx, f.Symbol.Name, sink) })
	receive(ctx, t, sink.got)
	wantError(t, "stream", end(cause), cause)
}

// awaitConnected waits until all connections of an order stream are established.
func (f Fixture) awaitConnected(ctx context.Context, tb testing.TB, sink *orderRecorder) {
	tb.Helper()
	connections := 1
	if f.StopsStreamApart {
		connections = 2
	}
	for range connections {
		if u := receive(ctx, tb, sink.got); u != nil {
			tb.Fatalf("update of order %d before Connected", u.ID)
		}
	}
}

func streamsFill(ctx context.Context, t *testing.T, f Fixture) {
	f.Trade("0.5", "10")
	sink := newOrderRecorder()
	end := startStream(ctx, func(ctx context.Context) error { return f.Exchange.StreamOrders(ctx, sink) })
	defer end(nil)
	f.awaitConnected(ctx, t, sink)
	filled := f.place(ctx, t, "filled", exchange.Buy, "0.4", "25")
	expect := func(order exchange.Order, status exchange.Status) *exchange.OrderUpdate {
		t.Helper()
		u := receive(ctx, t, sink.got)
		if u == nil {
			t.Fatal("unexpected reconnect")
		}
		if u.ID != order.ID || u.ClientID != order.ClientID || u.Status != status || u.Symbol != f.Symbol.Name || u.Side != order.Side || u.Time <= 0 {
			t.Fatalf("update %+v, want order %d %q %s", u, order.ID, order.ClientID, status)
		}
		wantAmount(t, "price", u.Price, order.Price.String())
		wantAmount(t, "quantity", u.OriginalQuantity, order.OriginalQuantity.String())
		return u
	}
	if u := expect(filled, exchange.New); len(u.Fills) != 0 {
		t.Errorf("fills %+v of a new order", u.Fills)
	}
	f.Trade("0.39", "1000")
	u := expect(filled, exchange.Filled)
	wantAmount(t, "executed", u.ExecutedQuantity, "25")
	wantAmount(t, "quote quantity", u.QuoteQuantity, "10")
	if len(u.Fills) != 1 {
		t.Fatalf("%d fills, want 1", len(u.Fills))
	}
	queried, err := f.Exchange.Fills(ctx, f.Symbol.Name, filled.ID)
	if err != nil || len(queried) != 1 {
		t.Fatalf("fills %v, %v, want one", queried, err)
	}
	if got, want := u.Fills[0], queried[0]; got.TradeID != want.TradeID || got.CommissionAsset != want.CommissionAsset ||
		!got.Commission.Equal(want.Commission) || !got.Price.Equal(want.Price) || !got.Quantity.Equal(want.Quantity) || got.Maker != want.Maker {
		t.Errorf("fill from the stream %+v, from the query %+v", got, want)
	}
}

func returnsOrderSinkError(ctx context.Context, t *testing.T, f Fixture) {
	for _, c := range []struct {
		name string
		fail func(*exchange.OrderUpdate) error
	}{
		{"Connected", func(u *exchange.OrderUpdate) error { return errFromSink }},
		{"OrderUpdate", func(u *exchange.OrderUpdate) error {
			if u == nil {
				return nil
			}
			return errFromSink
		}},
	} {
		sink := newOrderRecorder()
		sink.fail = c.fail
		done := make(chan error, 1)
		go func() { done <- f.Exchange.StreamOrders(ctx, sink) }()
		if c.name == "OrderUpdate" {
			f.awaitConnected(ctx, t, sink)
			f.place(ctx, t, "reported", exchange.Buy, "0.4", "25")
		}
		receive(ctx, t, sink.got)
		wantError(t, c.name, receive(ctx, t, done), errFromSink)
	}
}

func endsOrdersWithCause(ctx context.Context, t *testing.T, f Fixture) {
	cause := errors.New("shutdown")
	sink := newOrderRecorder()
	end := startStream(ctx, func(ctx context.Context) error { return f.Exchange.StreamOrders(ctx, sink) })
	receive(ctx, t, sink.got)
	wantError(t, "stream", end(cause), cause)
}

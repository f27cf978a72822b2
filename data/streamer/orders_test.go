package streamer_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"hedgehog/data/bus"
	"hedgehog/data/streamer"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

// memoryStore is an OrderStore in memory.
type memoryStore struct {
	orders map[int64]exchange.Order
	filled map[int64]decimal.Decimal
}

func newMemoryStore() *memoryStore {
	return &memoryStore{orders: make(map[int64]exchange.Order), filled: make(map[int64]decimal.Decimal)}
}

func (l *memoryStore) put(u exchange.OrderUpdate) {
	l.orders[u.ID] = u.Order
	for _, f := range u.Fills {
		l.filled[u.ID] = l.filled[u.ID].Add(f.Quantity)
	}
}

func (l *memoryStore) OpenOrders(_ context.Context, symbol string) (open []exchange.Order, _ error) {
	for _, id := range slices.Sorted(maps.Keys(l.orders)) {
		if o := l.orders[id]; o.Symbol == symbol && !o.Status.Done() {
			open = append(open, o)
		}
	}
	return open, nil
}

func (l *memoryStore) LatestOrders(_ context.Context, symbol string, limit int) (latest []exchange.Order, _ error) {
	for _, id := range slices.Backward(slices.Sorted(maps.Keys(l.orders))) {
		if o := l.orders[id]; o.Symbol == symbol && len(latest) < limit {
			latest = append(latest, o)
		}
	}
	return latest, nil
}

func (l *memoryStore) StoreOrder(_ context.Context, u *exchange.OrderUpdate) error {
	l.put(*u)
	return nil
}

func (l *memoryStore) StoredOrder(_ context.Context, symbol string, id int64) (exchange.Order, decimal.Decimal, bool, error) {
	o, ok := l.orders[id]
	return o, l.filled[id], ok && o.Symbol == symbol, nil
}

// account is an exchange account that records the requests it receives.
type account struct {
	*sim.Client
	tb        testing.TB
	engine    *sim.Engine
	placed    int
	script    func(ctx context.Context, sink exchange.OrderSink) error
	requests  []string // of AllOrders, Fills and RecentFills
	ordersErr error    // returned by AllOrders if not nil
}

func newAccount(tb testing.TB, names ...string) *account {
	tb.Helper()
	engine := newEngine(tb, names...)
	return &account{Client: local(engine), tb: tb, engine: engine}
}

func (a *account) StreamOrders(ctx context.Context, sink exchange.OrderSink) error {
	if a.script == nil {
		return a.Client.StreamOrders(ctx, sink)
	}
	return a.script(ctx, sink)
}

func (a *account) AllOrders(ctx context.Context, symbol string, fromID int64, limit int) ([]exchange.Order, error) {
	a.requests = append(a.requests, fmt.Sprintf("orders %s %d", symbol, fromID))
	if a.ordersErr != nil {
		return nil, a.ordersErr
	}
	return a.Client.AllOrders(ctx, symbol, fromID, limit)
}

func (a *account) Fills(ctx context.Context, symbol string, orderID int64) ([]exchange.Fill, error) {
	a.requests = append(a.requests, fmt.Sprintf("fills %s %d", symbol, orderID))
	return a.Client.Fills(ctx, symbol, orderID)
}

func (a *account) RecentFills(ctx context.Context, symbol string, limit int) ([]exchange.Fill, error) {
	a.requests = append(a.requests, "recent fills "+symbol)
	return a.Client.RecentFills(ctx, symbol, limit)
}

// buy places an order at the price.
func (a *account) buy(symbol, price string) exchange.OrderUpdate {
	a.tb.Helper()
	a.placed++
	u, err := a.PlaceOrder(a.tb.Context(), exchange.OrderRequest{
		Type:   exchange.Limit,
		Symbol: symbol, ClientID: fmt.Sprintf("order-%d", a.placed), Side: exchange.Buy, Price: amount(price), Quantity: amount("10"),
	})
	if err != nil {
		a.tb.Fatal(err)
	}
	return u
}

// trade makes a trade, which fills the buy orders above its price.
func (a *account) trade(id int64, price string) {
	a.tb.Helper()
	t := trade(id)
	t.Price = exchange.MustParseUnits(price)
	if err := a.engine.Trade(t); err != nil {
		a.tb.Fatal(err)
	}
}

// state returns the current state of an order, with its fills.
func (a *account) state(id int64) exchange.OrderUpdate {
	a.tb.Helper()
	o, err := a.Order(a.tb.Context(), exchange.OrderRef{Symbol: symbol, ID: id})
	if err != nil {
		a.tb.Fatal(err)
	}
	fills, err := a.Client.Fills(a.tb.Context(), symbol, id)
	if err != nil {
		a.tb.Fatal(err)
	}
	return exchange.OrderUpdate{Order: o, Fills: fills}
}

// queuedUpdates returns the updates in the queue in the form "order-1 FILLED, 1 fills".
func queuedUpdates(tb testing.TB, s *bus.Subscription) []string {
	tb.Helper()
	var lines []string
	for _, u := range queued[*exchange.OrderUpdate](tb, s) {
		lines = append(lines, format(u))
	}
	return lines
}

func format(u *exchange.OrderUpdate) string {
	return fmt.Sprintf("%s %s, %d fills", u.ClientID, u.Status, len(u.Fills))
}

func wantUpdates(tb testing.TB, got []string, want ...string) {
	tb.Helper()
	if !slices.Equal(got, want) {
		tb.Errorf("published\n got %q\nwant %q", got, want)
	}
}

func TestCatchUpPublishesOrdersNewerThanStored(t *testing.T) {
	a := newAccount(t, symbol)
	a.buy(symbol, "0.5")                 // 1: stored, unchanged
	stillNew := a.buy(symbol, "0.0001")  // 2: stored, open, unchanged
	filled := a.buy(symbol, "0.4")       // 3: stored, filled since
	fillLost := a.buy(symbol, "0.3")     // 4: stored as filled, without its fill
	cancelled := a.buy(symbol, "0.0002") // 5: stored, cancelled since
	a.trade(1, "0.2")
	a.buy(symbol, "0.0003") // 6: not stored
	a.buy(symbol, "0.1")    // 7: not stored, filled
	a.trade(2, "0.05")
	if _, err := a.CancelOrder(t.Context(), exchange.OrderRef{Symbol: symbol, ID: cancelled.ID}); err != nil {
		t.Fatal(err)
	}
	l := newMemoryStore()
	l.put(a.state(1))
	l.put(stillNew)
	l.put(filled)
	l.put(exchange.OrderUpdate{Order: a.state(fillLost.ID).Order})
	l.put(cancelled)

	b := bus.New()
	seen := subscribe(t, b, bus.Orders(symbol))
	orders := streamer.NewOrders(a, l, b, nil, discardLog())
	if err := orders.CatchUp(t.Context(), symbol); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, u := range queued[*exchange.OrderUpdate](t, seen) {
		got = append(got, format(u))
		l.put(*u)
	}
	wantUpdates(t, got, "order-3 FILLED, 1 fills", "order-4 FILLED, 1 fills", "order-5 CANCELED, 0 fills",
		"order-6 NEW, 0 fills", "order-7 FILLED, 1 fills")
	if want := []string{"orders XRPETH 0", "fills XRPETH 3", "fills XRPETH 4", "fills XRPETH 7"}; !slices.Equal(a.requests, want) {
		t.Errorf("requests %q, want %q", a.requests, want)
	}
	if err := orders.CatchUp(t.Context(), symbol); err != nil {
		t.Fatal(err)
	}
	wantUpdates(t, queuedUpdates(t, seen)) // all are stored now
}

// A node that takes over a symbol may have stored a later order of the previous owner
// before it catches up.
func TestCatchUpFindsOrdersOlderThanTheStoredOne(t *testing.T) {
	for _, open := range []bool{true, false} {
		t.Run(fmt.Sprintf("open %t", open), func(t *testing.T) {
			a := newAccount(t, symbol)
			a.buy(symbol, "0.0001")
			a.buy(symbol, "0.5")
			later := a.buy(symbol, "0.4")
			if !open {
				a.trade(1, "0.3")
				later = a.state(later.ID)
			}
			l := newMemoryStore()
			l.put(later)
			b := bus.New()
			seen := subscribe(t, b, bus.Orders(symbol))
			if err := streamer.NewOrders(a, l, b, nil, discardLog()).CatchUp(t.Context(), symbol); err != nil {
				t.Fatal(err)
			}
			second := "order-2 NEW, 0 fills"
			if !open {
				second = "order-2 FILLED, 1 fills"
			}
			wantUpdates(t, queuedUpdates(t, seen), "order-1 NEW, 0 fills", second)
		})
	}
}

// A request for each order would use up the exchange's rate limit.
func TestFillsOfManyOrdersAreReadInOneRequest(t *testing.T) {
	const all = 600
	a := newAccount(t, symbol)
	for i := range all {
		a.buy(symbol, "0.4")
		a.trade(int64(i+1), "0.3")
	}
	b := bus.New()
	seen := subscribe(t, b, bus.Orders(symbol))
	if err := streamer.NewOrders(a, newMemoryStore(), b, nil, discardLog()).CatchUp(t.Context(), symbol); err != nil {
		t.Fatal(err)
	}
	updates := queued[*exchange.OrderUpdate](t, seen)
	for _, u := range updates {
		if want := a.state(u.ID).Fills; !slices.Equal(u.Fills, want) {
			t.Errorf("order %d is published with the fills %+v, want %+v", u.ID, u.Fills, want)
		}
	}
	if len(updates) != all {
		t.Errorf("%d orders published, want %d", len(updates), all)
	}
	if want := []string{"orders XRPETH 0", "recent fills XRPETH"}; !slices.Equal(a.requests, want) {
		t.Errorf("requests %q, want %q", a.requests[:min(len(a.requests), 10)], want)
	}
}

func TestOlderFillsAreReadByOrder(t *testing.T) {
	a := newAccount(t, symbol)
	l := newMemoryStore()
	const all, lacking = 1001, 6 // one fill each, one more than fits in a page
	for id := int64(1); id <= all; id++ {
		a.buy(symbol, "0.4")
		a.trade(id, "0.3")
		l.put(a.state(id))
		if id <= lacking {
			delete(l.filled, id)
		}
	}
	l.orders[1] = exchange.Order{ID: 1, Symbol: symbol, Status: exchange.New} // open, so that all orders are read
	b := bus.New()
	seen := subscribe(t, b, bus.Orders(symbol))
	if err := streamer.NewOrders(a, l, b, nil, discardLog()).CatchUp(t.Context(), symbol); err != nil {
		t.Fatal(err)
	}
	updates := queued[*exchange.OrderUpdate](t, seen)
	for _, u := range updates {
		if len(u.Fills) != 1 || u.Fills[0].OrderID != u.ID {
			t.Errorf("order %d is published with the fills %+v", u.ID, u.Fills)
		}
	}
	if len(updates) != lacking {
		t.Errorf("%d orders published, want %d", len(updates), lacking)
	}
	want := []string{"orders XRPETH 0", "recent fills XRPETH", "orders XRPETH 1", "fills XRPETH 1"}
	if !slices.Equal(a.requests, want) {
		t.Errorf("requests %q, want %q", a.requests, want)
	}
}

func TestCatchUpReadsEveryPage(t *testing.T) {
	const all = 1200
	a := newAccount(t, symbol)
	var first exchange.OrderUpdate
	for i := range all {
		if u := a.buy(symbol, "0.0001"); i == 0 {
			first = u
		}
	}
	l := newMemoryStore()
	l.put(first)
	b := bus.New()
	seen := subscribe(t, b, bus.Orders(symbol))
	if err := streamer.NewOrders(a, l, b, nil, discardLog()).CatchUp(t.Context(), symbol); err != nil {
		t.Fatal(err)
	}
	updates := queued[*exchange.OrderUpdate](t, seen)
	if len(updates) != all-1 {
		t.Fatalf("%d orders published, want %d", len(updates), all-1)
	}
	for i, u := range slices.Concat(updates[1000:], updates[:1000]) { // the newest page is first
		if want := first.ID + 1 + int64(i); u.ID != want {
			t.Fatalf("got order %d, want %d", u.ID, want)
		}
	}
	if want := []string{"orders XRPETH 0", "orders XRPETH 1"}; !slices.Equal(a.requests, want) {
		t.Errorf("requests %q, want %q", a.requests, want)
	}
}

func TestCatchUpReadsNewestPageIfNothingIsStored(t *testing.T) {
	a := newAccount(t, symbol)
	for range 1001 {
		a.buy(symbol, "0.0001")
	}
	b := bus.New()
	seen := subscribe(t, b, bus.Orders(symbol))
	if err := streamer.NewOrders(a, newMemoryStore(), b, nil, discardLog()).CatchUp(t.Context(), symbol); err != nil {
		t.Fatal(err)
	}
	if got := queuedUpdates(t, seen); len(got) != 1000 || got[0] != "order-2 NEW, 0 fills" || got[999] != "order-1001 NEW, 0 fills" {
		t.Errorf("%d orders published, want 1000 from order-2 to order-1001", len(got))
	}
	if want := []string{"orders XRPETH 0"}; !slices.Equal(a.requests, want) {
		t.Errorf("requests %q, want %q", a.requests, want)
	}
}

func TestConnectedIsCalledForEveryConnection(t *testing.T) {
	a := newAccount(t, symbol)
	calls := 0
	a.script = func(ctx context.Context, sink exchange.OrderSink) error {
		return errors.Join(sink.Connected(ctx), sink.Connected(ctx))
	}
	connected := func() { calls++ }
	if err := streamer.NewOrders(a, newMemoryStore(), bus.New(), connected, discardLog()).Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	if calls != 2 {
		t.Errorf("called %d times for 2 connections", calls)
	}
}

func TestUpdatesArePublishedOnTopicOfTheirSymbol(t *testing.T) {
	a := newAccount(t, symbol, "LTCETH")
	b := bus.New()
	xrp, ltc := subscribe(t, b, bus.Orders(symbol)), subscribe(t, b, bus.Orders("LTCETH"))
	connected := make(chan struct{})
	stopped := errors.New("stopped")
	ctx, stop := context.WithCancelCause(t.Context())
	ended := make(chan error, 1)
	go func() {
		ended <- streamer.NewOrders(a, newMemoryStore(), b, func() { close(connected) }, discardLog()).Run(ctx)
	}()
	<-connected
	a.buy(symbol, "0.1")
	a.buy("LTCETH", "0.2")
	a.trade(1, "0.05") // a trade of XRPETH
	expect := func(s *bus.Subscription, want string) {
		t.Helper()
		m, err := s.Next(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if got := format(m.Event.(*exchange.OrderUpdate)); got != want {
			t.Errorf("got %q on %s, want %q", got, m.Topic, want)
		}
	}
	expect(xrp, "order-1 NEW, 0 fills")
	expect(xrp, "order-1 FILLED, 1 fills")
	expect(ltc, "order-2 NEW, 0 fills")
	stop(stopped)
	if err := <-ended; !errors.Is(err, stopped) {
		t.Errorf("run: %v, want the cause", err)
	}
	wantUpdates(t, append(queuedUpdates(t, xrp), queuedUpdates(t, ltc)...))
}

func TestCatchUpFailsWithTheRequest(t *testing.T) {
	a := newAccount(t, symbol)
	a.ordersErr = exchange.ErrUnavailable
	err := streamer.NewOrders(a, newMemoryStore(), bus.New(), nil, discardLog()).CatchUp(t.Context(), symbol)
	if !errors.Is(err, exchange.ErrUnavailable) || !strings.Contains(err.Error(), "orders of XRPETH from id 0") {
		t.Errorf("catch up: %v, want the request and the reason", err)
	}
}

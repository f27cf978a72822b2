package binance_test

import (
	"context"
	"errors"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
)

// TestReplacedConnectionsLeaveNoGap streams trades and orders while connections are
// replaced, because of their age or because the exchange announces their end.
func TestReplacedConnectionsLeaveNoGap(t *testing.T) {
	for _, c := range []struct {
		name string
		with func(*setup)
	}{
		{"the client replaces connections", func(with *setup) { with.client.MaxConnectionAge = time.Minute }},
		{"the exchange announces the end of connections", func(with *setup) { with.server.MaxConnectionAge = time.Minute }},
	} {
		t.Run(c.name, func(t *testing.T) {
			withSimulated(t, c.with, func(ctx context.Context, t *testing.T, s *simulated) {
				ctx, cancel := context.WithCancelCause(ctx)
				over := errors.New("over")
				trades, updates := &transcript{}, &updates{}
				var running sync.WaitGroup
				for _, stream := range []func() error{
					func() error { return s.client.StreamTrades(ctx, symbol, trades) },
					func() error { return s.client.StreamOrders(ctx, updates) },
				} {
					running.Go(func() {
						if err := stream(); !errors.Is(err, over) {
							t.Errorf("stream ended with %v", err)
						}
					})
				}
				synctest.Wait()
				placed := 0
				for range 600 { // seconds
					time.Sleep(time.Second)
					s.trade(t, "0.5")
					if placed < 60 && s.last%10 == 0 {
						placed++
						o := limitOrder("o" + time.Duration(s.last).String())
						if _, err := s.client.PlaceOrder(ctx, o); err != nil {
							t.Fatal(err)
						}
						if _, err := s.client.CancelOrder(ctx, exchange.OrderRef{Symbol: symbol, ClientID: o.ClientID}); err != nil {
							t.Fatal(err)
						}
					}
				}
				synctest.Wait()
				connections := s.client.Stats().Connections
				cancel(over)
				running.Wait()
				if connections < 2*9 {
					t.Errorf("%d connections, want one per minute and stream", connections)
				}
				if got := trades.String(); strings.Count(got, "connected") != 1 || len(strings.Fields(got)) != 601 {
					t.Errorf("missing trades or a reconnect: %s", got)
				}
				if updates.connected != 1 || len(updates.seen) != placed {
					t.Errorf("connected %d times with updates of %d orders, want 1 and %d", updates.connected, len(updates.seen), placed)
				}
				for id, order := range updates.seen {
					if order.Status != exchange.Canceled {
						t.Errorf("order %d has status %s, want CANCELED", id, order.Status)
					}
				}
			})
		})
	}
}

func TestNoOrderUpdateIsMissedIfTheReplacedConnectionEndsEarly(t *testing.T) {
	var mu sync.Mutex
	var conns []net.Conn
	configure := func(with *setup) {
		dial := with.client.Dial
		with.client.MaxConnectionAge = time.Minute
		with.client.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := dial(ctx, network, address)
			mu.Lock()
			defer mu.Unlock()
			conns = append(conns, conn)
			return conn, err
		}
	}
	withSimulated(t, configure, func(ctx context.Context, t *testing.T, s *simulated) {
		ctx, cancel := context.WithCancel(ctx)
		updates := &updates{}
		var running sync.WaitGroup
		running.Go(func() { _ = s.client.StreamOrders(ctx, updates) })
		time.Sleep(30 * time.Second)
		s.inject(http.MethodGet, "/ws-api/v3", func(w http.ResponseWriter, r *http.Request, front http.Handler) {
			mu.Lock()
			for _, conn := range conns[:len(conns)-1] {
				_ = conn.Close()
			}
			mu.Unlock()
			s.placeElsewhere(t, "missed")
			front.ServeHTTP(w, r)
		})
		time.Sleep(45 * time.Second)
		cancel()
		running.Wait()
		if updates.connected != 2 || len(updates.seen) != 0 {
			t.Errorf("connected %d times with updates of %d orders, want 2 and 0: the sink must look for missed updates", updates.connected, len(updates.seen))
		}
	})
}

// updates is a sink that stores the latest state of each order.
type updates struct {
	connected int
	seen      map[int64]exchange.Order
}

func (u *updates) Connected(context.Context) error {
	u.connected++
	return nil
}

func (u *updates) OrderUpdate(_ context.Context, update *exchange.OrderUpdate) error {
	if u.seen == nil {
		u.seen = map[int64]exchange.Order{}
	}
	if old, ok := u.seen[update.ID]; !ok || update.Supersedes(&old) {
		u.seen[update.ID] = update.Order
	}
	return nil
}

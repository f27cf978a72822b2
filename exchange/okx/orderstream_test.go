package okx_test

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/okx"
)

// updates is a sink that sends the calls of a stream to a channel. Those of Connected are nil.
type updates chan *exchange.OrderUpdate

func (c updates) Connected(ctx context.Context) error { return c.OrderUpdate(ctx, nil) }

func (c updates) OrderUpdate(ctx context.Context, u *exchange.OrderUpdate) error {
	select {
	case c <- u:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func TestUpdatesOfOrdersDoNotWaitForTheChannelOfAlgoOrders(t *testing.T) {
	t.Parallel()
	m := serve(t)
	var available atomic.Bool
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/business") && !available.Load() {
			http.Error(w, "maintenance", http.StatusServiceUnavailable)
			return
		}
		m.server.Handler(http.NotFoundHandler()).ServeHTTP(w, r)
	}))
	defer web.Close()
	m.config.APIURL = okx.At(web.URL).APIURL
	c, got := newClient(t, m.config), make(updates)
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	var streaming sync.WaitGroup
	defer streaming.Wait()
	defer cancel()
	streaming.Go(func() {
		_ = c.StreamOrders(ctx, got) // it ends with ctx
		close(got)
	})
	next := func() *exchange.OrderUpdate {
		t.Helper()
		u, ok := <-got
		if !ok {
			t.Fatal("the stream has ended")
		}
		return u
	}
	want(t, next(), nil, "<nil>")

	m.trade("0.5", "1000")
	_, stop, err := c.PlaceOCO(ctx, oco(m.symbol.Name, "0.4", "0.6"))
	must(t, err)
	m.trade("0.4", "1000")
	other := next()
	want(t, []any{other.ClientID, other.Status}, nil, "[a-s0 EXPIRED]")
	for u := next(); u.Status != exchange.Filled; u = next() {
		want(t, u.ClientID, nil, stop.ClientID)
	}
	available.Store(true)
	want(t, next(), nil, "<nil>")
}

// After an outage, a trader that cannot read its orders acts ten seconds after its first price. Only the streams can then confirm
// that a stop is cancelled.
func TestOrderStreamsTryToConnectEveryFiveSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var dials atomic.Int32
		c := new(canned).client(t, func(c *exchange.Config) {
			c.Jitter = 0
			c.Dial = func(context.Context, string, string) (net.Conn, error) {
				dials.Add(1)
				return nil, errors.New("network is unreachable")
			}
		})
		var streaming sync.WaitGroup
		t.Cleanup(streaming.Wait)
		streaming.Go(func() { _ = c.StreamOrders(t.Context(), make(updates)) }) // it ends with the test
		time.Sleep(time.Minute)
		dials.Store(0)
		time.Sleep(time.Minute)
		if got := dials.Load(); got != 24 {
			t.Errorf("%d attempts in a minute, want 12 for each of the two channels", got)
		}
	})
}

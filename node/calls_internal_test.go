package node

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster/networktest"
	"hedgehog/node/member"
)

// loopbackPort connects a node to itself, and counts the connections.
type loopbackPort struct {
	member.Port
	network  networktest.Network
	listener net.Listener
	dials    atomic.Int64
}

func (p *loopbackPort) Listener(string) net.Listener { return p.listener }

func (p *loopbackPort) Dial(ctx context.Context, _, address, _ string) (net.Conn, error) {
	p.dials.Add(1)
	return p.network.Dial(ctx, "tcp", address)
}

func TestLateAnswersCauseNoHandshakes(t *testing.T) {
	const calls = 20 // one in each second, with a timeout of one second
	for name, c := range map[string]struct {
		delay          time.Duration
		expires        string
		dials, waiting int64
	}{
		"slow query":       {delay: 1500 * time.Millisecond, dials: 2, waiting: 1},
		"unanswered query": {delay: time.Hour, dials: calls, waiting: 5},
		"slow change":      {delay: 1500 * time.Millisecond, expires: "1 1", dials: calls},
	} {
		synctest.Test(t, func(t *testing.T) {
			port := new(loopbackPort)
			port.listener, _ = port.network.Listen(t.Context(), "127.0.0.1:1")
			transport := openCalls(port, func(string) (string, error) { return "127.0.0.1:1", nil })
			var waiting atomic.Int64
			served := make(chan struct{})
			go func() {
				defer close(served)
				_ = transport.Serve(t.Context(), http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					waiting.Add(1)
					defer waiting.Add(-1)
					select {
					case <-time.After(c.delay):
						_, _ = io.WriteString(w, "{}")
					case <-r.Context().Done():
					}
				}))
			}()
			t.Cleanup(func() { <-served })
			for range calls {
				began := time.Now()
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				r, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://n1/report", nil)
				r.Header.Set("Hedgehog-Expires", c.expires)
				if _, err := transport.RoundTrip(r); !errors.Is(err, context.DeadlineExceeded) || time.Since(began) != time.Second {
					t.Errorf("%s: %v after %s", name, err, time.Since(began))
				}
				cancel()
			}
			synctest.Wait()
			if port.dials.Load() != c.dials || waiting.Load() != c.waiting {
				t.Errorf("%s: %d connections and %d open calls, want %d and %d", name, port.dials.Load(), waiting.Load(), c.dials, c.waiting)
			}
		})
	}
}

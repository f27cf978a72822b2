package integration_test

import (
	"context"
	"net/http"
	"net/http/httptrace"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/node"
	"hedgehog/node/api"
)

// delayedInfo is a transport that delays requests for the exchange info until release is closed.
type delayedInfo struct {
	http.RoundTripper
	release chan struct{}
}

func (h delayedInfo) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.HasSuffix(r.URL.Path, "/exchangeInfo") {
		select {
		case <-h.release:
		case <-r.Context().Done():
			return nil, r.Context().Err()
		}
	}
	return h.RoundTripper.RoundTrip(r)
}

func TestEarlyRequestsWaitForTheExchangeInfo(t *testing.T) {
	parallelIfThreads(t)
	for name, call := range map[string]func(context.Context, *testNode) error{
		"settings": func(ctx context.Context, n *testNode) error {
			_, err := n.Symbol(ctx, "XRPUSDT")
			return err
		},
		"assignment": func(ctx context.Context, n *testNode) error {
			_, err := n.Assign(ctx, api.AssignRequest{Symbols: []string{"XRP*"}, DryRun: true})
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				m := newExchange(t)
				delayed := delayedInfo{httpClient(t).Transport, make(chan struct{})}
				env := environment(t)
				env.Exchange = func(c *exchange.Config) { c.Dial, c.Transport = networkOf(t).Dial, delayed }
				n := openNode(t, "", env, func(c *node.Config) { c.Exchange = m.url })
				// The request does not wait as long as an election can take.
				waitFor(t, "a leader", func() (api.ClusterStatus, bool) {
					s, err := n.Cluster(t.Context())
					return s, err == nil && s.Leader != ""
				})
				ctx := httptrace.WithClientTrace(t.Context(), &httptrace.ClientTrace{
					WroteRequest: func(httptrace.WroteRequestInfo) {
						time.AfterFunc(time.Millisecond, func() { close(delayed.release) }) // by then, the request waits
					},
				})
				if err := call(ctx, n); err != nil {
					t.Errorf("request before the exchange info has been read: %v", err)
				}
			})
		})
	}
}

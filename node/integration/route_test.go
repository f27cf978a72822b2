package integration_test

import (
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim/line"
)

// routeMode is what happens to a node's traffic with the exchange.
type routeMode string

const (
	routeOpen        routeMode = ""
	routeRefused     routeMode = "refused"           // connections are closed and refused
	routeSilent      routeMode = "silent"            // all data is lost
	routeBanned      routeMode = "banned"            // requests get status 418, with a ban of banSeconds
	routeRejected    routeMode = "rejected"          // signed requests get status 401
	routeNoStreams   routeMode = "no streams"        // websockets are closed and refused
	routeNoStopLists routeMode = "no lists of stops" // requests for the open stops of futures get status 500
	routeNoCandles   routeMode = "no candles"        // requests for candles get status 500
	routeNoBalance   routeMode = "no balance"        // requests for the balance of futures get no answer
	routeSlowAccount routeMode = "slow account"      // answers with all positions of futures take two seconds more
	routeLosesOrders routeMode = "loses orders"      // market orders for futures get status 503, and never arrive
	routeCoolingOff  routeMode = "cooling-off"       // entries of futures are refused for the account's cooling-off period
)

const banSeconds = "120"

// exchangeRoute is one node's way to the exchange.
type exchangeRoute struct {
	*http.Transport
	network network
	banned  atomic.Int64 // requests that have got status 418
	lists   atomic.Int64 // requests for open orders
	// leverages counts the requests that set a leverage.
	leverages atomic.Int64
	// limited counts the requests that the exchange has refused for a rate limit.
	limited atomic.Int64

	mu    sync.Mutex
	mode  routeMode
	conns map[net.Conn]bool // whether it is a websocket
}

func newExchangeRoute(n network) *exchangeRoute {
	r := &exchangeRoute{network: n, conns: make(map[net.Conn]bool)}
	r.Transport = &http.Transport{DialContext: r.dialer(false)}
	return r
}

// distantNetwork is a network whose connections pass a line.
type distantNetwork struct {
	network
	line *line.Line
}

// networkAt returns the test's network, with a round trip unless that is 0.
func networkAt(t *testing.T, roundTrip time.Duration) network {
	if roundTrip == 0 {
		return networkOf(t)
	}
	n := distantNetwork{networkOf(t), line.New(line.Config{RoundTrip: roundTrip})}
	t.Cleanup(n.line.Close)
	return n
}

func (n distantNetwork) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return n.line.Dial(n.network.Dial)(ctx, network, address)
}

// use has a client take the route, and send a name with each request.
func (r *exchangeRoute) use(name string) func(*exchange.Config) {
	return func(c *exchange.Config) { c.Transport, c.Dial, c.UserAgent = r, r.dialer(true), name }
}

func (r *exchangeRoute) set(mode routeMode) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for conn, websocket := range r.conns {
		if r.mode == routeSilent || mode == routeRefused || mode == routeNoStreams && websocket {
			_ = conn.Close()
			delete(r.conns, conn)
		}
	}
	r.mode = mode
}

func (r *exchangeRoute) is(mode routeMode) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.mode == mode
}

func (r *exchangeRoute) dialer(websocket bool) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if r.is(routeRefused) || websocket && r.is(routeNoStreams) {
			return nil, syscall.ECONNREFUSED
		}
		conn, err := r.network.Dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		r.conns[conn] = websocket
		return routedConn{conn, r}, nil
	}
}

func (r *exchangeRoute) RoundTrip(request *http.Request) (*http.Response, error) {
	refuse := func(status int, body string) (*http.Response, error) {
		return &http.Response{StatusCode: status, Header: http.Header{"Retry-After": {banSeconds}}, Body: io.NopCloser(strings.NewReader(body))}, nil
	}
	if strings.HasSuffix(request.URL.Path, "/openOrders") {
		r.lists.Add(1)
	}
	if request.Method == http.MethodPost && strings.HasSuffix(request.URL.Path, "leverage") {
		r.leverages.Add(1)
	}
	switch {
	case r.is(routeBanned):
		r.banned.Add(1)
		return refuse(http.StatusTeapot, `{"code":-1003,"msg":"IP banned"}`)
	case r.is(routeNoStopLists) && strings.HasSuffix(request.URL.Path, "/openAlgoOrders"),
		r.is(routeNoCandles) && strings.HasSuffix(request.URL.Path, "/klines"):
		return refuse(http.StatusInternalServerError, `{"code":-1000,"msg":"An unknown error occurred."}`)
	case r.is(routeNoBalance) && strings.HasSuffix(request.URL.Path, "/balance"):
		<-request.Context().Done()
		return nil, request.Context().Err()
	case r.is(routeLosesOrders) && request.Method == http.MethodPost && request.URL.Path == "/fapi/v1/order":
		return refuse(http.StatusServiceUnavailable, `{"code":-1007,"msg":"Send status unknown; execution status unknown."}`)
	case r.is(routeCoolingOff) && isEntry(request):
		return refuse(http.StatusBadRequest, `{"code":-4192,"msg":"Trade forbidden due to Cooling-off Period."}`)
	case r.is(routeRejected) && request.URL.Query().Has("signature"):
		return refuse(http.StatusUnauthorized, `{"code":-2015,"msg":"Invalid API-key, IP, or permissions for action."}`)
	}
	response, err := r.Transport.RoundTrip(request)
	if err == nil && response.StatusCode == http.StatusTooManyRequests {
		r.limited.Add(1)
	}
	if r.is(routeSlowAccount) && listsAllPositions(request) {
		time.Sleep(2 * time.Second)
	}
	return response, err
}

type routedConn struct {
	net.Conn
	route *exchangeRoute
}

func (c routedConn) Read(p []byte) (int, error) {
	for {
		if n, err := c.Conn.Read(p); err != nil || !c.route.is(routeSilent) {
			return n, err
		}
	}
}

func (c routedConn) Write(p []byte) (int, error) {
	if c.route.is(routeSilent) {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

// isEntry reports whether a request opens a position at Binance's futures.
func isEntry(request *http.Request) bool {
	return request.Method == http.MethodPost && request.URL.Path == "/fapi/v1/order" && !request.URL.Query().Has("reduceOnly")
}

func listsAllPositions(request *http.Request) bool {
	query := request.URL.Query()
	return strings.Contains(request.URL.Path, "/position") && !query.Has("symbol") && !query.Has("instId")
}

package binance_test

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
)

// network is an in-memory network. Unlike real connections, it lets the virtual time of
// synctest advance while goroutines wait for it.
type network struct {
	backlog chan net.Conn
	closed  chan struct{}
	once    sync.Once
}

func newNetwork() *network {
	return &network{backlog: make(chan net.Conn), closed: make(chan struct{})}
}

func (n *network) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	ours, theirs := net.Pipe()
	select {
	case n.backlog <- theirs:
		return ours, nil
	case <-n.closed:
		return nil, errors.New("connection refused")
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (n *network) Accept() (net.Conn, error) {
	select {
	case c := <-n.backlog:
		return c, nil
	case <-n.closed:
		return nil, net.ErrClosed
	}
}

func (n *network) Close() error {
	n.once.Do(func() { close(n.closed) })
	return nil
}

func (n *network) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 1} }

// serve serves handler on an in-memory network until stop is called. It returns a client
// configuration for that network, with the API key of the simulated exchange.
func serve(tb testing.TB, handler http.Handler) (cfg exchange.Config, stop func()) {
	tb.Helper()
	n := newNetwork()
	web := &http.Server{Handler: handler, ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)}
	done := make(chan error, 1)
	go func() { done <- web.Serve(n) }()
	cfg = binance.At("http://127.0.0.1:1")
	cfg.Dial = n.dial
	cfg.APIKey, cfg.Secret = binanceserver.DefaultAPIKey, binanceserver.DefaultAPISecret
	return cfg, func() {
		if err := web.Close(); err != nil {
			tb.Errorf("close the server: %v", err)
		}
		if err := <-done; !errors.Is(err, http.ErrServerClosed) {
			tb.Errorf("serve: %v", err)
		}
	}
}

func newClient(tb testing.TB, cfg exchange.Config) *binance.Client {
	tb.Helper()
	client, err := binance.New(cfg, slog.New(slog.DiscardHandler))
	if err != nil {
		tb.Fatalf("create client: %v", err)
	}
	return client
}

// symbol is the only symbol of the simulated exchange.
const symbol = "XRPUSDT"

func rules() exchange.Symbol {
	r := exchangetest.Symbol()
	r.Name = symbol
	return r
}

// simulated is a simulated exchange with a client. Its handler can inject faults.
type simulated struct {
	engine *sim.Engine
	front  *binanceserver.Server
	client *binance.Client
	clock  time.Duration // lead of the exchange's clock over the local one
	last   int64         // last trade id

	mu     sync.Mutex
	fault  fault // handles the next request with method and path
	method string
	path   string
	seen   map[string]int // number of requests by method and path
	dead   string         // path whose requests all fail
}

// setup is the configuration of a simulated exchange and its client.
type setup struct {
	client exchange.Config
	info   exchange.ExchangeInfo
	server binanceserver.Config
}

// withSimulated runs test with a simulated exchange in virtual time. configure can change
// the configuration; it may be nil.
func withSimulated(t *testing.T, configure func(*setup), test func(ctx context.Context, t *testing.T, s *simulated)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &simulated{seen: map[string]int{}}
		cfg, stop := serve(t, s)
		defer stop()
		with := setup{client: cfg, info: sim.InfoFor([]exchange.Symbol{rules()}), server: binanceserver.DefaultConfig()}
		if configure != nil {
			configure(&with)
		}
		engineConfig := sim.DefaultConfig(with.info)
		engineConfig.Balances = exchangetest.Balances()
		engineConfig.Now = func() time.Time {
			s.mu.Lock()
			defer s.mu.Unlock()
			return time.Now().Add(s.clock)
		}
		var err error
		if s.engine, err = sim.New(engineConfig); err != nil {
			t.Fatalf("open the engine: %v", err)
		}
		defer s.engine.Close()
		if s.front, err = binanceserver.New(with.server, s.engine, slog.New(slog.DiscardHandler)); err != nil {
			t.Fatalf("make the server: %v", err)
		}
		defer s.front.Close()
		s.client = newClient(t, with.client)
		defer s.client.Close()
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		test(ctx, t, s)
	})
}

func (s *simulated) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	s.seen[r.Method+" "+r.URL.Path]++
	fault, dead := s.fault, s.dead == r.URL.Path
	if fault != nil && (r.Method != s.method || r.URL.Path != s.path) {
		fault = nil
	}
	if fault != nil {
		s.fault = nil
	}
	s.mu.Unlock()
	switch {
	case fault != nil:
		fault(w, r, s.front.Handler())
		return
	case dead:
		dropConnection(w)
	}
	s.front.Handler().ServeHTTP(w, r)
}

// inject lets fault handle the next request with the given method and path.
func (s *simulated) inject(method, path string, fault fault) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.method, s.path, s.fault = method, path, fault
}

// setClock sets the lead of the exchange's clock over the local one.
func (s *simulated) setClock(ahead time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.clock = ahead
}

// requests returns the number of requests with the given method and path.
func (s *simulated) requests(method, path string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.seen[method+" "+path]
}

// trade makes a trade between other users.
func (s *simulated) trade(tb testing.TB, price string) {
	tb.Helper()
	s.last++
	err := s.engine.Trade(exchange.TradeEvent{
		Symbol: symbol, ID: s.last, Price: exchange.MustParseUnits(price),
		Quantity: 1000e8, TradeTime: exchange.MicrosOf(s.engine.Now()),
	})
	if err != nil {
		tb.Fatalf("trade: %v", err)
	}
}

// orders returns all orders that the exchange has ever accepted.
func (s *simulated) orders() []sim.Order {
	return s.engine.AllOrders(binanceserver.DefaultConfig().Keys[0].Account, symbol, sim.OrderQuery{})
}

func limitOrder(clientID string) exchange.OrderRequest {
	return exchange.OrderRequest{
		Type:   exchange.Limit,
		Symbol: symbol, ClientID: clientID, Side: exchange.Buy,
		Price: decimal.RequireFromString("0.4"), Quantity: decimal.RequireFromString("25"),
	}
}

// sellOrder returns an order that can use all of an order limit. It fills at 0.61.
func sellOrder(clientID string) exchange.OrderRequest {
	o := limitOrder(clientID)
	o.Side, o.Price = exchange.Sell, decimal.RequireFromString("0.6")
	return o
}

// failAll drops the connection of every request with the given path. An empty path ends
// that.
func (s *simulated) failAll(path string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dead = path
}

// ahead returns the client's estimate of the lead of the exchange's clock.
func (s *simulated) ahead() time.Duration {
	now := time.Now()
	return s.client.Clock().Exchange(now).Sub(now)
}

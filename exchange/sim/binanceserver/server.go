package binanceserver

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gorilla/websocket"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/fault"
	"hedgehog/exchange/sim/socket"
)

// Server serves one simulated exchange. It is safe for concurrent use.
type Server struct {
	*core
	api // spot's; the futures API has a Server of its own, with the same core
}

// core is what the APIs for spot and for futures share.
type core struct {
	cfg      Config
	engine   *sim.Engine
	log      *slog.Logger
	now      func() time.Time
	keys     map[string]Key       // by API key
	methods  map[string]*endpoint // by WebSocket API method
	upgrader websocket.Upgrader
	conns    *socket.Group
	faults   *fault.Injector
	futures  *futures
	// computing has an element while many klines are computed.
	computing chan struct{}
}

// api is how they differ in the handlers that they share.
type api struct {
	suffix      string // that the Engine's names of symbols have, and those in requests lack
	wholeMillis bool   // times have no finer unit
	limits      []exchange.RateLimit
	limiter     *limiter
	orderCounts func(account string) []count // returns the order limits with their usage

	pingInterval, pongWait time.Duration
	messagesPerSecond      int
	// open subscribes to a stream. As on the real exchange, one that does not exist is accepted and sends nothing.
	open        func(c *streamClient, name string) (cancel func())
	appendTrade func(c *conn, b []byte, t *exchange.TradeEvent) []byte
}

// New returns a Server for engine.
func New(cfg Config, engine *sim.Engine, log *slog.Logger) (*Server, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("simulated exchange: %w", err)
	}
	s := &Server{core: &core{
		cfg: cfg, engine: engine, log: log, now: cfg.Now, conns: socket.NewGroup(),
		keys: make(map[string]Key), methods: make(map[string]*endpoint), computing: make(chan struct{}, 1),
	}}
	s.api = api{
		limits: engine.Info().RateLimits, orderCounts: s.unfilledOrders, open: (*streamClient).open, appendTrade: (*conn).appendTrade,
		pingInterval: cfg.PingInterval, pongWait: cfg.PongWait, messagesPerSecond: cfg.MessagesPerSecond,
	}
	if s.now == nil {
		s.now = engine.Now
	}
	s.faults = fault.NewInjector(engine, s.now)
	var err error
	if s.limiter, err = newLimiter(s.limits, cfg.ConnectionsPer5Minutes); err != nil {
		return nil, fmt.Errorf("simulated exchange: %w", err)
	}
	for _, key := range cfg.Keys {
		s.keys[key.APIKey] = key
	}
	for i := range endpoints {
		if e := &endpoints[i]; e.method != "" {
			s.methods[e.method] = e
		}
	}
	if err := s.addFutures(); err != nil {
		return nil, fmt.Errorf("simulated exchange: %w", err)
	}
	return s, nil
}

// Weight returns the request weight that an IP address has used of the spot API in the current interval.
func (s *Server) Weight(address string) int { return s.limiter.usedWeight(address, s.now()) }

// Handler returns the HTTP handler, for callers that do not use Run. They must call Close to end
// the websocket connections, and RunFunding if positions are to pay funding.
func (s *Server) Handler() http.Handler {
	mux := http.NewServeMux()
	for i := range endpoints {
		if e := &endpoints[i]; e.rest != "" {
			mux.HandleFunc(e.rest, func(w http.ResponseWriter, r *http.Request) { s.serveREST(w, r, e) })
		}
	}
	mux.HandleFunc("GET /ws", s.serveRawStream)
	mux.HandleFunc("GET /ws/{streams...}", s.serveRawStream)
	mux.HandleFunc("GET /stream", s.serveCombinedStream)
	mux.HandleFunc("GET /ws-api/v3", s.serveAPI)
	s.futures.route(mux)
	mux.HandleFunc("/", s.serveUnknown)
	return s.firewall(mux)
}

// Run serves l until ctx ends. Then it waits up to two seconds for running requests, sends a
// serverShutdown event to all websocket clients, closes their connections, and returns nil. It
// returns an error if l fails. It always closes l.
func (s *Server) Run(ctx context.Context, l net.Listener) error {
	defer s.Close()
	var funding sync.WaitGroup
	defer funding.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	funding.Go(func() { s.RunFunding(ctx) })
	return socket.Serve(ctx, l, s.Handler(), s.log)
}

// Close closes all websocket connections with a close frame and waits until they have ended. After
// Close, new ones are refused.
func (s *Server) Close() {
	s.faults.Close()
	s.conns.Close()
	s.futures.close()
}

// conn is a websocket connection with the format that its client wants.
type conn struct {
	*socket.Conn
	unit     timeUnit
	combined atomic.Bool // wrap events with the name of their stream
}

// newConn returns a connection, which the caller must remove from s.conns, or an error if the Server is closed.
func (s *Server) newConn(unit timeUnit) (*conn, error) {
	c := &conn{unit: unit}
	c.Conn = s.conns.Add(socket.Config{
		MaxAge: s.cfg.MaxConnectionAge, Notice: s.cfg.ShutdownNotice, PingInterval: s.pingInterval, PongWait: s.pongWait,
		QueueLimit: s.cfg.QueueLimit, MaxFrame: s.cfg.MaxFrame,
		AppendTrade: func(b []byte, t *exchange.TradeEvent) []byte { return s.appendTrade(c, b, t) },
	})
	if c.Conn == nil {
		return nil, &wire.Error{Status: http.StatusServiceUnavailable, Code: codeShuttingDown, Message: "This service is no longer available."}
	}
	return c, nil
}

func (c *conn) appendTrade(b []byte, t *exchange.TradeEvent) []byte {
	return appendTrade(b, t, c.combined.Load(), c.unit)
}

// wrap adds the name of its stream to an event if the client wants it.
func (c *conn) wrap(stream string, event []byte) []byte {
	if !c.combined.Load() {
		return event
	}
	return fmt.Appendf(nil, `{"stream":"%s","data":%s}`, stream, event)
}

// handshake charges price to the client's limits and upgrades the request to a websocket.
// If that fails, it answers the request and returns nil.
func (s *Server) handshake(w http.ResponseWriter, r *http.Request, price cost) *websocket.Conn {
	client := socket.ClientOf(r)
	if err := s.limiter.charge(client, price, s.now()); err != nil {
		s.writeError(w, client, err)
		return nil
	}
	ws, err := s.upgrader.Upgrade(w, r, nil) // answers the request on error
	if err != nil {
		s.log.Debug("websocket handshake failed", "client", client, "error", err)
		return nil
	}
	return ws
}

package link

import (
	"context"
	"net"
	"net/http"
	"sync"
	"time"
)

// maxSilence is how long the connections of a pool may leave bytes unanswered before they count as lost.
const maxSilence = 5 * time.Second

// pool has the connections for REST requests. They can all vanish without a reset, as after a change of the machine's
// address, and that looks the same as a stall. So a silent pool is replaced but not closed: its responses may still arrive.
type pool struct {
	*http.Client

	mu      sync.Mutex
	waiting time.Time // since when nothing has arrived in response to sent bytes; zero: something has
}

func (l *Link) newPool() *pool {
	// Following a redirect would send the API key to another address.
	stay := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	p := &pool{Client: &http.Client{Transport: l.cfg.Transport, CheckRedirect: stay}}
	if p.Transport != nil {
		return p
	}
	p.Transport = &http.Transport{
		Proxy: http.ProxyFromEnvironment,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := l.dialNetwork(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return watchedConn{conn, p}, nil
		},
		TLSHandshakeTimeout: l.cfg.DialTimeout,
		ForceAttemptHTTP2:   true,
		// Pings reveal a lost connection before an order is sent on it.
		HTTP2:               &http.HTTP2Config{SendPingTimeout: 2 * time.Second, PingTimeout: l.cfg.OrderTimeout},
		MaxIdleConnsPerHost: 128, // with HTTP/1.1, each order of a grid needs one
		IdleConnTimeout:     90 * time.Second,
	}
	return p
}

// takePool returns the pool for a new request, which must call release at its end.
func (l *Link) takePool() (p *pool, release func()) {
	if p = l.pool.Load(); p.silent() {
		l.pool.CompareAndSwap(p, l.newPool())
		p.CloseIdleConnections()
		p = l.pool.Load()
	}
	return p, func() {
		if p != l.pool.Load() {
			p.CloseIdleConnections()
		}
	}
}

func (p *pool) silent() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.waiting.IsZero() && time.Since(p.waiting) >= maxSilence
}

// watchedConn reports the traffic of a connection to its pool.
type watchedConn struct {
	net.Conn
	pool *pool
}

func (c watchedConn) Write(b []byte) (int, error) {
	c.pool.mu.Lock()
	if c.pool.waiting.IsZero() {
		c.pool.waiting = time.Now()
	}
	c.pool.mu.Unlock()
	return c.Conn.Write(b)
}

func (c watchedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.pool.mu.Lock()
		c.pool.waiting = time.Time{}
		c.pool.mu.Unlock()
	}
	return n, err
}

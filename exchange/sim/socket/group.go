package socket

import "sync"

// Group has the websocket connections of a server. It is safe for concurrent use.
type Group struct {
	closing chan struct{} // closed when connections must end
	ended   sync.WaitGroup

	mu     sync.Mutex
	conns  map[*Conn]struct{} // guarded by mu
	closed bool               // guarded by mu
}

// NewGroup returns an empty Group. The caller must close it.
func NewGroup() *Group {
	return &Group{closing: make(chan struct{}), conns: make(map[*Conn]struct{})}
}

// Add returns a new connection, or nil if the Group is closed. The caller must remove it.
func (g *Group) Add(cfg Config) *Conn {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return nil
	}
	c := &Conn{cfg: cfg, out: newOutbox(cfg.QueueLimit), closing: g.closing, retired: make(chan struct{}, 1), ended: make(chan struct{})}
	g.conns[c] = struct{}{}
	g.ended.Add(1)
	return c
}

// Remove removes c. It must be called after the subscriptions of c have ended: it unblocks a
// replay that waits for c, which then checks whether there are other listeners.
func (g *Group) Remove(c *Conn) {
	close(c.ended)
	g.mu.Lock()
	delete(g.conns, c)
	g.mu.Unlock()
	g.ended.Done()
}

// Disconnect closes the present connections with a close frame.
func (g *Group) Disconnect(code int, reason string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for c := range g.conns {
		c.Disconnect(code, reason)
	}
}

// Retire announces the end of the present connections, and closes them after Config.Notice.
func (g *Group) Retire() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for c := range g.conns {
		select {
		case c.retired <- struct{}{}:
		default:
		}
	}
}

// Close announces the end of all connections, closes them with a close frame and waits until they are removed.
func (g *Group) Close() {
	g.mu.Lock()
	if !g.closed {
		g.closed = true
		close(g.closing)
		for c := range g.conns {
			c.shortenWriteTimeout()
		}
	}
	g.mu.Unlock()
	g.ended.Wait()
}

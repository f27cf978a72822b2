package link

import (
	"context"
	"maps"
	"slices"
	"sync"

	"hedgehog/exchange"
)

// tradeGroup is a group of trade streams that share a connection. Its goroutines run from
// newTradeGroup to close.
//
// While the connection is being replaced, both the old and the new one deliver trades.
// The old one has precedence: the trades of the new one are held back until the old one
// has ended.
type tradeGroup struct {
	link     *Link
	protocol TradeProtocol
	running  context.Context // its cause is the error that ended the streams
	stop     context.CancelCauseFunc
	ended    sync.WaitGroup

	mu    sync.Mutex
	feeds map[string]*tradeFeed      // by symbol
	conns map[*StreamConn]*TradeConn // one, or two while it is being replaced
}

// tradeFeed is the feed of one symbol's trades.
type tradeFeed struct {
	queue    *exchange.TradeQueue
	lastID   int64           // of the last trade; -1: none since Connected
	lastTime exchange.Micros // of the same trade; 0: none since Connected
}

func newTradeGroup(l *Link, p TradeProtocol) *tradeGroup {
	g := &tradeGroup{link: l, protocol: p, feeds: make(map[string]*tradeFeed), conns: make(map[*StreamConn]*TradeConn)}
	g.running, g.stop = context.WithCancelCause(context.Background())
	g.ended.Go(func() { g.stop(l.Stream(g.running, g, l.log.With("stream", "trades"))) })
	return g
}

// close closes the connection and waits until all goroutines have ended.
func (g *tradeGroup) close() {
	g.stop(nil)
	g.ended.Wait()
}

// join adds a feed of the symbol. It returns nil if the group is full, has ended or has
// the symbol already.
func (g *tradeGroup) join(symbol string) *tradeFeed {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.feeds) == g.protocol.MaxStreams || g.feeds[symbol] != nil || g.running.Err() != nil {
		return nil
	}
	f := &tradeFeed{queue: exchange.NewTradeQueue()}
	g.feeds[symbol] = f
	for _, c := range g.conns {
		if c.streams[symbol] { // it has not been unsubscribed yet
			f.connected()
		}
		c.update()
	}
	return f
}

// leave removes the feed of the symbol. It reports whether it was the last one.
func (g *tradeGroup) leave(symbol string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.feeds, symbol)
	for _, c := range g.conns {
		c.update()
	}
	return len(g.feeds) == 0
}

// Open implements Feed. The streams are subscribed by Read.
func (g *tradeGroup) Open(ctx context.Context) (*Conn, error) {
	return g.protocol.Dial(ctx)
}

// Connected implements Feed. Each sink's Connected is called when its stream is active.
func (g *tradeGroup) Connected(context.Context) error { return nil }

// Read implements Feed.
func (g *tradeGroup) Read(ctx context.Context, sc *StreamConn) error {
	c := g.addConn(sc)
	defer g.removeConn(c)
	ctx, cancel := context.WithCancel(ctx)
	var helpers sync.WaitGroup
	defer helpers.Wait()
	defer sc.conn.close() // interrupts a blocked write
	defer cancel()
	helpers.Go(func() { c.subscribe(ctx) })
	helpers.Go(func() { c.answerPings(ctx) })
	handle := g.protocol.NewHandler(c)
	for {
		frame, err := sc.conn.ReadMessage()
		if err != nil {
			return err
		}
		if err := handle(frame); err != nil {
			return err
		}
	}
}

// deliver passes a trade to the feed of its symbol.
func (g *tradeGroup) deliver(c *TradeConn, t *exchange.TradeEvent) {
	g.mu.Lock()
	defer g.mu.Unlock()
	c.activate(t.Symbol) // the first trade can arrive before the response
	switch f := g.feeds[t.Symbol]; {
	case f == nil, !c.streams[t.Symbol]: // sent before the stream was unsubscribed
	case c.holds(t.Symbol):
		c.held = append(c.held, t)
	default:
		f.deliver(t)
	}
}

// deliver queues a trade, unless the previous connection has delivered it. A trade with a
// lower id but a later time is new: the exchange has restarted its ids.
func (f *tradeFeed) deliver(t *exchange.TradeEvent) {
	if t.ID > f.lastID || t.TradeTime > f.lastTime {
		f.lastID, f.lastTime = t.ID, t.TradeTime
		f.queue.Trade(t)
	}
}

// connected queues a call of the sink's Connected.
func (f *tradeFeed) connected() {
	f.lastID, f.lastTime = -1, 0
	f.queue.Connected()
}

// waitIdle blocks until all sinks have processed the trades received so far, or ctx ends.
func (g *tradeGroup) waitIdle(ctx context.Context) {
	g.mu.Lock()
	feeds := slices.Collect(maps.Values(g.feeds))
	g.mu.Unlock()
	for _, f := range feeds {
		f.queue.WaitIdle(ctx)
	}
}

func (g *tradeGroup) addConn(sc *StreamConn) *TradeConn {
	g.mu.Lock()
	defer g.mu.Unlock()
	c := &TradeConn{
		StreamConn: sc, group: g, replaces: g.conns[sc.replaces],
		changed: make(chan struct{}, 1), pings: make(chan string, 1),
		streams: make(map[string]bool), pending: make(map[int64][]string),
	}
	sc.conn.onPing = c.queuePing
	g.conns[sc] = c
	c.update()
	return c
}

// removeConn removes a connection that has ended. The connection that replaces it then
// delivers the trades that it has held back.
func (g *tradeGroup) removeConn(c *TradeConn) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.conns, c.StreamConn)
	for _, next := range g.conns {
		if next.replaces != c {
			continue
		}
		next.replaces = nil
		for symbol, active := range next.streams {
			if f := g.feeds[symbol]; f != nil && active && !c.replaced {
				f.connected() // the last trades of c may be lost
			}
		}
		for _, t := range next.held {
			if f := g.feeds[t.Symbol]; f != nil {
				f.deliver(t)
			}
		}
		next.held = nil
	}
}

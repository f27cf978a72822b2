package link

import (
	"context"
	"slices"
	"time"

	"golang.org/x/time/rate"

	"hedgehog/exchange"
)

const (
	// joinPause is how long a request waits for further symbols, which often join together.
	joinPause = 7 * time.Millisecond
	// maxPongDelay is how long a pong waits for the sinks. Binance closes a connection
	// that has not answered a ping for a minute.
	maxPongDelay = 10 * time.Second
)

// TradeConn is a connection for trade streams. The mutex of its group guards the fields after pings.
type TradeConn struct {
	*StreamConn
	group   *tradeGroup
	changed chan struct{} // has a value when the group's feeds have changed
	pings   chan string   // has the payload of the latest ping

	streams  map[string]bool        // by symbol: whether the requested stream is active
	pending  map[int64][]string     // symbols of unanswered requests to subscribe, by id
	again    [][]string             // symbols of refused requests, in the groups in which they are requested again
	requests int64                  // number of requests
	replaces *TradeConn             // the previous connection while it is still being read
	replaced bool                   // the next connection has had all trades for Config.Overlap
	overlap  *time.Timer            // closes replaces
	held     []*exchange.TradeEvent // trades that replaces delivers as well
}

// update makes subscribe compare the streams with the group's feeds.
func (c *TradeConn) update() {
	select {
	case c.changed <- struct{}{}:
	default:
	}
}

// subscribe keeps the connection's streams equal to the group's feeds until ctx ends.
func (c *TradeConn) subscribe(ctx context.Context) {
	limit := rate.NewLimiter(rate.Every(c.group.protocol.RequestEvery), c.group.protocol.RequestsAtOnce)
	for {
		select {
		case <-c.changed:
		case <-ctx.Done():
			return
		}
		for c.outdated() {
			if exchange.Sleep(ctx, joinPause) != nil || limit.Wait(ctx) != nil {
				return
			}
			r := c.nextRequest()
			if r == nil {
				break // the feeds have changed while limit made it wait
			}
			if err := c.conn.Send(r); err != nil {
				c.conn.close() // ends read as well
				return
			}
		}
	}
}

// difference returns the symbols to subscribe and those to unsubscribe, sorted. The caller
// holds the group's mutex.
func (c *TradeConn) difference() (missing, surplus []string) {
	for symbol := range c.group.feeds {
		if _, ok := c.streams[symbol]; !ok {
			missing = append(missing, symbol)
		}
	}
	for symbol := range c.streams {
		if c.group.feeds[symbol] == nil {
			surplus = append(surplus, symbol)
		}
	}
	slices.Sort(missing)
	slices.Sort(surplus)
	return missing, surplus
}

// outdated reports whether a request is necessary. If all streams are active, it ends the
// previous connection.
func (c *TradeConn) outdated() bool {
	c.group.mu.Lock()
	defer c.group.mu.Unlock()
	missing, surplus := c.difference()
	if len(missing)+len(c.pending)+len(c.again) == 0 {
		c.endReplaced()
	}
	return len(missing)+len(surplus)+len(c.again) > 0
}

// nextRequest returns a request that reduces the difference, or nil. It unsubscribes first,
// because the number of streams is limited.
func (c *TradeConn) nextRequest() any {
	c.group.mu.Lock()
	defer c.group.mu.Unlock()
	missing, surplus := c.difference()
	c.requests++
	symbols, subscribe := surplus, len(surplus) == 0
	if subscribe {
		symbols = missing
	}
	for len(symbols) == 0 && len(c.again) > 0 {
		symbols = slices.DeleteFunc(c.again[0], func(symbol string) bool {
			active, requested := c.streams[symbol]
			return active || !requested
		})
		c.again = c.again[1:]
	}
	if len(symbols) == 0 {
		c.update() // all streams may be active now
		return nil
	}
	symbols = symbols[:min(len(symbols), c.group.protocol.SymbolsPerRequest)]
	for _, symbol := range symbols {
		if subscribe {
			c.streams[symbol] = false
		} else {
			delete(c.streams, symbol)
		}
	}
	if subscribe {
		c.pending[c.requests] = symbols
	}
	return c.group.protocol.Request(c.requests, subscribe, symbols)
}

// Answered reports the response to the request with the id: all its streams are active.
func (c *TradeConn) Answered(id int64) {
	c.group.mu.Lock()
	defer c.group.mu.Unlock()
	for _, symbol := range c.pending[id] {
		c.activate(symbol)
	}
	delete(c.pending, id)
	c.update() // all streams may be active now
}

// Refused reports that the request with the id has a symbol that the exchange does not know. It may have refused the others as
// well, so they are requested again in halves, until that symbol is alone. Its stream then counts as active, without trades.
func (c *TradeConn) Refused(id int64, reason error) {
	c.group.mu.Lock()
	defer c.group.mu.Unlock()
	switch symbols := c.pending[id]; len(symbols) {
	case 0: // another error has answered it
	case 1:
		c.group.link.log.Warn("the exchange has no trades of a symbol", "symbol", symbols[0], "error", reason)
		c.activate(symbols[0])
	default:
		c.again = slices.AppendSeq(c.again, slices.Chunk(symbols, (len(symbols)+1)/2))
	}
	delete(c.pending, id)
	c.update()
}

// Subscribed is Answered for an exchange that confirms each stream of a request by itself.
func (c *TradeConn) Subscribed(symbol string) {
	c.group.mu.Lock()
	defer c.group.mu.Unlock()
	c.activate(symbol)
	for id, symbols := range c.pending {
		if c.pending[id] = slices.DeleteFunc(symbols, func(s string) bool { return s == symbol }); len(c.pending[id]) == 0 {
			delete(c.pending, id)
		}
	}
	c.update()
}

// Trade passes a trade to the sink of its symbol.
func (c *TradeConn) Trade(t *exchange.TradeEvent) { c.group.deliver(c, t) }

// activate marks the symbol's stream as active. The caller holds the group's mutex.
func (c *TradeConn) activate(symbol string) {
	if active, requested := c.streams[symbol]; active || !requested {
		return
	}
	c.streams[symbol] = true
	if f := c.group.feeds[symbol]; f != nil && !c.holds(symbol) {
		f.connected()
	}
}

// holds reports whether the previous connection delivers the symbol's trades.
func (c *TradeConn) holds(symbol string) bool {
	return c.replaces != nil && c.replaces.streams[symbol]
}

// endReplaced closes the previous connection once it has had time to deliver what was
// sent before all streams of this one were active. The caller holds the group's mutex.
func (c *TradeConn) endReplaced() {
	old := c.replaces
	if old == nil || c.overlap != nil {
		return
	}
	c.overlap = time.AfterFunc(c.group.link.cfg.Overlap, func() {
		c.group.mu.Lock()
		old.replaced = true
		c.group.mu.Unlock()
		old.conn.close()
	})
}

// queuePing replaces the ping to answer next.
func (c *TradeConn) queuePing(payload string) error {
	select {
	case <-c.pings:
	default:
	}
	c.pings <- payload
	return nil
}

// answerPings answers each ping after the sinks have processed all earlier trades, which
// slows down a replay that is faster than they are.
func (c *TradeConn) answerPings(ctx context.Context) {
	for {
		select {
		case payload := <-c.pings:
			waiting, cancel := context.WithTimeout(ctx, maxPongDelay)
			c.group.waitIdle(waiting)
			cancel()
			if c.conn.pong(payload) != nil {
				return // read fails as well
			}
		case <-ctx.Done():
			return
		}
	}
}

package simulation_test

import (
	"context"
	"flag"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"hedgehog/exchange"
)

var distance = flag.Duration("distance", 0, "the round trip to the exchange, such as 350ms; 0: each seed draws one")

// nearby is the round trip between any two participants of the network.
const nearby = 2 * time.Millisecond

var distances = []time.Duration{nearby, 80 * time.Millisecond, 150 * time.Millisecond, 250 * time.Millisecond, 350 * time.Millisecond}

// exchangeLine is the way between the nodes and the exchange. It is no fault, and does not change once the nodes run.
type exchangeLine struct {
	roundTrip time.Duration
	shared    bool // all requests of a node share one connection, as with HTTP/2
	bandwidth int  // of each response, in bytes per second
}

// setLine chooses the line's round trip, unless -distance does. The rest is random, and depends on what.
func (w *world) setLine(roundTrip time.Duration, what string) {
	if *distance > 0 {
		roundTrip = max(*distance, nearby)
	}
	w.line = exchangeLine{roundTrip, w.randomInt("connections "+what, 2) == 0, []int{1e6, 100e6}[w.randomInt("bandwidth "+what, 2)]}
}

// onDrawnLine returns run with the line that the seed draws.
func onDrawnLine(run func(*world) error) func(*world) error {
	return func(w *world) error {
		roundTrip := distances[w.randomInt("distance", len(distances))]
		if *aimed && w.seed <= aimedFaults { // in their first round, the races are timed to milliseconds
			roundTrip = nearby
		}
		w.setLine(roundTrip, "of the seed")
		w.logf("the line to the exchange: %+v", w.line)
		return run(w)
	}
}

// least and most return the bounds of what the line adds to the network's latency, in one direction.
func (l exchangeLine) least() time.Duration { return (l.roundTrip - nearby) / 2 }
func (l exchangeLine) most() time.Duration  { return l.least() * 11 / 10 }

// lineDelay returns what the line adds to the latency of a message.
func (w *world) lineDelay(from, to, what string) time.Duration {
	if from != venueName && to != venueName {
		return 0
	}
	return w.randomDuration(what+" on the line", w.line.least(), w.line.most()+1)
}

// profile returns the nodes' profile in a run that does not choose one.
func (w *world) profile() string {
	if w.line.roundTrip > nearby {
		return "lan"
	}
	return "local"
}

// slowBody is the body of a response, which arrives at the line's bandwidth.
type slowBody struct {
	io.ReadCloser
	ctx       context.Context
	bandwidth int
}

func (b slowBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err := exchange.Sleep(b.ctx, time.Duration(n)*time.Second/time.Duration(b.bandwidth)); err != nil {
		return 0, err
	}
	return n, err
}

// These are the settings of a node's HTTP transport.
const (
	maxIdle     = 128
	idleTimeout = 90 * time.Second
	maxSilence  = 7 * time.Second // after which a broken connection gets no further requests
)

// connection is a connection for REST requests. The world's mu guards it.
type connection struct {
	busy  bool          // it carries a request, and is not shared
	heard time.Duration // when it was opened, or has last had an answer
	reset chan struct{} // not nil if the connection has vanished; closed when the reset arrives
}

// connecting is a request that waits for a connection.
type connecting struct {
	done chan struct{}
	conn *connection // nil if it has got none
}

// connect returns the connection for a request, and whether the caller must release it. Equal requests of one instant share
// one, because chance would decide which of their callers has to open a new one.
func (inc *incarnation) connect(ctx context.Context, what string) (_ *connection, owned bool, err error) {
	w, own := inc.machine.w, &connecting{done: make(chan struct{})}
	key := fmt.Sprint(w.now(), what)
	if first, repeated := inc.connecting.LoadOrStore(key, own); repeated {
		select {
		case <-first.(*connecting).done:
		case <-ctx.Done():
			return nil, false, ctx.Err()
		}
		if conn := first.(*connecting).conn; conn != nil {
			return conn, false, nil
		}
	}
	defer close(own.done)
	defer inc.connecting.Delete(key)
	time.Sleep(w.randomDuration(what, 1, 50*time.Microsecond)) // so that chance does not decide which request gets a connection
	own.conn, err = inc.takeConnection(ctx, what)
	return own.conn, true, err
}

// takeConnection returns an open connection to the exchange, or opens one, which takes two round trips.
func (inc *incarnation) takeConnection(ctx context.Context, what string) (*connection, error) {
	if c := inc.reuseConnection(); c != nil {
		return c, nil
	}
	for _, handshake := range []string{"TCP for ", "TLS for "} {
		if err := inc.shakeHands(ctx, handshake+what); err != nil {
			return nil, err
		}
	}
	w := inc.machine.w
	w.mu.Lock()
	defer w.mu.Unlock()
	c := &connection{busy: !w.line.shared, heard: w.now()}
	inc.connections = append(inc.connections, c)
	return c, nil
}

// reuseConnection returns the connection that was used last and is free, or nil.
func (inc *incarnation) reuseConnection() *connection {
	w := inc.machine.w
	w.mu.Lock()
	defer w.mu.Unlock()
	cut := w.links[link{inc.name, venueName}].cut || w.links[link{venueName, inc.name}].cut
	inc.connections = slices.DeleteFunc(inc.connections, func(c *connection) bool {
		silence := w.now() - c.heard
		return !c.busy && silence > idleTimeout || (cut || c.reset != nil) && silence > maxSilence
	})
	for _, c := range slices.Backward(inc.connections) {
		if !c.busy {
			c.busy = !w.line.shared
			return c
		}
	}
	return nil
}

// releaseConnection ends a request. Without an answer, a connection that is not shared is closed.
func (inc *incarnation) releaseConnection(c *connection, answered bool) {
	w := inc.machine.w
	w.mu.Lock()
	defer w.mu.Unlock()
	i, idle := slices.Index(inc.connections, c), 0
	if i < 0 || w.line.shared && !answered {
		return
	}
	inc.connections = slices.Delete(inc.connections, i, i+1)
	for _, other := range inc.connections {
		if !other.busy {
			idle++
		}
	}
	if answered && (w.line.shared || idle < maxIdle) {
		c.busy, c.heard = false, w.now()
		inc.connections = append(inc.connections, c)
	}
}

// shakeHands waits for one round trip to the exchange.
func (inc *incarnation) shakeHands(ctx context.Context, what string) error {
	w, done := inc.machine.w, make(chan struct{})
	w.deliver(inc.name, venueName, what, inc, func() { w.deliver(venueName, inc.name, what, nil, func() { close(done) }) })
	select {
	case <-done:
		return w.admitRequest(ctx, inc, what)
	case <-ctx.Done():
		return ctx.Err()
	case <-inc.ended:
		return errEnded
	}
}

// loses reports whether the connection has vanished. If so, it returns only at the reset, or when the node gives the request up.
func (w *world) loses(c *connection, r *http.Request) bool {
	w.mu.Lock()
	reset := c.reset
	w.mu.Unlock()
	if reset == nil {
		return false
	}
	select {
	case <-reset:
	case <-r.Context().Done():
	}
	return true
}

// vanish has all connections of the nodes to the exchange lose everything from now on. New ones work. Resets come only after d.
func (w *world) vanish(d time.Duration, nodes ...string) {
	w.logf("the connections of %v to the exchange vanish, and are reset after %v", nodes, d)
	for _, name := range nodes {
		inc, reset := w.incarnationOf(name), make(chan struct{})
		if inc == nil {
			continue
		}
		w.mu.Lock()
		for _, c := range inc.connections {
			if c.reset == nil {
				c.reset = reset
			}
		}
		streams := slices.Clone(inc.streams)
		w.mu.Unlock()
		w.after(d, func() {
			w.mu.Lock()
			defer w.mu.Unlock()
			inc.connections = slices.DeleteFunc(inc.connections, func(c *connection) bool { return c.reset == reset })
			close(reset)
		})
		for _, s := range streams {
			if s.to == venueName {
				s.vanish(d)
				s.other.vanish(d)
			}
		}
	}
}

func (f *faultInjector) vanishConnections() {
	f.w.vanish(f.randomDuration(500*time.Millisecond, 2*time.Second), f.pickVictim().name)
}

// lineFault is a stall, after which everything arrives, or a slow period.
type lineFault struct {
	at       requestKind // it begins with the next such request; "": at once
	lasts    time.Duration
	slow     time.Duration // the mean of the additional delay; 0 for a stall
	up, down bool
	alone    bool // it concerns only the node that has sent that request
}

// slowLine is a delay with which no order arrives in time.
const slowLine = 1100 * time.Millisecond

// exchangeRequests are the kinds of requests at which a lineFault can be aimed.
var exchangeRequests = []requestKind{orders, cancellations, clockReadings, queries}

func (l lineFault) String() string {
	text := "stalls"
	if l.slow > 0 {
		text = fmt.Sprint("is slower by ", l.slow)
	}
	return fmt.Sprintf("the line %s for %v, beginning with %q; up: %t, down: %t, for one node: %t", text, l.lasts, l.at, l.up, l.down, l.alone)
}

func (f *faultInjector) drawStall() lineFault {
	way := f.random.IntN(4)
	return lineFault{
		at:    []requestKind{orders, orders, cancellations, clockReadings, queries, ""}[f.random.IntN(6)],
		lasts: f.randomDuration(time.Second, 4*time.Second), up: way != 0, down: way != 1, alone: f.oneIn(3),
	}
}

func (f *faultInjector) drawSlowPeriod(longest time.Duration) lineFault {
	l := f.drawStall()
	if l.lasts, l.slow = f.randomDuration(10*time.Second, longest), f.randomDuration(slowLine/4, slowLine); f.oneIn(2) {
		l.at = clockReadings
	}
	return l
}

func (f *faultInjector) stallLine() { f.disturbLine(f.drawStall(), time.Second, nil) }
func (f *faultInjector) slowLine()  { f.disturbLine(f.drawSlowPeriod(15*time.Second), time.Second, nil) }

// disturbLine begins a fault when its request is sent, or else after some patience. It first calls begin, unless that is nil.
func (f *faultInjector) disturbLine(l lineFault, patience time.Duration, begin func()) {
	w, nodes := f.w, f.w.names
	if l.at != "" {
		select {
		case node := <-w.sending[l.at]:
			if l.alone {
				nodes = []string{node}
			}
		case <-time.After(patience):
		}
	}
	w.logf("%v; nodes: %v", l, nodes)
	if begin != nil {
		begin()
	}
	var links []link
	for _, node := range nodes {
		if l.up {
			links = append(links, link{node, venueName})
		}
		if l.down {
			links = append(links, link{venueName, node})
		}
	}
	if onFutures() {
		w.venue.futures.blind(l.lasts + l.slow*3/2)
	}
	if l.slow > 0 {
		f.changeLinks(l.lasts, links, func(v *linkConditions) { v.delay = l.slow }, func(v *linkConditions) { v.delay = 0 })
	} else {
		f.changeLinks(l.lasts, links, func(v *linkConditions) { v.stalled = true }, func(v *linkConditions) { v.stalled = false })
	}
}

// keepDisturbingLine causes a stall or a slow period now and then, until ctx is canceled.
func (f *faultInjector) keepDisturbingLine(ctx context.Context) {
	for exchange.Sleep(ctx, f.randomDuration(4*time.Second, 25*time.Second)) == nil {
		[]func(){f.stallLine, f.stallLine, f.stallLine, f.slowLine}[f.random.IntN(4)]()
	}
}

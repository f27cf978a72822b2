package simulation_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster/peer"
)

// stream is one end of a simulated TCP connection. Bytes written at the same instant
// arrive together.
type stream struct {
	w           *world
	name        string       // tells it from the other streams
	from, to    string       // participants at this end and at the other
	incarnation *incarnation // at this end; nil for the exchange
	local, peer net.Addr
	other       *stream
	accepted    bool // this end accepted the connection
	// transform changes the data before it arrives at the other end. It may be nil.
	transform func(s *stream, chunk []byte) [][]byte

	mu            sync.Mutex
	arrived       bytes.Buffer
	failed        error // returned by Read after all data has been read
	endWaits      bool  // failed was set before the last data was read, as after a pause
	readDeadline  time.Time
	deadlineTimer *time.Timer
	changed       chan struct{}
	outgoing      *chunk
	lastAt        time.Time // arrival time of the last chunk
	sent          int       // number of chunks sent
	closed        bool
	vanished      bool // what it sends is lost

	order   sync.Mutex // guards the following fields, which restore the order of arrival
	next    int
	waiting map[int]func()
}

// firstFrame is a length that is shorter than a frame of the exchange, and tells frames apart.
const firstFrame = 150

// chunk is the data written at one instant.
type chunk struct {
	at      time.Time
	content []byte
}

// newStreams returns the two ends of a connection. a is the address of the client.
func newStreams(w *world, from, to string, inc, otherInc *incarnation, a, b net.Addr) (dialled, accepted *stream) {
	dialled = &stream{w: w, from: from, to: to, incarnation: inc, local: a, peer: b, changed: make(chan struct{}, 1), waiting: make(map[int]func())}
	accepted = &stream{w: w, accepted: true, from: to, to: from, incarnation: otherInc, local: b, peer: a, changed: make(chan struct{}, 1), waiting: make(map[int]func())}
	dialled.other, accepted.other = accepted, dialled
	dialled.name, accepted.name = fmt.Sprint(from, to, w.now()), fmt.Sprint(to, from, w.now())
	return dialled, accepted
}

func (s *stream) LocalAddr() net.Addr  { return s.local }
func (s *stream) RemoteAddr() net.Addr { return s.peer }

// peerName returns the name of the node at the other end.
func peerName(c net.Conn) string {
	if s, ok := c.(*stream); ok {
		return s.to
	}
	return ""
}

func (s *stream) signal() {
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

func (s *stream) Read(p []byte) (int, error) {
	for {
		if s.incarnation != nil {
			if err := s.w.admitRequest(context.Background(), s.incarnation, s.name); err != nil {
				return 0, syscall.ECONNRESET
			}
		}
		s.mu.Lock()
		switch {
		case s.closed:
			s.mu.Unlock()
			return 0, net.ErrClosed
		case !s.readDeadline.IsZero() && !time.Now().Before(s.readDeadline):
			s.mu.Unlock()
			return 0, os.ErrDeadlineExceeded
		case s.arrived.Len() > 0:
			n, _ := s.arrived.Read(p)
			if s.arrived.Len() > 0 || s.failed != nil {
				s.signal()
			}
			s.endWaits = s.failed != nil
			s.mu.Unlock()
			return n, nil
		case s.endWaits: // the end cancels the request that was just read, and chance would decide how far its handler has got
			s.endWaits = false
			s.mu.Unlock()
			s.w.turns.await(s.name, 0)
			continue
		case s.failed != nil:
			err := s.failed
			s.signal()
			s.mu.Unlock()
			return 0, err
		}
		s.mu.Unlock()
		<-s.changed
	}
}

func (s *stream) Write(p []byte) (int, error) {
	if s.incarnation != nil {
		if err := s.w.waitWhilePaused(context.Background(), s.incarnation); err != nil {
			return 0, syscall.ECONNRESET
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.closed:
		return 0, net.ErrClosed
	case s.failed != nil && !errors.Is(s.failed, io.EOF):
		return 0, s.failed
	}
	now := time.Now()
	if s.outgoing != nil && s.outgoing.at.Equal(now) {
		s.outgoing.content = append(s.outgoing.content, p...)
		return len(p), nil
	}
	c := &chunk{now, bytes.Clone(p)}
	s.outgoing = c
	// what selects the random latency of the chunk. It must distinguish streams of the
	// same link, but not depend on content that varies between runs of a seed: a
	// websocket client masks its data at random, responses to the operator contain
	// measurements, and the response to a websocket handshake contains a key. The number of
	// frames in one write varies too, and so do OKX's ids of connections that are opened together.
	what, _, _ := strings.Cut(string(p[:min(len(p), firstFrame)]), `"connId"`)
	switch {
	case s.to == operator, bytes.HasPrefix(p, []byte("HTTP/")):
		what = "answer"
	case !s.accepted && s.from != operator:
		what = fmt.Sprintf("%d bytes to %s", len(p), s.peer)
	}
	s.sendLocked(what, func() { s.other.receive(c) })
	return len(p), nil
}

// sendLocked schedules do at the other end, after everything sent before.
func (s *stream) sendLocked(what string, do func()) {
	if s.vanished {
		return
	}
	delay, lost := s.w.latency(s.from, s.to, what)
	if lost {
		delay += s.w.retransmitDelay(what)
	}
	at := time.Now().Add(delay)
	if !at.After(s.lastAt) {
		at = s.lastAt.Add(time.Microsecond + s.w.randomDuration(what+s.from+s.to, 0, time.Microsecond))
	}
	s.lastAt = at
	turn := s.sent
	s.sent++
	p := &message{link: link{s.from, s.to}, what: what, do: func() { s.inOrder(turn, do) }, sender: s.incarnation}
	s.w.after(time.Until(at), func() { s.w.arrive(p) })
}

// inOrder calls do after all events with a lower turn.
func (s *stream) inOrder(turn int, do func()) {
	s.order.Lock()
	defer s.order.Unlock()
	for s.waiting[turn] = do; s.waiting[s.next] != nil; s.next++ {
		s.waiting[s.next]()
		delete(s.waiting, s.next)
	}
}

// receive receives the chunk at this end.
func (s *stream) receive(c *chunk) {
	s.other.mu.Lock()
	if s.other.outgoing == c {
		s.other.outgoing = nil
	}
	content, mangle := [][]byte{c.content}, s.other.transform
	s.other.mu.Unlock()
	if mangle != nil {
		content = mangle(s.other, c.content)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed || s.failed != nil {
		if s.w.runs(s.from) { // the kernel resets an unknown connection
			s.other.resetByPeer()
		}
		return
	}
	for _, part := range content {
		s.arrived.Write(part)
	}
	s.signal()
}

// fail makes reads and writes return err. Reads first return the data that has arrived.
func (s *stream) fail(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failed == nil {
		s.failed = err
	}
	s.signal()
}

// Close closes this end and notifies the other one.
func (s *stream) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil
	}
	s.closed = true
	s.signal()
	if s.deadlineTimer != nil {
		s.deadlineTimer.Stop()
	}
	if s.incarnation == nil || !s.incarnation.hasEnded() {
		s.sendLocked("close", func() { s.other.fail(io.EOF) })
	}
	return nil
}

// vanish has this end lose what it sends, and resets it after d.
func (s *stream) vanish(d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.vanished = true
	s.w.after(d+s.w.randomDuration("reset of "+s.name, 0, nearby), func() { s.fail(syscall.ECONNRESET) })
}

// abort closes this end because its process has ended.
func (s *stream) abort() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	s.signal()
	if s.deadlineTimer != nil {
		s.deadlineTimer.Stop()
	}
}

func (s *stream) SetDeadline(t time.Time) error { return s.SetReadDeadline(t) }

// SetWriteDeadline does nothing, because writes block only while the process is paused.
func (s *stream) SetWriteDeadline(time.Time) error { return nil }

func (s *stream) SetReadDeadline(t time.Time) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.readDeadline = t
	if s.deadlineTimer != nil {
		s.deadlineTimer.Stop()
	}
	if !t.IsZero() && !s.closed {
		s.deadlineTimer = time.AfterFunc(time.Until(t), func() {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.signal()
		})
	}
	return nil
}

// closeConnections closes all connections of the incarnation. The other ends are notified, except
// after a power cut.
func (inc *incarnation) closeConnections(how string) {
	w := inc.machine.w
	w.mu.Lock()
	streams := inc.streams
	inc.streams = nil
	w.mu.Unlock()
	for _, s := range streams {
		s.abort()
		if how != powerCut {
			s.other.resetByPeer()
		}
	}
}

// addConnection adds a connection to those that are closed when the incarnation ends.
func (inc *incarnation) addConnection(s *stream) {
	w := inc.machine.w
	w.mu.Lock()
	defer w.mu.Unlock()
	inc.streams = append(inc.streams, s)
}

// listener accepts the connections to one address.
type listener struct {
	incarnation *incarnation // nil for the exchange
	address     net.Addr
	accept      chan *stream
	closing     chan struct{}
	once        sync.Once
}

func newListener(inc *incarnation, address net.Addr) *listener {
	return &listener{incarnation: inc, address: address, accept: make(chan *stream, 64), closing: make(chan struct{})}
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case s := <-l.accept:
		return s, nil
	case <-l.closing:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.once.Do(func() { close(l.closing) })
	return nil
}

func (l *listener) Addr() net.Addr { return l.address }

// resetByPeer notifies this end that the process at the other end is gone.
func (s *stream) resetByPeer() {
	delay := s.w.randomDuration("reset "+s.from+s.to, 100*time.Microsecond, 2*time.Millisecond)
	s.w.after(delay, func() { s.fail(syscall.ECONNRESET) })
}

// connect makes a connection from a participant to the listener that find returns,
// which takes one round trip.
func (w *world) connect(ctx context.Context, from string, inc *incarnation, to string, find func() *listener, address net.Addr) (*stream, error) {
	if inc != nil {
		if err := w.waitWhilePaused(ctx, inc); err != nil {
			return nil, err
		}
	}
	made := make(chan *stream, 1)
	answer := func(s *stream) { w.deliver(to, from, "syn ack", nil, func() { made <- s }) }
	w.deliver(from, to, "syn", inc, func() {
		l := find()
		if l == nil {
			if w.connected(to, from) || !w.runs(to) {
				answer(nil)
			}
			return
		}
		dialled, accepted := newStreams(w, from, to, inc, l.incarnation, w.addressOf(from), address)
		select {
		case l.accept <- accepted:
			if l.incarnation != nil {
				l.incarnation.addConnection(accepted)
			}
			if inc != nil {
				inc.addConnection(dialled)
			}
			answer(dialled)
		default:
			answer(nil)
		}
	})
	var over <-chan struct{}
	if inc != nil {
		over = inc.ended
	}
	select {
	case s := <-made:
		if s == nil {
			return nil, fmt.Errorf("dial %s: %w", address, syscall.ECONNREFUSED)
		}
		return s, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-over:
		return nil, errEnded
	}
}

func (w *world) runs(name string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.runsLocked(name)
}

// addressOf returns the source address of a participant's connections.
func (w *world) addressOf(name string) net.Addr {
	if m := w.machines[name]; m != nil {
		return &net.TCPAddr{IP: m.ip, Port: 40000}
	}
	return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 40000}
}

// port implements member.Port, where other nodes reach this one.
type port struct {
	incarnation *incarnation
	mu          sync.Mutex
	listeners   map[string]*listener // by protocol
}

func newPort(inc *incarnation) *port {
	return &port{incarnation: inc, listeners: make(map[string]*listener)}
}

func (p *port) Addr() net.Addr { return &net.TCPAddr{IP: p.incarnation.machine.ip, Port: 7001} }

func (p *port) Listener(protocol string) net.Listener { return p.listener(protocol) }

func (p *port) listener(protocol string) *listener {
	p.mu.Lock()
	defer p.mu.Unlock()
	l := p.listeners[protocol]
	if l == nil {
		l = newListener(p.incarnation, p.Addr())
		p.listeners[protocol] = l
	}
	return l
}

func (p *port) Dial(ctx context.Context, protocol, address, to string) (net.Conn, error) {
	w := p.incarnation.machine.w
	find := func() *listener {
		if inc := w.incarnationOf(to); inc != nil {
			return inc.port.listener(protocol)
		}
		return nil
	}
	s, err := w.connect(ctx, p.incarnation.name, p.incarnation, to, find, &net.TCPAddr{IP: w.machines[to].ip, Port: 7001})
	if err != nil {
		return nil, fmt.Errorf("dial %s at %s: %w", to, address, err)
	}
	return s, nil
}

// incarnationOf returns the present incarnation of a node, or nil if it is not running.
func (w *world) incarnationOf(name string) *incarnation {
	w.mu.Lock()
	defer w.mu.Unlock()
	if m := w.machines[name]; m != nil {
		return m.running
	}
	return nil
}

// SetIdentities implements member.Port. The model has no encryption.
func (p *port) SetIdentities(_, _ []peer.Identity) {}

func (p *port) Run(ctx context.Context) error {
	<-ctx.Done()
	p.close()
	return context.Cause(ctx)
}

func (p *port) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, l := range p.listeners {
		_ = l.Close()
	}
}

func TestHandlerRunsBeforeTheEndThatHasWaitedWithItsRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, s := newStreams(&world{}, operator, "n1", nil, nil, nil, nil)
		s.receive(&chunk{content: []byte("request")})
		s.fail(io.EOF)
		began := time.Now()
		var handled atomic.Bool
		if _, err := io.ReadFull(s, make([]byte, len("request"))); err != nil {
			t.Fatal(err)
		}
		go handled.Store(true)
		_, err := s.Read(make([]byte, 1))
		if took := time.Since(began); !errors.Is(err, io.EOF) || !handled.Load() || took != 0 {
			t.Errorf("%v after %v, handled: %t; want the end at once, after the handler", err, took, handled.Load())
		}
	})
}

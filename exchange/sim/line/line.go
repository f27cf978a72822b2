// Package line simulates the network between a client and a distant exchange. A Line delays bytes, but neither loses
// nor reorders them. It works with sockets, and with in-memory connections in the virtual time of testing/synctest.
package line

import (
	"bytes"
	"cmp"
	"context"
	"math/rand/v2"
	"net"
	"sync"
	"time"
)

// A connection buffers at most maxChunks reads of chunkSize bytes in each direction. Further writes block.
const (
	chunkSize = 16 << 10
	maxChunks = 512
)

// Direction is the way that bytes travel.
type Direction int

// The directions of a Line.
const (
	Up   Direction = iota // from the client to the server
	Down                  // from the server to the client
)

// Config describes a Line. The zero value has no delay.
type Config struct {
	// RoundTrip is the shortest time for a message and its answer. Each way takes half of it, plus up to a tenth of that.
	RoundTrip time.Duration
	// Handshakes is the number of round trips before the first byte of a new connection leaves: 1 for TCP, or 2 to
	// include the cost of TLS in a connection without it.
	Handshakes int
	// Bandwidth is the number of bytes per second that all connections share towards the client; 0 means no limit.
	Bandwidth int
	// Seed determines the jitter.
	Seed uint64
}

// Line carries any number of connections. It is safe for concurrent use.
type Line struct {
	cfg     Config
	ctx     context.Context // ends with Close
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu      sync.Mutex
	jitter  *rand.Rand
	extra   [2]time.Duration // by Direction
	stalled [2]time.Time     // the end of the stall, by Direction
	free    time.Time        // when the bandwidth is unused again
}

// New returns a Line. The caller must close it.
func New(cfg Config) *Line {
	l := &Line{cfg: cfg, jitter: rand.New(rand.NewPCG(cfg.Seed, 0))}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	return l
}

// Close closes all connections, drops the bytes on their way, and waits for the Line's goroutines.
func (l *Line) Close() {
	l.mu.Lock()
	l.cancel()
	l.mu.Unlock()
	l.running.Wait()
}

// Stall lets nothing arrive in the given directions for d from now on. Afterwards everything arrives.
func (l *Line) Stall(d time.Duration, directions ...Direction) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, way := range directions {
		l.stalled[way] = later(l.stalled[way], time.Now().Add(d))
	}
}

// Slow adds extra to the delay of all bytes that leave from now on in the given directions. An extra of 0 ends that.
func (l *Line) Slow(extra time.Duration, directions ...Direction) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, way := range directions {
		l.extra[way] = extra
	}
}

// DialFunc opens a connection, as net.Dialer.DialContext does.
type DialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// Dial returns a function that waits for the handshakes, calls dial, and puts the Line between the caller and the connection.
func (l *Line) Dial(dial DialFunc) DialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		for range l.cfg.Handshakes {
			if !l.await(ctx, Up, l.arrival(Up, time.Now())) || !l.await(ctx, Down, l.arrival(Down, time.Now())) {
				return nil, &net.OpError{Op: "dial", Net: network, Err: cmp.Or(ctx.Err(), net.ErrClosed)}
			}
		}
		server, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		near, client := net.Pipe()
		l.connect(client, server, time.Now())
		return conn{near, server}, nil
	}
}

// Listen returns a listener that puts the Line between the connections of inner and the server. Clients connect at
// once, so the handshakes delay their first bytes instead.
func (l *Line) Listen(inner net.Listener) net.Listener { return listener{inner, l} }

type listener struct {
	net.Listener
	line *Line
}

func (l listener) Accept() (net.Conn, error) {
	client, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	far, server := net.Pipe()
	l.line.connect(client, server, time.Now().Add(time.Duration(l.line.cfg.Handshakes)*l.line.cfg.RoundTrip))
	return conn{far, client}, nil
}

// conn is the end of a pipe with the addresses of the connection that it stands for.
type conn struct {
	net.Conn
	original net.Conn
}

func (c conn) LocalAddr() net.Addr  { return c.original.LocalAddr() }
func (c conn) RemoteAddr() net.Addr { return c.original.RemoteAddr() }

// connect carries bytes between client and server until one of them or the Line is closed. None leave before ready.
func (l *Line) connect(client, server net.Conn, ready time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ctx.Err() != nil {
		_, _ = client.Close(), server.Close()
		return
	}
	l.running.Go(func() { l.carry(Up, client, server, ready) })
	l.running.Go(func() { l.carry(Down, server, client, ready) })
}

// chunk is the result of one read. It has no data at the end of the connection.
type chunk struct {
	data []byte
	due  time.Time
}

// carry copies from src to dst, and closes dst when the end of src has arrived.
func (l *Line) carry(way Direction, src, dst net.Conn, ready time.Time) {
	stop := context.AfterFunc(l.ctx, func() { _, _ = src.Close(), dst.Close() })
	defer stop()
	queue := make(chan chunk, maxChunks)
	l.running.Go(func() {
		defer close(queue)
		buffer := make([]byte, chunkSize)
		for {
			n, err := src.Read(buffer)
			if n > 0 {
				l.transmit(way, n)
				queue <- chunk{bytes.Clone(buffer[:n]), l.arrival(way, later(ready, time.Now()))}
			}
			if err != nil {
				queue <- chunk{due: l.arrival(way, later(ready, time.Now()))}
				return
			}
		}
	})
	for c := range queue {
		if l.await(l.ctx, way, c.due) && c.data != nil {
			_, _ = dst.Write(c.data) // if dst is closed, the other direction tells src
		}
	}
	_ = dst.Close()
}

// transmit waits until the bandwidth has had room for size bytes.
func (l *Line) transmit(way Direction, size int) {
	if way == Up || l.cfg.Bandwidth == 0 {
		return
	}
	l.mu.Lock()
	l.free = later(l.free, time.Now()).Add(time.Duration(size) * time.Second / time.Duration(l.cfg.Bandwidth))
	free := l.free
	l.mu.Unlock()
	l.await(l.ctx, way, free)
}

// arrival returns when bytes that leave at the given time arrive, unless the Line stalls.
func (l *Line) arrival(way Direction, leave time.Time) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	half := l.cfg.RoundTrip / 2
	return leave.Add(half + time.Duration(l.jitter.Int64N(int64(half/10)+1)) + l.extra[way])
}

// await waits until due and for the end of stalls. It returns false if ctx ends or the Line is closed before.
func (l *Line) await(ctx context.Context, way Direction, due time.Time) bool {
	for {
		l.mu.Lock()
		wait := time.Until(later(due, l.stalled[way]))
		l.mu.Unlock()
		if wait <= 0 {
			return true
		}
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return false
		case <-l.ctx.Done():
			return false
		}
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

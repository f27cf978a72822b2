package consensus

import (
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// progressBytes is how much a connection must send in each Timing.RPC: 64 kbit/s with LANTiming.
	progressBytes = 16 << 10
	// maxCredit is the most time that a request gets after its latest progress, in units of Timing.RPC. The socket's buffer
	// may still have to drain then, but the link may also be dead.
	maxCredit = 16
	// maxSilence is how long a node waits for more of a snapshot, in units of Timing.RPC.
	maxSilence = 4
)

// streamLayer implements raft.StreamLayer with a listener and a Dial function. It
// tracks open connections so that Close can close them all.
type streamLayer struct {
	net.Listener
	address  string
	dial     Dial
	timeout  time.Duration   // Timing.RPC
	ctx      context.Context // canceled by Close: the library's Dial takes no context
	cancel   context.CancelFunc
	accepted sync.WaitGroup // accepted connections that the library still uses

	mu     sync.Mutex
	closed bool
	open   map[*trackedConn]struct{}
}

func newStreamLayer(address string, listener net.Listener, dial Dial, timeout time.Duration) *streamLayer {
	ctx, cancel := context.WithCancel(context.Background())
	return &streamLayer{
		Listener: listener, address: address, dial: dial, timeout: timeout,
		ctx: ctx, cancel: cancel, open: make(map[*trackedConn]struct{}),
	}
}

// Addr returns the address that this node advertises to its peers.
func (s *streamLayer) Addr() net.Addr { return advertisedAddr(s.address) }

// Accept implements net.Listener.
func (s *streamLayer) Accept() (net.Conn, error) {
	conn, err := s.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return s.track(conn, s.accepted.Done)
}

// Dial implements raft.StreamLayer.
func (s *streamLayer) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(s.ctx, timeout)
	defer cancel()
	server := splitDialTarget(to)
	conn, err := s.dial(ctx, server)
	if err != nil {
		return nil, fmt.Errorf("dial %s at %s: %w", server.Name, server.Address, err)
	}
	return s.track(&progressConn{Conn: conn, timeout: s.timeout}, nil)
}

// Close implements net.Listener.
func (s *streamLayer) Close() error {
	s.cancel()
	err := s.Listener.Close()
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.disconnect()
	return err
}

// disconnect breaks all open connections.
func (s *streamLayer) disconnect() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for conn := range s.open {
		_ = conn.Conn.Close() // the user of conn gets an error and closes it
	}
}

// track adds conn to the open connections. onClose is not nil for accepted connections.
func (s *streamLayer) track(conn net.Conn, onClose func()) (net.Conn, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		_ = conn.Close()
		return nil, net.ErrClosed
	}
	tracked := &trackedConn{Conn: conn, stream: s, onClose: onClose}
	if onClose != nil {
		s.accepted.Add(1)
	}
	s.open[tracked] = struct{}{}
	return tracked, nil
}

// trackedConn is a connection that removes itself from its streamLayer when it is
// closed.
type trackedConn struct {
	net.Conn
	stream  *streamLayer
	onClose func()
	once    sync.Once
}

func (c *trackedConn) Close() error {
	err := c.Conn.Close()
	c.once.Do(func() {
		c.stream.mu.Lock()
		delete(c.stream.open, c)
		c.stream.mu.Unlock()
		if c.onClose != nil {
			c.onClose()
		}
	})
	return err
}

// progressConn extends the deadline of a request while it is being sent. The library repeats a request that has timed out
// unchanged, so a large one would never pass a slow link. It uses a connection for one request at a time.
type progressConn struct {
	net.Conn
	timeout  time.Duration
	deadline time.Time
}

func (c *progressConn) SetDeadline(t time.Time) error {
	c.deadline = t
	return c.Conn.SetDeadline(t)
}

func (c *progressConn) Write(p []byte) (written int, err error) {
	for chunk := range slices.Chunk(p, progressBytes) {
		n, err := c.Conn.Write(chunk)
		written += n
		if err == nil && n == progressBytes && !c.deadline.IsZero() && time.Until(c.deadline) < (maxCredit-1)*c.timeout {
			err = c.SetDeadline(c.deadline.Add(c.timeout))
		}
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

// inboundSnapshot gives up a snapshot whose sender has gone silent. The library's main loop reads it without a deadline, and cannot
// vote meanwhile. It does not tell which connection has the snapshot, so all are broken, and the peers dial again.
type inboundSnapshot struct {
	io.Reader
	stream *streamLayer
}

func (s inboundSnapshot) Read(p []byte) (int, error) {
	silence := time.AfterFunc(maxSilence*s.stream.timeout, s.stream.disconnect)
	defer silence.Stop()
	return s.Reader.Read(p)
}

// advertisedAddr is a host:port that implements net.Addr.
type advertisedAddr string

func (a advertisedAddr) Network() string { return "tcp" }
func (a advertisedAddr) String() string  { return string(a) }

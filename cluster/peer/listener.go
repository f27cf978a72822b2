package peer

import (
	"crypto/tls"
	"io"
	"net"
	"strings"
	"sync"
)

// acceptBacklog is how many connections of one protocol may wait for Accept.
const acceptBacklog = 64

// protocolListener is the net.Listener of one protocol.
type protocolListener struct {
	addr  net.Addr
	conns chan *conn
	done  chan struct{}

	mu     sync.Mutex
	closed bool
}

func newProtocolListener(addr net.Addr) *protocolListener {
	return &protocolListener{addr: addr, conns: make(chan *conn, acceptBacklog), done: make(chan struct{})}
}

// Accept waits for a connection from a member. It returns net.ErrClosed after Close.
func (l *protocolListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.done:
		return nil, net.ErrClosed
	}
}

// Addr returns the address of the port.
func (l *protocolListener) Addr() net.Addr { return l.addr }

// Close makes Accept return and closes the connections that nobody has accepted.
func (l *protocolListener) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return nil
	}
	l.closed = true
	close(l.done)
	for {
		select {
		case c := <-l.conns:
			c.abort()
		default:
			return nil
		}
	}
}

// deliver queues a connection for Accept. It returns false if the listener is closed
// or its queue is full.
func (l *protocolListener) deliver(c *conn) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return false
	}
	select {
	case l.conns <- c:
		return true
	default:
		return false
	}
}

// conn is a connection between members. It wraps the *tls.Conn because http.Server
// would take a protocol negotiated on that for an HTTP version.
type conn struct {
	*tls.Conn
	stream   io.ReadWriter // Conn, or a dedupStream on it
	remote   Remote
	secretID string // of the secret that both ends have used
	port     *Port  // that tracks it, or nil
}

func newConn(secured *tls.Conn, remote Remote, secretID string) *conn {
	c := &conn{Conn: secured, stream: secured, remote: remote, secretID: secretID}
	if strings.HasSuffix(secured.ConnectionState().NegotiatedProtocol, dedupSuffix) {
		c.stream = newDedupStream(secured)
	}
	return c
}

func (c *conn) Read(p []byte) (int, error)  { return c.stream.Read(p) }
func (c *conn) Write(p []byte) (int, error) { return c.stream.Write(p) }

// Close closes the connection.
func (c *conn) Close() error {
	c.untrack()
	return c.Conn.Close()
}

func (c *conn) untrack() {
	if c.port != nil {
		c.port.forget(c)
	}
}

// abort closes the connection without a TLS message, which could block on the other side.
func (c *conn) abort() {
	c.untrack()
	_ = c.NetConn().Close()
}

// PeerName returns the name of the node at the other end of a connection from a
// Port. It returns "" for any other connection.
func PeerName(c net.Conn) string { return RemoteOf(c).Name }

// SecretID returns the id of the secret that both ends of a connection have used, or "" if the
// connection is not from a Port.
func SecretID(c net.Conn) string {
	if c, ok := c.(*conn); ok {
		return c.secretID
	}
	return ""
}

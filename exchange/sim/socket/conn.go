package socket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"github.com/gorilla/websocket"

	"hedgehog/exchange"
)

const (
	// closeWait is the longest time to wait for a client to answer a close frame.
	closeWait = time.Second
	// writeChunk is the approximate size in bytes of one write.
	writeChunk = 64 << 10
)

// protocolError is a protocol violation by the client, which closes the connection.
type protocolError struct {
	code   int // of the close frame
	reason string
}

func (e *protocolError) Error() string { return fmt.Sprintf("%s (close code %d)", e.reason, e.code) }

// Config configures a Conn. A limit or interval of 0 means none, except for PongWait and QueueLimit.
type Config struct {
	// MaxAge is the time after which the connection is closed.
	MaxAge time.Duration
	// Notice is the time between the announcement and the end of a connection that has reached MaxAge or is retired.
	Notice time.Duration
	// MaxSilence is the time after which the connection is closed if nothing was sent to the client.
	MaxSilence time.Duration
	// PingInterval is the time between two pings.
	PingInterval time.Duration
	// PongWait is the longest time to wait for a pong, and for a write, before the connection is closed.
	PongWait time.Duration
	// QueueLimit is the largest number of queued frames.
	QueueLimit int
	// MaxFrame is the largest message accepted from the client, in bytes.
	MaxFrame int64
	// AppendTrade appends the message for a trade. Only Conn.Trade needs it.
	AppendTrade func(b []byte, t *exchange.TradeEvent) []byte
}

// Conn is a websocket connection of a Group. Any goroutine may queue messages, even before the handshake is complete.
type Conn struct {
	cfg    Config
	out    *outbox
	ws     *websocket.Conn                // set by Run
	socket atomic.Pointer[websocket.Conn] // the same, for other goroutines; nil before Run

	closing      <-chan struct{} // closed when the Group closes
	retired      chan struct{}   // receives a value to end the connection after Config.Notice
	ended        chan struct{}   // closed when the connection and its subscriptions have ended
	messageTimes []time.Time     // of the latest messages; used by the reader only

	mu          sync.Mutex
	pings       []sentPing // guarded by mu: unanswered pings, oldest first
	lastPing    uint64     // guarded by mu
	closingSoon bool       // guarded by mu: writes must use closeWait
}

// sentPing is a sent ping. Its payload is its number.
type sentPing struct {
	number   uint64
	sent     time.Time
	answered chan struct{} // closed with the pong
}

// Trade implements sim.TradeListener. It queues the trade.
func (c *Conn) Trade(t *exchange.TradeEvent) { c.enqueue(queuedFrame{trade: t}) }

// Send queues a text message.
func (c *Conn) Send(payload []byte) {
	c.enqueue(queuedFrame{opcode: websocket.TextMessage, payload: payload})
}

// SendLater queues the text messages that build returns. The writer calls build when their turn has come,
// so it may call the Engine although the caller may not.
func (c *Conn) SendLater(build func() [][]byte) { c.enqueue(queuedFrame{build: build}) }

// Disconnect closes the connection with a close frame, after the queued messages.
func (c *Conn) Disconnect(code int, reason string) { c.enqueue(closeFrame(code, reason)) }

// enqueue adds a frame. If the queue is full, it closes the connection without a close frame: the
// client would not read one behind the queued frames.
func (c *Conn) enqueue(f queuedFrame) {
	if c.out.push(f) {
		return
	}
	if ws := c.socket.Load(); ws != nil {
		ws.NetConn().Close()
	}
}

// Await implements sim.TradeListener. It blocks until the client has answered a ping that follows all
// queued trades, the connection has ended, or ctx ends.
func (c *Conn) Await(ctx context.Context) error {
	answered := c.ping()
	select {
	case <-answered:
		return nil
	case <-c.ended:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// ping queues a ping and returns a channel that is closed when the pong arrives.
func (c *Conn) ping() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lastPing++
	answered := make(chan struct{})
	c.pings = append(c.pings, sentPing{c.lastPing, time.Now(), answered})
	c.enqueue(queuedFrame{opcode: websocket.PingMessage, payload: strconv.AppendUint(nil, c.lastPing, 10)})
	return answered
}

// pong reports whether payload answers one of our pings, and marks that ping as answered. A client may
// answer only the latest of several pings, so earlier ones are marked too.
func (c *Conn) pong(payload string) bool {
	number, err := strconv.ParseUint(payload, 10, 64)
	if err != nil {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.pings) == 0 || number < c.pings[0].number || number > c.lastPing {
		return false
	}
	for len(c.pings) > 0 && c.pings[0].number <= number {
		close(c.pings[0].answered)
		c.pings = c.pings[1:]
	}
	return true
}

// overdue reports whether a ping has been unanswered for longer than PongWait.
func (c *Conn) overdue() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.pings) > 0 && time.Since(c.pings[0].sent) > c.cfg.PongWait
}

// Run takes over ws and calls handle for each text message of the client until the connection ends. perSecond
// limits the frames that the client may send per second; 0 means no limit. announcement returns the message to send
// before the server closes the connection. Run returns nil if the server closed the connection, otherwise
// the reason for its end.
func (c *Conn) Run(ws *websocket.Conn, perSecond int, handle func([]byte) error, announcement func() []byte) error {
	c.ws = ws
	c.socket.Store(ws)
	readerDone := make(chan struct{})
	written := make(chan error, 1)
	go func() { written <- c.write(readerDone, announcement) }()

	err := c.read(perSecond, handle)
	var violation *protocolError
	if errors.As(err, &violation) {
		c.enqueue(closeFrame(violation.code, violation.reason)) // makes the writer return
	} else {
		close(readerDone)
	}
	c.shortenWriteTimeout()
	writeErr := <-written
	byServer := violation == nil && errors.Is(writeErr, errClosed)
	if closeErr := new(websocket.CloseError); !byServer && !errors.As(err, &closeErr) {
		c.drain()
	}
	c.out.close()
	c.ws.Close()
	switch {
	case byServer:
		return nil
	case writeErr == nil || errors.Is(writeErr, errClosed):
		return err
	default:
		return writeErr
	}
}

// drain discards what the client sends until it disconnects, for up to closeWait. Closing a socket with
// unread data resets the connection, and the client may not receive the close frame.
func (c *Conn) drain() {
	socket := c.ws.NetConn()
	socket.SetReadDeadline(time.Now().Add(closeWait))
	io.Copy(io.Discard, socket)
}

func (c *Conn) read(perSecond int, handle func([]byte) error) error {
	c.ws.SetReadLimit(c.cfg.MaxFrame)
	c.ws.SetPingHandler(func(payload string) error {
		c.enqueue(queuedFrame{opcode: websocket.PongMessage, payload: []byte(payload)})
		return c.count(perSecond)
	})
	c.ws.SetPongHandler(func(payload string) error {
		if c.pong(payload) {
			return nil
		}
		return c.count(perSecond)
	})
	for {
		kind, message, err := c.ws.ReadMessage()
		switch {
		case err != nil:
			return err
		case kind != websocket.TextMessage:
			return &protocolError{websocket.CloseUnsupportedData, "only text frames are supported"}
		case !utf8.Valid(message):
			return &protocolError{websocket.CloseInvalidFramePayloadData, "text is not UTF-8"}
		}
		if err := c.count(perSecond); err != nil {
			return err
		}
		if err := handle(message); err != nil {
			return err
		}
	}
}

// count counts a message of the client. It returns an error if there are more than perSecond in a second.
func (c *Conn) count(perSecond int) error {
	if perSecond == 0 {
		return nil
	}
	now := time.Now()
	if len(c.messageTimes) == perSecond {
		if now.Sub(c.messageTimes[0]) < time.Second {
			return &protocolError{websocket.ClosePolicyViolation, "Too many requests"}
		}
		c.messageTimes = c.messageTimes[1:]
	}
	c.messageTimes = append(c.messageTimes, now)
	return nil
}

// The reasons for which write returns.
var (
	errClosed  = errors.New("close frame sent")
	errTooSlow = errors.New("client is too slow: too many frames queued")
)

// closeSilence is the close code after Config.MaxSilence.
const closeSilence = 4004

// orNever returns d, or a time that never passes if d is 0.
func orNever(d time.Duration) time.Duration { return cmp.Or(d, 100*365*24*time.Hour) }

// write writes queued frames, sends pings, and closes the connection when it has reached a limit of time
// or the server closes.
func (c *Conn) write(readerDone <-chan struct{}, announcement func() []byte) error {
	ping := time.NewTicker(orNever(c.cfg.PingInterval))
	defer ping.Stop()
	notice := time.NewTimer(orNever(c.cfg.MaxAge) - c.cfg.Notice)
	defer notice.Stop()
	age := time.NewTimer(orNever(c.cfg.MaxAge))
	defer age.Stop()
	silence := time.NewTimer(orNever(c.cfg.MaxSilence))
	defer silence.Stop()
	w := frameWriter{conn: c}
	for {
		select {
		case <-c.out.ready:
			if c.cfg.MaxSilence > 0 {
				silence.Reset(c.cfg.MaxSilence)
			}
		case <-ping.C:
			if c.overdue() {
				c.ws.NetConn().Close()
				return fmt.Errorf("no pong within %s", c.cfg.PongWait)
			}
			c.ping()
		case <-c.retired:
			if notice.Stop() { // not announced yet
				c.Send(announcement())
				age.Reset(c.cfg.Notice)
			}
		case <-notice.C:
			c.Send(announcement())
		case <-age.C:
			c.Disconnect(websocket.CloseNormalClosure, "connection has reached its maximum age")
		case <-silence.C:
			c.Disconnect(closeSilence, "No data received in "+c.cfg.MaxSilence.String()+".")
		case <-c.closing:
			c.Send(announcement())
			c.Disconnect(websocket.CloseGoingAway, "server shuts down")
		case <-readerDone:
			return nil
		}
		closed, err := w.flush()
		if err != nil {
			c.ws.NetConn().Close() // so that the reader ends as well
			return err
		}
		if closed {
			c.ws.SetReadDeadline(time.Now().Add(closeWait))
			return errClosed
		}
	}
}

// extendDeadline sets the deadline of the next write: PongWait, or closeWait if the connection is about
// to end.
func (c *Conn) extendDeadline() {
	c.mu.Lock()
	defer c.mu.Unlock()
	wait := c.cfg.PongWait
	if c.closingSoon {
		wait = closeWait
	}
	c.ws.NetConn().SetWriteDeadline(time.Now().Add(wait))
}

// shortenWriteTimeout limits all writes, including a running one, to closeWait, so that a client that
// does not read cannot delay the end of the connection.
func (c *Conn) shortenWriteTimeout() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closingSoon = true
	if ws := c.socket.Load(); ws != nil {
		ws.NetConn().SetWriteDeadline(time.Now().Add(closeWait))
	}
}

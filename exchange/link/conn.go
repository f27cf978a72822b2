package link

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/gorilla/websocket"

	"hedgehog/exchange"
)

const (
	// maxFrame is the maximum size of a received message in bytes.
	maxFrame = 1 << 20
	// writeTimeout limits the time to send a message or a pong.
	writeTimeout = 10 * time.Second
)

// BadFrameError is returned for an invalid message of the exchange that ends its connection.
type BadFrameError struct{ Err error }

// Error returns the text of Err.
func (e BadFrameError) Error() string { return e.Err.Error() }

// Conn is a websocket connection. Only one goroutine at a time may call ReadMessage; the other
// methods are safe for concurrent use. Pings are handled by ReadMessage, and thus only after all
// earlier messages have been processed.
type Conn struct {
	ws      *websocket.Conn
	timeout time.Duration // maximum time without a message or ping
	message bytes.Buffer
	// onPing handles a ping. By default it is pong. It must not block.
	onPing    func(payload string) error
	heartbeat string

	writing sync.Mutex
}

// Socket describes a websocket of the exchange.
type Socket struct {
	URL string
	// Reserve waits for the rate limits, and returns a function that is called after the handshake. It is optional.
	Reserve func(context.Context) (release func(), err error)
	// Rejected returns the error for a handshake that the exchange has rejected.
	Rejected func(path string, r Response) error
	// Subscribe is called with the new connection. It is optional.
	Subscribe func(*Conn) error
	// Heartbeat is a text that a stream sends three times in Config.ReadTimeout; empty: none.
	Heartbeat string
}

// Dial opens a websocket and subscribes.
func (l *Link) Dial(ctx context.Context, s Socket) (*Conn, error) {
	cn, err := l.handshake(ctx, s)
	if err != nil || s.Subscribe == nil {
		return cn, err
	}
	stop := context.AfterFunc(ctx, cn.close)
	err = s.Subscribe(cn)
	if !stop() {
		err = context.Cause(ctx)
	}
	if err != nil {
		cn.close()
		return nil, err
	}
	return cn, nil
}

func (l *Link) handshake(ctx context.Context, s Socket) (*Conn, error) {
	if err := l.protocol.Dials.Wait(ctx); err != nil {
		return nil, err
	}
	if s.Reserve != nil {
		release, err := s.Reserve(ctx)
		if err != nil {
			return nil, err
		}
		defer release()
	}
	dialer := websocket.Dialer{
		NetDialContext:   l.dialNetwork,
		Proxy:            http.ProxyFromEnvironment,
		HandshakeTimeout: l.cfg.DialTimeout,
		ReadBufferSize:   16 << 10,
	}
	ws, resp, err := dialer.DialContext(ctx, s.URL, l.header())
	if errors.Is(err, websocket.ErrBadHandshake) && resp.StatusCode >= 400 {
		// The body is a buffer with the beginning of the original one.
		body, _ := io.ReadAll(resp.Body)
		return nil, s.Rejected(resp.Request.URL.Path, Response{Status: resp.StatusCode, Header: resp.Header, Body: body})
	}
	if err != nil {
		address, _, _ := strings.Cut(s.URL, "?") // the query can have a listen key
		return nil, fmt.Errorf("%w: websocket %s: %w", exchange.ErrUnavailable, address, err)
	}
	l.stats.connections.Add(1)
	ws.SetReadLimit(maxFrame)
	cn := &Conn{ws: ws, timeout: l.cfg.ReadTimeout, heartbeat: s.Heartbeat}
	cn.onPing = cn.pong
	ws.SetPingHandler(func(payload string) error {
		if err := ws.SetReadDeadline(time.Now().Add(cn.timeout)); err != nil {
			return err
		}
		return cn.onPing(payload)
	})
	return cn, nil
}

// pong answers a ping.
func (c *Conn) pong(payload string) error {
	return c.ws.WriteControl(websocket.PongMessage, []byte(payload), time.Now().Add(writeTimeout))
}

// ReadMessage waits for the next text message. The bytes are valid until the next call.
func (c *Conn) ReadMessage() ([]byte, error) {
	if err := c.ws.SetReadDeadline(time.Now().Add(c.timeout)); err != nil {
		return nil, err
	}
	kind, r, err := c.ws.NextReader()
	if err == nil && kind != websocket.TextMessage {
		return nil, BadFrameError{errors.New("binary message: want text")}
	}
	if err == nil {
		c.message.Reset()
		_, err = c.message.ReadFrom(r)
	}
	if errors.Is(err, websocket.ErrReadLimit) {
		err = BadFrameError{fmt.Errorf("message of more than %d bytes", maxFrame)}
	}
	return c.message.Bytes(), err
}

// Send sends v as a JSON message.
func (c *Conn) Send(v any) error {
	return c.write(func() error { return c.ws.WriteJSON(v) })
}

func (c *Conn) write(message func() error) error {
	c.writing.Lock()
	defer c.writing.Unlock()
	if err := c.ws.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
		return err
	}
	return message()
}

// sendHeartbeats sends the connection's heartbeat until ctx or the connection ends.
func (c *Conn) sendHeartbeats(ctx context.Context) {
	for exchange.Sleep(ctx, c.timeout/3) == nil {
		if c.write(func() error { return c.ws.WriteMessage(websocket.TextMessage, []byte(c.heartbeat)) }) != nil {
			return // reading fails as well
		}
	}
}

// close closes the connection and interrupts a blocked ReadMessage. It can be called more
// than once.
func (c *Conn) close() {
	_ = c.ws.WriteControl(websocket.CloseMessage, websocket.FormatCloseMessage(websocket.CloseNormalClosure, ""), time.Now().Add(time.Second))
	_ = c.ws.Close()
}

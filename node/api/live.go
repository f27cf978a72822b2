package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/gorilla/websocket"

	"hedgehog/exchange"
)

// LiveKind is the kind of a LiveFrame.
type LiveKind string

// The kinds of frames that a node sends on GET /live. Clients must ignore kinds that they do not know.
const (
	LiveCluster   LiveKind = "cluster"  // data is a ClusterStatus, sent at the start and after changes
	LiveSymbols   LiveKind = "symbols"  // data is a list of ClusterSymbols, sent at the start and after changes
	LiveStatus    LiveKind = "status"   // data is the Status of all nodes but the missing ones, sent every second
	LiveEvents    LiveKind = "events"   // data is a list of ClusterEvents, recent ones at the start and then new ones
	LiveWatching  LiveKind = "watching" // data is a list of the topics that the client now watches
	LiveMessage   LiveKind = "message"  // data is an event of the topic
	LiveDropped   LiveKind = "dropped"  // as many events of the topic as count were skipped, for a slow client or during a failover
	LiveHeartbeat LiveKind = "beat"     // the node's time, sent every second
	LiveError     LiveKind = "error"    // a request was invalid, or the status is not available
)

// LiveFrame is a message from the node on GET /live, sent as one text frame of the websocket. kind determines which of
// the other fields are set.
type LiveFrame struct {
	Kind    LiveKind        `json:"kind"`
	Topic   string          `json:"topic,omitempty"`
	Data    json.RawMessage `json:"data,omitempty"`
	Missing []string        `json:"missing,omitempty"` // nodes that did not respond in time
	Count   uint64          `json:"count,omitempty"`
	TimeUS  exchange.Micros `json:"time_us,omitempty"`
	Error   string          `json:"error,omitempty"`
}

// LiveRequest is a message from the client on GET /live. watch replaces the set of topics that the client watches, at
// most 16.
type LiveRequest struct {
	Watch []string `json:"watch"`
}

// MaxLiveTopics is the maximum number of topics that a client can watch at a time.
const MaxLiveTopics = 16

// maxLiveFrame is the maximum size of a frame that a client accepts, in bytes.
const maxLiveFrame = 16 << 20

// Live is a client connection to GET /live. Next must be called from a single goroutine,
// and so must Watch; the two may differ. Close is safe for concurrent use.
type Live struct {
	socket    *websocket.Conn
	ctx       context.Context
	stopClose func() bool // stops closing the socket when ctx ends
}

// liveTimeout is the timeout of reads and writes. Nodes send a heartbeat every second.
const liveTimeout = 15 * time.Second

// Live opens a connection to GET /live. The connection ends when ctx is done or the caller
// closes it.
func (c *Client) Live(ctx context.Context) (*Live, error) {
	address := c.base.JoinPath("/api/v1/live")
	address.Scheme = map[string]string{"http": "ws", "https": "wss"}[address.Scheme]
	dialer := websocket.Dialer{Proxy: c.connector().transport.Proxy, HandshakeTimeout: callTimeout}
	if c.pinned != nil {
		dialer.TLSClientConfig = c.pinned.transport.TLSClientConfig
	}
	// The dialer observes ctx only while it connects, not during the handshake. The
	// kernel completes the connection even if the node hangs.
	stopClose := func() bool { return true }
	dialer.NetDialContext = func(dialing context.Context, network, address string) (net.Conn, error) {
		connection, err := c.connector().dial(dialing, network, address)
		if err == nil {
			stopClose = context.AfterFunc(ctx, func() { connection.Close() })
		}
		return connection, err
	}
	socket, response, err := dialer.DialContext(ctx, address.String(), c.credentials())
	stopClose()
	switch {
	case err == nil:
	case errors.Is(err, ErrUnproven) && c.token != "":
		return c.withoutToken().Live(ctx)
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case response != nil:
		return nil, statusError(response)
	default:
		return nil, c.unreachable(err)
	}
	socket.SetReadLimit(maxLiveFrame)
	l := &Live{socket: socket, ctx: ctx}
	l.stopClose = context.AfterFunc(ctx, func() { socket.Close() })
	return l, nil
}

// Watch replaces the set of watched topics, such as TRADE_EVENTS:XRPUSDT. The node
// responds with a frame of kind LiveWatching or LiveError, which Next returns.
func (l *Live) Watch(topics ...string) error {
	if err := l.socket.SetWriteDeadline(time.Now().Add(liveTimeout)); err != nil {
		return l.closeReason(err)
	}
	if err := l.socket.WriteJSON(LiveRequest{Watch: topics}); err != nil {
		return l.closeReason(err)
	}
	return nil
}

// Next waits for the next frame. It fails when the connection has ended, and then returns
// the cause of ctx if ctx is done, or a StatusError with status 401 if the client's token
// or session has expired or was revoked.
func (l *Live) Next() (f LiveFrame, err error) {
	if err := l.socket.SetReadDeadline(time.Now().Add(liveTimeout)); err != nil {
		return f, l.closeReason(err)
	}
	if err := l.socket.ReadJSON(&f); err != nil {
		return f, l.closeReason(err)
	}
	return f, nil
}

// closeReason replaces the error of a read or write with the reason why the connection
// has ended, if that is known.
func (l *Live) closeReason(err error) error {
	var closed *websocket.CloseError
	switch {
	case l.ctx.Err() != nil:
		return context.Cause(l.ctx)
	case errors.As(err, &closed) && closed.Code == websocket.ClosePolicyViolation:
		return &StatusError{Status: http.StatusUnauthorized, Message: closed.Text}
	case errors.As(err, &closed) && closed.Code == websocket.CloseGoingAway:
		return fmt.Errorf("live: the node is stopping: %w", io.EOF)
	default:
		return fmt.Errorf("live: %w", err)
	}
}

// Close closes the connection. Next then returns an error.
func (l *Live) Close() error {
	l.stopClose()
	if err := l.socket.Close(); err != nil {
		return fmt.Errorf("live: %w", err)
	}
	return nil
}

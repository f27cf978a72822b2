package binanceserver

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/gorilla/websocket"

	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/sim/socket"
)

// maxStreams is the largest number of streams on one connection.
const maxStreams = 1024

// streamClient is a client of the market streams. Only the goroutine that serves it uses its fields.
type streamClient struct {
	*conn
	server  *Server
	url     *url.URL          // of the handshake
	streams map[string]func() // functions that cancel the subscriptions, by stream name
}

func (s *Server) serveRawStream(w http.ResponseWriter, r *http.Request) {
	s.serveStreams(w, r, r.PathValue("streams"), false)
}

func (s *Server) serveCombinedStream(w http.ResponseWriter, r *http.Request) {
	s.serveStreams(w, r, r.URL.Query().Get("streams"), true)
}

// serveStreams handles one connection until it ends. names are the initial streams, separated by
// slashes.
func (s *Server) serveStreams(w http.ResponseWriter, r *http.Request, names string, combined bool) {
	client := socket.ClientOf(r)
	unit, err := parseTimeUnit(r.URL.Query().Get("timeUnit"))
	if err != nil {
		s.writeError(w, client, err)
		return
	}
	streams := strings.FieldsFunc(names, func(c rune) bool { return c == '/' })
	if !websocket.IsWebSocketUpgrade(r) {
		s.writeError(w, client, unsupported(http.StatusUpgradeRequired))
		return
	}
	conn, err := s.newConn(unit)
	if err != nil {
		s.writeError(w, client, err)
		return
	}
	defer s.conns.Remove(conn.Conn)
	conn.combined.Store(combined)
	c := &streamClient{conn: conn, server: s, url: r.URL, streams: make(map[string]func())}
	defer c.unsubscribeAll()
	// Subscribe before the handshake, so that the client gets all trades since it is connected.
	if failure := c.subscribe(streams); failure != nil {
		s.writeError(w, client, refuse(wire.CodeInvalidParameter, "%s", failure.Message))
		return
	}
	ws := s.handshake(w, r, cost{connections: 1})
	if ws == nil {
		return
	}
	err = conn.Run(ws, s.messagesPerSecond, c.handleMessage, c.shutdownEvent)
	s.log.Debug("stream connection ended", "client", client, "reason", err)
}

// streamError is the answer to an invalid stream request.
type streamError struct {
	Code    int    `json:"code"`
	Message string `json:"msg"`
}

func badRequest(format string, args ...any) *streamError {
	return &streamError{2, "Invalid request: " + fmt.Sprintf(format, args...)}
}

// subscribe subscribes to the streams that the client does not have yet.
func (c *streamClient) subscribe(names []string) *streamError {
	added := make(map[string]bool)
	for _, name := range names {
		if c.streams[name] == nil {
			added[name] = true
		}
	}
	if len(names) > maxStreams || len(c.streams)+len(added) > maxStreams {
		return badRequest("too many streams; at most %d are allowed", maxStreams)
	}
	for name := range added {
		c.streams[name] = c.server.open(c, name)
	}
	return nil
}

func (c *streamClient) unsubscribe(names []string) {
	for _, name := range names {
		if cancel := c.streams[name]; cancel != nil {
			cancel()
			delete(c.streams, name)
		}
	}
}

func (c *streamClient) unsubscribeAll() { c.unsubscribe(slices.Collect(maps.Keys(c.streams))) }

// shutdownEvent returns the event that announces the end of the connection.
func (c *streamClient) shutdownEvent() []byte {
	return c.wrap("!serverShutdown", fmt.Appendf(nil, `{"e":"serverShutdown","E":%d}`, c.server.stamp(c.unit)))
}

// handleMessage handles a message of the client and queues the answer.
func (c *streamClient) handleMessage(message []byte) error {
	request, failure := parseStreamRequest(message)
	var result any
	if failure == nil {
		result, failure = c.answer(request)
	}
	var answer []byte
	var err error
	if failure != nil {
		answer, err = json.Marshal(struct {
			Error *streamError    `json:"error"`
			ID    json.RawMessage `json:"id"`
		}{failure, request.id})
	} else {
		answer, err = json.Marshal(struct {
			Result any             `json:"result"`
			ID     json.RawMessage `json:"id"`
		}{result, request.id})
	}
	if err != nil {
		return fmt.Errorf("answer to stream request: %w", err)
	}
	c.Send(answer)
	return nil
}

func (c *streamClient) answer(r streamRequest) (result any, failure *streamError) {
	switch r.method {
	case "SUBSCRIBE":
		return nil, c.subscribe(r.streams)
	case "UNSUBSCRIBE":
		c.unsubscribe(r.streams)
		return nil, nil
	case "LIST_SUBSCRIPTIONS":
		names := slices.AppendSeq([]string{}, maps.Keys(c.streams))
		slices.Sort(names)
		return names, nil
	case "SET_PROPERTY":
		c.combined.Store(r.combined)
		return nil, nil
	default: // GET_PROPERTY, the only other method that parseStreamRequest accepts
		return c.combined.Load(), nil
	}
}

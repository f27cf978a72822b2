package binanceserver

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/sim/socket"
)

// session is a client of the WebSocket API. Only the goroutine that serves it uses its fields.
type session struct {
	*conn
	server         *Server
	client         string
	agent          string
	connectedSince exchange.Micros
	showLimits     bool // default for the parameter returnRateLimits

	key           *Key // of session.logon; nil if not logged on
	loggedOnSince exchange.Micros
	subscriptions map[int]*subscription
	nextID        int
}

// serveAPI handles one connection until it ends.
func (s *Server) serveAPI(w http.ResponseWriter, r *http.Request) {
	client := socket.ClientOf(r)
	unit, err := parseTimeUnit(r.URL.Query().Get("timeUnit"))
	if err != nil {
		s.writeError(w, client, err)
		return
	}
	conn, err := s.newConn(unit)
	if err != nil {
		s.writeError(w, client, err)
		return
	}
	defer s.conns.Remove(conn.Conn)
	ws := s.handshake(w, r, cost{connections: 1, weight: 2})
	if ws == nil {
		return
	}
	c := &session{
		conn: conn, server: s, client: client, agent: r.UserAgent(),
		connectedSince: exchange.MicrosOf(s.now()),
		showLimits:     r.URL.Query().Get("returnRateLimits") != "false",
		subscriptions:  make(map[int]*subscription),
	}
	defer c.cancelSubscriptions(func(*subscription) bool { return true })
	err = conn.Run(ws, 0, c.handleMessage, c.shutdownEvent)
	s.log.Debug("websocket API connection ended", "client", client, "reason", err)
}

func (c *session) shutdownEvent() []byte {
	return fmt.Appendf(nil, `{"event":{"e":"serverShutdown","E":%d}}`, c.server.stamp(c.unit))
}

// apiRequest is a message of the client.
type apiRequest struct {
	ID     json.RawMessage `json:"id"`
	Method string          `json:"method"`
	Params json.RawMessage `json:"params"`
}

type apiAnswer struct {
	ID         json.RawMessage `json:"id"`
	Status     int             `json:"status"`
	Result     any             `json:"result,omitempty"`
	Error      *errorJSON      `json:"error,omitempty"`
	RateLimits []rateLimitJSON `json:"rateLimits,omitempty"`
}

type retryJSON struct {
	ServerTime int64 `json:"serverTime"`
	RetryAfter int64 `json:"retryAfter"`
}

// parseAPIRequest parses a message. The request has an id for the answer even after an error; it is
// null if the message has no valid one.
func parseAPIRequest(message []byte) (apiRequest, error) {
	var r apiRequest
	err := json.Unmarshal(message, &r)
	if err != nil || !validID(r.ID) {
		return apiRequest{ID: json.RawMessage("null")}, refuse(codeInvalidJSON, "Invalid JSON Request")
	}
	r.Method = strings.TrimPrefix(r.Method, "v3/")
	return r, nil
}

// handleMessage handles a request and queues the answer. Requests are handled one at a time, in order.
func (c *session) handleMessage(message []byte) error {
	req, err := parseAPIRequest(message)
	r := &request{session: c, client: c.client, agent: c.agent, unit: c.unit, err: err}
	endpoint := c.server.methods[req.Method]
	var result any
	switch {
	case err != nil:
	case req.Method == "":
		err = missing("method")
	case endpoint == nil:
		err = unsupported(http.StatusBadRequest)
	default:
		if r.params, r.payload, err = parseObject(req.Params); err != nil {
			r.fail(err)
		}
		result, err = c.server.call(endpoint, r)
	}
	if err != nil && endpoint == nil {
		// Requests without a valid method count against the limits too.
		if limitErr := c.server.limiter.charge(c.client, cost{weight: 1, requests: 1}, c.server.now()); limitErr != nil {
			err = limitErr
		}
	}
	answer := apiAnswer{ID: req.ID, Status: http.StatusOK, Result: result}
	if err != nil {
		answer.Result, answer.Error = nil, c.errorAnswer(c.server.withRetry(r, err))
		answer.Status = answer.Error.Status
	}
	if c.wantsLimits(r) {
		answer.RateLimits = c.limits(endpoint, r)
	}
	payload, err := json.Marshal(answer)
	if err != nil {
		return fmt.Errorf("answer to %s: %w", req.Method, err)
	}
	c.Send(payload)
	return nil
}

// errorAnswer converts err to the error format of the WebSocket API.
func (c *session) errorAnswer(err error) *errorJSON {
	answer := c.server.errorAnswer(err)
	var l *rateLimitError
	if errors.As(err, &l) {
		answer.Data = retryJSON{ServerTime: c.server.stamp(c.unit), RetryAfter: c.unit.of(exchange.MicrosOf(l.until))}
	}
	return &answer
}

func (c *session) wantsLimits(r *request) bool {
	switch r.params["returnRateLimits"] {
	case "true":
		return true
	case "false":
		return false
	default:
		return c.showLimits
	}
}

// limits returns the limits that apply to a request to e.
func (c *session) limits(e *endpoint, r *request) []rateLimitJSON {
	var counts []count
	if e != nil && e.placesOrder && r.account != "" {
		counts = c.server.orderCounts(r.account)
	}
	return rateLimitAnswers(append(counts, c.server.limiter.weights(c.client, c.server.now())...))
}

type sessionJSON struct {
	APIKey           *string `json:"apiKey"`
	AuthorizedSince  *int64  `json:"authorizedSince"`
	ConnectedSince   int64   `json:"connectedSince"`
	ReturnRateLimits bool    `json:"returnRateLimits"`
	ServerTime       int64   `json:"serverTime"`
	UserDataStream   bool    `json:"userDataStream"`
}

func (s *Server) sessionStatus(r *request) (any, error) {
	c := r.session
	status := sessionJSON{
		ConnectedSince:   c.unit.of(c.connectedSince),
		ReturnRateLimits: c.showLimits,
		ServerTime:       s.stamp(c.unit),
		UserDataStream:   len(c.subscriptions) > 0,
	}
	if c.key != nil {
		since := c.unit.of(c.loggedOnSince)
		status.APIKey, status.AuthorizedSince = &c.key.APIKey, &since
	}
	return status, nil
}

// logon sets the API key of the session. As on the real exchange, it must be an Ed25519 key.
func (s *Server) logon(r *request) (any, error) {
	key, sentKey := s.keys[r.params["apiKey"]]
	if !sentKey {
		return nil, missing("apiKey")
	}
	if key.PublicKey == nil {
		return nil, keyRejected()
	}
	r.session.key, r.session.loggedOnSince = &key, exchange.MicrosOf(s.now())
	return s.sessionStatus(r)
}

// logout removes the API key of the session and ends the subscription that was made with it.
func (s *Server) logout(r *request) (any, error) {
	c := r.session
	c.key = nil
	c.terminate(func(sub *subscription) bool { return sub.fromLogon })
	return s.sessionStatus(r)
}

type subscriptionJSON struct {
	ID int `json:"subscriptionId"`
}

func (s *Server) subscriptions(r *request) (any, error) {
	answers := []subscriptionJSON{}
	for _, id := range slices.Sorted(maps.Keys(r.session.subscriptions)) {
		answers = append(answers, subscriptionJSON{id})
	}
	return answers, nil
}

// subscribe subscribes to the user data stream of the account that is logged on.
func (s *Server) subscribe(r *request) (any, error) {
	if r.session.key == nil {
		return nil, keyRejected()
	}
	return r.session.subscribe(r.session.key.Account, true)
}

func (s *Server) subscribeSigned(r *request) (any, error) {
	return r.session.subscribe(r.account, false)
}

func (s *Server) unsubscribe(r *request) (any, error) {
	id := int(r.integer("subscriptionId"))
	if r.err != nil {
		return nil, r.err
	}
	every := !r.has("subscriptionId")
	if !every && r.session.subscriptions[id] == nil {
		return nil, refuse(codeNotSubscribed, "User Data Stream subscription not active.")
	}
	r.session.terminate(func(sub *subscription) bool { return every || sub.id == id })
	return struct{}{}, nil
}

// subscribe subscribes to the reports of the account. There may be one subscription per account.
func (c *session) subscribe(account string, fromLogon bool) (any, error) {
	for _, sub := range c.subscriptions {
		if sub.account == account {
			return nil, refuse(codeSubscribedAlready, "User Data Stream subscription already active.")
		}
	}
	sub := &subscription{id: c.nextID, account: account, fromLogon: fromLogon, conn: c.conn}
	c.nextID++
	sub.cancel = c.server.engine.SubscribeReports(account, sub.report)
	c.subscriptions[sub.id] = sub
	return subscriptionJSON{sub.id}, nil
}

// cancelSubscriptions cancels the selected subscriptions and returns them in order of id.
func (c *session) cancelSubscriptions(selected func(*subscription) bool) []*subscription {
	var cancelled []*subscription
	for id, sub := range c.subscriptions {
		if selected(sub) {
			sub.cancel()
			delete(c.subscriptions, id)
			cancelled = append(cancelled, sub)
		}
	}
	slices.SortFunc(cancelled, func(a, b *subscription) int { return cmp.Compare(a.id, b.id) })
	return cancelled
}

// terminate cancels the selected subscriptions and notifies the client.
func (c *session) terminate(selected func(*subscription) bool) {
	for _, sub := range c.cancelSubscriptions(selected) {
		sub.terminated(c.server.stamp(c.unit))
	}
}

package okxserver

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/gorilla/websocket"

	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim/socket"
)

// The last elements of the paths of websockets.
const (
	public   = "public"
	private  = "private"
	business = "business"
)

// session is a client on a websocket. Only the goroutine that serves it changes its fields.
type session struct {
	*socket.Conn
	server        *Server
	path          string
	id            string
	account       string              // empty before the login
	subscriptions map[wire.Arg]func() // functions that cancel them
}

// serveSocket handles one connection until it ends.
func (s *Server) serveSocket(w http.ResponseWriter, r *http.Request, path string) {
	client := socket.ClientOf(r)
	if !s.limiter.allow(limitKey{what: "connections", who: client}, 3, time.Second) {
		answer(w, nil, tooManyRequests())
		return
	}
	conn := s.conns.Add(socket.Config{Notice: s.cfg.ShutdownNotice, MaxSilence: s.cfg.MaxSilence, PongWait: time.Minute, QueueLimit: 65_536, MaxFrame: maxBody})
	if conn == nil {
		answer(w, nil, &wire.Error{Status: http.StatusServiceUnavailable, Code: wire.CodeUnavailable, Message: "Service temporarily unavailable. Please try again later."})
		return
	}
	defer s.conns.Remove(conn)
	ws, err := new(websocket.Upgrader).Upgrade(w, r, nil) // answers the request on error
	if err != nil {
		s.log.Debug("websocket handshake failed", "client", client, "error", err)
		return
	}
	c := &session{Conn: conn, server: s, path: path, id: fmt.Sprintf("%08x", s.sessions.Add(1)), subscriptions: make(map[wire.Arg]func())}
	defer func() {
		for _, cancel := range c.subscriptions {
			cancel()
		}
	}()
	err = conn.Run(ws, 0, c.handle, func() []byte {
		return encode(wire.Frame{Event: "notice", Code: wire.CodeUpgradeNotice, Message: "The connection will soon be closed for a service upgrade. Please reconnect.", ConnID: c.id})
	})
	s.log.Debug("websocket connection ended", "client", client, "reason", err)
}

// handle answers a message of the client.
func (c *session) handle(message []byte) error {
	if string(message) == "ping" {
		c.Send([]byte("pong"))
		return nil
	}
	var r struct {
		ID   string `json:"id"`
		Op   string `json:"op"`
		Args []struct {
			wire.Arg
			Timestamp json.Number `json:"timestamp"` // a string or a number
		} `json:"args"`
	}
	err := json.Unmarshal(message, &r)
	reply := func(f wire.Frame, refused *wire.Error) {
		if refused != nil {
			f = wire.Frame{Event: "error", Code: refused.Code, Message: refused.Message}
		}
		f.ID, f.ConnID = r.ID, c.id
		c.Send(encode(f))
	}
	switch {
	case err != nil || len(r.Args) == 0 || r.Op != "login" && r.Op != "subscribe" && r.Op != "unsubscribe":
		reply(wire.Frame{}, refusal(wire.CodeInvalidRequest, fmt.Sprintf("Illegal request: %.200s", message)))
	case !c.server.limiter.allow(limitKey{what: "requests", who: c.id}, 480, time.Hour):
		reply(wire.Frame{}, refusal(wire.CodeTooManyRequests, "Requests too frequent."))
	case r.Op == "login":
		reply(wire.Frame{Event: r.Op, Code: wire.CodeOK}, c.login(r.Args[0].Arg, string(r.Args[0].Timestamp)))
	default:
		args, starts := make([]wire.Arg, len(r.Args)), make([]func() func(), len(r.Args))
		for i, a := range r.Args {
			var refused *wire.Error
			args[i] = wire.Arg{Channel: a.Channel, InstType: a.InstType, InstID: a.InstID}
			if starts[i], refused = c.channel(args[i]); refused != nil {
				reply(wire.Frame{}, refused) // OKX does not say what becomes of the others
				return nil
			}
		}
		for i, arg := range args {
			cancel := c.subscriptions[arg]
			if r.Op == "unsubscribe" && cancel != nil {
				cancel()
				delete(c.subscriptions, arg)
			}
			// Data follows the answer, and none is missing after it.
			answered := make(chan struct{})
			c.SendLater(func() [][]byte { <-answered; return nil })
			reply(wire.Frame{Event: r.Op, Arg: arg}, nil)
			if r.Op == "subscribe" && cancel == nil {
				c.subscriptions[arg] = starts[i]()
			}
			close(answered)
		}
	}
	return nil
}

func (c *session) login(a wire.Arg, timestamp string) *wire.Error {
	key, valid := c.server.key(a.APIKey)
	seconds, err := strconv.ParseFloat(timestamp, 64)
	age := float64(c.server.engine.Now().UnixMilli())/1000 - seconds
	switch {
	case !valid:
		return refusal(wire.CodeLoginKey, "Invalid apiKey.")
	case err != nil:
		return refusal(wire.CodeLoginTimestamp, "Invalid timestamp.")
	case max(age, -age) > wire.TimestampLimit.Seconds():
		return refusal(wire.CodeLoginExpired, "Timestamp request expired.")
	case !equal(a.Passphrase, string(key.Passphrase)):
		return refusal(wire.CodeLoginPassphrase, "Wrong passphrase.")
	case !equal(a.Sign, wire.SignLogin(string(key.Secret), timestamp)):
		return refusal(wire.CodeLoginSignature, "Invalid sign.")
	case c.account != "" && c.account != key.Account:
		return refusal(wire.CodeLoginFailed, "Login failed.")
	}
	c.account = key.Account
	return nil
}

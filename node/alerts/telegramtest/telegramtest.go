// Package telegramtest is a stand-in for Telegram's Bot API in tests.
package telegramtest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"
)

// Message is a message that the bot has sent.
type Message struct {
	Chat int64  `json:"chat_id"`
	Text string `json:"text"`
}

// Failure is an error that the server answers with.
type Failure struct {
	Status      int
	Description string
	RetryAfter  int   // seconds
	MigrateTo   int64 // id of the supergroup that the chat has become
}

// Server is the API for one bot. Its methods are safe for concurrent use.
type Server struct {
	token string
	// Sent has the messages that the bot has sent.
	Sent chan Message

	mu      sync.Mutex
	updates []map[string]any
	last    int64
	arrived chan struct{}      // is closed when an update arrives
	fail    map[string]Failure // by method, for a chat: sendMessage 42
	calls   map[string]int     // by method
}

// New returns the API for a bot with the token.
func New(token string) *Server {
	return &Server{
		token: token, Sent: make(chan Message, 1000), last: 1000,
		arrived: make(chan struct{}), fail: make(map[string]Failure), calls: make(map[string]int),
	}
}

// Write sends the bot a message from a chat, and returns the id of the update.
func (s *Server) Write(chat int64, text string) int64 {
	return s.Push(map[string]any{"message": map[string]any{
		"date": time.Now().Unix(), "text": text, "chat": map[string]any{"id": chat}, "from": map[string]any{"id": chat, "username": "anna"},
	}})
}

// Push sends the bot an update without an id, which it sets and returns.
func (s *Server) Push(update map[string]any) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.last++
	update["update_id"] = s.last
	s.updates = append(s.updates, update)
	close(s.arrived)
	s.arrived = make(chan struct{})
	return s.last
}

// Renumber has the next update get the id after last, as Telegram does after a week without updates.
func (s *Server) Renumber(last int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.last = last
}

// Fail has a method fail until it is called with the zero Failure. The method sendMessage can be followed
// by a space and a chat, so that it fails for this one only.
func (s *Server) Fail(method string, f Failure) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fail[method] = f
}

// Calls returns how often a method was called.
func (s *Server) Calls(method string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.calls[method]
}

// Channel is the id of a chat that is a channel.
const Channel = -1009

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	method, ok := strings.CutPrefix(r.URL.Path, "/bot"+s.token+"/")
	var parameters struct {
		Message
		Offset, Limit int64
		Timeout       int64
	}
	if !ok {
		answer(w, nil, Failure{Status: http.StatusUnauthorized, Description: "Unauthorized"})
		return
	}
	if err := json.NewDecoder(r.Body).Decode(&parameters); err != nil {
		answer(w, nil, Failure{Status: http.StatusBadRequest, Description: err.Error()})
		return
	}
	s.mu.Lock()
	s.calls[method]++
	failure := s.fail[method]
	if failure.Status == 0 {
		failure = s.fail[fmt.Sprintf("%s %d", method, parameters.Chat)]
	}
	s.mu.Unlock()
	if failure.Status != 0 {
		answer(w, nil, failure)
		return
	}
	switch method {
	case "getUpdates":
		answer(w, s.poll(r, parameters.Offset, parameters.Limit, time.Duration(parameters.Timeout)*time.Second), Failure{})
	case "getMe":
		answer(w, map[string]any{"username": "my_bot"}, Failure{})
	case "getChat":
		kind := "group"
		if parameters.Chat == Channel {
			kind = "channel"
		}
		answer(w, map[string]any{"type": kind}, Failure{})
	case "sendMessage":
		s.Sent <- parameters.Message
		answer(w, map[string]any{}, Failure{})
	default:
		answer(w, true, Failure{})
	}
}

// poll returns the updates from offset on, and forgets the earlier ones. If offset is far above the last
// id, it returns all, as the real server does.
func (s *Server) poll(r *http.Request, offset, limit int64, wait time.Duration) []map[string]any {
	timeout := time.NewTimer(wait)
	defer timeout.Stop()
	for {
		s.mu.Lock()
		if offset <= s.last+10 {
			for len(s.updates) > 0 && s.updates[0]["update_id"].(int64) < offset {
				s.updates = s.updates[1:]
			}
		}
		found, arrived := s.updates[:min(int64(len(s.updates)), limit)], s.arrived
		s.mu.Unlock()
		if len(found) > 0 {
			return found
		}
		select {
		case <-arrived:
		case <-timeout.C:
			return []map[string]any{}
		case <-r.Context().Done():
			return nil
		}
	}
}

func answer(w http.ResponseWriter, result any, f Failure) {
	body := map[string]any{"ok": f.Status == 0, "result": result}
	if f.Status != 0 {
		body = map[string]any{"ok": false, "error_code": f.Status, "description": f.Description, "parameters": map[string]int64{
			"retry_after": int64(f.RetryAfter), "migrate_to_chat_id": f.MigrateTo,
		}}
		w.WriteHeader(f.Status)
	}
	_ = json.NewEncoder(w).Encode(body)
}

package okxserver

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync/atomic"

	"github.com/gorilla/websocket"

	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/fault"
	"hedgehog/exchange/sim/socket"
)

// Server serves one simulated exchange. It is safe for concurrent use.
type Server struct {
	cfg      Config
	engine   *sim.Engine
	log      *slog.Logger
	keys     map[string]Key // by API key
	limiter  *limiter
	conns    *socket.Group
	faults   *fault.Injector
	margins  margins
	attached attachments
	sessions atomic.Uint32 // the number of websockets so far
}

// New returns a Server for engine.
func New(cfg Config, engine *sim.Engine, log *slog.Logger) (*Server, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("simulated exchange: %w", err)
	}
	s := &Server{
		cfg: cfg, engine: engine, log: log, keys: make(map[string]Key),
		margins: margins{leverages: make(map[leverageKey]int), modes: make(map[holding]string)},
		limiter: newLimiter(cfg.LimitFactor, engine.Now), conns: socket.NewGroup(), faults: fault.NewInjector(engine, engine.Now),
	}
	for _, key := range cfg.Keys {
		s.keys[key.APIKey] = key
	}
	return s, nil
}

// Handler returns the HTTP handler. The caller must call Close to end the websocket
// connections. Requests with paths of other protocols go to other.
func (s *Server) Handler(other http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		path, isSocket := strings.CutPrefix(r.URL.Path, "/ws/v5/")
		if !isSocket && !strings.HasPrefix(path, "/api/v5/") {
			other.ServeHTTP(w, r)
			return
		}
		e, known := endpoints[r.Method+" "+path]
		switch {
		case s.engine.Now().Before(s.faults.Current().BlockedUntil):
			answer(w, nil, tooManyRequests())
		case isSocket && (path == public || path == private || path == business):
			s.serveSocket(w, r, path)
		case known:
			data, err := s.call(e, w, r)
			answer(w, data, err)
		default:
			answer(w, nil, &wire.Error{Status: http.StatusNotFound, Code: wire.CodeNoEndpoint, Message: "API endpoint is inactive or unavailable."})
		}
	})
}

// Close closes all websocket connections and waits until they have ended. After Close, new ones are refused.
func (s *Server) Close() {
	s.faults.Close()
	s.conns.Close()
}

// ChangeFaults calls change with the present faults. The Server answers with the codes 50011 while it is blocked, 50111
// for rejected keys, 50061 for refused orders and 50004 for an order that it accepts late.
func (s *Server) ChangeFaults(change func(*fault.Set)) { s.faults.Change(change) }

// Upgrade sends the notice of a service upgrade on all websockets, and closes them after Config.ShutdownNotice.
func (s *Server) Upgrade() { s.conns.Retire() }

// Disconnect closes all websockets at once, as after a reset of the Engine.
func (s *Server) Disconnect() {
	s.conns.Disconnect(websocket.CloseServiceRestart, "the exchange was reset")
}

// answer writes data, a slice, or else the error.
func answer(w http.ResponseWriter, data any, err error) {
	status, e := http.StatusOK, wire.Envelope{Code: wire.CodeOK, Data: json.RawMessage("[]")}
	if err != nil {
		refused := translate(err)
		status, e.Code, e.Message = refused.Status, refused.Code, refused.Message
	} else if text := encode(data); string(text) != "null" {
		e.Data = text
	}
	if results, ok := data.([]wire.Result); ok {
		failed := 0
		for _, r := range results {
			if r.Code != wire.CodeOK {
				failed++
				e.Code, e.Message = wire.CodePartialResult, "Bulk operation partially succeeded."
			}
		}
		if failed > 0 && failed == len(results) {
			e.Code, e.Message = wire.CodeAllFailed, "All operations failed"
		}
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	w.Write(encode(e)) // an error means that the client is gone
}

// encode returns v as JSON. All payloads consist of strings, which cannot fail.
func encode(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic(fmt.Sprintf("payload does not marshal: %v", err))
	}
	return text
}

package binanceserver

import (
	"io"
	"net/http"
	"time"

	"github.com/gorilla/websocket"

	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/fault"
)

// Faults are the faults of a Server. It answers with status 403 while it is blocked, and with the codes -2015 for
// rejected keys, -1015 for refused orders and -1007 for an order that it accepts late.
type Faults = fault.Set

// ChangeFaults calls change with the present faults. It is safe for concurrent use.
func (s *Server) ChangeFaults(change func(*Faults)) {
	s.faults.Change(change)
}

// Reset resets the Engine and closes all websocket connections.
func (s *Server) Reset() error {
	if err := s.engine.Reset(); err != nil {
		return err
	}
	s.conns.Disconnect(websocket.CloseServiceRestart, "the exchange was reset")
	return nil
}

// firewall answers requests while they are blocked, and passes all others to next.
func (s *Server) firewall(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !s.now().Before(s.faults.Current().BlockedUntil) {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Type", "text/html")
		w.WriteHeader(http.StatusForbidden)
		io.WriteString(w, "<html><body><h1>403 Forbidden</h1></body></html>") // an error means that the client is gone
	})
}

// refuseOrder returns the error for a new order while orders are refused.
func (s *Server) refuseOrder() error {
	until := s.faults.Current().OrdersRefusedUntil
	if !s.now().Before(until) {
		return nil
	}
	return tooManyOrders(until)
}

func tooManyOrders(until time.Time) error {
	return &rateLimitError{until: until, cause: &wire.Error{
		Status: http.StatusTooManyRequests, Code: wire.CodeTooManyOrders, Message: "Too many new orders.",
	}}
}

// place places an order in the Engine.
func (s *Server) place(r sim.PlaceRequest) (sim.Update, error) {
	if expire := s.faults.Current().Expire; expire != nil {
		r.Expire = expire(r.Order.ClientID)
	}
	if err := s.acceptLate(r.Order.ClientID, func() {
		r.Order.Deadline = 0
		s.engine.Place(r)
	}); err != nil {
		return sim.Update{}, err
	}
	return s.engine.Place(r)
}

// replace replaces an order in the Engine.
func (s *Server) replace(r sim.ReplaceRequest) (sim.Replacement, error) {
	if expire := s.faults.Current().Expire; expire != nil {
		r.Place.Expire = expire(r.Place.Order.ClientID)
	}
	if err := s.acceptLate(r.Place.Order.ClientID, func() {
		r.Place.Order.Deadline, r.Cancel.Deadline = 0, 0
		s.engine.Replace(r)
	}); err != nil {
		return sim.Replacement{}, err
	}
	return s.engine.Replace(r)
}

// placeList places an OCO in the Engine.
func (s *Server) placeList(r sim.OCORequest) ([2]sim.Order, error) {
	if err := s.acceptLate(r.OCO.Above.ClientID, func() {
		r.OCO.Above.Deadline, r.OCO.Below.Deadline = 0, 0
		s.engine.PlaceOCO(r)
	}); err != nil {
		return [2]sim.Order{}, err
	}
	return s.engine.PlaceOCO(r)
}

// acceptLate returns nil if an order must be accepted now. Otherwise it returns the error with which to
// answer, and calls accept later, unless the Server is closed before. Then the receive window no longer
// applies, and if the Engine rejects the order, only its journal shows it.
func (s *Server) acceptLate(clientID string, accept func()) error {
	if !s.faults.AcceptLate(clientID, accept) {
		return nil
	}
	return &wire.Error{
		Status: http.StatusGatewayTimeout, Code: wire.CodeTimeout,
		Message: "Timeout waiting for response from backend server. Send status unknown; execution status unknown.",
	}
}

package binanceserver

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"strconv"
	"time"

	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/sim/socket"
)

// plainText is an answer that is not JSON.
type plainText string

// serveREST handles a REST request to e.
func (s *Server) serveREST(w http.ResponseWriter, hr *http.Request, e *endpoint) {
	r := &request{apiKey: hr.Header.Get("X-MBX-APIKEY"), client: socket.ClientOf(hr), agent: hr.UserAgent(), gone: hr.Context().Done()}
	var err error
	if r.unit, err = parseTimeUnit(hr.Header.Get("X-MBX-TIME-UNIT")); err != nil {
		r.fail(err)
	}
	if s.wholeMillis {
		r.unit = millis
	}
	body, err := s.formBody(w, hr)
	if err != nil {
		r.fail(err)
	}
	if r.params, r.payload, err = parseForm(hr.URL.RawQuery, body); err != nil {
		r.fail(err)
	}
	result, err := s.call(e, r)
	if e.placesOrder && err == nil { // the real exchange does not promise the counts with an error
		for _, c := range s.orderCounts(r.account) {
			w.Header().Set("X-MBX-ORDER-COUNT-"+intervalName(c), strconv.Itoa(c.used))
		}
	}
	if text, plain := result.(plainText); plain {
		_, _ = io.WriteString(w, string(text)) // an error means that the client is gone
	} else if err == nil {
		err = s.writeJSON(w, r.client, http.StatusOK, result)
	}
	if err != nil {
		s.writeError(w, r.client, s.withRetry(r, err))
	}
}

// formBody returns the form in the body of a request. It is empty for methods without body and for
// bodies of other types.
func (s *Server) formBody(w http.ResponseWriter, r *http.Request) (string, error) {
	mediaType, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if r.Method == http.MethodGet || r.Method == http.MethodHead || mediaType != "application/x-www-form-urlencoded" {
		return "", nil
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, s.cfg.MaxBody))
	var tooLarge *http.MaxBytesError
	if errors.As(err, &tooLarge) {
		return "", &wire.Error{Status: http.StatusRequestEntityTooLarge, Code: wire.CodeTooManyParameters, Message: "Too many parameters sent for this endpoint."}
	}
	if err != nil {
		return "", &wire.Error{Status: http.StatusBadRequest, Code: wire.CodeDisconnected, Message: "Internal error; unable to process your request. Please try again."}
	}
	return string(body), nil
}

// writeJSON answers with v. If it returns an error, nothing was written.
func (s *Server) writeJSON(w http.ResponseWriter, client string, status int, v any) error {
	body, err := json.Marshal(v)
	if err != nil {
		return fmt.Errorf("write answer: %w", err)
	}
	w.Header().Set("Content-Type", "application/json;charset=UTF-8")
	for _, c := range s.limiter.weights(client, s.now()) {
		w.Header().Set("X-MBX-USED-WEIGHT-"+intervalName(c), strconv.Itoa(c.used))
	}
	w.WriteHeader(status)
	w.Write(body) // an error means that the client is gone
	return nil
}

// writeError answers with the exchange's error for err.
func (s *Server) writeError(w http.ResponseWriter, client string, err error) {
	answer := s.errorAnswer(err)
	var l *rateLimitError
	if errors.As(err, &l) {
		seconds := (l.until.Sub(s.now()) + time.Second - 1) / time.Second
		w.Header().Set("Retry-After", strconv.Itoa(int(max(seconds, 1))))
	}
	s.writeJSON(w, client, answer.Status, answer) // an error can always be encoded
}

// withRetry adds the time at which the client may try again to the Engine's error for too many
// orders.
func (s *Server) withRetry(r *request, err error) error {
	answer, _ := wireError(err)
	if limited := (*rateLimitError)(nil); answer.Code != wire.CodeTooManyOrders || errors.As(err, &limited) {
		return err
	}
	now := s.now()
	until := now.Add(time.Second)
	for _, c := range s.orderCounts(r.account) {
		if length, err := intervalOf(c.RateLimit); err == nil && c.used >= c.Limit {
			until = now.Truncate(length).Add(length)
		}
	}
	return &rateLimitError{cause: answer, until: until}
}

// serveUnknown answers requests with an unknown path or method.
func (s *Server) serveUnknown(w http.ResponseWriter, r *http.Request) {
	s.writeError(w, socket.ClientOf(r), unsupported(http.StatusNotFound))
}

// intervalName returns the interval of a limit as in the headers: 1M, 10S, 1D.
func intervalName(c count) string {
	return strconv.Itoa(c.IntervalNum) + c.Interval[:1]
}

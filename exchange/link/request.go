package link

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/cenkalti/backoff/v5"

	"hedgehog/exchange"
)

const (
	// maxReadAttempts is how often a read request is sent before it fails.
	maxReadAttempts = 4
	// defaultMaxBody is the maximum size of a response in bytes.
	defaultMaxBody = 16 << 20
	// responseGrace is how long a response may take, beyond the time for which the request is valid.
	responseGrace = time.Second
	// ReadWindow is the receive window of signed reads, Binance's default. They change nothing, so they need no lease.
	ReadWindow = 5 * time.Second
)

// Request is an HTTP request to the REST API.
type Request struct {
	Method, Path string
	Query        string // encoded; it never appears in errors
	Header       http.Header
	Body         []byte
	MaxBody      int64 // of the response, in bytes; 0: 16 MB
}

// Response is the response to a Request. If the request fails, Header is still set as far as it is known.
type Response struct {
	Status         int
	Header         http.Header
	Body           []byte
	Sent, Received time.Time // local clock
}

// unansweredError is returned for a request that may have been executed: it was sent, and there was no response or an
// invalid one.
type unansweredError struct{ err error }

func (e *unansweredError) Error() string   { return e.err.Error() }
func (e *unansweredError) Unwrap() []error { return []error{exchange.ErrUnavailable, e.err} }

// Unanswered marks err as the error of a request that was sent and has no valid response. The result is an
// exchange.ErrUnavailable, for which MayHaveExecuted is true.
func Unanswered(err error) error { return &unansweredError{err} }

// BadResponse is Unanswered for an invalid response.
func BadResponse(method, path string, err error) error {
	return Unanswered(fmt.Errorf("response to %s %s: %w", method, path, err))
}

// MayHaveExecuted reports whether the exchange may have executed a request that failed with err, or may still execute
// it. rejected decides that for the exchange's own errors.
func MayHaveExecuted(err error, rejected func(error) bool) bool {
	if errors.As(err, new(*clockError)) {
		return false
	}
	return errors.As(err, new(*unansweredError)) || rejected(err)
}

// ResponseTimeout returns how long an order or a cancellation may take until its response starts. After that it is most
// likely lost.
func (l *Link) ResponseTimeout() time.Duration {
	return min(ResponseTimeout(l.cfg.RecvWindow), l.cfg.RequestTimeout)
}

// ResponseTimeout returns how long a response may take for a request with the receive window.
func ResponseTimeout(recvWindow time.Duration) time.Duration { return 2*recvWindow + responseGrace }

// timeoutOf returns how long a request may take until its response starts. A read gets twice the time that the previous one
// of its path took, up to ReadWindow and the grace. Always waiting that long for a lost read would delay a takeover, or all
// orders if the read is for the exchange's time.
func (l *Link) timeoutOf(r Request) time.Duration {
	previous, known := l.readTimes.Load(r.Path)
	if !known || r.Method != http.MethodGet {
		return l.ResponseTimeout()
	}
	return max(l.ResponseTimeout(), min(2*previous.(time.Duration), ReadWindow+responseGrace))
}

// Do sends a request once and reads the response, whatever its status is. Errors of the network wrap
// exchange.ErrUnavailable; they are Unanswered if the exchange may have received the request.
func (l *Link) Do(ctx context.Context, r Request) (Response, error) {
	ctx, cancel := context.WithTimeout(ctx, l.cfg.RequestTimeout)
	defer cancel()
	var connected atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected.Store(true) }})
	address := l.cfg.RESTURL + r.Path
	if r.Query != "" {
		address += "?" + r.Query
	}
	var body io.Reader
	if r.Body != nil {
		body = bytes.NewReader(r.Body)
	}
	req, err := http.NewRequestWithContext(ctx, r.Method, address, body)
	if err != nil {
		return Response{}, fmt.Errorf("%s %s: %w", r.Method, r.Path, withoutURL(err))
	}
	req.Header = l.header()
	maps.Copy(req.Header, r.Header)
	l.stats.requests.Add(1)
	sent, limit := l.cfg.Now(), l.timeoutOf(r)
	timeout := time.AfterFunc(limit, cancel)
	httpResponse, err := l.http.Do(req)
	timedOut := !timeout.Stop() && errors.Is(err, context.Canceled)
	if timedOut {
		err = fmt.Errorf("the exchange did not answer within %s", limit.Round(100*time.Millisecond))
	}
	if r.Method == http.MethodGet && (err == nil || timedOut) {
		l.readTimes.Store(r.Path, l.cfg.Now().Sub(sent))
	}
	if err != nil {
		err = fmt.Errorf("%s %s: %w", r.Method, r.Path, withoutURL(err))
		if connected.Load() {
			return Response{}, Unanswered(err)
		}
		return Response{}, fmt.Errorf("%w: %w", exchange.ErrUnavailable, err)
	}
	defer httpResponse.Body.Close()
	resp := Response{Status: httpResponse.StatusCode, Header: httpResponse.Header, Sent: sent}
	maxBody := cmp.Or(r.MaxBody, defaultMaxBody)
	resp.Body, err = io.ReadAll(io.LimitReader(httpResponse.Body, maxBody+1))
	resp.Received = l.cfg.Now()
	switch {
	case err != nil:
		return resp, BadResponse(r.Method, r.Path, err)
	case int64(len(resp.Body)) > maxBody:
		return resp, BadResponse(r.Method, r.Path, fmt.Errorf("longer than %d bytes", maxBody))
	}
	return resp, nil
}

// Read calls send, which sends a request that changes nothing, and repeats it after errors that are retryable.
func Read[T any](ctx context.Context, l *Link, retryable func(error) bool, send func() (T, error)) (T, error) {
	pause := backoff.NewExponentialBackOff()
	pause.InitialInterval, pause.Multiplier = 200*time.Millisecond, 2
	pause.RandomizationFactor = l.cfg.Jitter
	resp, err := backoff.Retry(ctx, func() (T, error) {
		resp, err := send()
		if err != nil && !retryable(err) {
			err = backoff.Permanent(err)
		}
		return resp, err
	}, backoff.WithBackOff(pause), backoff.WithMaxTries(maxReadAttempts))
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return resp, err
}

// WithDeadline returns a context that ends at a time of the exchange's clock, with an exchange.ErrStaleTimestamp as its
// cause. If deadline is 0, it ends with ctx.
func (l *Link) WithDeadline(ctx context.Context, deadline exchange.Micros) (context.Context, context.CancelFunc, error) {
	if deadline == 0 {
		return ctx, func() {}, nil
	}
	clock, err := l.Clock.Current(ctx)
	if err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, deadline.Time().Sub(clock.Exchange(l.cfg.Now())), deadlineError(deadline))
	return ctx, cancel, nil
}

// Window returns the exchange's time, and for how long after it the exchange may accept a request that is signed now: the
// receive window of orders, which ends at the deadline at the latest. guarded is the symbol whose order the request places or
// cancels, or empty. For such a request, Config.Guard must allow the window.
func (l *Link) Window(ctx context.Context, clock exchange.ClockEstimate, guarded string, deadline exchange.Micros) (exchange.Micros, time.Duration, error) {
	now := l.cfg.Now()
	timestamp, window := exchange.MicrosOf(clock.Exchange(now)), l.cfg.RecvWindow
	if deadline != 0 {
		window = min(window, deadline.Time().Sub(timestamp.Time()))
	}
	if window < time.Millisecond { // the shortest receive window
		return 0, 0, deadlineError(deadline)
	}
	if guarded != "" && l.cfg.Guard != nil {
		if err := l.cfg.Guard(ctx, guarded, now, window+clock.MaxError(now.Add(window))); err != nil {
			return 0, 0, err
		}
	}
	return timestamp, window, nil
}

// deadlineError returns the error for a request that is not sent because of its deadline.
func deadlineError(deadline exchange.Micros) error {
	return fmt.Errorf("not sent, the deadline %s has passed: %w", deadline.Time().Format(time.RFC3339Nano), exchange.ErrStaleTimestamp)
}

// withoutURL removes the URL, which can contain the signature, from an error of net/http.
func withoutURL(err error) error {
	if u, ok := errors.AsType[*url.Error](err); ok {
		return u.Err
	}
	return err
}

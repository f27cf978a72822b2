package binance

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/cenkalti/backoff/v5"

	"hedgehog/exchange"
	"hedgehog/exchange/wire"
)

const (
	// maxReadAttempts is how often a read request is sent before it fails.
	maxReadAttempts = 4
	// defaultMaxBody is the maximum size of a response in bytes.
	defaultMaxBody = 16 << 20
	// responseGrace is how long a response may take, beyond the time for which the
	// request is valid.
	responseGrace = time.Second
)

// request is a call of the REST API.
type request struct {
	method string
	path   string
	params url.Values
	cost   cost
	signed bool
	// guarded is the symbol whose order is placed or cancelled; empty for other requests.
	guarded string
	// deadline is the latest time of the exchange's clock at which a signed request may be
	// executed; 0: none.
	deadline exchange.Micros
	// wholeMillis reports whether the endpoint takes times in whole milliseconds only.
	wholeMillis bool
	maxBody     int64 // in bytes; 0: defaultMaxBody
}

// response is the response to a request. If the request fails, header and clock are still
// set as far as they are known.
type response struct {
	header         http.Header
	body           []byte
	sent, received time.Time // local clock

	clock exchange.ClockEstimate // that the timestamp of a signed request was derived from
}

// unknownOutcomeError is returned for a request that may have been executed: it was sent,
// and there was no response or an invalid one.
type unknownOutcomeError struct{ err error }

func (e *unknownOutcomeError) Error() string   { return e.err.Error() }
func (e *unknownOutcomeError) Unwrap() []error { return []error{exchange.ErrUnavailable, e.err} }

// errResponseTimeout is returned when a response does not start in time.
var errResponseTimeout = errors.New("no response within two receive windows and a second")

// badResponse returns the error for an invalid response to r.
func badResponse(r request, err error) error {
	return &unknownOutcomeError{fmt.Errorf("response to %s %s: %w", r.method, r.path, err)}
}

// mayHaveExecuted reports whether the exchange may have executed a request that failed
// with err, or may still execute it.
func mayHaveExecuted(err error) bool {
	var notSent *clockError
	var unknown *unknownOutcomeError
	var rejected *wire.Error
	switch {
	case errors.As(err, &notSent):
		return false
	case errors.As(err, &unknown):
		return true
	case !errors.As(err, &rejected):
		return false
	}
	switch rejected.Code {
	case wire.CodeUnexpectedResponse, wire.CodeTimeout:
		return true
	case 0, wire.CodeUnknown, wire.CodeDisconnected:
		// These are errors while the request was processed. A response without a code can also
		// be from a proxy that has forwarded the request. Only blocked requests are not processed.
		return !blocked(rejected.Status)
	default:
		return rejected.Status >= 500
	}
}

// blocked reports whether a response with the status means that the exchange's firewall, its
// request limits or the location of this machine have stopped the request.
func blocked(status int) bool {
	switch status {
	case http.StatusForbidden, http.StatusTeapot, http.StatusTooManyRequests, http.StatusUnavailableForLegalReasons:
		return true
	default:
		return false
	}
}

// read sends a request that changes nothing, and repeats it after temporary errors.
func (c *Client) read(ctx context.Context, r request) (response, error) {
	pause := backoff.NewExponentialBackOff()
	pause.InitialInterval, pause.Multiplier = 200*time.Millisecond, 2
	pause.RandomizationFactor = c.cfg.Jitter
	resp, err := backoff.Retry(ctx, func() (response, error) {
		resp, err := c.send(ctx, r)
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

// fetch sends a read request and decodes the body of the response.
func fetch[T any](ctx context.Context, c *Client, r request, decode func(body []byte) (T, error)) (T, error) {
	var zero T
	resp, err := c.read(ctx, r)
	if err != nil {
		return zero, err
	}
	v, err := decode(resp.body)
	if err != nil {
		return zero, badResponse(r, err)
	}
	return v, nil
}

// retryable reports whether repeating a read that failed with err can succeed. After
// status 403, 418 or 429 the limiter delays the next attempt.
func retryable(err error) bool {
	var rejected *wire.Error
	switch {
	case errors.As(err, &rejected) && rejected.Status == http.StatusNotFound:
		return false
	case mayHaveExecuted(err), errors.Is(err, exchange.ErrUnavailable):
		return true
	case errors.As(err, &rejected):
		return errors.Is(err, exchange.ErrRateLimited)
	default:
		return false
	}
}

// send sends a request. If the exchange rejects its timestamp, send measures the
// exchange's clock and repeats the request once. That is safe because a rejected request
// was not executed.
func (c *Client) send(ctx context.Context, r request) (response, error) {
	resp, err := c.attempt(ctx, r)
	var rejected *wire.Error
	if !r.signed || !errors.As(err, &rejected) || rejected.Code != wire.CodeTimestamp || mayHaveExecuted(err) {
		return resp, err
	}
	c.log.Info("exchange rejected a timestamp, measuring its clock", "path", r.path)
	if _, err := c.clock.replace(ctx, resp.clock); err != nil {
		return response{}, err
	}
	return c.attempt(ctx, r)
}

// attempt waits for the rate limits and sends the request once. A signed request gets its
// timestamp after the wait.
func (c *Client) attempt(ctx context.Context, r request) (resp response, err error) {
	if r.signed && c.sign == nil {
		return response{}, exchange.ErrNoKey
	}
	reserved, err := c.reserve(ctx, r)
	if err != nil {
		return response{}, err
	}
	defer func() {
		c.limits.release(reserved, r.used(err), resp.header)
	}()

	query, clock := r.params.Encode(), exchange.ClockEstimate{}
	if r.signed {
		if clock, err = c.clock.current(ctx); err != nil {
			return response{}, err
		}
		var params url.Values
		if params, err = c.addTimestamp(ctx, clock, r); err != nil {
			return response{}, err
		}
		query = params.Encode()
		query += "&signature=" + url.QueryEscape(c.sign(query))
	}
	resp, err = c.roundTrip(ctx, r, query)
	resp.clock = clock
	return resp, err
}

// used returns what the exchange has counted for a request that has ended with err.
func (r request) used(err error) cost {
	used := r.cost
	var rejected *wire.Error
	switch {
	case err == nil && r.guarded != "":
		used.weight = 0 // placing and cancelling orders is free
	case err == nil, mayHaveExecuted(err):
	case errors.As(err, &rejected) && rejected.Code == wire.CodeTimestamp:
		// The exchange counts the orders if the receive window has ended before it forwards the request to its
		// matching engine. The answer does not say when it was late.
	default:
		used.orders = 0
	}
	return used
}

// reserve waits for the rate limits. It fails at once if that would take until the deadline.
func (c *Client) reserve(ctx context.Context, r request) (reservation, error) {
	if r.deadline != 0 {
		clock, err := c.clock.current(ctx)
		if err != nil {
			return reservation{}, err
		}
		left := r.deadline.Time().Sub(clock.Exchange(c.cfg.Now()))
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, left, deadlineError(r.deadline))
		defer cancel()
	}
	cost := r.cost
	cost.highPriority = cost.highPriority && !exchange.LowPriority(ctx)
	return c.limits.acquire(ctx, cost)
}

// deadlineError returns the error for a request that is not sent because of its deadline.
func deadlineError(deadline exchange.Micros) error {
	return fmt.Errorf("not sent, the deadline %s has passed: %w", deadline.Time().Format(time.RFC3339Nano), exchange.ErrStaleTimestamp)
}

// addTimestamp returns a copy of the parameters with the timestamp and the receive window, which
// ends at the deadline at the latest. If the request is guarded, the Guard must allow it.
func (c *Client) addTimestamp(ctx context.Context, clock exchange.ClockEstimate, r request) (url.Values, error) {
	now := c.cfg.Now()
	timestamp, window := exchange.MicrosOf(clock.Exchange(now)), c.cfg.RecvWindow
	if r.deadline != 0 {
		window = min(window, r.deadline.Time().Sub(timestamp.Time()))
	}
	if window < time.Millisecond { // the shortest receive window
		return nil, deadlineError(r.deadline)
	}
	if r.guarded != "" && c.cfg.Guard != nil {
		if err := c.cfg.Guard(ctx, r.guarded, now, window+clock.MaxError(now.Add(window))); err != nil {
			return nil, err
		}
	}
	stamped := maps.Clone(r.params)
	stamped.Set("timestamp", strconv.FormatInt(int64(timestamp), 10))
	if r.wholeMillis {
		stamped.Set("timestamp", strconv.FormatInt(timestamp.Millis(), 10))
		window = window.Truncate(time.Millisecond)
	}
	stamped.Set("recvWindow", milliseconds(window))
	return stamped, nil
}

// milliseconds formats d in milliseconds with up to three decimal places.
func milliseconds(d time.Duration) string {
	return strconv.FormatFloat(float64(d.Microseconds())/1000, 'f', -1, 64)
}

// responseTimeout returns how long a request may take until its response starts. After
// that it is most likely lost. Waiting longer would delay a takeover, or all orders if
// the request is for the exchange's time.
func (c *Client) responseTimeout() time.Duration {
	return min(2*c.cfg.RecvWindow+responseGrace, c.cfg.RequestTimeout)
}

// roundTrip sends an HTTP request and reads the response. If the exchange rejected the
// request, it returns the error response. Other errors wrap exchange.ErrUnavailable; they
// are an *unknownOutcomeError if the exchange may have received the request.
func (c *Client) roundTrip(ctx context.Context, r request, query string) (response, error) {
	ctx, cancel := context.WithTimeout(ctx, c.cfg.RequestTimeout)
	defer cancel()
	var connected atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected.Store(true) }})
	address := c.cfg.RESTURL + r.path
	if query != "" {
		address += "?" + query
	}
	req, err := http.NewRequestWithContext(ctx, r.method, address, nil)
	if err != nil {
		return response{}, fmt.Errorf("%s %s: %w", r.method, r.path, withoutURL(err))
	}
	req.Header.Set("User-Agent", c.cfg.UserAgent)
	req.Header.Set("X-MBX-TIME-UNIT", "MICROSECOND")
	if c.cfg.APIKey != "" {
		req.Header.Set("X-MBX-APIKEY", string(c.cfg.APIKey))
	}
	c.stats.requests.Add(1)
	sent := c.cfg.Now()
	timeout := time.AfterFunc(c.responseTimeout(), cancel)
	httpResponse, err := c.http.Do(req)
	if !timeout.Stop() && errors.Is(err, context.Canceled) {
		err = errResponseTimeout
	}
	if err != nil {
		err = fmt.Errorf("%s %s: %w", r.method, r.path, withoutURL(err))
		if connected.Load() {
			return response{}, &unknownOutcomeError{err}
		}
		return response{}, fmt.Errorf("%w: %w", exchange.ErrUnavailable, err)
	}
	defer httpResponse.Body.Close()
	resp := response{header: httpResponse.Header, sent: sent}
	maxBody := cmp.Or(r.maxBody, defaultMaxBody)
	resp.body, err = io.ReadAll(io.LimitReader(httpResponse.Body, maxBody+1))
	resp.received = c.cfg.Now()
	switch {
	case err != nil:
		return resp, badResponse(r, err)
	case int64(len(resp.body)) > maxBody:
		return resp, badResponse(r, fmt.Errorf("longer than %d bytes", maxBody))
	case httpResponse.StatusCode != http.StatusOK:
		return resp, c.responseError(r, httpResponse, resp.body)
	}
	return resp, nil
}

// responseError returns the error for a response whose status is not 200, and pauses
// requests if necessary.
func (c *Client) responseError(r request, httpResponse *http.Response, body []byte) error {
	status := httpResponse.StatusCode
	if status < 400 {
		return badResponse(r, fmt.Errorf("status %d", status))
	}
	rejected := parseError(status, body)
	c.backOff(rejected, httpResponse.Header, r.path)
	return rejected
}

// backOff pauses new orders or all requests if the exchange has rejected a request because
// of a limit, whichever the limit is for, or of this machine's location. path is that of the request, or its method in the
// WebSocket API.
func (c *Client) backOff(rejected *wire.Error, header http.Header, path string) {
	status := rejected.Status
	switch {
	case rejected.Code == wire.CodeTooManyOrders:
		pause := c.limits.pauseOrders(rejected, header)
		c.log.Warn("the account has too many unfilled orders, pausing new orders", "pause", pause, "error", rejected)
	case status == http.StatusUnavailableForLegalReasons:
		c.limits.restrict(rejected)
		c.log.Error("the exchange does not serve this machine's location, sending no requests", "pause", restrictedPause, "error", rejected)
	case status == http.StatusForbidden:
		pause := wire.RetryAfter(status, header)
		c.limits.pause(pause)
		c.log.Warn("blocked by the exchange's firewall, for too many requests or for security; pausing all requests",
			"status", status, "pause", pause, "path", path)
	case status == http.StatusTooManyRequests, status == http.StatusTeapot:
		pause := wire.RetryAfter(status, header)
		c.limits.pause(pause)
		c.log.Warn("rate limited by the exchange, pausing all requests", "status", status, "pause", pause, "path", path)
	}
}

// parseError parses the body of an error response. Proxies and firewalls send other
// bodies, which are not included in the error.
func parseError(status int, body []byte) *wire.Error {
	var e wire.Error
	if err := json.Unmarshal(body, &e); err != nil || e.Code == 0 && e.Message == "" {
		e = wire.Error{Code: wire.CodeUnknown, Message: "no error details: " + http.StatusText(status)}
	}
	if len(e.Message) > 300 {
		e.Message = e.Message[:300]
	}
	e.Status = status
	return &e
}

// withoutURL removes the URL, which contains the signature, from an error of net/http.
func withoutURL(err error) error {
	var u *url.Error
	if errors.As(err, &u) {
		return u.Err
	}
	return err
}

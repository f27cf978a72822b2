package link

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"time"

	"hedgehog/exchange"
)

// signAgainAfter is the wait for a connection after which a request is signed again.
const signAgainAfter = 10 * time.Millisecond

// Stamp has the times of a signed request, by the exchange's clock.
type Stamp struct {
	Clock exchange.ClockEstimate // that Time is derived from
	Time  exchange.Micros
	// Window is for how long after Time the exchange may accept the request; 0: as long as the exchange allows.
	Window time.Duration
}

// Expires returns the end of the window.
func (s Stamp) Expires() time.Time { return s.Time.Time().Add(s.Window) }

// Window returns the Stamp of a request that is signed now. It has the receive window of orders, which ends at the deadline at
// the latest. guarded is the symbol whose order the request places or cancels, or empty. For such a request, Config.Guard
// must allow the window.
func (l *Link) Window(ctx context.Context, clock exchange.ClockEstimate, guarded string, deadline exchange.Micros) (Stamp, error) {
	now := l.cfg.Now()
	timestamp, window := exchange.MicrosOf(clock.Exchange(now)), l.cfg.RecvWindow
	if deadline != 0 {
		window = min(window, deadline.Time().Sub(timestamp.Time()))
	}
	way := max(clock.RoundTrip()*3/5, time.Millisecond) // with a margin, and at least the shortest receive window
	if window < min(way, l.cfg.RecvWindow) {
		return Stamp{}, deadlineError(deadline)
	}
	if guarded != "" && l.cfg.Guard != nil {
		maxError := clock.MaxError(now.Add(window))
		switch err := l.cfg.Guard(ctx, guarded, now, window+maxError); {
		case err != nil && maxError > l.cfg.RecvWindow: // the lease is not to blame
			return Stamp{}, fmt.Errorf("not sent, %w: its clock is known only to within %s", exchange.ErrTooSlow, maxError.Round(time.Millisecond))
		case err != nil:
			return Stamp{}, err
		}
	}
	return Stamp{Clock: clock, Time: timestamp, Window: window}, nil
}

// signAgain gives a request a new signature after it has waited for a connection, so that the handshakes do not use up its
// window. net/http offers no way to connect first, but reads the URL and the header only after it has reported the connection.
// If that fails, the request leaves with its old signature, which the guard has allowed too.
func signAgain(r *Request, req *http.Request, old Stamp) Stamp {
	stamp, err := r.Sign(r)
	if err != nil {
		return old
	}
	req.URL.RawQuery = r.Query
	maps.Copy(req.Header, r.Header)
	return stamp
}

// Send calls attempt, which sends a request once. If the exchange rejects the timestamp, Send repeats the request once. That is
// safe because a rejected request was not executed. Before, it measures the exchange's clock, unless the delay explains the
// rejection: measuring takes longer than an order may wait. deadline is that of the request, or 0.
func (l *Link) Send(ctx context.Context, path string, deadline exchange.Micros, attempt func() (Response, error)) (Response, error) {
	resp, err := attempt()
	switch {
	case !l.isStale(resp, err):
		return resp, err
	case resp.late() && !l.Clock.fresh(l.Clock.Last()): // the refusal must not wait for a measurement
		return resp, &lateError{resp.Received.Sub(resp.Sent), err}
	case resp.late():
		l.log.Info("request expired on its way to the exchange", "path", path)
	default:
		l.log.Info("exchange rejected a timestamp, measuring its clock", "path", path)
		if errClock := l.measureUntil(ctx, resp.Stamp.Clock, deadline); errors.Is(errClock, exchange.ErrMissedDeadline) {
			return resp, err
		} else if errClock != nil {
			return Response{}, errClock
		}
	}
	leftInTime := resp.Stamp.Clock.Exchange(resp.Sent).Before(resp.Stamp.Expires()) // no handshake has made it late
	again, errAgain := attempt()
	if !leftInTime || !errors.Is(errAgain, exchange.ErrMissedDeadline) { // otherwise the first error has the cause
		resp, err = again, errAgain
	}
	if l.isStale(resp, err) && resp.late() {
		err = &lateError{resp.Received.Sub(resp.Sent), err}
	}
	return resp, err
}

// measureUntil measures the clock to replace old. If the deadline passes first, it returns and lets Run measure it, so a slow line
// does not delay the report of a rejected order.
func (l *Link) measureUntil(ctx context.Context, old exchange.ClockEstimate, deadline exchange.Micros) error {
	ctx, cancel, err := l.WithDeadline(ctx, deadline)
	if err != nil {
		return err
	}
	defer cancel()
	if _, err = l.Clock.Replace(ctx, old); err == nil || !errors.Is(context.Cause(ctx), exchange.ErrMissedDeadline) {
		return err
	}
	select {
	case l.clockDoubted <- struct{}{}:
	default:
	}
	return context.Cause(ctx)
}

// isStale reports whether the exchange has rejected the timestamp of a request.
func (l *Link) isStale(resp Response, err error) bool {
	answered := resp.Status != 0 && !MayHaveExecuted(err, l.protocol.MayHaveExecuted)
	return answered && !resp.Stamp.Clock.IsZero() && errors.Is(err, exchange.ErrStaleTimestamp)
}

// late reports whether the response took so long that the request can have expired on its way.
func (r Response) late() bool {
	s := r.Stamp
	return s.Window != 0 && s.Clock.Exchange(r.Received).After(s.Expires())
}

// lateError is the rejection of a request that has expired on its way. The exchange's own text blames the timestamp.
type lateError struct {
	took time.Duration
	err  error
}

func (e *lateError) Error() string {
	return fmt.Sprintf("the exchange has refused the request as too late, after a round trip of %s", e.took.Round(time.Millisecond))
}

func (e *lateError) Unwrap() error { return e.err }

// WithDeadline returns a context that ends at a time of the exchange's clock, with an exchange.ErrMissedDeadline as its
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

// deadlineError is the error of a request that is not sent because of its deadline.
type deadlineError exchange.Micros

func (e deadlineError) Error() string {
	return "not sent, it would not reach the exchange by its deadline " + exchange.Micros(e).Time().Format(time.RFC3339Nano)
}

func (deadlineError) Unwrap() error { return exchange.ErrMissedDeadline }

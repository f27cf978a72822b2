package parts

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/thejerf/suture/v4"

	"hedgehog/exchange"
	"hedgehog/node/member"
	"hedgehog/storage/sqlite"
)

// The names of a symbol's parts, as the status shows them.
const (
	partStream    = "stream"
	partHistory   = "history" // orders the streamed trades and fetches missed ones
	partTrade     = "trade"   // followed by the name of the book
	partOrders    = "orders"  // completes the stored orders
	partCollect   = "collect"
	partAggregate = "aggregate"
)

// part runs under a supervisor. When run returns before ctx ends, it is called again.
type part struct {
	name  string
	since exchange.Micros
	epoch uint64 // under which it trades; 0 for other parts
	run   func(ctx context.Context) error
	// release frees what the part holds between runs, such as a subscription. It is called
	// once, after run has returned for the last time.
	release func()

	token     suture.ServiceToken
	restarts  atomic.Int64
	lastError atomic.Pointer[string]
	streak    atomic.Pointer[streak]
}

// Serve implements suture.Service.
func (p *part) Serve(ctx context.Context) error { return p.run(ctx) }

// String returns the name for the supervisor's events.
func (p *part) String() string { return p.name }

// failed counts a restart.
func (p *part) failed(reason string) {
	p.restarts.Add(1)
	p.lastError.Store(&reason)
}

// streak is a part's latest series of failures, each within streakGap of the one before.
type streak struct{ first, last time.Time }

const (
	streakGap = time.Minute
	// longStreak is longer than an election or a handover, during which a trader can fail.
	longStreak = 20 * time.Second
)

// extendStreak notes a failure that no other problem explains.
func (p *part) extendStreak(now time.Time) {
	next := streak{now, now}
	if s := p.streak.Load(); s != nil && now.Sub(s.last) < streakGap {
		next.first = s.first
	}
	p.streak.Store(&next)
}

// keepsFailing reports whether the part has a long streak that has not ended.
func (p *part) keepsFailing(now time.Time) bool {
	s := p.streak.Load()
	return s != nil && s.last.Sub(s.first) >= longStreak && now.Sub(s.last) < streakGap
}

// hasOwnProblem reports whether an error comes from the exchange, the key, the cluster or the disk, whose problems users get already.
func hasOwnProblem(err error) bool {
	causes := []error{
		exchange.ErrUnauthorized, exchange.ErrRestrictedLocation, member.ErrNotReady, context.DeadlineExceeded, sqlite.ErrFull,
		sqlite.ErrWriteLocked,
	}
	return exchange.Transient(err) || slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}

// A part that fails is restarted immediately. If it fails again soon, it is restarted after a pause.
const (
	failuresBeforePause = 1
	failurePause        = 2 * time.Second
	failuresForgotten   = 30 // seconds in which a failure's weight halves
)

// newSupervisor returns a supervisor that counts and logs the failures of its parts.
func newSupervisor(name string, log *slog.Logger) *suture.Supervisor {
	return suture.New(name, suture.Spec{
		EventHook:        func(e suture.Event) { onEvent(e, log) },
		FailureThreshold: failuresBeforePause,
		FailureBackoff:   failurePause,
		FailureDecay:     failuresForgotten,
		// Wait for a part as long as it takes: its successor must not run at the same time.
		Timeout: 24 * time.Hour,
	})
}

func onEvent(e suture.Event, log *slog.Logger) {
	switch e := e.(type) {
	case suture.EventServicePanic:
		if p, ok := e.Service.(*part); ok {
			p.failed("panic: " + e.PanicMsg)
			p.extendStreak(time.Now())
		}
		log.Error("part panicked, starting it again", "part", e.ServiceName, "panic", e.PanicMsg, "stack", e.Stacktrace)
	case suture.EventServiceTerminate:
		err, _ := e.Err.(error)
		if errors.Is(err, context.Canceled) {
			return // stopped by us
		}
		reason := "ended without an error"
		if err != nil {
			reason = err.Error()
		}
		if p, ok := e.Service.(*part); ok {
			p.failed(reason)
			if !hasOwnProblem(err) {
				p.extendStreak(time.Now())
			}
		}
		log.Warn("part failed, starting it again", "part", e.ServiceName, "error", reason, "pause", !e.Restarting)
	}
}

package lease

import (
	"errors"
	"fmt"
	"sync"
	"time"
)

var (
	// ErrNoLease is returned by Guard.Check if the request must not be sent.
	ErrNoLease = errors.New("no lease")
	// ErrLost is the cause of a context from Guard.Hold that ended with its lease.
	ErrLost = errors.New("lease lost")
)

// Guard tells a node for which symbols it may act, and until when. A node has one
// lease, which covers the symbols that the leader named in its latest answer. All
// methods are safe for concurrent use.
type Guard struct {
	now func() time.Time

	mu       sync.Mutex
	sent     time.Time         // when the latest renewal that was answered had been sent
	until    time.Time         // when the lease ends
	covered  map[string]uint64 // symbol → epoch
	minEpoch map[string]uint64 // symbol → lowest epoch that may still be covered
	holds    map[*hold]struct{}
	timer    *time.Timer // fires when the lease ends; nil before the first hold
}

// NewGuard returns a guard without a lease. now is the node's monotonic clock.
func NewGuard(now func() time.Time) *Guard {
	return &Guard{
		now:      now,
		covered:  make(map[string]uint64),
		minEpoch: make(map[string]uint64),
		holds:    make(map[*hold]struct{}),
	}
}

// Renewed applies the leader's answer to a renewal. sent is a reading of the guard's
// clock from before the renewal was sent. The lease now ends at sent + lease, and
// covers only the given symbols, each under its epoch.
//
// Renewed ignores an answer to an earlier renewal than the latest one answered. It
// also ignores symbols with an epoch that was dropped, or that is lower than one
// covered before.
func (g *Guard) Renewed(sent time.Time, lease time.Duration, covered map[string]uint64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !sent.After(g.sent) {
		return
	}
	// A hold whose lease had already expired stays lost, even if the timer is late.
	g.cancelLost()
	g.sent, g.until = sent, sent.Add(lease)
	clear(g.covered)
	for symbol, epoch := range covered {
		if epoch >= max(1, g.minEpoch[symbol]) {
			g.covered[symbol] = epoch
			g.minEpoch[symbol] = epoch
		}
	}
	g.cancelLost()
}

// Drop ends the lease for the symbol under this epoch and earlier ones. No later
// answer covers them again.
func (g *Guard) Drop(symbol string, epoch uint64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.minEpoch[symbol] = max(g.minEpoch[symbol], epoch+1)
	if g.covered[symbol] <= epoch {
		delete(g.covered, symbol)
	}
	g.cancelLost()
}

// Until returns when the lease for the symbol ends, by the guard's clock, and the
// epoch that it covers. ok is false if there is no valid lease.
func (g *Guard) Until(symbol string) (until time.Time, epoch uint64, ok bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	epoch, ok = g.covered[symbol]
	if !ok || !g.now().Before(g.until) {
		return time.Time{}, 0, false
	}
	return g.until, epoch, true
}

// Remaining returns how long the node's lease remains valid, whichever symbols it covers.
// It returns 0 if there is no valid lease.
func (g *Guard) Remaining() time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.sent.IsZero() {
		return 0
	}
	return max(g.until.Sub(g.now()), 0)
}

// Check returns nil if a request for the symbol may be sent: the lease is valid and
// lasts longer than at + window. at is the request's timestamp as a reading of the
// guard's clock. window is the exchange's receive window plus the error of the
// estimate of the exchange's clock. Otherwise Check returns ErrNoLease, wrapped with
// the reason.
func (g *Guard) Check(symbol string, at time.Time, window time.Duration) error {
	g.mu.Lock()
	_, ok := g.covered[symbol]
	until := g.until
	g.mu.Unlock()
	if !ok {
		return fmt.Errorf("%w for %s", ErrNoLease, symbol)
	}
	if over := g.now().Sub(until); over >= 0 {
		return fmt.Errorf("%w for %s: it expired %v ago", ErrNoLease, symbol, over.Round(time.Millisecond))
	}
	if left := until.Sub(at); left <= window {
		return fmt.Errorf("%w for %s: it was not renewed in time: %v are left, and an order needs %v",
			ErrNoLease, symbol, left.Round(time.Millisecond), window.Round(time.Millisecond))
	}
	return nil
}

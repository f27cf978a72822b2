package trading

import (
	"fmt"
	"time"

	"hedgehog/exchange"
)

// proofLasts is how long a timely commit shows that the log works.
const proofLasts = 101 * time.Millisecond

// stopGuard holds back the cancellations of stop orders until a step has been committed in time. A cancellation needs no commit,
// but the order that replaces the stop does. With a full, slow or locked disk, the position would be left with neither order.
type stopGuard struct {
	held   []exchange.OrderRef
	proven time.Time // the end of the latest timely commit
}

// cancelOrHold cancels an order, or leaves the cancellation to releaseCancels.
func (t *Trader) cancelOrHold(ref exchange.OrderRef) {
	needsProof := t.options.TimelyCommit > 0 && time.Since(t.stops.proven) > proofLasts
	if needsProof && !t.ending && t.book.RemovesStop(ref.ClientID) {
		t.stops.held = append(t.stops.held, ref)
		return
	}
	t.cancel(ref)
}

// proveLog commits a step for the held cancellations, unless one is under way.
func (t *Trader) proveLog() {
	if len(t.stops.held) == 0 {
		return
	}
	t.releaseStep() // a catch-up waits for the answers to these cancellations
	if t.book.AllCommitted() {
		t.book.RequestCommit(t.options.Now())
		t.perform()
	}
}

// releaseCancels sends the held cancellations after a timely commit. After a late one they fail, and the book repeats them.
func (t *Trader) releaseCancels(commitTime time.Duration) {
	timely := commitTime <= t.options.TimelyCommit
	if timely {
		t.stops.proven = time.Now()
	}
	for _, ref := range t.stops.held {
		if timely {
			t.cancel(ref)
			continue
		}
		err := fmt.Errorf("storing a change takes more than %s, so the next order would be late", t.options.TimelyCommit)
		t.book.CancelFailed(t.options.Now(), ref.ClientID, err)
	}
	t.stops.held = nil
}

package lease

import (
	"context"
	"fmt"
	"time"
)

// hold is a context that depends on the lease for one symbol and epoch.
type hold struct {
	symbol string
	epoch  uint64
	cancel context.CancelCauseFunc
}

// Hold returns a context for work that needs the lease for the symbol under this
// epoch. The context ends with the cause ErrLost when the lease expires or stops
// covering that epoch, and stays ended even if a later renewal covers it again. If
// there is no such lease, the context has already ended. The caller must call the
// CancelFunc when the work is done.
//
// The context may end late if the machine is busy or the process was paused.
// Requests to the exchange must therefore pass Check as well.
func (g *Guard) Hold(parent context.Context, symbol string, epoch uint64) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(parent)
	h := &hold{symbol: symbol, epoch: epoch, cancel: cancel}
	g.mu.Lock()
	defer g.mu.Unlock()
	now := g.now()
	if err := g.lostReason(h, now); err != nil {
		cancel(err)
		return ctx, func() {}
	}
	g.holds[h] = struct{}{}
	g.resetTimer(now)
	return ctx, func() {
		cancel(context.Canceled)
		g.mu.Lock()
		defer g.mu.Unlock()
		delete(g.holds, h)
		g.resetTimer(g.now())
	}
}

func (g *Guard) expire() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.cancelLost()
}

// cancelLost cancels the holds that have lost their lease, and sets the timer for
// the others. The caller holds mu.
func (g *Guard) cancelLost() {
	if len(g.holds) == 0 {
		return
	}
	now := g.now()
	for h := range g.holds {
		if err := g.lostReason(h, now); err != nil {
			h.cancel(err)
			delete(g.holds, h)
		}
	}
	g.resetTimer(now)
}

// lostReason returns why the hold has lost its lease, or nil if it has not.
func (g *Guard) lostReason(h *hold, now time.Time) error {
	epoch, ok := g.covered[h.symbol]
	switch {
	case !ok:
		return fmt.Errorf("%w: %s epoch %d is not covered", ErrLost, h.symbol, h.epoch)
	case epoch != h.epoch:
		return fmt.Errorf("%w: %s epoch %d: epoch %d is covered", ErrLost, h.symbol, h.epoch, epoch)
	case !now.Before(g.until):
		return fmt.Errorf("%w: %s epoch %d: it expired %v ago", ErrLost, h.symbol, h.epoch, now.Sub(g.until).Round(time.Millisecond))
	}
	return nil
}

// resetTimer sets the timer to the end of the lease, or stops it if there are no
// holds. If the timer fires before the lease has ended by the guard's clock,
// cancelLost sets it again.
func (g *Guard) resetTimer(now time.Time) {
	switch {
	case len(g.holds) == 0:
		if g.timer != nil {
			g.timer.Stop()
		}
	case g.timer == nil:
		g.timer = time.AfterFunc(g.until.Sub(now), g.expire)
	default:
		g.timer.Reset(g.until.Sub(now))
	}
}

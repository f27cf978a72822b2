package backtest

import (
	"errors"
	"regexp"
	"strings"

	"hedgehog/exchange"
	"hedgehog/strategy/trader"
)

// refusals counts the orders that could not be placed. Only the latest failure of an event counts, unless an order is accepted
// or filled after it. The same reason counts again only if it was gone in between.
type refusals struct {
	count int
	last  string // the reason that was counted last

	latest   trader.Blocker // without Err if it no longer counts
	previous string         // the failure's key after the previous event
	serial   int            // of that failure
}

// accountAdvice matches the clause of a refusal that advises loosening a risk limit, or a deposit.
var accountAdvice = regexp.MustCompile(`(, or use|: to allow more, use|: raise the limit with) 'hedgehog limits set[^']*'` +
	`|: deposit \S+, or lower a budget`)

// reason returns the last reason, without advice to change the real account for a test.
func (f *refusals) reason() string { return accountAdvice.ReplaceAllString(f.last, "") }

// observe takes the book's blockers.
func (f *refusals) observe(blockers trader.Blockers) {
	if n := len(blockers); n == 0 {
		f.latest.Err = nil
	} else if blockers[n-1].Serial > f.latest.Serial {
		f.latest = blockers[n-1]
	}
}

// update passes the state of an order to the book.
func (r *run) update(u *exchange.OrderUpdate) {
	if u.Status == exchange.New || u.Status == exchange.Filled {
		r.refusals.observe(r.book.Blockers())
		r.refusals.latest.Err = nil
	}
	r.noteChange()
	r.book.Update(r.now, u)
}

// endEvent counts the failure of an event. Failed decisions do not count, nor does the expiry of the order with the id expired,
// nor an exit whose position a stop or a liquidation has just closed.
func (f *refusals) endEvent(blockers trader.Blockers, expired string) {
	f.observe(blockers)
	b := f.latest
	if b.Err == nil && len(blockers) > 0 && blockers[0].Serial == 0 { // orders are throttled
		b = blockers[0]
	}
	if b.Err == nil {
		f.previous, f.serial = "", 0
		return
	}
	if b.Serial != 0 && b.Serial == f.serial { // its key would take longer than the event
		return
	}
	f.serial = b.Serial
	if key := b.Key(); key != f.previous {
		reason := b.Err.Error()
		late := errors.Is(b.Err, exchange.ErrNoPosition) || expired != "" && strings.Contains(reason, expired)
		if f.previous = key; b.Purpose != trader.Deciding && !late {
			f.count, f.last = f.count+1, reason
		}
	}
}

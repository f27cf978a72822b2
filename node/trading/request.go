package trading

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// ErrStopped is returned by Do if the Trader stops before the log has the result. The request may have
// been carried out.
var ErrStopped = errors.New("the trader has stopped: look at the positions before you try again")

// request is a request of a user.
type request struct {
	do    func(b trader.Control, now exchange.Micros) error
	audit *replicated.Audit // nil: none
	done  chan error        // has capacity for the result
}

// acceptedRequests has what a Trader needs to answer the requests that its book has accepted.
type acceptedRequests struct {
	waiting []*request                   // not yet committed
	audits  []*replicated.Audit          // for the next step
	recent  map[int64]*strategy.Position // ended positions by number; see Trader.Position
}

// Do has do called with the Book by the goroutine of Run. It returns when everything that follows is in
// the log, or with the first error. It is safe for concurrent use.
func (t *Trader) Do(ctx context.Context, do func(b trader.Control, now exchange.Micros) error) error {
	return t.DoAudited(ctx, nil, do)
}

// DoAudited is Do for a request of a user. If the book accepts it, its entry is committed with the step that follows. entry may be nil.
func (t *Trader) DoAudited(ctx context.Context, entry *replicated.Audit, do func(b trader.Control, now exchange.Micros) error) error {
	r := &request{do: do, audit: entry, done: make(chan error, 1)}
	t.inbox.mu.Lock()
	if t.inbox.ended {
		t.inbox.mu.Unlock()
		return ErrStopped
	}
	t.inbox.requests = append(t.inbox.requests, r)
	t.inbox.mu.Unlock()
	t.signal()
	select {
	case err := <-r.done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// errNotPlaced is the reason if the Book has none, such as after a halt.
var errNotPlaced = errors.New("the order was not placed: check 'hedgehog status' and try again")

// answerPause is the time between two looks for the exchange's answer.
const answerPause = 19 * time.Millisecond

// AwaitPlaced returns the position of the last order when the exchange has answered all of them, or why
// one was not placed. It is safe for concurrent use.
func (t *Trader) AwaitPlaced(ctx context.Context, orders []trader.Requested) (strategy.Position, error) {
	if len(orders) == 0 {
		return strategy.Position{}, errNotPlaced
	}
	for {
		var last strategy.Position // may change after an error: Do does not wait when ctx has ended
		answered := true
		err := t.Do(ctx, func(trader.Control, exchange.Micros) error {
			for _, o := range orders {
				p := t.Position(o.Position)
				if p == nil {
					return trader.ErrEnded
				}
				last = *p.Clone()
				done, err := placed(&last, o.ClientID, t.book.Refusal())
				if err != nil {
					return err
				}
				answered = answered && done
			}
			return nil
		})
		if err != nil {
			return strategy.Position{}, err
		}
		if answered {
			return last, nil
		}
		select {
		case <-time.After(answerPause):
		case <-ctx.Done():
			return strategy.Position{}, context.Cause(ctx)
		}
	}
}

// keepEndedFor is how long Position finds an ended position. Requests time out long before that.
const keepEndedFor = 2 * exchange.Minute

// Position returns an open or recently ended position, or nil. Call it only within Do.
func (t *Trader) Position(number int64) *strategy.Position {
	return cmp.Or(t.book.Position(number), t.accepted.recent[number])
}

// keepEnded keeps the ended positions of a step, which the book forgets.
func (t *Trader) keepEnded(step *strategy.Step) {
	maps.DeleteFunc(t.accepted.recent, func(_ int64, p *strategy.Position) bool { return p.End+keepEndedFor < step.Time })
	for _, p := range step.Positions {
		if p.End != 0 {
			t.accepted.recent[p.Number] = p.Clone()
		}
	}
}

// placed reports whether the exchange has accepted an order of a position. The error says why it never will.
func placed(p *strategy.Position, clientID string, refusal error) (bool, error) {
	i := slices.IndexFunc(p.Orders, func(o strategy.Order) bool { return o.ClientID == clientID })
	switch {
	case i >= 0 && (p.Orders[i].Live() || p.Orders[i].ExecutedQuantity.Sign() > 0):
		return p.Orders[i].State != strategy.Pending && p.Orders[i].State != strategy.Unknown, nil
	case i >= 0 && p.Orders[i].Refused != nil:
		return false, p.Orders[i].Refused
	case p.Exit != "":
		return false, fmt.Errorf("the order was not placed: position %d is already being closed (%s)", p.Number, p.Exit)
	case i < 0 && slices.ContainsFunc(p.Orders, func(o strategy.Order) bool {
		return o.State == strategy.Pending || o.State == strategy.Unknown || o.Canceling
	}):
		return false, nil // it waits for the outcome of another order, such as a stop-loss that is being cancelled
	default:
		return false, cmp.Or(refusal, errNotPlaced)
	}
}

// Leave waits until the book owes no stop order. If the node is the last one that can trade, it also cancels the orders that could buy
// something that nobody protects; see trader.Live.Leave. It is safe for concurrent use.
func (t *Trader) Leave(ctx context.Context, last bool) error {
	for {
		done := false // may change after an error
		err := t.Do(ctx, func(_ trader.Control, now exchange.Micros) error {
			if last {
				done = t.book.Leave(now)
			} else {
				done = t.book.HandOver(now)
			}
			done = done && t.calls.overdue == 0 // nobody else would get a late refusal
			t.book.Flush(now)                   // so that the log shows which stop orders the exchange has accepted
			return nil
		})
		if err != nil || done {
			return err
		}
		select {
		case <-time.After(answerPause):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// takeRequests passes new requests to the book, and ends those whose results are in the log.
func (t *Trader) takeRequests() {
	t.inbox.mu.Lock()
	requests := t.inbox.requests
	t.inbox.requests = nil
	t.inbox.mu.Unlock()
	for _, r := range requests {
		if err := r.do(t.book.Control(), t.options.Now()); err != nil {
			r.done <- err
		} else {
			t.accepted.waiting = append(t.accepted.waiting, r)
			if r.audit != nil {
				t.accepted.audits = append(t.accepted.audits, r.audit)
			}
		}
		t.perform()
	}
	t.answerCommitted()
}

// answerCommitted ends the requests whose results are in the log.
func (t *Trader) answerCommitted() {
	if len(t.accepted.waiting) > 0 && t.book.AllCommitted() {
		for _, r := range t.accepted.waiting {
			r.done <- nil
		}
		t.accepted.waiting = nil
	}
}

// refuseRequests ends the requests that are left when Run ends.
func (t *Trader) refuseRequests() {
	t.answerCommitted() // such as the one that has ended a book's last position
	t.inbox.mu.Lock()
	defer t.inbox.mu.Unlock()
	t.inbox.ended = true
	for _, r := range append(t.accepted.waiting, t.inbox.requests...) {
		r.done <- ErrStopped
	}
	t.accepted.waiting, t.inbox.requests = nil, nil
}

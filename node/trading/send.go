package trading

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"hedgehog/cluster/lease"
	"hedgehog/exchange"
	"hedgehog/strategy/trader"
)

// errEnding is the reason why an order that was committed is not sent.
var errEnding = errors.New("the trader is stopping")

// Requests owns the requests that place orders. They can outlast their traders: only a refusal ends the doubt about an order,
// which otherwise lasts a minute, and the book's next trader learns of it from Unsent.
type Requests struct {
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
	lost    chan struct{} // holds one element for each running query of a lost order
	lists   chan struct{} // holds one element for each book that reads its ended orders
}

// maxLostQueries is how many lost orders a node queries at a time. It looks for each for an hour. After outages, all of them at once
// would take a connection each, and get ahead of the stops in the rate limit.
const maxLostQueries = 4

// NewRequests returns Requests that must be closed.
func NewRequests() *Requests {
	r := &Requests{lost: make(chan struct{}, maxLostQueries), lists: make(chan struct{}, maxListReaders)}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	return r
}

// Close ends the requests and waits for them. No trader may run any more.
func (r *Requests) Close() {
	r.cancel()
	r.running.Wait()
}

// send places an order. Orders take their places in the rate limits in the order of the plan, and then run side by
// side. If Run ends meanwhile, it waits for the response. If that is overdue, the order is unknown until it arrives.
func (t *Trader) send(a trader.Action) {
	o := a.Order
	if t.ending {
		t.book.SendFailed(t.options.Now(), o.ClientID, errEnding)
		return
	}
	t.host.Decided(t.prices.tradeID)
	keys := []OrderKey{{o.ClientID, o.Deadline}, {a.Stop.ClientID, o.Deadline}}
	if a.Stop.Symbol == "" {
		keys = keys[:1]
	}
	end := t.options.Unsent.send(keys...)
	answered := t.claim.send(&o)
	join, done := t.calls.sent.Next()
	answer, overdue, requests := make(chan func()), make(chan struct{}), t.options.Requests
	requests.running.Go(func() {
		updates, err := trader.Place(join(requests.ctx), t.exchange, &a, nil)
		done()
		answered()
		if err != nil && !trader.LeavesOutcomeOpen(err) {
			t.options.Unsent.add(t.options.Now(), keys...)
		}
		end()
		outcome := func() { t.answeredOrder(&o, updates, err) }
		select {
		case answer <- outcome:
		case <-requests.ctx.Done(): // a cancelled Rehearsal does not run its outcomes, so it never closes overdue
		case <-overdue:
			t.post(func() {
				t.calls.overdue--
				outcome()
			})
		}
	})
	limit := o.Deadline.Time().Sub(t.options.Now().Time()) + t.options.OverdueAfter
	t.call(func(ctx context.Context) func() {
		ctx, cancel := withGracePeriod(ctx, t.options.StopTimeout)
		defer cancel()
		select {
		case outcome := <-answer:
			return outcome
		case <-time.After(limit):
		case <-ctx.Done():
		}
		return func() {
			t.logger.Warn("no response to an order yet, querying it", "client_order_id", o.ClientID)
			t.book.SendFailed(t.options.Now(), o.ClientID, exchange.ErrUnknownOutcome)
			t.calls.overdue++
			close(overdue)
		}
	})
}

// answeredOrder passes the outcome of a Send action to the book.
func (t *Trader) answeredOrder(o *exchange.OrderRequest, updates []exchange.OrderUpdate, err error) {
	if err == nil {
		for i := range updates {
			u := &updates[i]
			t.logger.Info("order placed", "order_id", u.ID, "client_order_id", u.ClientID, "side", u.Side, "price", u.Price,
				"stop_price", u.StopPrice, "quantity", u.OriginalQuantity)
			t.book.Update(t.options.Now(), u)
		}
		return
	}
	level := slog.LevelWarn
	if errors.Is(err, exchange.ErrNotFlat) || errors.Is(err, exchange.ErrMissedDeadline) { // normal; the book reports it if it lasts
		level = slog.LevelInfo
	}
	t.logger.Log(t.ctx, level, "order not placed", "client_order_id", o.ClientID, "side", o.Side, "price", o.Price,
		"quantity", o.Quantity, "error", err)
	if errors.Is(err, lease.ErrNoLease) {
		err = leaseGapError{err}
	}
	t.book.SendFailed(t.options.Now(), o.ClientID, err)
	if o.ReduceOnly && o.Precedes == nil {
		t.wantBills()
	}
}

// leaseGapError makes a lease.ErrNoLease transient: the lease is renewed within moments, or the trader ends.
type leaseGapError struct{ error }

func (e leaseGapError) Unwrap() []error { return []error{e.error, exchange.ErrUnavailable} }

// query reads an order from the exchange, and calls done after the book has the outcome.
func (t *Trader) query(a trader.Action, done func()) {
	t.call(func(ctx context.Context) func() {
		if turns := t.options.Requests.lost; a.Lost {
			select {
			case turns <- struct{}{}:
				defer func() { <-turns }()
			case <-ctx.Done(): // the request fails at once
			}
		}
		o, err := t.exchange.Order(ctx, a.Ref)
		if err != nil && a.SendBy != 0 && t.host.NeverSent(ctx, OrderKey{a.Ref.ClientID, a.SendBy}) {
			err = trader.ErrNeverSent
		}
		outcome := t.orderOutcome(o, err, t.book.QueryFailed, a.Ref.ClientID)
		return func() {
			outcome()
			done()
		}
	})
}

// cancel cancels an order. If Run ends meanwhile, it waits for the response, so that the exchange does
// not get the request when the symbol has another owner.
func (t *Trader) cancel(ref exchange.OrderRef) {
	if t.ending {
		return
	}
	t.call(func(ctx context.Context) func() {
		ctx, cancel := withGracePeriod(ctx, t.options.StopTimeout)
		defer cancel()
		o, err := t.exchange.CancelOrder(ctx, ref)
		return t.orderOutcome(o, err, t.book.CancelFailed, ref.ClientID)
	})
}

// withGracePeriod returns a context that ends d after ctx has ended.
func withGracePeriod(ctx context.Context, d time.Duration) (context.Context, func()) {
	longer, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		timer := time.NewTimer(d)
		defer timer.Stop()
		select {
		case <-timer.C:
			cancel(context.Cause(ctx))
		case <-longer.Done():
		}
	})
	return longer, func() {
		stop()
		cancel(nil)
	}
}

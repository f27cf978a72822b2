package sim

import (
	"cmp"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
)

// CancelRequest is a request to cancel open orders.
type CancelRequest struct {
	Account     string
	Ref         exchange.OrderRef
	Only        exchange.Status // of the order; empty means any
	OnlyWaiting bool            // a stop order that has been triggered counts as unknown
	ClientID    string          // id of the cancel request; generated if empty
	UserAgent   string
	Deadline    exchange.Micros // as in exchange.OrderRequest
}

// Cancel cancels an open order, with the other order of its list, if any. It returns their
// final states in order of id.
func (e *Engine) Cancel(r CancelRequest) ([]Order, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.cancelOne(r)
}

// cancelOne is Cancel for callers that hold e.mu.
func (e *Engine) cancelOne(r CancelRequest) ([]Order, error) {
	o, err := e.withdraw(&r)
	if err != nil {
		return nil, err
	}
	return states(o.list()), nil
}

// withdraw is cancelOne without copies. It returns the requested order.
func (e *Engine) withdraw(r *CancelRequest) (*order, error) {
	found := e.find(r.Account, r.Ref)
	if found == nil || found.Status.Done() || r.OnlyWaiting && !found.waiting() || r.Ref.ClientID != "" && found.ClientID != r.Ref.ClientID {
		return nil, e.cancel(r, nil)
	}
	if r.Only != "" && found.Status != r.Only {
		return nil, refusal(wire.CodeCancelRejected, "Order was not canceled due to cancel restrictions.")
	}
	return found, e.cancel(r, found.list())
}

// CancelAll cancels all open orders of the symbol in r.Ref, and returns them in order of id
// with the other orders of their lists.
func (e *Engine) CancelAll(r CancelRequest) ([]Order, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.cancelAll(r)
}

// cancelAll is CancelAll for callers that hold e.mu.
func (e *Engine) cancelAll(r CancelRequest) ([]Order, error) {
	var orders []*order
	for _, o := range e.state.account(r.Account).open {
		if o.Symbol == r.Ref.Symbol && !slices.Contains(orders, o) {
			orders = append(orders, o.list()...)
		}
	}
	slices.SortFunc(orders, func(a, b *order) int { return cmp.Compare(a.ID, b.ID) })
	if err := e.cancel(&r, orders); err != nil {
		return nil, err
	}
	return states(orders), nil
}

// cancel cancels the open ones among the orders.
func (e *Engine) cancel(r *CancelRequest, orders []*order) error {
	now := e.micros()
	if _, err := e.market(r.Ref.Symbol); err != nil {
		return err
	}
	if late(r.Deadline, now) {
		return staleTimestamp()
	}
	if len(orders) == 0 {
		return refusal(wire.CodeCancelRejected, wire.MessageUnknownOrder)
	}
	changes := e.state.newChanges()
	for _, o := range orders {
		if !o.Status.Done() {
			changes = appendChange(changes, ExecutionCanceled, &o.Order)
			final := &changes[len(changes)-1].Order
			final.Status, final.UpdateTime = exchange.Canceled, now
		}
	}
	cancelID := r.ClientID
	if cancelID == "" && !e.cfg.Lean {
		cancelID = e.unusedClientID(r.Account, e.state.lastExecutionID+1)
	}
	if err := e.commit(&record{Kind: kindCancel, UserAgent: r.UserAgent, Changes: changes}); err != nil {
		return fmt.Errorf("cancel %s: %w: %w", r.Ref, internalError(), err)
	}
	if e.reports(changes) {
		e.publish(changes, cancelID, now)
	}
	return nil
}

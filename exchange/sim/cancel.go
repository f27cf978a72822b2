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
	found := e.find(r.Account, r.Ref)
	if found == nil || found.Status.Done() || r.OnlyWaiting && !found.waiting() || r.Ref.ClientID != "" && found.ClientID != r.Ref.ClientID {
		return e.cancel(r, nil)
	}
	if r.Only != "" && found.Status != r.Only {
		return nil, refusal(wire.CodeCancelRejected, "Order was not canceled due to cancel restrictions.")
	}
	return e.cancel(r, found.list())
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
	return e.cancel(r, orders)
}

// cancel cancels those of the orders that are open and returns the states of all.
func (e *Engine) cancel(r CancelRequest, orders []*order) ([]Order, error) {
	now := e.micros()
	if _, err := e.market(r.Ref.Symbol); err != nil {
		return nil, err
	}
	if late(r.Deadline, now) {
		return nil, staleTimestamp()
	}
	if len(orders) == 0 {
		return nil, refusal(wire.CodeCancelRejected, wire.MessageUnknownOrder)
	}
	changes := e.state.newChanges()
	for _, o := range orders {
		if !o.Status.Done() {
			changes = append(changes, change{Execution: ExecutionCanceled, Order: o.Order})
			final := &changes[len(changes)-1].Order
			final.Status, final.UpdateTime = exchange.Canceled, now
		}
	}
	cancelID := r.ClientID
	if cancelID == "" {
		cancelID = e.unusedClientID(r.Account, e.state.lastExecutionID+1)
	}
	if err := e.commit(&record{Kind: kindCancel, UserAgent: r.UserAgent, Changes: changes}); err != nil {
		return nil, fmt.Errorf("cancel %s: %w: %w", r.Ref, internalError(), err)
	}
	e.publish(changes, cancelID, now)
	return states(orders), nil
}

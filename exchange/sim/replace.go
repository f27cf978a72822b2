package sim

import "hedgehog/exchange/binance/wire"

// ReplaceRequest is a request to cancel an open order and to place another one of the same symbol.
type ReplaceRequest struct {
	Cancel CancelRequest
	Place  PlaceRequest
	// PlaceAnyway places the new order even if no order could be cancelled.
	PlaceAnyway bool
	// CancelAnyway cancels the order even if the account has too many unfilled orders for a new one.
	CancelAnyway bool
}

// Replacement is the outcome of a ReplaceRequest whose two parts were attempted one after the other.
type Replacement struct {
	Cancelled []Order // as Cancel returns them
	CancelErr error
	Placed    Update
	PlaceErr  error
	Attempted bool // to place the new order
}

// Replace cancels an order and places another one, with nothing in between. As on the real exchange, it
// checks the filters and the unfilled order count first: if they reject the new order, it returns the
// reason and does nothing.
func (e *Engine) Replace(r ReplaceRequest) (Replacement, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	m, rejected := e.checkMarket(&r.Place, 1, e.micros())
	if rejected == nil {
		rejected = testOrder(&m.rules, r.Place.Order)
	}
	if rejected != nil && !(r.CancelAnyway && rejected.Code == wire.CodeTooManyOrders) {
		e.journalReject(r.Place, rejected)
		return Replacement{}, rejected
	}
	var done Replacement
	done.Cancelled, done.CancelErr = e.cancelOne(r.Cancel)
	if done.Attempted = done.CancelErr == nil || r.PlaceAnyway; done.Attempted {
		done.Placed, done.PlaceErr = e.placeOne(&r.Place)
	}
	return done, nil
}

package binance

import (
	"context"
	"sync"

	"hedgehog/exchange"
)

// When its user amends a spot order, Binance gives it a random client order id, unless the user asks for the former one. The order
// is then found by its id, and callers see it under the client order id that they know.

// acceptanceLag is how far the times at which Binance says that it has accepted an order can be apart.
const acceptanceLag = exchange.Second

// renamedOrders has the open orders that a query has found under another client order id. The zero value is ready for use.
type renamedOrders struct{ refs sync.Map }

type renamedOrder struct {
	symbol, formerClientID string
	id                     int64
}

func renamedKey(ref exchange.OrderRef) renamedOrder {
	return renamedOrder{ref.Symbol, ref.ClientID, ref.ID}
}

func (r *renamedOrders) has(ref exchange.OrderRef) bool {
	_, found := r.refs.Load(renamedKey(ref))
	return found
}

// note takes the latest state of a renamed order, and returns it with its former client order id.
func (r *renamedOrders) note(ref exchange.OrderRef, o exchange.Order) exchange.Order {
	if o.Status.Done() {
		r.refs.Delete(renamedKey(ref))
	} else {
		r.refs.Store(renamedKey(ref), true)
	}
	o.ClientID = ref.ClientID
	return o
}

// findRenamed looks for an order that Binance has denied with the error unknown. After a reset of the exchange, another order can
// have its id, but not the time of its acceptance.
func (c *Client) findRenamed(ctx context.Context, ref exchange.OrderRef, unknown error) (exchange.Order, error) {
	if ref.ID == 0 || ref.Accepted == 0 {
		return exchange.Order{}, unknown
	}
	o, err := c.queryOrder(ctx, exchange.OrderRef{Symbol: ref.Symbol, ID: ref.ID})
	if err != nil {
		return exchange.Order{}, err
	}
	if max(o.Time-ref.Accepted, ref.Accepted-o.Time) > acceptanceLag {
		return exchange.Order{}, unknown
	}
	return c.renamed.note(ref, o), nil
}

// cancelRenamed cancels an order that findRenamed has found.
func (c *Client) cancelRenamed(ctx context.Context, ref exchange.OrderRef) (exchange.Order, error) {
	o, err := c.cancel(ctx, exchange.OrderRef{Symbol: ref.Symbol, ID: ref.ID})
	if err != nil {
		return exchange.Order{}, err
	}
	return c.renamed.note(ref, o), nil
}

package copies

import (
	"context"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/storage/market"
)

// MissedOrdersPath is the path at which nodes of release 0.5 call AnswerMissedOrders, if they trade at OKX.
const MissedOrdersPath = "/orders/missed"

// sharedOrders is the number of a symbol's latest orders that they get.
const sharedOrders = 1000

// OrdersRequest says what a node has stored of a symbol's orders, by their ids.
type OrdersRequest struct {
	Symbol   string  `json:"symbol"`
	Complete []int64 `json:"complete"` // recent orders that have ended and whose fills are all stored
	Open     []int64 `json:"open"`     // of any age
}

// OrdersAnswer has the orders that the node may lack, with their fills.
type OrdersAnswer struct {
	Orders []*exchange.OrderUpdate `json:"orders"`
	// ListedUntil is a time before which none of the latest orders is missing then; 0: not known.
	ListedUntil exchange.Micros `json:"listed_until"`
}

// AnswerMissedOrders answers a node of release 0.5 with this node's latest orders that the caller lacks in full or in part, and the older ones
// that are open there.
func (c *Copier) AnswerMissedOrders(ctx context.Context, q OrdersRequest) (OrdersAnswer, error) {
	if !exchange.ValidSymbolName(q.Symbol) || max(len(q.Complete), len(q.Open)) > sharedOrders {
		return OrdersAnswer{}, fmt.Errorf("orders of %.60q with %d and %d ids: want a symbol, and at most %d of each", q.Symbol, len(q.Complete), len(q.Open), sharedOrders)
	}
	answer := OrdersAnswer{ListedUntil: c.OrdersListed(q.Symbol)} // before the orders, which it must not overtake
	orders, err := c.db.Market.Orders(ctx, market.OrderFilter{Symbol: q.Symbol, Limit: sharedOrders})
	if err != nil {
		return answer, err
	}
	for _, id := range q.Open {
		if slices.ContainsFunc(orders, func(o exchange.Order) bool { return o.ID == id }) {
			continue
		}
		if o, ok, err := c.db.Market.Order(ctx, q.Symbol, id); err != nil {
			return answer, err
		} else if ok {
			orders = append(orders, o)
		}
	}
	for _, o := range orders {
		if slices.Contains(q.Complete, o.ID) {
			continue
		}
		fills, err := c.db.Market.Fills(ctx, o.Symbol, o.ID)
		if err != nil {
			return answer, err
		}
		answer.Orders = append(answer.Orders, &exchange.OrderUpdate{Order: o, Fills: fills})
	}
	return answer, nil
}

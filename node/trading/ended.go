package trading

import (
	"context"
	"slices"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

const (
	// minForList is the number of orders from which a list costs less of the rate limit than a query and the fills of each.
	minForList = 3
	// maxListReaders is how many books of a node read their ended orders at a time. If all did, each would wait for the last of the
	// others' reads before it could sell.
	maxListReaders = 16
)

// queryAll performs Query actions. If there are many about orders that were open, as after an outage, it reads those as a list.
func (t *Trader) queryAll(queries []trader.Action) {
	var listable []trader.Action
	var orders []exchange.Order
	if len(queries) >= minForList && t.options.EndedOrders != nil {
		open := openOrdersByClientID(t.book.Positions())
		for _, a := range queries {
			if o, ok := open[a.Ref.ClientID]; ok {
				listable, orders = append(listable, a), append(orders, o)
			}
		}
	}
	if len(listable) >= minForList {
		t.readList(listable, orders)
		queries = slices.DeleteFunc(queries, func(a trader.Action) bool { return slices.ContainsFunc(orders, isOrderOf(&a)) })
	}
	for _, a := range queries {
		t.query(a, func() {})
	}
}

func isOrderOf(a *trader.Action) func(exchange.Order) bool {
	return func(o exchange.Order) bool { return o.ClientID == a.Ref.ClientID }
}

// openOrdersByClientID returns the orders that the exchange has accepted, and that are not closed.
func openOrdersByClientID(positions []*strategy.Position) map[string]exchange.Order {
	open := make(map[string]exchange.Order)
	for _, p := range positions {
		for i := range p.Orders {
			if o := &p.Orders[i]; o.State == strategy.Open && o.ID != 0 {
				open[o.ClientID] = o.Order
			}
		}
	}
	return open
}

// readList answers the queries about some orders from the exchange's lists, and performs those that the lists leave open. The book keeps
// its turn until all are answered.
func (t *Trader) readList(queries []trader.Action, orders []exchange.Order) {
	turns := t.options.Requests.lists
	t.call(func(ctx context.Context) func() {
		select {
		case turns <- struct{}{}:
		case <-ctx.Done():
			return func() {} // the trader ends
		}
		ended, err := t.options.EndedOrders(ctx, orders)
		if err != nil && ctx.Err() == nil {
			t.logger.Warn("ended orders not listed, querying each", "orders", len(orders), "error", err)
		}
		return func() {
			answered := t.takeEnded(ended)
			queries = slices.DeleteFunc(queries, func(a trader.Action) bool { return answered[a.Ref.ClientID] })
			left := len(queries) + 1
			done := func() {
				left--
				if left == 0 {
					<-turns
				}
			}
			for _, a := range queries {
				t.query(a, done)
			}
			done()
		}
	})
}

// takeEnded passes ended orders to the book, and returns their client order ids. The book asks for the fills of each, and may cancel one
// because of another. Those actions are answered already.
func (t *Trader) takeEnded(ended []exchange.OrderUpdate) (answered map[string]bool) {
	now := t.options.Now()
	answered = make(map[string]bool, len(ended))
	for i := range ended {
		u := &ended[i]
		answered[u.ClientID] = true
		t.book.Update(now, &exchange.OrderUpdate{Order: u.Order}) // with the update, old fills would count as the latest trades
		t.book.Fills(now, u.ClientID, u.Fills)
	}
	t.performAll(slices.DeleteFunc(t.book.Actions(), func(a trader.Action) bool {
		return (a.Kind == trader.Fills || a.Kind == trader.Cancel) && answered[a.Ref.ClientID]
	}))
	return answered
}

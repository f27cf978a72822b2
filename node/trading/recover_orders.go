package trading

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"hedgehog/exchange"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

const (
	// recoverOrders is the number of latest orders and fills that the exchange returns at once.
	recoverOrders = 1000
	// listedPeriod is how far back these lists certainly reach for a perpetual. At Binance, they have a week.
	listedPeriod = 6 * 24 * 60 * exchange.Minute
	// recoverMargin covers the errors of clocks, and an order that was committed long before it was sent.
	recoverMargin = 2 * exchange.Minute
)

// ordersToRecover returns orders of a symbol with their fills, oldest first. They include all that a recovered book has placed since
// its latest step, and those that were open then.
func (bs *Books) ordersToRecover(ctx context.Context, symbol, book string) ([]exchange.OrderUpdate, error) {
	state, positions, err := bs.node.DB.Replicated.Book(ctx, symbol, book)
	if err != nil {
		return nil, err
	}
	since, err := bs.unknownSince(ctx, &state, positions)
	if err != nil {
		return nil, err
	}
	recent, complete, err := bs.latestOrders(ctx, symbol, since)
	if err != nil || complete {
		return recent, err
	}
	ctx = exchange.WithRegular(ctx) // other books may have to sell meanwhile
	later, err := bs.node.Client.OrdersSince(ctx, symbol, since)
	if err != nil {
		return nil, err
	}
	earlier := slices.DeleteFunc(recent, func(u exchange.OrderUpdate) bool { return u.Time >= since })
	unlisted, err := bs.unlistedOrders(ctx, positions, slices.Concat(earlier, later))
	return slices.Concat(unlisted, earlier, later), err
}

// unknownSince returns a time before all orders of a recovered book that the log can lack.
func (bs *Books) unknownSince(ctx context.Context, state *strategy.BookState, positions []*strategy.Position) (exchange.Micros, error) {
	db := bs.node.DB.Replicated
	ended, err := db.EndedPositions(ctx, replicated.EndedFilter{Symbol: state.Symbol, Book: state.Book, Limit: 1})
	if err != nil {
		return 0, err
	}
	known, err := db.KnownUntil(ctx, state.Generation)
	if err != nil {
		return 0, err
	}
	known = max(known, state.Running.Time)
	for _, p := range slices.Concat(positions, ended) { // a rollback has no KnownUntil
		known = max(known, p.Start, p.End)
	}
	return max(0, known-recoverMargin), nil
}

// latestOrders returns one page of a symbol's orders with their fills, oldest first. complete reports whether it reaches back to since.
func (bs *Books) latestOrders(ctx context.Context, symbol string,
	since exchange.Micros) (_ []exchange.OrderUpdate, complete bool, _ error) {
	orders, err := bs.node.Client.AllOrders(ctx, symbol, 0, recoverOrders)
	if err != nil {
		return nil, false, err
	}
	if exchange.IsPerpetual(symbol) { // its stops have their own sequence of ids
		slices.SortStableFunc(orders, func(a, b exchange.Order) int { return cmp.Compare(a.Time, b.Time) })
	}
	fills, err := bs.node.Client.RecentFills(ctx, symbol, recoverOrders)
	if err != nil {
		return nil, false, err
	}
	byOrder := make(map[int64][]exchange.Fill)
	for _, f := range fills {
		byOrder[f.OrderID] = append(byOrder[f.OrderID], f)
	}
	recent := make([]exchange.OrderUpdate, len(orders))
	for i, o := range orders {
		recent[i] = exchange.OrderUpdate{Order: o, Fills: byOrder[o.ID]}
	}
	lacksOrders := len(orders) >= recoverOrders && orders[0].Time >= since
	lacksFills := len(fills) >= recoverOrders && fills[0].Time >= since
	isOld := exchange.IsPerpetual(symbol) && bs.node.ExchangeTime()-since > listedPeriod
	return recent, !lacksOrders && !lacksFills && !isOld, nil
}

// unlistedOrders queries the open orders of positions that are too old for a list. It leaves out those that the exchange has forgotten.
func (bs *Books) unlistedOrders(ctx context.Context, positions []*strategy.Position, listed []exchange.OrderUpdate) (
	[]exchange.OrderUpdate, error) {
	isListed := make(map[string]bool, len(listed))
	for i := range listed {
		isListed[listed[i].ClientID] = true
	}
	var refs []exchange.OrderRef
	for _, p := range positions {
		for _, o := range p.Orders {
			if o.State == strategy.Open && !isListed[o.ClientID] {
				refs = append(refs, exchange.OrderRef{Symbol: p.Symbol, ID: o.ID, ClientID: o.ClientID})
			}
		}
	}
	found, errs := exchange.Parallel(refs, func(ref exchange.OrderRef) (u exchange.OrderUpdate, err error) {
		u.Order, err = bs.node.Client.Order(ctx, ref)
		if errors.Is(err, exchange.ErrUnknownOrder) {
			return u, nil
		}
		if err == nil && u.ExecutedQuantity.IsPositive() {
			u.Fills, err = bs.node.Client.Fills(ctx, ref.Symbol, u.ID)
		}
		return u, err
	})
	return slices.DeleteFunc(found, func(u exchange.OrderUpdate) bool { return u.ClientID == "" }), cmp.Or(errs...)
}

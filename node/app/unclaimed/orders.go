package unclaimed

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
	"hedgehog/strategy/trader"
)

// page is the number of orders and fills that the exchange returns at once.
const page = 1000

// lost is what the lost orders of a symbol amount to.
type lost struct {
	replicated.UnclaimedCoins
	open  []exchange.Order
	books []replicated.BookRevision // stopped books that would recover some of the orders
}

// matters reports whether the orders have left something to sell, may still do so, or belong to own coins.
func (l *lost) matters(rules *exchange.Symbol) bool {
	return l.Open > 0 || l.Own.IsPositive() || isSellable(rules, l.Quantity, &l.UnclaimedCoins)
}

// isSellable reports whether a quantity is enough for an order at the price for which the coins were bought.
func isSellable(rules *exchange.Symbol, quantity decimal.Decimal, c *replicated.UnclaimedCoins) bool {
	return c.Quantity.Sign() > 0 && rules.Sellable(quantity, c.Cost.DivRound(c.Quantity, 2*exchange.UnitPlaces))
}

// former returns the id of an order that the cluster has sent in an earlier generation, from oldest on.
func (s *Search) former(o *exchange.Order, oldest int64) (id trader.OrderID, ok bool) {
	cluster, generation := s.cluster.Cluster()
	id, err := trader.ParseOrderID(o.ClientID)
	return id, err == nil && strings.HasPrefix(id.Prefix, trader.ClusterPrefix(cluster)) && id.Generation() >= oldest && id.Generation() < generation
}

// find adds up the lost orders of a symbol, of the generations from oldest on. It looks at the latest orders, at all since
// a restored backup, and at all from the id first on unless that is 0.
func (s *Search) find(ctx context.Context, rules *exchange.Symbol, oldest, first int64) (lost, error) {
	l := lost{UnclaimedCoins: replicated.UnclaimedCoins{Symbol: rules.Name, Oldest: oldest}}
	orders, fills, err := s.pastOrders(ctx, rules.Name, oldest, first)
	if err != nil || len(orders) == 0 {
		return l, err
	}
	if orders, err = s.withoutBook(ctx, rules, orders, &l); err != nil || len(orders) == 0 {
		return l, err
	}
	l.FirstID, l.Since = orders[0].ID, orders[0].Time
	for _, o := range orders {
		if !o.Status.Done() {
			l.open = append(l.open, o)
		}
	}
	l.Open = len(l.open)
	if l.Baskets, err = s.basketsOf(ctx, rules.Name, orders); err != nil {
		return l, err
	}
	l.Quantity, l.Cost, err = s.holdings(ctx, rules, orders, fills)
	return l, err
}

// basketsOf returns the names of the baskets that have sent some of a symbol's lost orders.
func (s *Search) basketsOf(ctx context.Context, symbol string, orders []exchange.Order) (names []string, err error) {
	all, err := s.db.Replicated.Baskets(ctx)
	for i := range all {
		if name := all[i].Name(); slices.ContainsFunc(orders, s.sentBy(symbol, name)) {
			names = append(names, name)
		}
	}
	return names, err
}

// sentBy returns a function that reports whether a book has sent an order.
func (s *Search) sentBy(symbol, book string) func(exchange.Order) bool {
	cluster, generation := s.cluster.Cluster()
	prefix := trader.Prefix(cluster, generation, symbol, book)
	return func(o exchange.Order) bool {
		id, _ := s.former(&o, 0)
		return trader.SameBook(id.Prefix, prefix)
	}
}

// pastOrders returns the orders of earlier generations that have executed something or are open, oldest first. It also returns
// their fills if it has read them.
func (s *Search) pastOrders(ctx context.Context, symbol string, oldest, first int64) (_ []exchange.Order, fills []exchange.Fill, _ error) {
	orders, err := s.client.AllOrders(ctx, symbol, 0, page)
	if err == nil && len(orders) == page {
		orders, fills, err = s.backToBackup(ctx, orders, oldest)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("read past orders of %s: %w", symbol, err)
	}
	var older []exchange.Order
	for first != 0 && len(orders) >= page && first < orders[0].ID {
		more, err := s.client.AllOrders(ctx, symbol, first, page)
		if err != nil {
			return nil, nil, fmt.Errorf("read past orders of %s: %w", symbol, err)
		}
		if len(more) == 0 {
			break
		}
		first = max(first, more[len(more)-1].ID) + 1
		older = append(older, slices.DeleteFunc(more, func(o exchange.Order) bool { return o.ID >= orders[0].ID })...)
		if slices.ContainsFunc(more, s.isCurrent) { // the former cluster had stopped by then
			break
		}
	}
	return slices.DeleteFunc(append(older, orders...), func(o exchange.Order) bool {
		_, ok := s.former(&o, oldest)
		return !ok || o.Status.Done() && o.ExecutedQuantity.IsZero()
	}), fills, nil
}

// backToBackup returns all orders since the backup in place of the latest ones, if a restore has ended one of the generations from
// oldest on and the latest orders do not reach back so far.
func (s *Search) backToBackup(ctx context.Context, latest []exchange.Order, oldest int64) ([]exchange.Order, []exchange.Fill, error) {
	restore, err := s.db.Replicated.MissingOrders(ctx)
	since := restore.Backup - exchange.Minute // for the node's clock
	isSearched := restore.Restored != 0 && oldest <= restore.Generation
	if err != nil || !isSearched || latest[0].Time < since {
		return latest, nil, err
	}
	updates, err := s.client.OrdersSince(ctx, latest[0].Symbol, max(since, 0))
	var orders []exchange.Order
	var fills []exchange.Fill
	for _, u := range updates {
		orders, fills = append(orders, u.Order), append(fills, u.Fills...)
	}
	return orders, fills, err
}

// isCurrent reports whether this generation of the cluster has sent an order.
func (s *Search) isCurrent(o exchange.Order) bool {
	cluster, generation := s.cluster.Cluster()
	id, err := trader.ParseOrderID(o.ClientID)
	return err == nil && strings.HasPrefix(id.Prefix, trader.ClusterPrefix(cluster)) && id.Generation() == generation
}

// withoutBook returns those of the orders that no book has or is about to recover. It adds their own coins to l, and the stopped books
// that would recover some of them if they were started.
func (s *Search) withoutBook(ctx context.Context, rules *exchange.Symbol, orders []exchange.Order, l *lost) ([]exchange.Order, error) {
	// In this order: a book that recovers meanwhile has its orders in the positions.
	symbol := rules.Name
	states, err := s.db.Replicated.BookStates(ctx, symbol)
	if err != nil {
		return nil, err
	}
	settings, err := s.db.Replicated.Settings(ctx, symbol)
	if err != nil {
		return nil, err
	}
	lost, runs := make(map[string]bool), make(map[string]bool) // by order, and by book
	for i := range orders {
		lost[orders[i].ClientID] = true
	}
	for _, b := range settings.Books {
		runs[b.Book] = b.Status != strategy.Off
	}
	for p, err := range s.db.Replicated.SelectPositions(ctx, symbol, "", 0) {
		if err != nil {
			return nil, err
		}
		runs[p.Book] = runs[p.Book] || p.End == 0
		for i := range p.Orders {
			delete(lost, p.Orders[i].ClientID)
		}
	}
	orders = slices.DeleteFunc(orders, func(o exchange.Order) bool { return !lost[o.ClientID] })
	_, generation := s.cluster.Cluster()
	stateless := slices.Clone(orders)
	for _, state := range states {
		sent := s.sentBy(symbol, state.Book)
		stateless = slices.DeleteFunc(stateless, sent)
		if !trader.Recovered(state, generation) {
			continue
		}
		book, _ := settings.Book(state.Book)
		ofBook := slices.DeleteFunc(slices.Clone(orders), func(o exchange.Order) bool { return !sent(o) })
		unbought := trader.FindUnbought(ofBook, &state, renews(&book), rules)
		l.Own = l.Own.Add(unbought.Quantity)
		recovers := func(o exchange.Order) bool { // a book recovers no position from before its generation
			id, ok := s.former(&o, state.Generation)
			return ok && sent(o) && !unbought.Includes(id)
		}
		if runs[state.Book] {
			orders = slices.DeleteFunc(orders, recovers)
		} else if slices.ContainsFunc(orders, recovers) {
			l.books = append(l.books, replicated.BookRevision{Symbol: symbol, Book: state.Book, Revision: state.Revision})
		}
	}
	byBook := make(map[string][]exchange.Order)
	for _, o := range stateless {
		id, _ := s.former(&o, 0)
		byBook[id.Prefix] = append(byBook[id.Prefix], o)
	}
	for _, ofBook := range byBook {
		l.Own = l.Own.Add(trader.FindUnbought(ofBook, new(strategy.BookState), false, rules).Quantity)
	}
	return orders, nil
}

// renews returns strategy.Definition.Renews for a book. It is set for scripts and portfolios.
func renews(book *strategy.Settings) bool {
	definition, err := builtin.Find(book.Strategy)
	return err != nil || definition.Renews
}

// holdings returns what the orders have bought and not sold, and its cost. It reads the fills that are not among the known ones.
func (s *Search) holdings(
	ctx context.Context, rules *exchange.Symbol, orders []exchange.Order, known []exchange.Fill,
) (quantity, cost decimal.Decimal, err error) {
	if known == nil {
		if known, err = s.client.RecentFills(ctx, rules.Name, page); err != nil {
			return quantity, cost, fmt.Errorf("read past fills of %s: %w", rules.Name, err)
		}
	}
	byOrder := make(map[int64][]exchange.Fill)
	for _, f := range known {
		byOrder[f.OrderID] = append(byOrder[f.OrderID], f)
	}
	type key struct {
		prefix string
		number int64
	}
	positions := make(map[key]*strategy.Position)
	for _, o := range orders {
		fills, executed := byOrder[o.ID], decimal.Zero
		for i := range fills {
			executed = executed.Add(fills[i].Quantity)
		}
		if executed.LessThan(o.ExecutedQuantity) {
			if fills, err = s.client.Fills(ctx, rules.Name, o.ID); err != nil {
				return quantity, cost, fmt.Errorf("read the fills of order %s: %w", o.ClientID, err)
			}
		}
		id, _ := s.former(&o, 0)
		k := key{id.Prefix, id.Number}
		if positions[k] == nil {
			positions[k] = new(strategy.Position)
		}
		for i := range fills {
			positions[k].Apply(&fills[i], rules)
		}
	}
	for _, p := range positions {
		soldOwn := p.Sold.IsPositive() && rules.Sellable(p.Held.Neg(), p.Income.Div(p.Sold))
		if p.Bought.Sign() > 0 && !soldOwn { // the others have sold what was bought before the first order, or given to them
			quantity, cost = quantity.Add(p.Held), cost.Add(p.Invested())
		}
	}
	return decimal.Max(quantity, decimal.Zero), decimal.Max(cost, decimal.Zero), nil
}

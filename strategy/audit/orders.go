package audit

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// checkOrders finds the orders of the cluster that are open on one side only, have other terms, or have fills that their book lacks.
func checkOrders(r *Reading) (found []Finding) {
	open := r.Account.byID()
	for p, o := range r.orders() {
		there := open[o.ClientID]
		delete(open, o.ClientID)
		reason := ""
		if slices.Contains(r.Account.Executed, o.ClientID) {
			reason = "an order has bought, and its strategy does not know that"
		} else if r.Account.Symbols == nil || slices.Contains(r.Account.Symbols, p.Symbol) {
			reason = cmp.Or(difference(o, there, r.Time), r.edit(p, o, there))
		}
		if reason != "" {
			found = append(found, Finding{
				Kind: Orders, Key: fmt.Sprint("order ", o.ClientID, " ", booked(o)), Symbol: p.Symbol, Book: p.Book, Number: p.Number, Order: o.ClientID,
				Reason: reason, Advice: "Look at 'hedgehog status', and at the log of the symbol's node",
			})
		}
	}
	for id, o := range open {
		if r.placed(id) {
			advice := fmt.Sprintf("Cancel it with 'hedgehog order cancel %s'", id)
			if o.Type.HasStopPrice() && !exchange.PositionIn(r.Account.Positions, o.Symbol).Size.IsZero() {
				advice = fmt.Sprintf("It may be the only stop of the open position: close that first, and then cancel it with 'hedgehog order cancel %s'", id)
			}
			key, reason := "order "+id, "no strategy has it"
			if r.Leaderless { // with another key, the finding has to last again once there is a leader
				key, reason = "unconfirmed order "+id, "a node without a leader does not know it"
				advice = "Leave it open until that node has caught up"
			}
			found = append(found, Finding{
				Kind: Orders, Key: key, Symbol: o.Symbol, Number: NoPosition, Order: id, Amount: o.OriginalQuantity,
				Reason: fmt.Sprintf("order %s is open at the exchange, and %s", id, reason), Advice: advice,
			})
		}
	}
	for m, b := range r.books() {
		if m.passedStopOfAPurchase(b) {
			for i := range found {
				found[i].AtStop = found[i].AtStop || found[i].Symbol == m.Rules.Name
			}
		}
	}
	return found
}

// passedStopOfAPurchase reports whether the price is beyond the stop that a live limit buy order of a book would have by itself.
func (m *Market) passedStopOfAPurchase(b *Book) bool {
	one := decimal.New(1, 0)
	for _, p := range b.Positions {
		for i := range p.Orders {
			if o := &p.Orders[i]; o.Opens() && o.Live() && o.Price.Sign() > 0 {
				bought := strategy.Position{
					Bought: one, Held: one, Cost: o.Price,
					ExitState: strategy.ExitState{High: o.Price, Stop: p.Stop},
				}
				if m.passedStop(b, bought.Terms, bought.HighestStop(&b.Settings.Exits)) {
					return true
				}
			}
		}
	}
	return false
}

// OrderWithoutBook returns the id of the open order that no book has, if the finding is about one.
func (f *Finding) OrderWithoutBook() (id trader.OrderID, ok bool) {
	id, err := trader.ParseOrderID(strings.TrimPrefix(f.Key, "order ")) // other nodes do not know f.Order
	return id, err == nil && f.Kind == Orders && f.Book == ""
}

// difference returns how an order of a book differs from the open one at the exchange, or "". there is nil if the reading
// at the given time has none.
func difference(o *strategy.Order, there *exchange.Order, at exchange.Micros) string {
	switch {
	case o.Status.Done() && o.UpdateTime >= at, !o.Status.Done() && o.State == strategy.Open && o.Time >= at:
		return "" // the book knows more than the reading
	case there == nil && o.State == strategy.Open:
		return "an order has ended at the exchange, and its strategy does not know how"
	case there != nil && o.State != strategy.Open:
		return "an order is open at the exchange, and its strategy does not know that"
	case there != nil && there.ExecutedQuantity.GreaterThan(booked(o)):
		return "an order has fills that its strategy lacks"
	default:
		return ""
	}
}

// edit returns how the user has changed an order that is open on both sides, or "".
func (r *Reading) edit(p *strategy.Position, o *strategy.Order, there *exchange.Order) string {
	if there == nil || o.State != strategy.Open {
		return ""
	}
	if change := o.Edit(there, &r.Markets[p.Symbol].Rules, p.Held); change != "" {
		return "an order was edited at the exchange: " + change
	}
	return ""
}

// Doubtful returns the buy orders whose outcome the books should know by now and do not, newest first. One that has filled
// at once is in no list of open orders, so it has to be asked for.
func (r *Reading) Doubtful() (orders []*strategy.Order) {
	open := r.Account.byID()
	for _, o := range r.orders() {
		if o.Opens() && o.State != strategy.Open && trader.CanFill(o, r.Time) && r.Time > o.SendBy+exchange.Second && open[o.ClientID] == nil {
			orders = append(orders, o)
		}
	}
	slices.SortFunc(orders, func(a, b *strategy.Order) int {
		return cmp.Or(cmp.Compare(b.SendBy, a.SendBy), strings.Compare(a.ClientID, b.ClientID))
	})
	return orders
}

// EndedSales returns the sell orders that are open only in their books and were a finding of the last report already,
// sorted by id. Only a query shows whether they were filled or cancelled.
func (r *Reading) EndedSales(last *Report) (orders []*strategy.Order) {
	open := r.Account.byID()
	for p, o := range r.orders() {
		if !o.Opens() && o.State == strategy.Open && open[o.ClientID] == nil && last.Has(Orders, p.Symbol, p.Book) {
			orders = append(orders, o)
		}
	}
	slices.SortFunc(orders, func(a, b *strategy.Order) int { return strings.Compare(a.ClientID, b.ClientID) })
	return orders
}

// AwaitsOrder reports whether the outcome of an order is unknown, so that UpToDate can stay false for a minute.
func (r *Reading) AwaitsOrder() bool {
	for _, o := range r.orders() {
		if o.State == strategy.Unknown {
			return true
		}
	}
	return false
}

// UpToDate reports whether the live orders of the books are open at the exchange and have executed the same there.
// Otherwise the books may lack fills. The reading must have the orders of all symbols.
func (r *Reading) UpToDate() bool {
	open := r.Account.byID()
	for _, o := range r.orders() {
		if there := open[o.ClientID]; o.Live() && (there == nil || !there.ExecutedQuantity.Equal(booked(o))) {
			return false
		}
	}
	return true
}

// Foreign returns the open orders that the cluster has not placed.
func (r *Reading) Foreign() []exchange.Order {
	known := make(map[string]bool)
	for _, o := range r.orders() {
		known[o.ClientID] = true // ids of the first release have no prefix
	}
	return slices.DeleteFunc(slices.Clone(r.Account.Open), func(o exchange.Order) bool { return known[o.ClientID] || r.placed(o.ClientID) })
}

// placed reports whether the cluster has chosen an order id.
func (r *Reading) placed(clientID string) bool { return trader.HasPrefix(clientID, r.Prefix) }

// byID returns the open orders by client order id.
func (a *Account) byID() map[string]*exchange.Order {
	open := make(map[string]*exchange.Order, len(a.Open))
	for i := range a.Open {
		open[a.Open[i].ClientID] = &a.Open[i]
	}
	return open
}

// booked returns how much of a live order's execution its position has.
func booked(o *strategy.Order) (quantity decimal.Decimal) {
	for i := range o.Fills {
		quantity = quantity.Add(o.Fills[i].Quantity)
	}
	return quantity
}

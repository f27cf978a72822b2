package trader

import (
	"maps"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// Unbought describes the sales of a book that a restore has found without a purchase. The user has given the book coins after the
// backup. Their cost and the settings of that start are lost, so the book recovers nothing from then on.
type Unbought struct {
	From     int64           // the number of the first position with such a sale
	Quantity decimal.Decimal // what is sold or on sale without a purchase; 0: there is nothing
}

// Includes reports whether an order of the book is one that it does not recover.
func (u Unbought) Includes(id OrderID) bool { return u.Quantity.IsPositive() && id.Number >= u.From }

// FindUnbought examines the orders of one book. state is the restored one, or zero if the backup lacks the book. renews is
// strategy.Definition.Renews.
func FindUnbought(orders []exchange.Order, state *strategy.BookState, renews bool, symbol *exchange.Symbol) (u Unbought) {
	if symbol.Perpetual() || renews && state.Totals.Positions > 0 { // its later positions sell what that one has bought
		return u
	}
	type sums struct{ net, offered, price decimal.Decimal }
	lost := make(map[int64]sums)
	for i := range orders {
		o := &orders[i]
		id, err := ParseOrderID(o.ClientID)
		if err != nil || !isLost(id, state) {
			continue
		}
		p := lost[id.Number]
		if o.Side == exchange.Buy {
			p.net = p.net.Add(o.ExecutedQuantity)
		} else {
			p.net, p.price = p.net.Sub(o.ExecutedQuantity), decimal.Highest(p.price, o.Price, o.StopPrice)
		}
		if o.Side == exchange.Sell && o.ExecutedQuantity.IsPositive() {
			p.price = o.QuoteQuantity.Div(o.ExecutedQuantity)
		}
		if o.Side == exchange.Sell && !o.Status.Done() { // the orders of an OCO offer the same coins
			p.offered = decimal.Max(p.offered, o.OriginalQuantity.Sub(o.ExecutedQuantity))
		}
		lost[id.Number] = p
	}
	spare := state.Remainder
	for _, number := range slices.Sorted(maps.Keys(lost)) {
		p := lost[number]
		spare = spare.Add(p.net).Sub(p.offered)
		if lacking := spare.Neg(); symbol.Sellable(lacking, p.price) { // less can be dust of positions in the log
			if u.Quantity.IsZero() {
				u.From = number
			}
			u.Quantity, spare = u.Quantity.Add(lacking), decimal.Zero
		}
	}
	return u
}

// isLost reports whether an order is of a position that a restored state lacks. Others have ended, are in the log, or were dealt
// with by an earlier recovery.
func isLost(id OrderID, state *strategy.BookState) bool {
	earlier := 0 < id.Generation() && id.Generation() < state.Generation
	return id.Number >= state.NextNumber && !earlier
}

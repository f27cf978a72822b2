package trader

import (
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// Generation returns the generation of the cluster in which the order was sent.
func (id OrderID) Generation() int64 { return generationOf(id.Prefix) }

// IsAdopted reports whether Adopt has opened the position for coins that were bought at a time.
func IsAdopted(p *strategy.Position, bought exchange.Micros) bool {
	return p.Start == bought && p.Last(exchange.Buy, 0) == nil
}

// Adopt opens a position for coins that the account has and no book holds, and returns a copy of it. The book pays their
// cost, and its exits apply from now on. bought is when they were bought: a second call with that time has no effect.
func (b *Book) Adopt(now, bought exchange.Micros, quantity, cost decimal.Decimal) (*strategy.Position, error) {
	b.in.Time = now
	lot := 0
	for _, p := range b.positions.open {
		if IsAdopted(&p.Position, bought) {
			return p.Clone(), nil
		}
		lot = p.Lot + 1
	}
	price := b.price.Decimal()
	if b.price != 0 && !b.sellable(quantity, price) { // a quiet symbol may have no price for long
		return nil, fmt.Errorf("%s %s are too little for an order", quantity, b.market.Symbol.BaseAsset)
	}
	p := &position{changed: true, filled: now, round: b.round, Position: strategy.Position{
		Symbol: b.market.Symbol.Name, Book: b.settings.Book, Number: b.state.NextNumber, Lot: lot, Orders: []strategy.Order{},
		Bought: quantity, Held: quantity, Cost: cost, Start: bought, Since: now, High: price,
	}}
	b.positions.insert(p)
	b.state.NextNumber++
	b.state.Totals.Cash, b.changed = b.state.Totals.Cash.Sub(cost), true
	b.checkExits()
	b.finish(now)
	return p.Clone(), nil
}

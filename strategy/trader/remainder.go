package trader

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// addRemainder moves what the position holds, with its cost, to the remainder.
func (b *Book) addRemainder(p *position) {
	if p.Held.IsZero() {
		return
	}
	cost := p.Invested()
	b.state.Remainder, b.state.RemainderCost = b.state.Remainder.Add(p.Held), b.state.RemainderCost.Add(cost)
	p.Bought, p.Cost, p.Held = p.Bought.Sub(p.Held), p.Cost.Sub(cost), decimal.Zero
}

// cover has a position that holds something take over a negative remainder, which a late sell order has
// left, before the position sells.
func (b *Book) cover(p *position) {
	if b.state.Remainder.IsNegative() && p.Held.Sign() > 0 && !p.selling() {
		b.takeRemainder(p)
	}
}

// takeRemainder moves the remainder to the position.
func (b *Book) takeRemainder(p *position) {
	quantity, cost := b.state.Remainder, b.state.RemainderCost
	p.Bought, p.Cost, p.Held = p.Bought.Add(quantity), p.Cost.Add(cost), p.Held.Add(quantity)
	b.state.Remainder, b.state.RemainderCost = decimal.Zero, decimal.Zero
	p.changed, b.changed = true, true
}

// WatchesRemainder reports whether a book needs a trader for its remainder: that would be enough for a sale at its cost, and
// a stop or a halt is to sell it.
func WatchesRemainder(state *strategy.BookState, s *strategy.Settings, c strategy.Conditions, rules *exchange.Symbol) bool {
	return (c.Halt == strategy.HaltSell || s.HasStop() && s.ExitsApply(c)) &&
		!state.RemainderCost.LessThan(rules.Filters.MinNotional) && rules.Sellable(state.Remainder, state.RemainderPrice())
}

func (b *Book) watchesRemainder() bool {
	return WatchesRemainder(&b.state, &b.settings, b.conditions, &b.market.Symbol)
}

// sellRemainder sells the remainder as a position of its own, if it is enough for that and has reached its stop. Many
// purchases that were cancelled early can leave such a remainder.
func (b *Book) sellRemainder() {
	s, exit := &b.settings, strategy.ExitHalt
	if b.conditions.Halt != strategy.HaltSell {
		if !b.watchesRemainder() || b.in.Price.GreaterThan(b.state.RemainderStop(&b.settings.Exits)) {
			return
		}
		if exit = strategy.ExitStopLoss; s.StopLoss.IsZero() {
			exit = strategy.ExitTrailingStop
		}
	}
	if !b.sellable(b.state.Remainder, b.in.Price) {
		return
	}
	p := &position{Position: strategy.Position{
		Symbol: b.market.Symbol.Name, Book: s.Book, Number: b.state.NextNumber, Orders: []strategy.Order{},
		Start: b.in.Time, Since: b.in.Time, High: b.in.Price, Exit: exit,
	}}
	for b.positions.ofLot(p.Lot) != nil {
		p.Lot++
	}
	b.state.NextNumber++
	b.positions.insert(p)
	b.takeRemainder(p)
	b.pause()
	b.exit(p)
}

// narrowToRemainder narrows q to the trades at which the remainder is not sold.
func (b *Book) narrowToRemainder(q *skipRange) {
	switch {
	case b.conditions.Halt == strategy.HaltSell && b.state.Remainder.Sign() > 0:
		q.low, q.high = 1, 0 // a higher price can make it enough
	case b.watchesRemainder():
		q.downTo(b.state.RemainderStop(&b.settings.Exits))
	}
}

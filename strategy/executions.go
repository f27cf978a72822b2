package strategy

import (
	"cmp"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// execution is what an order of a perpetual's position has booked.
type execution struct {
	order           *Order
	time            exchange.Micros
	quantity, value decimal.Decimal
	entryValue      decimal.Decimal // of the contracts, at the average price when they were closed; for an entry, its value
}

// executions returns the executed orders of a perpetual's position, oldest first.
func (p *Position) executions() (all []execution) {
	for i := range p.Orders {
		o := &p.Orders[i]
		if quantity, value := o.Booked(); !quantity.IsZero() {
			all = append(all, execution{order: o, time: p.ExecutedAt(i), quantity: quantity, value: value})
		}
	}
	slices.SortStableFunc(all, func(a, b execution) int { return cmp.Compare(a.time, b.time) })

	opened, openedValue := p.booked(exchange.Buy)
	addsAfterSale := p.Disposed.Sold.Sign() > 0
	var held, notional decimal.Decimal
	for i := range all {
		switch e := &all[i]; {
		case e.order.Opens():
			e.entryValue = e.value
			held, notional = held.Add(e.quantity), notional.Add(e.value)
		case addsAfterSale && !held.LessThan(e.quantity):
			e.entryValue = prorate(notional, e.quantity, held)
			held, notional = held.Sub(e.quantity), notional.Sub(e.entryValue)
		case opened.Sign() > 0:
			e.entryValue = prorate(openedValue, e.quantity, opened)
		}
	}
	return all
}

// ExecutedAt returns when the order at an index was executed, which is usually its last update. A partly filled limit sale is cancelled
// after the next addition, but has filled before it.
func (p *Position) ExecutedAt(index int) exchange.Micros {
	o := &p.Orders[index]
	if o.Opens() || !o.Type.HasPrice() || o.Status == exchange.Filled {
		return o.UpdateTime
	}
	for i := index + 1; i < len(p.Orders); i++ {
		if next := &p.Orders[i]; next.Opens() && next.ExecutedQuantity.Sign() > 0 {
			return min(o.UpdateTime, next.UpdateTime)
		}
	}
	return o.UpdateTime
}

// entryAdvantage returns how much more a sale of a perpetual's position has earned than at the average entry price of all its sales.
// That is 0 unless the position has added after a sale.
func (p *Position) entryAdvantage(sale *Order) decimal.Decimal {
	if p.Disposed.Sold.IsZero() {
		return decimal.Zero
	}
	var own, all execution
	for _, e := range p.executions() {
		if e.order.Opens() {
			continue
		}
		all.quantity, all.entryValue = all.quantity.Add(e.quantity), all.entryValue.Add(e.entryValue)
		if e.order.ClientID == sale.ClientID && e.order.ID == sale.ID {
			own = e
		}
	}
	return p.Signed(prorate(all.entryValue, own.quantity, all.quantity).Sub(own.entryValue))
}

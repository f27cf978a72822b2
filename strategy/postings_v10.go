package strategy

import (
	"cmp"
	"maps"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Positions that were stored before V11 have no postings, and keep neither single fills nor their fees. So an order counts at its
// last update, and the fees are divided among the orders by value. Such a position gets these postings with its next change.

// averagesAll reports whether the position lacks postings, and all its sales count at the average of all its purchases.
func (p *Position) averagesAll() bool { return len(p.Postings) == 0 && !p.Rebought() }

// reconstruct returns postings that add up to the position's amounts.
func (p *Position) reconstruct() []Posting {
	own, inherited := p.purchases(purchase{})
	all := p.postingsOfOrders(own)
	moved := Posting{Time: p.Start, Moved: true, Bought: p.Bought, Cost: p.Cost, Held: p.Held, Commission: inherited.commission}
	for i := range all {
		moved.Bought, moved.Cost, moved.Held = moved.Bought.Sub(all[i].Bought), moved.Cost.Sub(all[i].Cost), moved.Held.Sub(all[i].Held)
	}
	switch {
	case moved.Bought.IsZero() && moved.Cost.IsZero() && moved.Held.IsZero():
		return all
	case moved.Held.IsNegative():
		moved.Time = all[len(all)-1].Time
		return append(all, moved)
	default:
		return slices.Insert(all, 0, moved)
	}
}

// purchase is a bought quantity with its fee in the base asset, and the value of its fees in the quote asset.
type purchase struct{ quantity, baseFee, commission decimal.Decimal }

// purchases separates the position's own purchases from those of its predecessor. A renewal moves coins with their fees, so it
// needs those that were passed on to the successor.
func (p *Position) purchases(passedOn purchase) (own, inherited purchase) {
	if len(p.Postings) > 0 {
		if first := &p.Postings[0]; first.Moved {
			inherited = purchase{first.Bought, first.Bought.Sub(first.Held), first.Commission}
		}
		return own, inherited
	}
	commission, _ := p.commissions()
	all := purchase{
		p.Bought.Add(passedOn.quantity), p.Bought.Sub(p.Sold).Sub(p.Held).Add(passedOn.baseFee), commission.Add(passedOn.commission),
	}
	bought, _ := p.booked(exchange.Buy)
	if !p.Renewed || !all.quantity.GreaterThan(bought) {
		return all, purchase{}
	}
	own = purchase{bought, prorate(all.baseFee, bought, all.quantity), prorate(all.commission, bought, all.quantity)}
	return own, purchase{all.quantity.Sub(bought), all.baseFee.Sub(own.baseFee), all.commission.Sub(own.commission)}
}

// postingsOfOrders returns a posting for each executed order, and a last one for withdrawals and rounding differences.
func (p *Position) postingsOfOrders(own purchase) (all []Posting) {
	bought, spent := p.booked(exchange.Buy)
	sold, received := p.booked(exchange.Sell)
	_, saleFee := p.commissions()
	cost := spent
	if own.baseFee.IsZero() {
		cost = cost.Add(own.commission)
	}
	if bought.IsZero() && !p.Renewed && p.Start < p.Since { // adopted coins
		all = append(all, Posting{Time: p.Since, Bought: p.Bought, Cost: p.Cost, Held: p.Bought})
	}
	// If only one side has paid in the symbol's assets, as when the BNB ran out, the other fees belong to the other side.
	exempt, charged := exchange.Side(""), spent.Add(received)
	switch {
	case spent.IsZero() || received.IsZero() || own.commission.IsZero() == saleFee.IsZero():
	case saleFee.IsZero():
		exempt, charged = exchange.Buy, received
	default:
		exempt, charged = exchange.Sell, spent
	}
	rest := Posting{
		Time: max(p.Start, p.Since), Bought: bought, Cost: cost, Sold: p.Sold, Income: p.Income, Held: bought.Sub(own.baseFee).Sub(p.Sold),
		Commission: own.commission.Add(saleFee), Fees: maps.Clone(p.Fees),
	}
	for _, o := range p.byExecution() {
		quantity, value := o.Booked()
		if quantity.IsZero() {
			continue
		}
		e := Posting{Time: max(o.UpdateTime, p.Since), OrderID: o.ID}
		if p.End != 0 {
			e.Time = min(e.Time, p.End)
		}
		if o.Side == exchange.Buy {
			e.Commission = prorate(own.commission, value, spent)
			e.Bought, e.Cost, e.Held = quantity, prorate(cost, value, spent), quantity.Sub(prorate(own.baseFee, quantity, bought))
		} else {
			e.Commission = prorate(saleFee, value, received)
			e.Sold, e.Income, e.Held = quantity, value.Sub(e.Commission), quantity.Neg()
		}
		if o.Side != exempt {
			e.Fees = maps.Clone(p.Fees)
		}
		for asset, paid := range e.Fees {
			e.Fees[asset] = prorate(paid, value, charged)
		}
		rest.combine(&e, decimal.Decimal.Sub)
		all, rest.Time = append(all, e), max(rest.Time, e.Time)
	}
	if p.End != 0 && (rest.Time > p.End || !sold.Equal(p.Sold)) {
		rest.Time = p.End
	}
	return append(all, rest)
}

// byExecution returns the orders in the sequence of their fills. A partly filled sale counts from its start, because the next
// purchase moves its stop-loss and so cancels it.
func (p *Position) byExecution() []*Order {
	orders := make([]*Order, len(p.Orders))
	for i := range p.Orders {
		orders[i] = &p.Orders[i]
	}
	executed := func(o *Order) exchange.Micros {
		if o.Side == exchange.Sell && o.Status != exchange.Filled {
			return o.Time
		}
		return o.UpdateTime
	}
	slices.SortStableFunc(orders, func(a, b *Order) int { return cmp.Compare(executed(a), executed(b)) })
	return orders
}

// appendAveragedBookings is appendBookings for a position that averagesAll.
func (p *Position) appendAveragedBookings(all []Booking, own purchase) []Booking {
	postings, invested := p.postingsOfOrders(own), p.Invested()
	rest := p.Profit().Add(invested)
	for i := range postings {
		e, realized := &postings[i], decimal.Zero
		if i == len(postings)-1 {
			realized = rest
		} else if e.Sold.Sign() > 0 {
			realized = e.Income.Sub(prorate(p.Cost.Sub(invested), e.Sold, p.Sold))
		}
		all, rest = append(all, e.booking(realized)), rest.Sub(realized)
	}
	return p.appendEnd(all)
}

package strategy

import (
	"cmp"
	"math"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// HeldPrice returns the average price of the coins that the position holds. A sale leaves it unchanged, and a purchase is
// averaged with the coins that were left. It differs from AveragePrice only if the position has Rebought, or has an Origin.
//
// It is computed from the orders, so it needs no stored field and does not depend on the sequence in which fills are booked.
func (p *Position) HeldPrice() decimal.Decimal {
	if p.Origin != nil {
		return p.Origin.Price
	}
	if !p.Rebought() {
		return p.AveragePrice()
	}
	orders := make([]*Order, len(p.Orders))
	for i := range p.Orders {
		orders[i] = &p.Orders[i]
	}
	slices.SortStableFunc(orders, func(a, b *Order) int { return cmp.Compare(a.executionTime(), b.executionTime()) })

	bought, spent := p.booked(exchange.Buy)
	held, price := p.Bought.Sub(bought), p.AveragePrice()
	if cost := p.Cost.Sub(spent); held.Sign() > 0 && cost.Sign() > 0 { // renewed, adopted or a remainder
		price = cost.DivRound(held, pricePlaces)
	}
	gross := p.Bought.DivRound(p.Held.Add(p.Sold), exchange.UnitPlaces) // purchases count before commissions
	for _, o := range orders {
		switch quantity, value := o.Booked(); {
		case o.Side == exchange.Sell:
			held = held.Sub(quantity.Mul(gross))
		case quantity.Sign() > 0:
			left := decimal.Max(held, decimal.Zero)
			price = price.Mul(left).Add(value).DivRound(left.Add(quantity), pricePlaces)
			held = held.Add(quantity)
		}
	}
	return price
}

// Rebought reports whether the position holds coins, and has bought some after a sale.
func (p *Position) Rebought() bool {
	if p.Sold.Sign() <= 0 || p.Held.Sign() <= 0 || p.Perpetual() {
		return false
	}
	firstSale, lastPurchase := exchange.Micros(math.MaxInt64), exchange.Micros(0)
	for i := range p.Orders {
		switch o := &p.Orders[i]; {
		case o.ExecutedQuantity.IsZero():
		case o.Side == exchange.Sell:
			firstSale = min(firstSale, o.executionTime())
		case o.executionTime() >= firstSale: // at the same time, the sequence of the orders decides
			return true
		default:
			lastPurchase = max(lastPurchase, o.executionTime())
		}
	}
	return lastPurchase > firstSale
}

// executionTime returns the time at which all fills of the order count; closed orders do not keep theirs. A partly filled
// sale counts from its start, because the next purchase moves its stop-loss and so cancels it.
func (o *Order) executionTime() exchange.Micros {
	if o.Side == exchange.Sell && o.Status != exchange.Filled {
		return o.Time
	}
	return o.UpdateTime
}

package trader

import (
	"errors"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// Exchanges limit the size of market orders, so a large sale is made in parts, one after the other. Some limits are not
// published, or are in another currency. Therefore any rejected sale is followed by one of half the size.

var (
	half = decimal.New(5, -1)
	// partGrowth is the factor by which the parts grow after each that was sold: their size may not have been the cause.
	partGrowth = decimal.New(125, -2)
)

// partPause is the pause after a rejected sale that can be made smaller.
const partPause = exchange.Micros(250_000)

// nextPart returns how much of a quantity the next market order of the position sells at the latest price.
func (p *position) nextPart(quantity decimal.Decimal, symbol *exchange.Symbol, price decimal.Decimal) decimal.Decimal {
	most := symbol.MarketLimit(price)
	if symbol.Sellable(p.part, price) && (most.IsZero() || p.part.LessThan(most)) {
		most = symbol.FloorQuantity(p.part)
	}
	if most.IsZero() || !quantity.GreaterThan(most) {
		return quantity
	}
	if even := symbol.FloorQuantity(quantity.Mul(half)); !symbol.Sellable(quantity.Sub(most), price) && symbol.Sellable(even, price) {
		return decimal.Min(even, most) // the last part must be large enough, too
	}
	return most
}

// halve makes the next market sale of a position half as large as one that was rejected, and reports whether it has done so.
// When no smaller sale is possible, the size was not the cause, and the next attempt is for all again.
func (b *Book) halve(p *position, o *strategy.Order, err error) bool {
	if !isMarketSale(o) || !errors.Is(err, exchange.ErrOrderRejected) || errors.Is(err, exchange.ErrInsufficientBalance) {
		return false
	}
	if p.part = o.OriginalQuantity.Mul(half); !b.sellable(p.part, b.in.Price) {
		p.part = decimal.Zero
		return false
	}
	b.problem = err.Error()
	b.pauses.delay(lotSide{p.Lot, exchange.Sell}, b.in.Time+partPause)
	return true
}

// notePartSold lets the parts of a position's sale grow after an order was filled.
func (p *position) notePartSold(o *strategy.Order) {
	if isMarketSale(o) && !p.part.IsZero() {
		p.part = p.part.Mul(partGrowth).Truncate(exchange.UnitPlaces)
	}
}

func isMarketSale(o *strategy.Order) bool {
	return o.Side == exchange.Sell && o.Type == exchange.Market
}

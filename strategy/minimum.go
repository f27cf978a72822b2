package strategy

import (
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

var one = decimal.New(1, 0)

// fallen is the part of the price that is left after a fall in which a position can still be sold.
var fallen = decimal.New(8, -1)

// CheckBudget returns an error if the exchange would refuse the smallest order of a strategy, or
// the sale of what it has bought after the price has fallen by 20 %. parts is the budget divided by
// the amount of that order. If the price is unknown, there is no error.
func (m Market) CheckBudget(parts decimal.Decimal) error {
	if m.Price.Sign() <= 0 {
		return nil
	}
	f := &m.Symbol.Filters
	if m.Symbol.Perpetual() { // exits have no minimum value
		quantity := decimal.Highest(f.MinQuantity, f.MarketMinQuantity, f.MinNotional.Div(m.Price)).Add(f.StepSize)
		pricing := exchange.Pricing{Market: m.Price, Leverage: max(m.Leverage, 1), Fee: m.Fee}
		if budget := pricing.Cost(quantity).Mul(parts); m.Budget.LessThan(budget) {
			return fmt.Errorf("budget %s: an entry with leverage %d is too small for the exchange: want a budget of at least %s",
				m.Budget, max(m.Leverage, 1), roundUp(budget))
		}
		return nil
	}
	quantity := decimal.Highest(f.MinQuantity, f.MarketMinQuantity, f.MinNotional.Div(m.Price.Mul(fallen)))
	// Both orders are rounded down to the step.
	quantity = quantity.Div(one.Sub(m.Fee)).Add(f.StepSize.Mul(decimal.New(2, 0)))
	budget := quantity.Mul(m.Price).Mul(parts)
	if m.Budget.GreaterThanOrEqual(budget) {
		return nil
	}
	return fmt.Errorf("budget %s: an order of %s %s is too small for the exchange, or would be after a fall of 20 %%: want a budget of at least %s",
		m.Budget, m.Budget.DivRound(parts, 8), m.Symbol.QuoteAsset, roundUp(budget))
}

// roundUp rounds an amount up to three significant digits.
func roundUp(d decimal.Decimal) decimal.Decimal {
	return d.RoundCeil(3 - int32(d.NumDigits()) - d.Exponent())
}

// MinSellPrice returns the lowest price at which a sale earns more than what was bought at the
// price buy has cost, after the fees of both sides.
func (m Market) MinSellPrice(buy decimal.Decimal) decimal.Decimal {
	received := one.Sub(m.Fee)
	return m.Symbol.FloorPrice(buy.Div(received.Mul(received))).Add(m.Symbol.Filters.TickSize)
}

// SellablePrice returns the price for a limit sale of a position and the remainder: the given one, or a higher one if a small
// purchase would otherwise stay below the minimum order.
func (m Market) SellablePrice(p *Position, remainder, price decimal.Decimal) decimal.Decimal {
	quantity, minimum := m.Symbol.FloorQuantity(p.Held.Add(decimal.Max(decimal.Zero, remainder))), m.Symbol.Filters.MinNotional
	if p.Sold.IsZero() && quantity.Sign() > 0 && quantity.Mul(price).LessThan(minimum) {
		return minimum.Div(quantity)
	}
	return price
}

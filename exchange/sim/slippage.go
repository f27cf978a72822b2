package sim

import (
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// CheckSlippage returns an error unless the fraction is from 0 to 10 %.
func CheckSlippage(slippage decimal.Decimal) error {
	if err := exchange.CheckAmount("slippage", slippage); err != nil {
		return err
	}
	if slippage.IsNegative() || slippage.GreaterThan(decimal.New(1, -1)) {
		return fmt.Errorf("slippage %s %%: want 0 to 10 %%, such as 0.05%%", slippage.Shift(2))
	}
	return nil
}

// Slipped returns the price that a market order gets after a trade at the given price: worse by the fraction slippage.
// It stands for the average of several fills, so it has up to 16 places. At the lowest prices, one tick would be far more
// than the slippage.
func Slipped(side exchange.Side, price, slippage decimal.Decimal) decimal.Decimal {
	if slippage.IsZero() || price.IsZero() {
		return price
	}
	worse := price.Mul(slippage).RoundCeil(2 * exchange.UnitPlaces)
	if side == exchange.Buy {
		return price.Add(worse)
	}
	return price.Sub(worse)
}

// takerPrice returns the price of an order that takes a trade at the given price. Slippage ends at its limit price.
func (s *state) takerPrice(o *Order, price decimal.Decimal) decimal.Decimal {
	price = Slipped(o.Side, price, s.cfg.Slippage)
	if o.Type.HasPrice() && !o.crossedBy(price) {
		return o.Price
	}
	return price
}

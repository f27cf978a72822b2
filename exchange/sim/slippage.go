package sim

import (
	"fmt"

	"github.com/shopspring/decimal"

	"hedgehog/exchange"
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
// It is rounded to eight places against the order, not to the tick, since it stands for the average of several fills.
func Slipped(side exchange.Side, price, slippage decimal.Decimal) decimal.Decimal {
	if slippage.IsZero() || price.IsZero() {
		return price
	}
	worse := price.Mul(slippage).RoundCeil(exchange.UnitPlaces)
	if side == exchange.Buy {
		return price.Add(worse)
	}
	return decimal.Max(price.Sub(worse), exchange.Units(1).Decimal())
}

// takerPrice returns the price of an order that takes a trade at the given price. One with a limit has no slippage.
func (s *state) takerPrice(o *Order, price decimal.Decimal) decimal.Decimal {
	if o.Type.HasPrice() {
		return price
	}
	return Slipped(o.Side, price, s.cfg.Slippage)
}

package sim

import (
	"fmt"

	"hedgehog/exchange/decimal"
)

// SetMarketMaximum gives a symbol a maximum value of market orders that its rules do not show, in the quote asset; 0 removes
// it. Larger market orders are rejected. Larger stops are accepted, and expire when they are triggered. A restart loses the
// change.
//
// SetSymbol sets the maximums that clients can read: Filters.MarketMaxNotional in OKX's protocol, and
// Filters.MarketMaxQuantity in Binance's.
func (e *Engine) SetMarketMaximum(symbol string, value decimal.Decimal) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	m, err := e.market(symbol)
	if err != nil {
		return fmt.Errorf("set the maximum of %q: %w", symbol, err)
	}
	m.maximum = value
	return nil
}

// tooLarge reports whether a market order for the quantity is above the published or the unpublished maximum value.
func (m *market) tooLarge(quantity, price decimal.Decimal) bool {
	above := func(maximum decimal.Decimal) bool {
		return maximum.Sign() > 0 && quantity.Mul(price).GreaterThan(maximum)
	}
	return above(m.maximum) || above(m.rules.Filters.MarketMaxNotional)
}

package sim

import (
	"context"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Commission returns the commission rates for a symbol, which are the same for all accounts.
// There is no discount.
func (e *Engine) Commission(symbol string) (exchange.Commission, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	m, err := e.market(symbol)
	if err != nil {
		return exchange.Commission{}, err
	}
	c := exchange.Commission{
		Symbol:   symbol,
		Standard: exchange.CommissionRates{Maker: e.state.fee(m), Taker: e.state.fee(m)},
	}
	if e.payInBNB && !m.perpetual {
		c.DiscountAsset, c.DiscountFactor = bnb, discountFactor
	}
	return c, nil
}

// fee returns the fee rate in a market.
func (s *state) fee(m *market) decimal.Decimal {
	if m.perpetual {
		return s.cfg.PerpetualCommission
	}
	return s.cfg.Commission
}

// Commission implements exchange.Exchange.
func (c *Client) Commission(ctx context.Context, symbol string) (exchange.Commission, error) {
	if ctx.Err() != nil {
		return exchange.Commission{}, context.Cause(ctx)
	}
	return c.engine.Commission(symbol)
}

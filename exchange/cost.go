package exchange

import "hedgehog/exchange/decimal"

// Pricing converts between the quantity of a purchase, or of a perpetual's entry, and its cost in the quote asset. Budgets, risk limits
// and backtests all use it, and differ only in the fields that they set.
type Pricing struct {
	Limit    decimal.Decimal // the order's limit price; 0: it is a market order
	Market   decimal.Decimal // the price at which a market order fills now; 0: not known, or the order already rests
	Short    bool            // the entry sells
	Leverage int             // 0 on spot
	// Fee is the share of a perpetual's value that is paid beside the margin. A budget counts only the margin, and leaves it 0.
	// It has no effect on spot, where a purchase pays its fee in coins.
	Fee decimal.Decimal
}

// Price returns the highest price at which the order is expected to fill. A sale with a limit below the market fills at the market.
func (p *Pricing) Price() decimal.Decimal {
	fillsAtMarket := p.Limit.IsZero() || p.Short && p.Market.GreaterThan(p.Limit)
	if fillsAtMarket {
		return p.Market
	}
	return p.Limit
}

// Cost returns what a quantity costs: its value on spot, and its margin and fee on a perpetual.
func (p *Pricing) Cost(quantity decimal.Decimal) decimal.Decimal {
	value := p.Price().Mul(quantity)
	switch {
	case p.Leverage == 0:
		return value
	case p.Fee.IsZero():
		return Margin(value, p.Leverage)
	default:
		return Margin(value, p.Leverage).Add(value.Mul(p.Fee))
	}
}

// CostOf is Cost for a request, which can have an amount in place of a quantity.
func (p *Pricing) CostOf(r *OrderRequest) decimal.Decimal {
	if r.QuoteAmount.IsPositive() {
		return r.QuoteAmount
	}
	return p.Cost(r.Quantity)
}

// marginRounding is more than Margin can add by rounding.
var marginRounding = decimal.New(1, -UnitPlaces)

// Quantity returns what an amount buys, in whole steps of the symbol. Its Cost is at most the amount. The price must be known.
func (p *Pricing) Quantity(amount decimal.Decimal, symbol *Symbol) decimal.Decimal {
	price := p.Price()
	if p.Leverage == 0 {
		return symbol.Affordable(amount, price)
	}
	leverage := decimal.NewFromInt(int64(p.Leverage))
	withFee := price.Add(price.Mul(leverage).Mul(p.Fee))
	quantity := symbol.Affordable(amount.Mul(leverage), withFee)
	if quantity.IsPositive() && p.Cost(quantity).GreaterThan(amount) {
		return symbol.Affordable(amount.Sub(marginRounding).Mul(leverage), withFee)
	}
	return quantity
}

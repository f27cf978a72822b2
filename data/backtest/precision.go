package backtest

import (
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

const (
	// Below coarse, the last place of a price or a quantity is more than 0.01 % of it.
	coarse exchange.Units = 10_000
	// Coarse quantities matter if one of coarseShare fills has one. Fewer are the sales of remainders.
	coarseShare = 10
)

// precision notes where the 8 decimal places of amounts are too few for assumed rules, which should have no effect.
type precision struct {
	lowPrice    bool
	smallOrders int // fills of orders with a coarse quantity
}

// add adds a fill of an order.
func (p *precision) add(o *exchange.Order, f *exchange.Fill) {
	p.lowPrice = p.lowPrice || isCoarse(f.Price)
	if isCoarse(o.OriginalQuantity) {
		p.smallOrders++
	}
}

func isCoarse(amount decimal.Decimal) bool { return amount.LessThan(coarse.Decimal()) }

// warning returns the warning that the assumed tick or step has changed the result, or "".
func (p *precision) warning(r *Result) string {
	const limit = "amounts have at most 8 decimal places, so the assumed %s of 0.00000001 is over 0.01 %% of %s and can change the result: %s"
	switch {
	case p.lowPrice || isCoarse(r.FirstPrice) || isCoarse(r.LastPrice):
		return fmt.Sprintf(limit, "tick", "the price", "give the exchange's rules, or test with prices multiplied by 1,000,000")
	case p.smallOrders > 0 && p.smallOrders*coarseShare >= r.Fills:
		return fmt.Sprintf(limit, "step", "an order", "give the exchange's rules, or test with a larger budget")
	}
	return ""
}

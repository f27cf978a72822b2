package backtest

import (
	"fmt"

	"hedgehog/exchange"
)

const (
	// Below coarse in its scale, the last place of a price or a quantity is more than 0.01 % of it.
	coarse = 10_000
	// Coarse quantities matter if one of coarseShare fills has one. Fewer are the sales of remainders.
	coarseShare = 10
)

// precision notes where the decimal places of amounts are too few for assumed rules, which should have no effect.
type precision struct {
	scale       exchange.Scale // of prices
	lowPrice    bool
	smallOrders int // fills of orders with a coarse quantity
}

// add adds a fill of an order.
func (p *precision) add(o *exchange.Order, f *exchange.Fill) {
	p.lowPrice = p.lowPrice || p.scale.Floor(f.Price) < coarse
	if exchange.Scale(0).Floor(o.OriginalQuantity) < coarse {
		p.smallOrders++
	}
}

// warning returns the warning that the assumed tick or step has changed the result, or "".
func (p *precision) warning(r *Result) string {
	const limit = "the assumed %s of %s is over 0.01 %% of %s and can change the result: %s"
	switch {
	case p.lowPrice || min(p.scale.Floor(r.FirstPrice), p.scale.Floor(r.LastPrice)) < coarse:
		return fmt.Sprintf(limit, "tick", p.scale.Units(1), "the price", "give the exchange's rules, or test with prices multiplied by 1,000,000")
	case p.smallOrders > 0 && p.smallOrders*coarseShare >= r.Fills:
		return fmt.Sprintf(limit, "step", exchange.Units(1), "an order", "give the exchange's rules, or test with a larger budget")
	}
	return ""
}

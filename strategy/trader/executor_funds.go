package trader

import (
	"slices"

	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// funds is what a book has learned from purchases that were refused for lack of money. The zero value has learned nothing.
type funds struct {
	short   bool            // the account did not cover a buy order; see affordable
	deposit decimal.Decimal // what the account has beyond the book's own money; see Book.SetFree
	ceiling decimal.Decimal // how much of the budget a risk limit allows; 0: all. See lowerCeiling
	// claims are the prices of the limit purchases that lack money. No purchase is placed below one.
	claims []decimal.Decimal
	// unplaced is the highest price at which a lot is about to buy. The orders below it get no more money until it has.
	unplaced decimal.Decimal
}

func (f *funds) scarce() bool { return f.short || len(f.claims) > 0 }

// ownMoney returns the budget less fees, losses, purchases and open orders, and the realized profit.
func (x *executor) ownMoney() (left, realized decimal.Decimal) {
	realized = x.ledger.state.Totals.Cash
	left = x.settings.Budget.Add(realized)
	for _, p := range x.ledger.positions.open {
		realized, left = realized.Add(p.Invested()), left.Sub(p.unspent())
	}
	return left, realized
}

// affordable returns how much of an amount a purchase can spend. Once the account has not covered one, that is at most the book's
// own money and any deposit. Otherwise a budget as large as the account would be refused after the first cycle. Losses above half
// the budget show that the user has added money, so they do not count.
func (x *executor) affordable(amount decimal.Decimal) decimal.Decimal {
	if !x.funds.short || !x.enforceBudget {
		return amount
	}
	left, realized := x.ownMoney()
	if realized.LessThan(x.settings.Budget.Div(decimal.New(-2, 0))) {
		return amount
	}
	left = left.Add(x.funds.deposit).RoundFloor(int32(x.market.Symbol.QuoteAssetPrecision))
	return decimal.Max(decimal.Zero, decimal.Min(amount, left))
}

func (x *executor) affords(amount decimal.Decimal) bool {
	return !x.affordable(amount).LessThan(amount)
}

// mayEnlarge reports whether an open buy order is worth replacing by one for a larger quantity, as far as the money goes.
func (x *executor) mayEnlarge(o *strategy.Order, quantity decimal.Decimal) bool {
	symbol := &x.market.Symbol
	if !x.funds.short { // below a ceiling, dust would otherwise move from order to order
		return x.funds.ceiling.IsZero() || symbol.Sellable(quantity.Sub(o.OriginalQuantity), o.Price)
	}
	more := symbol.Affordable(x.affordable(quantity.Sub(o.OriginalQuantity).Mul(o.Price)), o.Price)
	return o.ExecutedQuantity.IsZero() && !o.Price.LessThan(x.funds.unplaced) && symbol.Sellable(more, o.Price)
}

// lacksMoney is called after the failure of a buy order that the account has not covered.
func (x *executor) lacksMoney(op Operation, o *strategy.Order) {
	if x.retryOrders {
		if !x.funds.short {
			x.futile.forget(x.now)
		}
		x.funds.short, x.funds.deposit = true, decimal.Zero
		x.claim(op, o.Price)
	}
}

// claim gives the limit purchase at a price the next money that becomes free. It cancels the farthest buy order below that price,
// and reports whether there was one. The strategy asks for that order again, and it gets what is left. An order that the plan only
// keeps would not return at its price, so it stays.
func (x *executor) claim(op Operation, price decimal.Decimal) bool {
	if price.IsPositive() && !slices.ContainsFunc(x.funds.claims, price.Equal) {
		x.funds.claims = append(x.funds.claims, price)
		x.futile.forget(x.now)
	}
	var farthest *strategy.Order
	for _, p := range x.ledger.positions.open {
		for i := range p.Orders {
			o := &p.Orders[i]
			canYield := isActive(o) && o.Opens() && isStrategyLimit(o) && !o.Canceling && !p.keepsBuy
			if canYield && o.ExecutedQuantity.IsZero() && o.Price.LessThan(price) {
				farthest, price = o, o.Price
			}
		}
	}
	if farthest == nil || !x.cancel(farthest) {
		return false
	}
	x.backoff.shorten(op, x.now+firstDelay) // or the money would lie idle
	return true
}

// lowerCeiling reports whether a limit on budgets has refused an order only for dust, which fitBudget tolerates and the limit does not.
// If so, the next attempt is that much smaller.
func (x *executor) lowerCeiling(r *strategy.Refusal) bool {
	ofBudget := r.Kind == strategy.RefusedBudget || r.Kind == strategy.RefusedSymbolBudget
	if !ofBudget || !x.enforceBudget || x.perpetual {
		return false
	}
	budget, excess := x.ledger.budget(), r.Used.Add(r.Needed).Sub(r.Limit)
	ceiling := x.ledger.usedBudget().Sub(excess)
	isLower := x.funds.ceiling.IsZero() || ceiling.LessThan(x.funds.ceiling)
	if !isLower || decimal.Max(excess, budget.Sub(ceiling)).GreaterThan(budget.Mul(dust)) {
		return false
	}
	x.funds.ceiling = ceiling
	return true
}

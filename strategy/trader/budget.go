package trader

import (
	"errors"
	"reflect"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// ErrUsedUp is why a purchase is not made after losses.
var ErrUsedUp = errors.New("losses have left too little of the budget for an order: raise --budget to add money")

// errAwaitsSale is why a purchase waits while other positions have more than their part of a reduced budget. That is no fault.
var errAwaitsSale = errors.New("other positions use what losses have left of the budget")

// budgetInput is what a budgetCount depends on, apart from the settings. The profit of an open position changes only with the cash or
// the remainder.
type budgetInput struct {
	cash, remainder decimal.Decimal
	ends            int
}

// budgetCount is the effect of a book's profit on its budget. Each purchase of a grid needs it, so it is computed once for all.
type budgetCount struct {
	valid    bool
	input    budgetInput
	profit   decimal.Decimal // strategy.BookState.CountedProfit
	present  decimal.Decimal // what the strategy divides
	left     decimal.Decimal // the same without rounding, and with all gains
	limit    decimal.Decimal // the lower of the two, so that a loss that present ignores is not spent again
	included decimal.Decimal // the part of the book's cash that present includes
	cash     decimal.Decimal // the rest of it
	hasLost  bool            // losses have reduced the budget; they can be those of other books in a basket
}

// count returns the present budgetCount. It is valid until the next call.
func (l *ledger) count() *budgetCount {
	c, state := &l.counted, &l.state
	if c.valid && c.input.ends == l.ends && c.input.cash == state.Totals.Cash && c.input.remainder == state.RemainderCost {
		return c
	}
	if profit := state.CountedProfit(l.positions.views, l.settings.Reinvest); !c.valid || !profit.Equal(c.profit) {
		l.countProfit(profit)
	}
	c.valid, c.input = true, budgetInput{state.Totals.Cash, state.RemainderCost, l.ends}
	c.cash = state.Totals.Cash.Sub(c.included)
	return c
}

// countProfit sets the parts of the budgetCount that a purchase does not change.
func (l *ledger) countProfit(profit decimal.Decimal) {
	s, c := &l.settings, &l.counted
	c.profit = profit
	c.present, c.left = s.Budget, s.Budget
	switch {
	case !s.Reduced.IsZero():
		c.left = s.Reduced.Left
	case l.enforceBudget && s.FollowsProfit():
		c.left = s.BudgetLeft(profit)
		c.present = s.Dividable(c.left)
	}
	c.limit = decimal.Min(c.present, c.left)
	if l.perpetual || s.HasDeals() { // no resting order depends on it
		c.present = c.limit
	}
	c.included, c.hasLost = profit, c.limit.LessThan(s.FullBudget())
	if !s.Reinvest && s.Reduced.IsZero() {
		c.included = c.present.Sub(s.Budget)
	}
}

// setSettings replaces the book's settings.
func (l *ledger) setSettings(s *strategy.Settings) { l.settings, l.counted.valid = *s, false }

// budget returns the maximum amount that all positions together may cost now.
func (l *ledger) budget() decimal.Decimal {
	if d := l.deal(); d != nil {
		return d.Total()
	}
	return l.count().limit
}

// presentBudget returns the budget of the settings, with what the book has lost or reinvested.
func (l *ledger) presentBudget() decimal.Decimal { return l.count().present }

func (l *ledger) hasLost() bool { return l.count().hasLost }

// hasCrampedShare reports whether the positions of other members leave a basket's book less than an equal share of what is left.
func (e *env) hasCrampedShare() bool {
	reduced := &e.settings.Reduced
	rounding := reduced.Full.Mul(strategy.BudgetSlack) // once for the losses, and once for the remainders
	return e.settings.Budget.Add(rounding).Add(rounding).LessThan(reduced.Left)
}

// dust is the share of the budget by which remainders may exceed it. Nearly every position leaves one. If each counted
// exactly, order sizes would depend on the order in which simultaneous fills arrive.
var dust = decimal.New(5, -3)

// exceedsByDust reports whether remainders may raise the cost of all positions to a total above the budget.
func (l *ledger) exceedsByDust(total, budget decimal.Decimal) bool {
	switch {
	case l.settings.Basket: // the log adds up a basket's books exactly
		return false
	case l.deal() == nil && l.hasLost() && total.GreaterThan(l.count().left):
		return false
	default:
		return total.Sub(budget).LessThan(budget.Mul(dust))
	}
}

// followBudget gives the strategy the present budget before a decision. It returns the cash that this budget does not include, so
// that a script's equity counts the profit once.
func (b *Book) followBudget() decimal.Decimal {
	c := b.ledger.count()
	if !c.present.Equal(b.market.Budget) {
		b.market.Budget = c.present
		strategy.SetBudget(b.strategy, c.present)
	}
	return c.cash
}

// UsedUp reports whether losses have left too little for the strategy's purchases, also while it asks for none.
func (b Live) UsedUp() bool {
	at := b.executor.funds.usedUpAt
	return at.IsPositive() && !b.ledger.count().limit.GreaterThan(at) || b.planner.isExhausted()
}

// isExhausted reports whether losses have left too little even for one order with the whole budget.
func (pl *planner) isExhausted() bool {
	if pl.tick == 0 || !pl.ledger.hasLost() || pl.hasCrampedShare() {
		return false
	}
	price := pl.tick.Decimal()
	pricing := pl.accountPricing(pl.terms(false), price)
	quantity := pricing.Quantity(pl.ledger.presentBudget(), &pl.market.Symbol)
	whole := pricing.Quantity(pl.settings.FullBudget(), &pl.market.Symbol)
	return !pl.mayShrinkTo(quantity, whole, price, decimal.Zero)
}

// checkLosses returns ErrUsedUp or errAwaitsSale if losses have made a position's first purchase too small. r is its order.
func (pl *planner) checkLosses(p *position, t *strategy.TargetOrder, r exchange.OrderRequest) error {
	if !buys(*t) || p.Bought.IsPositive() || !pl.ledger.hasLost() {
		return nil
	}
	pricing := pl.accountPricing(p.Terms, r.Price)
	price := pricing.Price()
	bought := func() decimal.Decimal {
		if r.QuoteAmount.IsPositive() {
			return pricing.Quantity(r.QuoteAmount, &pl.market.Symbol)
		}
		return r.Quantity
	}
	isLargeEnough := func() bool {
		quantity := bought() // the first test saves arithmetic
		return pl.isLargeEnough(quantity, price, t.Stop) || pl.mayShrinkTo(quantity, pl.quantityWithoutLosses(t, &pricing), price, t.Stop)
	}
	isTooSmall := !isLargeEnough()
	if isTooSmall && pl.isSmallByChoice(t, bought(), &pricing) {
		return nil
	}
	if isTooSmall || p.Deal == nil && !pl.safetyOrdersAreLargeEnough(p.Terms) {
		if pl.hasCrampedShare() { // the strategy asks again with its next share
			return errAwaitsSale
		}
		return ErrUsedUp
	}
	quantity, amount := r.Quantity, r.QuoteAmount
	tooLarge, _ := errors.AsType[*budgetError](pl.executor.fitBudget(&r, p.Terms, decimal.Zero))
	isWhole := r.Quantity == quantity && r.QuoteAmount == amount
	switch {
	case tooLarge == nil && (isWhole || isLargeEnough()), tooLarge != nil && !tooLarge.fitsFullBudget:
		return nil
	case pl.ledger.positions.usedBudget(pl.settings.Reinvest).IsZero(): // a remainder has the rest
		return ErrUsedUp
	case !pl.scripted && r.Type == exchange.Limit: // the strategy asks again after each sale
		return errAwaitsSale
	default:
		return &budgetError{pl.market.Symbol.QuoteAsset, pl.ledger.usedBudget(), pl.ledger.budget(), pricing.CostOf(&r), true}
	}
}

// isSmallByChoice reports whether a script's purchase is small regardless of losses. Either it would be too small without them, or it
// looks like a fixed amount: it is not marked IsShare, costs less than half the budget, and meets the exchange's minimums.
func (pl *planner) isSmallByChoice(t *strategy.TargetOrder, quantity decimal.Decimal, pricing *exchange.Pricing) bool {
	if !pl.scripted || pl.isExhausted() {
		return false
	}
	price, whole := pricing.Price(), pl.quantityWithoutLosses(t, pricing)
	isPart := !t.IsShare && pricing.Cost(quantity).LessThan(pl.ledger.budget().Mul(half))
	return isPart && pl.market.Symbol.MeetsMinimums(quantity, price) || !pl.mayShrinkTo(whole, whole, price, t.Stop)
}

// quantityWithoutLosses returns what a purchase would buy as the same share of the full budget.
func (pl *planner) quantityWithoutLosses(t *strategy.TargetOrder, pricing *exchange.Pricing) decimal.Decimal {
	full, left := pl.settings.FullBudget(), pl.ledger.count().limit
	if t.Spend.IsPositive() {
		return pricing.Quantity(t.Spend.Mul(full).Div(left), &pl.market.Symbol)
	}
	return t.Quantity.Mul(full).Div(left)
}

// safetyOrdersAreLargeEnough reports whether the exchange would accept those of the next deal, if there is one.
func (pl *planner) safetyOrdersAreLargeEnough(terms strategy.Terms) bool {
	if pl.nextDeal == nil {
		return true
	}
	symbol := &pl.market.Symbol
	for _, o := range pl.nextDeal.SafetyOrders {
		price := pl.price.Mul(o.Price)
		pricing := pl.accountPricing(terms, price)
		if !symbol.MeetsMinimums(pricing.Quantity(o.Spend, symbol), price) {
			return false
		}
	}
	return true
}

// mayShrinkTo is isLargeEnough for a purchase that was reduced from whole to quantity. It ignores the stop if whole is too small to
// sell there too, because the reduction is then not the cause.
func (e *env) mayShrinkTo(quantity, whole, price, ownStop decimal.Decimal) bool {
	if e.perpetual || e.isLargeEnough(whole, price, ownStop) {
		return e.isLargeEnough(quantity, price, ownStop)
	}
	return e.market.Symbol.MeetsMinimums(quantity, price) && e.isSellableAt(quantity, price.Mul(sellableAfter))
}

// isLargeEnough reports whether the exchange accepts a first purchase, and its sale at the stop. ownStop is the order's, or 0.
// Without a stop, it must be sellable after a fall to sellableAfter.
func (e *env) isLargeEnough(quantity, price, ownStop decimal.Decimal) bool {
	symbol, one := &e.market.Symbol, decimal.New(1, 0)
	if accepted := symbol.MeetsMinimums(quantity, price); !accepted || e.perpetual { // an exit of a perpetual has no minimum
		return accepted
	}
	exits, stop := &e.settings.Exits, ownStop
	if exits.StopLoss.IsPositive() {
		stop = decimal.Max(stop, price.Mul(one.Sub(exits.StopLoss)))
	}
	if exits.TrailingStop.IsPositive() && exits.TrailingFrom.IsZero() {
		stop = decimal.Max(stop, price.Mul(one.Sub(exits.TrailingStop)))
	}
	lowest := price.Mul(sellableAfter)
	if stop.IsPositive() {
		lowest = symbol.FloorPrice(stop).Mul(one.Sub(strategy.BudgetSlack)) // the trade that triggers it can be lower
	}
	return e.isSellableAt(quantity, lowest)
}

// isSellableAt reports whether the exchange accepts a sale of what the fee leaves of a spot purchase.
func (e *env) isSellableAt(bought, price decimal.Decimal) bool {
	return e.market.Symbol.Sellable(bought.Sub(bought.Mul(e.market.Fee)), price)
}

// isNewShare reports whether Configure gets only another share of a basket. That can happen after each position
// in any of its symbols, which is too often to create the strategy again.
func (b *Book) isNewShare(s strategy.Settings, m *strategy.Market) bool {
	isSameShare := s.Budget.Equal(b.settings.Budget) && s.Reduced.Equal(b.settings.Reduced)
	if b.followTasks || !s.Basket || isSameShare {
		return false
	}
	s.Budget, s.Reduced = b.settings.Budget, b.settings.Reduced
	return b.strategy != nil && reflect.DeepEqual(s, b.settings) && reflect.DeepEqual(*m, b.market)
}

// takeShare is Configure for another share of a basket.
func (b *Book) takeShare(now exchange.Micros, s strategy.Settings) {
	b.now = now
	b.ledger.setSettings(&s)
	b.executor.backoff.resetAll() // a purchase that was too large for the basket is tried again at once
	b.planner.revokeBuys()
	b.decide(strategy.Timer)
	b.finish(now)
}

// barelyGrown reports whether profits have raised the quantity of a buy order by too little to replace it. Otherwise each sale
// of a grid would replace all its orders.
func (e *env) barelyGrown(placed, wanted decimal.Decimal) bool {
	return e.settings.Reinvest && wanted.Sub(placed).LessThan(placed.Mul(strategy.BudgetSlack))
}

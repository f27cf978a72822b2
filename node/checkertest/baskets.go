package checkertest

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy/trader"
)

// basket is a basket according to the replicated log.
type basket struct {
	name   string
	limits []basketLimits // in the order of the log
	// places has the index in limits at the time when each symbol has last taken a place.
	places map[string]int
	// lastPlace is the highest of these indexes.
	lastPlace int
}

type basketLimits struct {
	hold   int
	budget decimal.Decimal
	deals  bool // whether its strategy is dca
}

// highest returns the highest limits since those at an index. Lower ones do not undo what was allowed before.
func (b *basket) highest(since int) (high basketLimits) {
	for _, l := range b.limits[since:] {
		high = basketLimits{hold: max(high.hold, l.hold), budget: decimal.Max(high.budget, l.budget)}
	}
	return high
}

// budgetFor returns the most that the basket may use with an order that the log has taken at an index of its limits.
// A deal keeps its plan when the budget is lowered. But the latest deal must have found room beside the plans of all others,
// so the budget of that time covers them together.
func (b *basket) budgetFor(logged int) decimal.Decimal {
	since := logged
	if b.limits[logged].deals {
		since = min(logged, b.lastPlace)
	}
	return b.highest(since).budget
}

// basketOrder is a buy order of a basket, with the indexes of its limits at the time when its symbol has taken a place
// and when the log has taken the order.
type basketOrder struct {
	*basket
	place, logged int
}

// RecordBasket records that the log has started or changed a basket, in the order of the log.
// deals reports whether the user has chosen dca as its strategy.
func (c *Checker) RecordBasket(name string, hold int, budget decimal.Decimal, deals bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.baskets[name] == nil {
		c.baskets[name] = &basket{name: name, places: make(map[string]int)}
	}
	b := c.baskets[name]
	b.limits = append(b.limits, basketLimits{hold, budget, deals})
}

// noteBasketOrders notes the buy orders that the log has allowed in a step of a book. opens reports whether the book had
// no other position.
func (c *Checker) noteBasketOrders(s *symbolState, book string, ids []string, opens bool) {
	b := c.baskets[book]
	if b == nil {
		return
	}
	now := len(b.limits) - 1
	if opens {
		b.places[s.rules.Name], b.lastPlace = now, now
	}
	for _, id := range ids {
		s.ofBaskets[id] = basketOrder{b, b.places[s.rules.Name], now}
	}
}

// checkBasket checks the basket of a buy order that was accepted or filled, if it has one.
func (c *Checker) checkBasket(s *symbolState, o *order) {
	b, inBasket := s.ofBaskets[o.ClientOrderID]
	if !inBasket || o.status != exchange.New && !o.filled() {
		return
	}
	open, used := 0, decimal.Zero
	for name, other := range c.symbols {
		book := other.books[bookKey(trader.Prefix("", 0, name, b.name))]
		if book == nil || book.money.positions <= 0 {
			continue
		}
		exempt := other.foreignSale || other.givenUp
		if c.applies(BasketPlaces, exempt); c.applies(BasketBudget, exempt) {
			open, used = open+1, used.Add(book.budget)
		}
	}
	if hold := b.highest(b.place).hold; open > hold {
		c.violate(BasketPlaces, o.Symbol, "%s: basket %s has %d symbols open and %d places", describe(o.JournalEntry), b.name, open, hold)
	}
	if budget := b.budgetFor(b.logged); used.GreaterThan(budget.Mul(budgetTolerance)) {
		c.violate(BasketBudget, o.Symbol, "%s: basket %s uses %s of its budget of %s", describe(o.JournalEntry), b.name, used, budget)
	}
	if o.status == exchange.New && len(o.position.orders) == 1 && o.position.book.money.positions == 1 {
		c.counts.BasketOpens++
		if open >= b.limits[len(b.limits)-1].hold {
			c.counts.BasketFull++
		}
	}
}

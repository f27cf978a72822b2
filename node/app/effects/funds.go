package effects

import (
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
)

// addsFunds reports whether the change raises the budget and the number of safety orders of a strategy that keeps its position.
func (c *comparison) addsFunds(keeps bool) bool {
	raises := !c.next.Basket && c.After.Budget.GreaterThan(c.Before.Budget)
	if !keeps || !raises {
		return false
	}
	was, is := c.param("safety_orders")
	return is.GreaterThan(was)
}

// param returns a parameter before and after the change. It is 0 for a script.
func (c *comparison) param(name string) (was, is decimal.Decimal) {
	was, _ = builtin.Param(&c.book.first.settings, name)
	is, _ = builtin.Param(c.next, name)
	return was, is
}

// sayFunds says what a higher budget does to the average price, and that it outlasts the position.
func (c *comparison) sayFunds() {
	b := c.book
	was, is := averagePrice(b.earlier, nil), averagePrice(b.positions, nil)
	if c.Buys.Sign() > 0 {
		c.say(plain, "average price %s → %s", level(was), level(is))
	}
	open := restingOrders(b.positions, entering)
	if len(c.watched) > 0 {
		c.say(plain, "after the last of them, the average price is %s", level(c.watched[len(c.watched)-1].Average))
	} else if len(open) > 0 {
		c.say(plain, "once it has bought %s, the average price is %s", describeOrders(open), level(averagePrice(b.positions, open)))
	} else if c.Buys.IsZero() && b.rehearsal != nil {
		c.say(plain, "places no further safety order")
	}
	c.say(plain, "budget %s → %s, also for later positions", c.Before.Budget, c.After.Budget)
}

// averagePrice returns the average price of what positions hold, after the rest of some buy orders has filled. Without coins, it is 0.
func averagePrice(positions []*strategy.Position, orders []*strategy.Order) decimal.Decimal {
	var quantity, cost decimal.Decimal
	for _, p := range positions {
		quantity, cost = quantity.Add(p.Held), cost.Add(p.Held.Mul(p.HeldPrice()))
	}
	for _, o := range orders {
		rest := o.OriginalQuantity.Sub(o.ExecutedQuantity)
		quantity, cost = quantity.Add(rest), cost.Add(rest.Mul(o.Price))
	}
	if quantity.IsZero() {
		return decimal.Zero
	}
	return cost.Div(quantity)
}

package effects

import (
	"slices"

	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
)

// sayTrail says what a new profit_target does to a trailing take-profit. No order shows that.
func (c *comparison) sayTrail() {
	before := &c.book.first.settings
	if !builtin.TrailsProfit(before) || !builtin.TrailsProfit(c.next) {
		return
	}
	was, is := c.param("profit_target")
	hasStarted := slices.ContainsFunc(c.book.positions, (*strategy.Position).StopsInProfit)
	switch {
	case is.Equal(was):
	case hasStarted && is.GreaterThan(was):
		c.say(plain, "its stop stays, and its trail %s it only at a profit of %s%% or more",
			when(c.After.Held.IsNegative(), "lowers", "raises"), is.Shift(2))
	default:
		c.say(plain, "its trail starts at a profit of %s%% instead of %s%%", is.Shift(2), was.Shift(2))
	}
}

package caution

import (
	"fmt"

	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
	"hedgehog/strategy/builtin/grid"
)

// A range is taken for mistyped if it begins above twice the price, or ends above eight times the price.
var maxLowerFactor, maxUpperFactor = decimal.New(2, 0), decimal.New(8, 0)

// BuysAbove reports whether a book is a grid with buy_above.
func BuysAbove(b *strategy.Settings) bool {
	return b.Strategy == grid.Definition.Name && grid.BuysAbove(b.Params)
}

// givenRange returns the range that the user has given a grid, or the zero value.
func givenRange(b *strategy.Settings) strategy.Range {
	if b.Strategy != grid.Definition.Name && !builtin.Scales(b) {
		return strategy.Range{}
	}
	return strategy.Range{Lower: b.Params["lower"], Upper: b.Params["upper"], Rises: grid.TrailsUp(b.Params)}
}

// OutsideRange returns a warning if the price is outside the range that a grid was given.
func OutsideRange(b *strategy.Settings, source MarketSource) []string {
	given := givenRange(b)
	if given.Upper.IsZero() {
		return nil
	}
	market, err := source()
	if err != nil || market.Price.IsZero() {
		return nil
	}
	var side, effect string
	const opensAll = "opens its whole position at once, and closes nothing until the price is in the range"
	switch price := market.Price; {
	case given.IsAbove(price) && b.Strategy == grid.Long.Name:
		side, effect = "below", opensAll
	case given.IsBelow(price) && b.Strategy == grid.Short.Name:
		side, effect = "above", opensAll
	case given.IsAbove(price) && grid.BuysAbove(b.Params):
		side, effect = "below", "buys all free levels at once, and sells nothing until the price is in the range"
	case given.IsAbove(price):
		side, effect = "below", "trades nothing until the price is in the range"
	case given.IsBelow(price):
		side, effect = "above", "trades nothing until the price is in the range"
	default:
		return nil
	}
	const text = "the price of %s is %s the range of %s, so the grid %s. Check lower and upper"
	return []string{fmt.Sprintf(text, market.Price, side, given, effect)}
}

// CheckRange returns an error if a change makes a grid with buy_above spend its budget at once, for a range that is far above the price.
// A range that the price has left since is no mistake, so such a grid can restart, and its range can move towards the price.
func CheckRange(before, after *strategy.Settings, price decimal.Decimal) error {
	former, given := givenRange(before), givenRange(after)
	if price.IsZero() || given.Upper.IsZero() || !grid.BuysAbove(after.Params) {
		return nil
	}
	if !grid.BuysAbove(before.Params) {
		former = strategy.Range{}
	}
	isMistyped := func(end, formerEnd, factor decimal.Decimal) bool {
		return end.GreaterThan(formerEnd) && end.GreaterThan(price.Mul(factor))
	}
	if !isMistyped(given.Lower, former.Lower, maxLowerFactor) && !isMistyped(given.Upper, former.Upper, maxUpperFactor) {
		return nil
	}
	return fmt.Errorf("the range of %s reaches far above the price of %s, so buy_above would spend most or all of the budget at once: "+
		"check lower and upper for a digit too many, or set buy_above=false", given, price)
}

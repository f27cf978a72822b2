package caution

import (
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
)

// LosingTrail returns a warning if a trailing stop loses after fees when the price turns where it starts.
func LosingTrail(b *strategy.Settings, fee decimal.Decimal) []string {
	one := decimal.New(1, 0)
	received := one.Sub(fee)
	atStart := one.Add(b.TrailingFrom).Mul(received).Mul(received) // what a sale there brings, as a multiple of the cost
	loses := b.TrailingStop.Sign() > 0 && atStart.Mul(one.Sub(b.TrailingStop)).LessThan(one)
	if b.TrailingFrom.IsZero() || !loses || !b.ExitsApply() {
		return nil
	}
	advice := "raise --trailing-from"
	if widest := one.Sub(one.Div(atStart)).Shift(2).Truncate(2); widest.Sign() > 0 {
		advice = fmt.Sprintf("lower --trailing-stop to %s%% or less, or %s", widest, advice)
	}
	return []string{fmt.Sprintf("the trailing stop of %s%% sells at a loss after fees if the price turns where it starts, "+
		"at a rise of %s%%: %s", b.TrailingStop.Shift(2), b.TrailingFrom.Shift(2), advice)}
}

// narrowBand is the distance to the lower end of the price band below which the stops of scripts are likely to be outside.
var narrowBand = decimal.New(5, -1)

// stopShare is the part of the price band in which a stop stays although the price varies a little.
var stopShare = decimal.New(9, -1)

// OutsideBand returns a warning for each exit that is outside the exchange's price band at the time of a purchase. ownStops
// reports whether the book's script sets stops.
func OutsideBand(b *strategy.Settings, rules *exchange.Symbol, ownStops bool) (warnings []string) {
	if !b.ExitsApply() {
		return nil
	}
	one := decimal.New(1, 0)
	below, above := one.Sub(rules.LowestStop(one)), rules.Reach(exchange.Sell).Sub(one)
	scriptMayExceed := !b.HasStopLoss() && ownStops && below.LessThan(narrowBand)
	safe := below.Mul(stopShare)
	if b.StopLoss.GreaterThan(safe) || scriptMayExceed {
		warnings = append(warnings, fmt.Sprintf("the exchange accepts stop orders at most %s%% below the price. While a stop of %s is lower, "+
			"only the node watches it, so it does not sell while no node runs. To avoid that, set a --stop-loss of %s%% or less",
			below.Shift(2), b.Book, safe.Shift(2)))
	}
	if !b.HasStopLoss() && b.TrailingStop.GreaterThan(safe) {
		warnings = append(warnings, fmt.Sprintf("the exchange accepts stop orders at most %s%% below the price. While the trailing stop of %s "+
			"is lower, only the node watches it, so it does not sell while no node runs. To avoid that, set a --trailing-stop of %s%% or less",
			below.Shift(2), b.Book, safe.Shift(2)))
	}
	tooHigh := func(s strategy.ProfitStep) bool { return !s.Profit.LessThan(above) }
	target, _ := builtin.Param(b, strategy.ProfitTarget)
	if above.Sign() > 0 && (!decimal.Max(b.TakeProfit, target).LessThan(above) || slices.ContainsFunc(b.TakeProfitTable, tooHigh)) {
		warnings = append(warnings, fmt.Sprintf("the exchange's price band holds back sell orders %s%% or more above the price, so the node "+
			"watches the take-profit of %s until the price is nearer. Until then, it does not sell while no node runs", above.Shift(2), b.Book))
	}
	return warnings
}

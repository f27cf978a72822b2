package backtest

import (
	"fmt"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// outsidePercent is the part of the period from which a price outside the strategy's range causes a warning.
const outsidePercent = 10

// outside measures how long the price is outside the strategy's range. It takes a sample at each point of the equity curve, so it
// costs nothing per trade, and nothing with Config.NoCurve.
type outside struct {
	rangeOf      strategy.RangeFunc // nil: the strategy has no range
	sampled      exchange.Micros    // time of the latest sample
	below, above exchange.Micros
}

// watchRange prepares sampleRange for the settings.
func (r *run) watchRange() {
	c := &r.config
	if ranger, ok := c.Definition.Prototype.(strategy.Ranger); ok && !c.NoCurve {
		r.outside.rangeOf = ranger.Range(&c.Symbol, c.Settings.Params)
	}
}

// sampleRange counts the time since the latest sample for the last price of the curve's open point.
func (r *run) sampleRange(now exchange.Micros) {
	o := &r.outside
	if o.rangeOf == nil {
		return
	}
	length := now - max(o.sampled, r.first.Time)
	o.sampled = now
	if length <= 0 || r.book.Settings().Status != strategy.On {
		return
	}
	prices, price := o.rangeOf(r.book.Memory()), r.curve.open.Close.Decimal()
	if prices.IsAbove(price) {
		o.below += length
	} else if prices.IsBelow(price) {
		o.above += length
	}
}

// outsideRange returns a warning if the price was outside the strategy's range for a notable part of the period, and otherwise "".
// percent is that part.
func (r *run) outsideRange() (warning string, percent int64) {
	o, period := &r.outside, max(r.feed.last.Time-r.first.Time, 1)
	percent = int64((100*(o.below+o.above) + period/2) / period)
	if percent < outsidePercent {
		return "", percent
	}
	side := "outside"
	if o.above == 0 {
		side = "below"
	} else if o.below == 0 {
		side = "above"
	}
	const text = "the price was %s the strategy's range for %d %% of the period, and nothing is traded there: " +
		"set lower and upper so that the range covers the period's prices"
	return fmt.Sprintf(text, side, percent), percent
}

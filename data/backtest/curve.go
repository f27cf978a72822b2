package backtest

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Point is an interval of a run, for charts.
type Point struct {
	Time      exchange.Micros // start of the interval
	Low, High exchange.Units  // range of the prices
	Close     exchange.Units
	Equity    decimal.Decimal // at the end, in the quote asset
	// Drawdown is the decline from the highest Equity so far, or the budget, as a fraction of it.
	Drawdown decimal.Decimal

	holding holding // at the end, to compute Equity
}

// maxPoints limits the number of points of a curve. A screen is about as many pixels wide.
const maxPoints = 2048

// curve samples the price and the equity of a run. When it reaches maxPoints, it merges points and doubles
// the step. Its points therefore depend only on the trades, not on the expected length of the run.
type curve struct {
	points []Point
	step   exchange.Micros // length of a point
	open   Point
	end    exchange.Micros // of the open point
}

// firstStep is the initial length of a point.
const firstStep = exchange.Second

// begin begins a new point with the trade. The open point ends with the current holding of the ledger.
func (c *curve) begin(t exchange.Trade, l *ledger) {
	if c.step == 0 {
		c.step, c.points = firstStep, make([]Point, 0, maxPoints)
	} else {
		c.close(l)
	}
	start := t.Time - t.Time%c.step
	c.open = Point{Time: start, Low: t.Price, High: t.Price, Close: t.Price}
	c.end = start + c.step
	if n := len(c.points) - 1; n >= 0 && c.points[n].Time == start { // halve has made the last point longer: it goes on
		c.open.Low, c.open.High = c.points[n].Low.Min(t.Price), c.points[n].High.Max(t.Price)
		c.points = c.points[:n]
	}
}

// close ends the open point with the current holding of the ledger.
func (c *curve) close(l *ledger) {
	c.open.holding = l.holding
	c.points = append(c.points, c.open)
	for len(c.points) >= maxPoints {
		c.halve()
	}
}

// finished computes the equity and the drawdown of the points, given the initial equity, and returns them.
func (c *curve) finished(initial decimal.Decimal) []Point {
	peak := initial
	for i := range c.points {
		p := &c.points[i]
		p.Equity, p.Drawdown = p.holding.valueAt(p.Close), decimal.Zero
		if !p.Equity.LessThan(peak) {
			peak = p.Equity
		} else if peak.Sign() > 0 {
			p.Drawdown = peak.Sub(p.Equity).DivRound(peak, sharePlaces)
		}
	}
	return c.points
}

// halve doubles the step, and merges the points that are now in the same one.
func (c *curve) halve() {
	c.step *= 2
	merged := c.points[:0]
	for _, p := range c.points {
		p.Time -= p.Time % c.step
		if n := len(merged); n > 0 && merged[n-1].Time == p.Time {
			last := &merged[n-1]
			last.Low, last.High = last.Low.Min(p.Low), last.High.Max(p.High)
			last.Close, last.holding = p.Close, p.holding
			continue
		}
		merged = append(merged, p)
	}
	c.points = merged
}

package series

import (
	"math"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// The position's highest and lowest price are computed from its entry price and from closed candles, which are the same on every
// node and in a backtest. Of the entry's candle only the close counts: its high and low may be from before the fill.
//
// A position can outlive the window, so it stores the extremes of its older candles, once in each block.

// storedLag is the number of candles between the stored extremes and the end of the current block. The series of an old position
// are defined from there on. The rest of the window lets a node catch up after an outage of 300 candles.
const storedLag = 5 * strategy.BlockLength

// extremes are strategy.Extremes as floats. The zero value has no candles.
type extremes struct {
	until     exchange.Micros
	high, low float64
}

func extremesOf(x *strategy.Extremes) extremes {
	if x == nil {
		return extremes{}
	}
	return extremes{x.Until, x.High.InexactFloat64(), x.Low.InexactFloat64()}
}

// extend adds the candle at an index of c, unless x has it or it closed before a position's first fill.
func (x *extremes) extend(c *source, at int, since exchange.Micros) {
	closed := c.Time - exchange.Micros(len(c.Close)-1-at)*c.length
	if closed <= max(since, x.until) {
		return
	}
	high, low := c.High[at], c.Low[at]
	if closed-c.length <= since {
		high, low = c.Close[at], c.Close[at]
	}
	if x.until != 0 {
		high, low = max(high, x.high), min(low, x.low)
	}
	*x = extremes{closed, high, low}
}

// fillExtremes computes PositionHigh or PositionLow for the latest candles of c, which must not close before the entry's signal.
func (h *holding) fillExtremes(to []float64, op Op, c *source) {
	x, age := h.stored, c.after(h.since)
	if age <= len(c.Close) { // the window has all its candles
		x = extremes{}
	}
	first := len(c.Close) - len(to)
	for at := max(len(c.Close)-age, 0); at < first; at++ {
		x.extend(c, at, h.since)
	}
	for i := range to {
		switch x.extend(c, first+i, h.since); {
		case x.until == 0:
			to[i] = h.entry
		case x.until > c.Time-exchange.Micros(len(to)-1-i)*c.length: // the stored extremes include later candles
			to[i] = math.NaN()
		case op == PositionHigh:
			to[i] = max(h.entry, x.high)
		default:
			to[i] = min(h.entry, x.low)
		}
	}
}

// storeExtremes advances the stored extremes of a holding to the current block. It returns them, or nil if they have not changed.
func (r *Rules) storeExtremes(h *holding, now exchange.Micros) *strategy.Extremes {
	c, x := &r.values.sources[0], h.stored
	until := r.values.graph.Series[0].BlockEnd(now) - storedLag*c.length
	if h.since == 0 || until <= max(h.since, x.until) {
		return nil
	}
	for at := range len(c.Close) - c.after(until) {
		x.extend(c, at, h.since)
	}
	if x == h.stored {
		return nil
	}
	stored := &strategy.Extremes{Until: x.until, High: Amount(x.high), Low: Amount(x.low)}
	h.stored = extremesOf(stored) // as the next owner will read them
	return stored
}

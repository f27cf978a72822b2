package series

import (
	"math"
	"math/bits"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// signals returns at which of its latest candles a condition holds. Signals are so small that an optimization can keep them for
// every entry and exit, and most trials never read the indicators.
func (e *Evaluator) signals(node Ref) strategy.Signals {
	s := &e.nodes[node]
	if e.signaled.has(node) {
		return s.signals
	}
	compute := func() strategy.Signals {
		values := e.latest(node, strategy.BlockLength)
		earlier := max(len(values)-64, 0)
		return strategy.Signals{High: pack(values[:earlier]), Low: pack(values[earlier:])}
	}
	if c := s.source; c.past != nil && s.sharedSignals != nil {
		s.signals = c.past.SharedSignals(s.sharedSignals, c.Time, compute)
	} else {
		s.signals = compute()
	}
	e.signaled.add(node)
	return s.signals
}

// pack returns a bit for each of up to 64 values of a condition. The lowest bit is the last value's.
func pack(values []float64) (packed uint64) {
	for _, v := range values {
		packed = packed<<1 | uint64(bit(math.Float64bits(v) == math.Float64bits(1)))
	}
	return packed
}

// next returns when the first candle closes at which a condition holds, beginning with the latest one at a time in the loaded
// block. If there is none, it returns the first close after the loaded candles.
func (e *Evaluator) next(node Ref, now exchange.Micros) exchange.Micros {
	c, s := e.nodes[node].source, e.signals(node)
	n := uint(c.after(now)) + 1
	left := bits.Len64(s.Low & (1<<n - 1))
	if high := s.High & (1<<(max(n, 64)-64) - 1); high != 0 {
		left = 64 + bits.Len64(high)
	}
	return c.Time - exchange.Micros(left-1)*c.length
}

// holds reports whether a condition holds at a time in the loaded block.
func (e *Evaluator) holds(node Ref, now exchange.Micros) bool {
	return e.next(node, now) <= min(now, e.nodes[node].source.Time)
}

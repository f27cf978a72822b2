package backtest

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy/trader"
)

const (
	// maxQueued is about the number of values that wait for a slower symbol. More are thinned out. So many only gather while a
	// member of a basket waits for a slot, since it reads no prices meanwhile.
	maxQueued = 1 << 21
	// leapLength is the number of a symbol's values that are taken at once if they cannot change the drawdown.
	leapLength = 32
)

// heldEquity finds the maximum drawdown of buy and hold with a budget of 1. Like a strategy's, it counts every price. Each run
// reads its prices at its own pace, so they wait in a queue until those of all symbols have reached their time.
type heldEquity struct {
	parts   []*heldPart
	cash    float64 // what the parts leave of the budget
	peak    float64
	bottom  float64 // below this equity, the fall is deeper than any before
	deepest float64 // as a fraction of the peak before it
}

// heldPart is a symbol's part of buy and hold.
type heldPart struct {
	value  float64 // before the queue
	queue  []heldValue
	buffer []heldValue     // the memory of the queue
	read   exchange.Micros // all prices before this time have been queued
}

type heldValue struct {
	time  exchange.Micros
	value float64
}

func newHeldEquity() *heldEquity { return &heldEquity{cash: 1, peak: 1, bottom: 1} }

// watch spends a share of the budget at the first of the trades. It returns the trades, and takes their prices while they are read.
func (e *heldEquity) watch(trades Trades, share float64, fee decimal.Decimal) Trades {
	p := &heldPart{value: share}
	e.parts = append(e.parts, p)
	e.cash -= share
	return func(yield func([]exchange.Trade, error) bool) {
		var units float64
		for batch, err := range trades {
			if len(batch) > 0 {
				units = cmp.Or(units, share*(1-fee.InexactFloat64())/batch[0].Price.Float())
				e.add(p, batch, units)
			}
			if !yield(batch, err) {
				return
			}
		}
		p.read = trader.Never
	}
}

// drawdown returns the maximum drawdown after the last trade, as a fraction.
func (e *heldEquity) drawdown() float64 {
	e.takeBefore(trader.Never)
	return e.deepest
}

// add takes the next prices of a part that holds the units.
func (e *heldEquity) add(p *heldPart, trades []exchange.Trade, units float64) {
	if len(e.parts) == 1 {
		for i := range trades {
			e.record(e.cash + units*trades[i].Price.Float())
		}
		return
	}
	if room := max(maxQueued/len(e.parts), 2*maxAhead); len(p.queue) > room {
		p.thin(room / 2)
	}
	p.enqueue(trades, units)
	e.takeBefore(slices.MinFunc(e.parts, func(a, b *heldPart) int { return cmp.Compare(a.read, b.read) }).read)
}

func (e *heldEquity) record(equity float64) {
	switch {
	case equity > e.peak:
		e.peak = equity
		e.bottom = equity * (1 - e.deepest)
	case equity < e.bottom:
		e.bottom = equity
		e.deepest = 1 - equity/e.peak
	}
}

// takeBefore takes the queued values before a time.
func (e *heldEquity) takeBefore(until exchange.Micros) {
	for from := e.timeAt(0); from < until; from = e.timeAt(0) {
		end := min(until, max(from+1, e.timeAt(leapLength)))
		if !e.leap(end) {
			e.step(end)
		}
	}
}

// timeAt returns the earliest time that a queue has at the index, or trader.Never.
func (e *heldEquity) timeAt(index int) exchange.Micros {
	at := trader.Never
	for _, p := range e.parts {
		if index < len(p.queue) {
			at = min(at, p.queue[index].time)
		}
	}
	return at
}

// leap takes all values before a time, unless their bounds allow for a new peak or a deeper drawdown. It reports whether it has.
func (e *heldEquity) leap(until exchange.Micros) bool {
	low, high := e.cash, e.cash
	for _, p := range e.parts {
		least, most := p.value, p.value
		for _, v := range p.queue {
			if v.time >= until {
				break
			}
			if v.value < least {
				least = v.value
			}
			if v.value > most {
				most = v.value
			}
		}
		low, high = low+least, high+most
	}
	if low < e.bottom || high > e.peak {
		return false
	}
	for _, p := range e.parts {
		n := 0
		for n < len(p.queue) && p.queue[n].time < until {
			n++
		}
		p.take(n)
	}
	return true
}

// step records the equity for each value before a time. Symbols with values at the same time change together, as in jointEquity.
func (e *heldEquity) step(until exchange.Micros) {
	for at := e.timeAt(0); at < until; at = e.timeAt(0) {
		equity := e.cash
		for _, p := range e.parts {
			if len(p.queue) > 0 && p.queue[0].time == at {
				p.take(1)
			}
			equity += p.value
		}
		e.record(equity)
	}
}

// enqueue adds the value of the units at each new price.
func (p *heldPart) enqueue(trades []exchange.Trade, units float64) {
	if len(p.queue)+len(trades) > cap(p.queue) {
		p.buffer = slices.Grow(append(p.buffer[:0], p.queue...), max(len(trades), len(p.queue)/4))
		p.queue = p.buffer
	}
	queue := p.queue
	for i := range trades {
		if t := &trades[i]; i == 0 || t.Price != trades[i-1].Price {
			queue = append(queue, heldValue{t.Time, units * t.Price.Float()})
		}
	}
	p.queue = queue
	p.read = trades[len(trades)-1].Time
}

// take removes n values from the queue.
func (p *heldPart) take(n int) {
	if n > 0 {
		p.value = p.queue[n-1].value
		p.queue = p.queue[n:]
	}
}

// thin shortens the queue to about a length. Of each interval, it keeps the lowest, the highest and the last value.
func (p *heldPart) thin(length int) {
	interval := (p.queue[len(p.queue)-1].time-p.queue[0].time)/exchange.Micros(length/3) + 1
	kept := p.queue[:0]
	for rest := p.queue; len(rest) > 0; {
		n := max(1, sort.Search(len(rest), func(i int) bool { return rest[i].time >= rest[0].time+interval }))
		least, most := math.Inf(1), math.Inf(-1)
		var lowest, highest int
		for i, v := range rest[:n] {
			if v.value < least {
				least, lowest = v.value, i
			}
			if v.value > most {
				most, highest = v.value, i
			}
		}
		for _, i := range slices.Compact([]int{min(lowest, highest), max(lowest, highest), n - 1}) {
			kept = append(kept, rest[i])
		}
		rest = rest[n:]
	}
	p.queue = kept
}

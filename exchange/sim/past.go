package sim

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// pastDays is the number of days that the past of a symbol covers.
const pastDays = 2000

// past stands for the trades of a symbol before those of the Engine. Only klines show them. The zero value has none.
type past struct {
	generator  *Generator // that makes the later trades too, so that the price continues
	start, end exchange.Micros
}

// setPast gives the symbol of g a past that ends now.
func (e *Engine) setPast(g *Generator) {
	e.mu.Lock()
	defer e.mu.Unlock()
	now := e.micros()
	e.pasts[g.rules.Name] = past{generator: g, start: max(0, Day.start(now)-pastDays*exchange.Micros(Day)), end: now}
}

// before returns the past that ends where the Engine's klines begin. Those can be older, from before a restart, or
// newer, when the first ones have been deleted.
func (p past) before(first exchange.Micros) past {
	if Minute.start(p.end) != first { // otherwise the past has the beginning of that minute
		p.end = first
	}
	return p
}

// complete adds the trades of the past to the sum of a kline that ends at a time.
func (p past) complete(sum *bar, end exchange.Micros) {
	if sum.Start >= p.end {
		return
	}
	own := *sum
	*sum = p.generator.bar(max(sum.Start, p.start), min(end, p.end))
	if own.Trades > 0 {
		sum.add(own)
	}
	sum.Start, sum.FirstID, sum.LastID = own.Start, own.FirstID, own.LastID // the past's trades cannot be requested
}

// bar returns the prices and volumes of the trades in [from, to). Their value and the takers' half are estimates.
func (g *Generator) bar(from, to exchange.Micros) bar {
	first, last := g.First(from), g.First(to)-1
	price := g.price(g.path.at(max(last, 0)))
	b := bar{Open: price, High: price, Low: price, Close: price}
	if first > last {
		return b
	}
	b.Open, b.High, b.Low = g.price(g.path.at(first)), g.price(g.path.highest(first, last, 1)), g.price(-g.path.highest(first, last, -1))
	steps, ticks := g.path.volume(last+1)-g.path.volume(first), g.tickSize.count(b.High)+g.tickSize.count(b.Low)+g.tickSize.count(b.Close)
	step, average := g.step.times(1), g.tickSize.times(ticks/3)
	b.Trades = last - first + 1
	if !step.Plain() || !average.Plain() {
		b.Wide = wideSumsOf(average.Decimal(), step.Decimal().Mul(decimal.NewFromInt(steps)), step.Decimal().Mul(decimal.NewFromInt(steps/2)))
		return b
	}
	one := uint128{low: uint64(step)}
	b.Volume, b.Taker = one.times(uint64(steps)), one.times(uint64(steps/2))
	b.Quote, b.TakerQuote = b.Volume.times(uint64(average)), b.Taker.times(uint64(average))
	return b
}

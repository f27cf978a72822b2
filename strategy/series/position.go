package series

import (
	"hedgehog/exchange"
	"hedgehog/strategy"
)

// The series of the open position. They begin with the latest candle that had closed at the purchase, whose profit and age are 0.
// They are undefined before it, and while nothing is held.
const (
	PositionEntry  Op = "position.entry"  // the average entry price
	PositionProfit Op = "position.profit" // close / entry - 1, negated for a short position
	PositionAge    Op = "position.age"    // the number of candles that have closed since the first fill
	PositionHigh   Op = "position.high"   // the highest price since the first fill
	PositionLow    Op = "position.low"    // the lowest
	PositionPrice  Op = "position.price"  // the latest price; see priceTrail

	positionEntered Op = "position.entered" // see Builder.Entered
)

// Position returns one of the position's series.
func (b *Builder) Position(op Op) Ref {
	n := Node{Op: op, Position: true, Intrabar: op == PositionPrice}
	if op == PositionEntry || op == PositionPrice {
		n.Level = 1
	}
	if op == PositionHigh || op == PositionLow { // they are stored together, so each needs both columns
		n.Level, n.Args[0], n.Args[1] = 1, b.Column(0, High), b.Column(0, Low)
	}
	return b.add(n)
}

// holding is all that series know about the position. The zero value is none.
type holding struct {
	entry  float64
	since  exchange.Micros
	short  bool
	name   string // of the entry
	stored extremes
	// unpriced leaves its prices and its profit undefined; see Rules.missedAtAnyPrice.
	unpriced bool
}

// holdingOf returns all lots as one position, which has the name and the stored extremes of the oldest.
func holdingOf(positions []*strategy.Position) (h holding) {
	total := 0.0
	for _, p := range positions {
		if !hasCoins(p) {
			continue
		}
		if total == 0 || p.Since < h.since {
			h.since, h.short, h.name, h.stored = p.Since, p.Short, p.EntryName, extremesOf(p.Extremes)
		}
		held := p.Held.InexactFloat64()
		total += held
		h.entry += float64((entryPrice(p) - h.entry) * (held / total))
	}
	return h
}

// entryPrice returns the average price of the coins that a position holds, without dust of earlier positions.
func entryPrice(p *strategy.Position) float64 {
	if p.Perpetual() {
		return p.HeldPrice().InexactFloat64()
	}
	buys := 0
	for i := range p.Orders {
		buys += bit(p.Orders[i].Side == exchange.Buy && p.Orders[i].ExecutedQuantity.Sign() > 0)
	}
	if o := p.Last(exchange.Buy, 0); buys == 1 && !p.Renewed && o != nil && o.QuoteQuantity.Sign() > 0 {
		return o.QuoteQuantity.InexactFloat64() / o.ExecutedQuantity.InexactFloat64()
	}
	if p.Rebought() || !p.TakenDust().IsZero() {
		return p.HeldPrice().InexactFloat64()
	}
	return p.Cost.InexactFloat64() / p.Bought.InexactFloat64()
}

// hold sets the position. Only the nodes that depend on it are computed again.
func (e *Evaluator) hold(h holding) {
	if h == e.held {
		return
	}
	e.held = h
	e.outdate(e.dependent)
}

// fill computes one of the position's series for the latest candles of c.
func (h *holding) fill(to []float64, n *Node, c *source) {
	age, count := c.after(h.since), 0                   // at the last candle; number of defined values
	if *h != (holding{}) && h.since < c.Time+c.length { // a fill can overtake the trade that closes a candle
		count = min(age+1, len(to))
	}
	readsPrice := n.Op != PositionAge && n.Op != positionEntered
	if h.unpriced && readsPrice {
		count = 0
	}
	rightAlign(to[:len(to)-count], nil)
	if count == 0 {
		return
	}
	to = to[len(to)-count:]
	switch n.Op {
	case PositionHigh, PositionLow:
		h.fillExtremes(to, n.Op, c)
	case positionEntered:
		for i := range to {
			to[i] = float64(bit(h.name == n.Function))
		}
	case PositionEntry:
		for i := range to {
			to[i] = h.entry
		}
	case PositionPrice:
		copy(to, c.Close[len(c.Close)-count:])
		if count > age { // that close was before the purchase
			to[0] = h.entry
		}
	case PositionAge:
		for i := range to {
			to[i] = float64(age - count + 1 + i)
		}
	default:
		for i, price := range c.Close[len(c.Close)-count:] {
			bought, sold := snap(h.entry, price), price
			if h.short {
				bought, sold = sold, bought
			}
			to[i] = (sold - bought) / h.entry
		}
		if count > age { // that close was before the purchase
			to[0] = 0
		}
	}
}

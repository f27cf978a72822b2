package grid

import (
	"cmp"
	"errors"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

var errNoLot = errors.New("the budget is too small for the exchange's step size: raise --budget")

// Decide implements strategy.Strategy.
func (g *contracts) Decide(in *strategy.Input) (strategy.Plan, error) {
	p := in.Position(0)
	if p == nil {
		p = &strategy.Position{Terms: g.Terms}
	}
	memory, changed := g.recall(in.Memory, p, !in.NoPurchases)
	g.lot = memory.Lot
	if g.lot.IsZero() {
		return strategy.Plan{}, errNoLot
	}
	plan, reopened := g.plan(in, p)
	plan.Memory = in.Memory
	if p.Held.Sign() > 0 && (reopened.Sign() > 0 || memory.Next != nil) {
		memory.Next, changed = oldest(memory.purchases(p), reopened), true
	}
	if changed {
		plan.Memory = memory
	}
	return plan, nil
}

// plan returns the orders for a position, and how much of it the sale closes only to have it reopened.
func (g *contracts) plan(in *strategy.Input, p *strategy.Position) (plan strategy.Plan, reopened decimal.Decimal) {
	closeAll := strategy.TargetOrder{Side: exchange.Sell, Short: p.Short}
	if entry := p.LastEntry(); entry.Live() && p.Short == g.Short { // its fills decide about the next orders
		closeAll.Keep = true
		plan.Orders = append(in.Spare, strategy.TargetOrder{Side: exchange.Buy, Short: g.Short, Leg: entry.Leg, Keep: true}, closeAll)
		return plan, decimal.Zero
	}
	switch {
	case p.Short != g.Short: // another strategy has left it
		return strategy.Plan{Orders: append(in.Spare, closeAll)}, decimal.Zero
	case g.hasOtherLeverage(p) && !in.NoPurchases: // a position keeps its leverage, which the lots and the stop price must suit
		return strategy.Plan{Orders: append(in.Spare, closeAll)}, p.Held
	}
	plan.Orders = in.Spare
	leg, sold, latest := progress(p)
	if p.Held.Sign() > 0 {
		sale, left := g.sale(p, in.Price, sold)
		if leg >= renewAfter && !in.NoPurchases {
			sale.Quantity = decimal.Zero
			reopened = left.Sub(g.lot) // the sale is at the line of the last lot that is left, so the grid does not reopen that one
		}
		plan.Orders = append(plan.Orders, sale)
	}
	// The report of a sale can overtake its trade. The price before it must not buy the lot back.
	price := in.Price
	latest = cmp.Or(latest, in.Event.Order)
	if in.Event.Kind != strategy.Trade && latest != nil && latest.Type.HasPrice() {
		price = g.Tighter(price, latest.Price)
	}
	switch lots := g.nextEntry(p.Held, price); {
	case lots >= len(g.lines) || leg > strategy.MaxLeg:
	case g.Better(g.lines[lots], price):
		entry := strategy.TargetOrder{Side: exchange.Buy, Short: g.Short, Leg: leg, Quantity: g.size(lots).Sub(p.Held)}
		plan.Orders = append(plan.Orders, entry)
	case g.Short:
		plan.Wake.Above = g.lines[lots]
	default:
		plan.Wake.Below = g.lines[lots]
	}
	return plan, reopened
}

func (g *contracts) hasOtherLeverage(p *strategy.Position) bool {
	return p.Held.Sign() > 0 && p.Leverage != g.leverage
}

// progress returns the leg of a position's next entry, what its sales have sold, and its latest order with a fill. All sales have leg 0.
func progress(p *strategy.Position) (leg int, sold decimal.Decimal, latest *strategy.Order) {
	for i := range p.Orders {
		switch o := &p.Orders[i]; {
		case o.Leg > strategy.MaxLeg || o.ExecutedQuantity.IsZero():
		case o.Opens():
			leg, latest = max(leg, o.Leg+1), o
		case o.Leg == 0:
			quantity, _ := o.Booked()
			sold, latest = sold.Add(quantity), o
		}
	}
	return leg, sold, latest
}

// size returns the quantity of a number of lots.
func (g *contracts) size(lots int) decimal.Decimal { return g.lot.Mul(decimal.NewFromInt(int64(lots))) }

// wholeLots returns how many lots a quantity has, but no more than there are levels.
func (g *contracts) wholeLots(quantity decimal.Decimal) int {
	lots, _ := quantity.QuoRem(g.lot, 0)
	return max(0, min(int(lots.IntPart()), len(g.lines)-1))
}

// sale returns the sale of the last lot, and the quantity that it leaves. If the price has passed it without an order there, it
// includes all lots that the price has passed. What exceeds the lots of all levels, as after a lower budget, is sold at once.
func (g *contracts) sale(p *strategy.Position, price, sold decimal.Decimal) (t strategy.TargetOrder, left decimal.Decimal) {
	t = strategy.TargetOrder{Side: exchange.Sell, Short: g.Short}
	last := p.Last(exchange.Sell, 0)
	lots := g.wholeLots(p.Held)
	rest := g.symbol.FloorQuantity(p.Held.Sub(g.size(lots))) // after a change of the step size, it can be too small for an order
	isFull := lots == len(g.lines)-1
	if isFull || rest.IsZero() && lots > 0 {
		lots--
	}
	if last.Live() && last.Type == exchange.Market {
		t.Keep = true
		return t, g.size(lots)
	}
	for !last.Live() && lots > 0 && g.Better(price, g.lines[lots-1]) {
		lots--
	}
	t.Price = g.lines[lots]
	if isFull && rest.Sign() > 0 && !g.Better(price, t.Price) {
		t.Price, lots = decimal.Zero, len(g.lines)-1
	}
	left = g.size(lots)
	if lots > 0 {
		t.Quantity = sold.Add(p.Held).Sub(left)
	}
	return t, left
}

// nextEntry returns how many lots the position has after its next entry: one more, or all whose lines the price has passed. A rest of
// a lot that is too small for an order waits for the next line. The result can exceed the levels.
func (g *contracts) nextEntry(held, price decimal.Decimal) int {
	lots := g.wholeLots(held) + 1
	if !g.symbol.MeetsMinimums(g.size(lots).Sub(held), g.span.Lower) {
		lots++
	}
	for lots+1 < len(g.lines) && g.Better(g.lines[lots+1], price) {
		lots++
	}
	return lots
}

// Explain implements strategy.Explainer.
func (g *contracts) Explain(_ *strategy.Input, plan strategy.Plan) strategy.Explanation {
	e := strategy.Explanation{
		Entry:  []strategy.Term{strategy.AmountTerm("lower", g.span.Lower), strategy.AmountTerm("upper", g.span.Upper)},
		Common: []strategy.Term{strategy.AmountTerm("quantity of a level", g.lot)},
		Range:  g.span,
	}
	if plan.Wake.Below.Sign() > 0 {
		e.Waiting = fmt.Sprintf("a price below %s to add a level", plan.Wake.Below)
	} else if plan.Wake.Above.Sign() > 0 {
		e.Waiting = fmt.Sprintf("a price above %s to add a level", plan.Wake.Above)
	}
	return e
}

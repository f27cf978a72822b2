package trader

import (
	"errors"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// A position that goes on for years is renewed: it ends without an order, with the profit of what it has sold, and a new
// one takes its coins, their average price, its age, its highest price and its own exits. So no position has more than
// a few hundred orders.

var errNoRenewal = errors.New("buy: release 0.4 has no leg above 99: upgrade all nodes first, with 'hedgehog cluster upgrade'")

// renew renews an open position, and returns the new one. It returns nil if that has to wait, because the position's orders
// are being cancelled.
func (b *Book) renew(p *position) *position {
	if p.live() {
		for i := 0; i < len(p.Orders) && b.canReplace(); i++ {
			b.cancel(&p.Orders[i])
		}
		b.blocked = true
		return nil
	}
	b.state.NextNumber++
	return b.carryOver(p, b.state.NextNumber-1, b.in.Time)
}

// carryOver ends a position, and opens one with a number for what it holds.
func (b *Book) carryOver(p *position, number int64, start exchange.Micros) *position {
	cost, bought := p.Cost, p.Bought
	if p.Sold.Sign() > 0 { // with more places than Invested, so that the average price stays
		all := p.Held.Add(p.Sold)
		cost, bought = cost.Mul(p.Held).DivRound(all, 2*exchange.UnitPlaces), bought.Mul(p.Held).DivRound(all, 2*exchange.UnitPlaces)
	}
	next := &position{changed: true, round: b.round, storedHigh: p.High, filled: p.filled, short: p.short, part: p.part, Position: strategy.Position{
		Symbol: p.Symbol, Book: p.Book, Number: number, Lot: p.Lot, Start: start, Orders: []strategy.Order{},
		Bought: bought, Cost: cost, Held: p.Held, Since: p.Since, High: p.High, Stop: p.Stop, Target: p.Target,
		Renewed: true, FirstLeg: p.FirstLeg,
	}}
	if !b.definition.Tasks { // whose sales are never repeated
		next.SoldLegs = soldLegs(p)
	}
	p.Bought, p.Cost, p.Held = p.Bought.Sub(bought), p.Cost.Sub(cost), decimal.Zero
	b.end(p)
	p.End = start
	b.positions.insert(next)
	return next
}

// soldLegs returns the legs in which a position, or one that it has renewed, has sold something.
func soldLegs(p *position) []int {
	legs := slices.Clone(p.SoldLegs)
	for i := range p.Orders {
		if o := &p.Orders[i]; o.Side == exchange.Sell && o.Leg <= strategy.MaxLeg && o.ExecutedQuantity.Sign() > 0 && !slices.Contains(legs, o.Leg) {
			legs = append(legs, o.Leg)
		}
	}
	return legs
}

// renewFirst carries out strategy.Plan.Renew, and reports whether the strategy has to decide again.
func (b *Book) renewFirst() bool {
	p := b.positions.ofLot(0)
	switch {
	case p != nil && p.Exit != "":
		return false
	case p == nil:
		p = &position{round: b.round, Position: strategy.Position{
			Symbol: b.market.Symbol.Name, Book: b.settings.Book, Number: b.state.NextNumber, Orders: []strategy.Order{},
			Start: b.in.Time, Since: b.in.Time, High: b.in.Price, Renewed: true,
		}}
		b.state.NextNumber++
		b.positions.insert(p)
	default:
		if p = b.renew(p); p == nil {
			return false
		}
	}
	if b.sellable(b.state.Remainder, b.in.Price) {
		b.takeRemainder(p)
	}
	return true
}

// firstLeg returns the highest strategy.TargetOrder.FirstLeg.
func firstLeg(targets []strategy.TargetOrder) (first int) {
	for i := range targets {
		first = max(first, targets[i].FirstLeg)
	}
	return first
}

// renewFor renews a position if a buy order is beyond its legs. It returns the position that the orders are for, or nil if they
// have to wait.
func (b *Book) renewFor(p *position, targets []strategy.TargetOrder) *position {
	first := firstLeg(targets)
	if first <= p.FirstLeg || b.conditions.Version.Before(strategy.V05) || !b.mayBuy() || p.Held.Sign() <= 0 {
		return p
	}
	if p = b.renew(p); p != nil {
		p.FirstLeg = first
	}
	return p
}

// isOfOtherLegs reports whether an order is not for the position, but for one that it has renewed or that will renew it.
func (p *position) isOfOtherLegs(t *strategy.TargetOrder) bool {
	if t.Side == exchange.Buy {
		return !t.Keep && t.FirstLeg != p.FirstLeg
	}
	return t.Quantity.Sign() > 0 && slices.Contains(p.SoldLegs, t.Leg)
}

// recoverRenewal is called for the first order of a position that a recovery has lost. If the position before it in its
// lot still holds coins, that was renewed, and recoverRenewal does the same and returns the new one. Otherwise it returns nil.
func (b *Book) recoverRenewal(id OrderID, first *exchange.OrderUpdate, recent []exchange.OrderUpdate) *position {
	p := b.positions.ofLot(id.Lot)
	if p == nil || p.Number > id.Number || !b.definition.Renews || b.conditions.Version.Before(strategy.V05) {
		return nil
	}
	for i := range recent { // the orders that the log has as open have ended before
		if u, o := &recent[i], p.order(recent[i].ClientID); o.Live() && u.Status.Done() {
			o.Order, p.changed = u.Order, true
			b.applyFills(p, o, u.Fills)
			if hasAllFills(o) {
				o.State, o.Fills, o.Canceling = strategy.Closed, nil, false
			}
		}
	}
	switch {
	case slices.ContainsFunc(p.Orders, func(o strategy.Order) bool { return o.Live() && o.ExecutedQuantity.Sign() > 0 }):
		return nil // what it holds is not known yet
	case p.Exit != "" || !b.sellable(p.Held, p.AveragePrice()) || p.Sold.Sign() > 0 && exitOf(p) != "":
		b.end(p)
		return nil
	}
	next := b.carryOver(p, id.Number, first.Time)
	if !b.definition.Tasks {
		next.FirstLeg += strategy.MaxLeg + 1
	}
	return next
}

// exitOf returns the exit that has sold a part of a position, judged by its orders, or "".
func exitOf(p *position) strategy.ExitReason {
	for i := range p.Orders {
		switch o := &p.Orders[i]; {
		case o.Leg <= strategy.MaxLeg || o.ExecutedQuantity.IsZero():
		case o.Type.HasStopPrice():
			return strategy.ExitStopLoss
		case o.Leg == strategy.ProfitLeg:
			return strategy.ExitTakeProfit
		default:
			return strategy.ExitManual // a market order does not tell
		}
	}
	return ""
}

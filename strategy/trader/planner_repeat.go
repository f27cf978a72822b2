package trader

import (
	"errors"
	"slices"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// A purchase that was refused for its amount is cut when the strategy asks for it again. But if another order of the same decision has
// filled meanwhile, a script may ask no more. So the planner repeats such a market purchase itself.

// repeats has the market purchases of a script's latest decision to buy, if that had several orders.
type repeats struct {
	targets   []strategy.TargetOrder
	orders    []string // ids of all orders of the decision
	signalEnd exchange.Micros
	until     exchange.Micros // they are repeated until then; 0: none was refused
}

func buysAtMarket(t strategy.TargetOrder) bool { return buys(t) && t.Price.IsZero() && !t.Keep }

// arm keeps the purchases that were refused, to be repeated now that the book has its rooms.
func (r *repeats) arm(refused []refusedPurchase, now exchange.Micros) {
	r.targets = slices.DeleteFunc(r.targets, func(t strategy.TargetOrder) bool {
		return !slices.ContainsFunc(refused, func(k refusedPurchase) bool { return k.op.Lot == t.Lot && k.leg == t.Leg })
	})
	r.until = min(now+roomsTimeout, r.signalEnd)
}

// awaits reports whether a purchase is one of the decision's, which has not been repeated yet.
func (r *repeats) awaits(lot, leg int, now exchange.Micros) bool {
	isSame := func(t strategy.TargetOrder) bool { return t.Lot == lot && t.Leg == leg }
	return r.until == 0 && now < r.signalEnd && slices.ContainsFunc(r.targets, isSame)
}

// noteUpdate drops the purchases after a later sale, which may have ended their trade.
func (r *repeats) noteUpdate(u *exchange.OrderUpdate) {
	sells := u.Side == exchange.Sell && len(u.Fills) > 0
	if sells && !slices.Contains(r.orders, u.ClientID) {
		r.targets = nil
	}
}

// noteRepeats takes a script's plan, and the ids of the orders that it has added. A new purchase replaces the earlier ones.
func (pl *planner) noteRepeats(targets []strategy.TargetOrder, added []string) {
	if len(added) < 2 && len(pl.repeats.targets) == 0 { // the usual case
		return
	}
	isNewPurchase := func(id string) bool {
		p, o := pl.ledger.positions.find(id)
		return o != nil && o.Opens() && !pl.repeats.awaits(p.Lot, o.Leg, pl.now)
	}
	if !slices.ContainsFunc(added, isNewPurchase) {
		return
	}
	pl.repeats = repeats{}
	if len(added) == 1 {
		return
	}
	pl.repeats = repeats{orders: slices.Clone(added), signalEnd: pl.signalEnd}
	for _, t := range targets {
		if buysAtMarket(t) {
			pl.repeats.targets = append(pl.repeats.targets, t)
		}
	}
}

// repeatRefused places the purchases of arm, unless the script has market purchases of its own.
func (pl *planner) repeatRefused(planned []strategy.TargetOrder) {
	if pl.now >= pl.repeats.until || slices.ContainsFunc(planned, buysAtMarket) {
		return
	}
	for _, t := range pl.repeats.targets {
		switch p := pl.ledger.positions.ofLot(t.Lot); {
		case p == nil:
			pl.open([]strategy.TargetOrder{t})
		case p.Exit != "":
		case p.awaitsAnswer():
			pl.waiting = true
		default:
			pl.place(p, &t)
		}
	}
}

// noteOverBudget reports a market purchase as missed if the book's budget has refused it beside a market sale. It is not repeated,
// and its blocker ends within a second if the script asks no more after that sale.
func (pl *planner) noteOverBudget(targets []strategy.TargetOrder) {
	x := pl.executor
	sellsAtMarket := func(t strategy.TargetOrder) bool { return !buys(t) && t.Price.IsZero() && !t.Keep }
	if len(x.blockers) == 0 || !slices.ContainsFunc(targets, sellsAtMarket) {
		return
	}
	for _, t := range targets {
		blocker := x.blockers.of(Operation{t.Lot, Buying})
		if blocker == nil || !buysAtMarket(t) {
			continue
		}
		if _, overBudget := errors.AsType[*budgetError](blocker.Err); overBudget {
			x.shortfalls.miss(blocker.Err, pl.now, new(t))
		}
	}
}

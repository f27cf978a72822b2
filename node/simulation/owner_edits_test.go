package simulation_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/checkertest"
)

// editsEnd: within a minute, an order that the owner has edited at the exchange has ended, or a warning names the edit. The
// other rules demand that its successor has the terms that were asked for. No alert takes an order for one that the owner has moved.
const editsEnd checkertest.Rule = "edits-end"

var orderEdited = alertKind{alert: `WARNING: order edited SYMBOL: .*SYMBOL/BOOK/`, end: `order edited SYMBOL, BOOK`}

// editedOrder is an open order as it was before the owner's first edit.
type editedOrder struct {
	ownOrder
	since time.Duration
	cut   decimal.Decimal // the quantity that edits have taken off
}

// canEdit reports whether the exchange lets its user amend the orders that rest. Binance's futures amend no stops.
func (h *history) canEdit() bool { return h.protocol != paperOKX && h.protocol != binanceFutures }

// drawEdits adds edits to a history. They take their time from longer waits, so that the other actions keep theirs.
func (d *dice) drawEdits(seed uint64) {
	const wait = 4 * time.Second
	d.Rand = rand.New(rand.NewPCG(seed, 100))
	var actions []action
	for _, a := range d.history.actions {
		if a.wait < 2*wait || d.oneIn(3) {
			actions = append(actions, a)
			continue
		}
		a.wait -= wait
		meaning, do := drawEdit(d)
		actions = append(actions, a, action{meaning: meaning, do: do, wait: wait})
	}
	d.history.actions = actions
}

// drawEdit changes an order so that it trades later or less. Binance's spot market can only reduce the quantity.
func drawEdit(d *dice) (string, func(*ownerRun)) {
	which, moves := d.IntN(12), d.history.protocol != binanceSpot && !d.oneIn(3)
	meaning := map[bool]string{true: "move open order %d away from the price at the exchange", false: "halve open order %d at the exchange"}
	return fmt.Sprintf(meaning[moves], which), func(r *ownerRun) {
		if open := r.editableOrders(); len(open) > 0 {
			r.edit(open[which%len(open)], moves)
		}
	}
}

// drawUnseenEdit ends a history.
func drawUnseenEdit(d *dice) (string, func(*ownerRun)) {
	meaning, do := drawEdit(d)
	return "while no node runs, " + meaning, func(r *ownerRun) {
		const down = 10 * time.Second
		r.faulty.Wait()
		r.judge.blind(down + restartBound)
		r.killAll()
		time.Sleep(down)
		do(r)
		r.judge.blind(restartBound)
		r.endOutage()
		time.Sleep(restartBound)
	}
}

// editableOrders returns the books' open orders without fills.
func (r *ownerRun) editableOrders() []sim.Order {
	return slices.DeleteFunc(r.venue.engine.OpenOrders(account, ""), func(o sim.Order) bool {
		return o.ExecutedQuantity.IsPositive() || strings.HasPrefix(o.ClientID, ownPrefix)
	})
}

func (r *ownerRun) edit(o sim.Order, moves bool) {
	rules, err := r.venue.engine.Symbol(o.Symbol)
	r.must(err)
	amend := sim.AmendRequest{Account: account, Ref: exchange.OrderRef{Symbol: o.Symbol, ID: o.ID}, UserAgent: browser}
	if moves {
		isStop := o.Type == exchange.StopLoss || o.Type == exchange.StopLossLimit
		factor := decimal.New(105, -2)
		if isStop == (o.Side == exchange.Sell) {
			factor = decimal.New(95, -2)
		}
		amend.Price = rules.FloorPrice(o.Price.Mul(factor))
		amend.StopPrice = rules.FloorPrice(o.StopPrice.Mul(factor))
	} else {
		amend.Quantity = rules.FloorQuantity(o.OriginalQuantity.Mul(decimal.New(5, -1)))
	}
	if _, err := r.venue.engine.Amend(amend); err != nil { // such as for the smallest order
		r.logf("owner: the edit is refused: %v", err)
	}
}

// amended takes the new terms of an order without fills. The exchange also reports the other order of an OCO.
func (j *judge) amended(e *sim.JournalEntry) {
	o := j.orders[e.ClientOrderID]
	if o.Price.Equal(e.Price) && o.StopPrice.Equal(e.StopPrice) && o.Quantity.Equal(e.Quantity) {
		return
	}
	j.w.checks(editsEnd)
	first, again := j.edited[e.ClientOrderID]
	if !again {
		first = editedOrder{ownOrder: o, since: j.now}
	}
	first.cut = first.cut.Add(o.Quantity.Sub(e.Quantity))
	j.edited[e.ClientOrderID] = first
	o.Price, o.StopPrice = e.Price, e.StopPrice
	o.Quantity = e.Quantity
	j.orders[e.ClientOrderID] = o
}

// asAsked forgets the edits of an order that has ended, and returns it with the price and the rest that were asked for.
func (j *judge) asAsked(o ownOrder) ownOrder {
	first, edited := j.edited[o.ClientOrderID]
	delete(j.edited, o.ClientOrderID)
	if edited && o.Quantity.IsPositive() {
		o.Price, o.Quantity = first.Price, o.Quantity.Add(first.cut)
	}
	return o
}

// checkEdits applies editsEnd.
func (j *judge) checkEdits() {
	for _, l := range j.alerts() {
		if strings.Contains(l.text, "you have placed your own") {
			j.violate(editsEnd, "the owner has placed no resting order, and an alert says: %s", l.text)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(j.edited)) {
		switch o := j.edited[id]; {
		case j.excuses(o.book, []alertKind{orderEdited}):
		case j.now <= max(o.since, j.disturbedUntil)+alertBound:
			j.waiting = true
		default:
			j.violate(editsEnd, "the order %s of %s was edited at %.1f and is still open, and no alert says so",
				id, o.book, o.since.Seconds())
		}
	}
}

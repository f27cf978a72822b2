package trader

import (
	"errors"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// The exchange can accept an order until a minute after its deadline; see strategy.Order.GiveUpTime. This file has the cases in which
// the book need not wait that long, because the order cannot be accepted or can do no harm.

// ErrNeverSent is the outcome of a Query if the trader that has created the order knows that the exchange has not accepted it.
var ErrNeverSent = errors.New("the order was never sent")

// quietAttempts is how many of a position's sell orders may lack an answer before a further stop order without one is reported.
const quietAttempts = 2

// resume continues with the orders of the previous owner. Pending ones have usually been sent, so they stay pending for
// one query.
func (x *executor) resume() {
	for p := range x.ledger.positions.all {
		for i := range p.Orders {
			switch o := &p.Orders[i]; {
			case inFlight(o):
				x.calls.request(Query, o.ClientID, x.now)
			case o.State == strategy.Open && o.Canceling:
				x.calls.request(Cancel, o.ClientID, x.now)
			case x.shared && mayHaveFoundNothing(o) && o == p.Last(exchange.Sell, o.Leg):
				p.account.refuse(x.now)
			}
		}
	}
}

// unanswered makes a pending order unknown, and queries it until its outcome is known. The position's next sale can follow at once,
// but the delay doubles with each further one without an answer.
func (x *executor) unanswered(p *position, o *strategy.Order) {
	earlier := 0
	p.account.doubted = x.now
	for i := range p.Orders {
		if k := &p.Orders[i]; !k.Opens() && !isPairedStop(k) && isUnknown(k) {
			earlier++
		}
	}
	if op := (Operation{p.Lot, Selling}); earlier > 0 && !o.Opens() && !isPairedStop(o) {
		if o.Type.HasStopPrice() {
			op.Purpose = Protecting
		}
		x.backoff.miss(op, x.now)
		x.backoff.delay(op, x.now+firstDelay<<min(earlier-1, delayDoublings))
	}
	// Without a slot, a former stop stays for a minute. A position that has none is reported as unprotected instead.
	stuck := x.freeStops(p) <= 0 && p.has(func(k *strategy.Order) bool { return k.State == strategy.Open && k.Type.HasStopPrice() })
	if carriesStop(o) && (earlier >= quietAttempts || stuck) {
		x.block(Operation{p.Lot, Protecting}, fmt.Errorf("the exchange answers no request for it: %w", exchange.ErrUnknownOutcome))
	}
	for _, k := range [...]*strategy.Order{o, x.companion(p, o)} {
		if k != nil && k.State == strategy.Pending {
			x.transition(k, strategy.Unknown)
			x.calls.request(Query, k.ClientID, x.now)
		}
	}
	x.ledger.touch(p) // users see what the log has
	x.voidReplacements(p)
}

// noteReplacement is called with each update of an order, before that changes its state.
func (x *executor) noteReplacement(p *position, o *strategy.Order) {
	if o.Status.Done() && p.hasSuccessor(o) {
		o.Canceling = true
	}
	if o.Cancels != "" && o.State != strategy.Open { // the exchange has accepted it, so it has cancelled its predecessor
		for i := range p.Orders {
			if k := &p.Orders[i]; k.Live() && (k.ClientID == o.Cancels || k.Pair == o.Cancels) {
				k.Canceling = true
				x.calls.request(Query, k.ClientID, x.now)
			}
		}
	}
	x.voidReplacements(p)
}

// voidReplacements ends the unknown orders that can no longer cancel their predecessor: another one has, or the exchange has ended it.
func (x *executor) voidReplacements(p *position) {
	for i := range p.Orders {
		o := &p.Orders[i]
		if o.Cancels == "" || o.Status != "" || !isUnknown(o) {
			continue
		}
		otherAccepted := func(k *strategy.Order) bool { return k.Cancels == o.Cancels && k.Status != "" }
		predecessorEnded := func(k *strategy.Order) bool {
			return k.ClientID == o.Cancels && k.Status.Done() && k.Status != exchange.Canceled
		}
		if p.has(otherAccepted) || p.has(predecessorEnded) {
			x.end(p, o, strategy.Void)
		}
	}
}

// soleSale returns an unknown sale of all the coins that the book has, if its deadline has passed, it is not marked as sole yet, and no
// other sale can change what the book holds.
func (x *executor) soleSale() (*position, *strategy.Order) {
	if x.perpetual || x.tick == 0 {
		return nil, nil
	}
	positions, holds := &x.ledger.positions, func(p *position) bool { return p.Held.Sign() > 0 }
	at := slices.IndexFunc(positions.open, holds)
	if at < 0 || slices.ContainsFunc(positions.open[at+1:], holds) {
		return nil, nil
	}
	p := positions.open[at]
	if at = slices.IndexFunc(p.Orders, func(o strategy.Order) bool { return isLiveSale(&o) && !o.Sole }); at < 0 {
		return nil, nil
	}
	sale := &p.Orders[at]
	if x.now < sale.SendBy || x.sellable(p.unsold(nil).Add(x.ledger.state.Remainder)) {
		return nil, nil
	}
	for other := range positions.all {
		if other.has(func(o *strategy.Order) bool {
			isSale := o == sale || o.Pair == sale.ClientID
			if isSale || o.Sole && o.Live() {
				return !isUnknown(o)
			}
			return o.Live() && !(o.Opens() && x.retryOrders) // a manual purchase would not be placed again
		}) {
			return nil, nil
		}
	}
	return p, sale
}

// askWhetherSole reads the balance for noteAlone after a query has not found o. Each read causes another query, so there is only one.
func (x *executor) askWhetherSole(o *strategy.Order, c *call) {
	if _, sale := x.soleSale(); sale == o && c.asked >= o.SendBy && !c.absent {
		c.absent = true
		x.balance.request(x.now, true)
	}
}

// noteAlone pauses purchases, which cancels the open ones, if the account has exactly the coins of an unknown sale.
func (x *executor) noteAlone(coins *Coins) {
	_, o := x.soleSale()
	if o == nil || !coins.Alone || !x.calls.of(o.ClientID).absent {
		return
	}
	if others := coins.Free.Sub(o.OriginalQuantity); others.IsNegative() || x.sellable(others) || x.sellable(coins.Missing.Abs()) {
		return
	}
	x.calls.of(o.ClientID).alone = true
	x.updateLateUntil()
	x.markSole()
}

// isAlone reports whether o is an unknown sale that had all coins of the account when the balance was read.
func (x *executor) isAlone(o *strategy.Order) bool {
	c := x.calls.of(o.ClientID)
	return isUnknown(o) && c != nil && c.alone
}

// markSole sets Order.Sole of a sale that is alone, once the book's purchases have ended without adding coins.
func (x *executor) markSole() {
	p, o := x.soleSale()
	if o == nil || !x.isAlone(o) {
		return
	}
	for other := range x.ledger.positions.all {
		if other.buying() {
			return
		}
	}
	if o.Sole = true; o.Pair != "" {
		p.order(o.Pair).Sole = true
	}
	x.ledger.save(p)
}

// resolveCompetition reports whether an order that the exchange has accepted stays, and returns the client ids of the sales that
// become sole in its place. It changes nothing.
//
// An order that was given up does not stay if it has a successor. A sole order stays if the position has the coins for all its sales.
// When it arrives late, it locks all coins, so unanswered stop and limit orders yield to it. Otherwise an exchange that is always late
// would never have a stop order. An open order or a market sale does not yield.
func (p *position) resolveCompetition(o *strategy.Order) (stays bool, yielding []string) {
	if o.State == strategy.Missing && p.Last(o.Intent(), o.Leg) != o && !isStandby(o) {
		return false, nil
	}
	if !o.Sole {
		return true, nil
	}
	competes := func(k *strategy.Order) bool { return isLiveSale(k) && k != o && k.Pair != o.ClientID }
	prevails := func(k *strategy.Order) bool { return competes(k) && (!inFlight(k) || isMarketSale(k)) }
	othersYield := isUnknown(o) && !p.has(prevails)

	var selling decimal.Decimal
	for i := range p.Orders {
		switch k := &p.Orders[i]; {
		case k == o:
			selling = selling.Add(p.reservedOnceOpen(i))
		case !k.Live(), isPairedStop(k) && k.Pair == o.ClientID, o.State == strategy.Open && p.isEnding(k):
		case othersYield && competes(k) && !k.Sole:
			yielding = append(yielding, k.ClientID)
		default:
			selling = selling.Add(p.reserved(i))
		}
	}
	return !p.Held.LessThan(selling), yielding
}

// isEnding reports whether an order or the other one of its OCO is being cancelled or has ended.
func (p *position) isEnding(o *strategy.Order) bool {
	other := p.order(o.Pair)
	return o.Canceling || other != nil && (other.Canceling || isPairedStop(o) && !other.Live())
}

// oversells reports whether the sales that are to stay exceed what the position holds.
func (p *position) oversells() bool {
	var selling decimal.Decimal
	for i := range p.Orders {
		if o := &p.Orders[i]; isLiveSale(o) && !p.isEnding(o) {
			selling = selling.Add(p.reserved(i))
		}
	}
	return p.Held.LessThan(selling)
}

// updateLateUntil sets BookState.LateUntil. If a sole order has been executed, its successors are the ones that could sell new coins.
func (x *executor) updateLateUntil() {
	var until exchange.Micros
	for p := range x.ledger.positions.all {
		for i := range p.Orders {
			o := &p.Orders[i]
			competes := func(k *strategy.Order) bool {
				overlaps := k == o || inFlight(o) && o.SendBy < k.GiveUpTime()
				isSole := k.Sole || x.isAlone(k)
				return isSole && overlaps && k.State != strategy.Void
			}
			if isLiveSale(o) && x.now < o.GiveUpTime() && p.has(competes) {
				until = max(until, o.GiveUpTime())
			}
		}
	}
	x.ledger.setLateUntil(until)
}

package trader

import (
	"errors"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/strategy"
)

// shortfallFor is how long a shortfall is reported.
const shortfallFor = exchange.Hour

// quietShare is the share of a purchase below which the user hears that it was cut.
var quietShare = decimal.New(9, -1)

// cut describes a buy order that is larger than its room.
type cut struct {
	clientID    string
	asset       string
	asked, cost decimal.Decimal // before and after the cut
	room        strategy.Room
}

func (c *cut) isNotable() bool { return c.cost.LessThan(c.asked.Mul(quietShare)) }

// roomError is the error of a purchase that would be too small within its room.
type roomError struct {
	cut
	belowMinimum bool // of the exchange; otherwise it is below leastShare
}

func (e *roomError) Error() string {
	why := "less than a tenth of that"
	if e.belowMinimum {
		why = "too little for the exchange's minimum order"
	}
	kind := e.room.Kind
	if kind == strategy.RefusedBalance {
		kind = exchange.ErrInsufficientBalance.Error()
	}
	return fmt.Sprintf("%s: the order needs %s %s, and %s has %s left, which is %s: %s",
		kind, human.RoundMoney(e.asked), e.asset, e.room.Source(), human.RoundMoney(e.room.Amount), why, e.room.Advice(e.asset))
}

func (e *roomError) Unwrap() error {
	if e.room.Kind == strategy.RefusedBalance {
		return exchange.ErrInsufficientBalance
	}
	return &strategy.Refusal{Kind: e.room.Kind, Text: e.Error()}
}

// Shortfalls has a book's latest purchase that was cut by more than a tenth, and the latest one that it could not make.
// A blocker ends with its signal, which can be sooner than any alert.
type Shortfalls struct {
	cut      cut
	cutAt    exchange.Micros
	missed   error // nil once a purchase has been accepted
	missedAt exchange.Micros
	noted    *strategy.TargetOrder // the missed purchase, if no other one can take its place
}

// Cut describes a recent purchase that was cut, or returns "".
func (s *Shortfalls) Cut(now exchange.Micros) string {
	if s.cutAt == 0 || now >= s.cutAt+shortfallFor {
		return ""
	}
	c := &s.cut
	return fmt.Sprintf("a purchase was cut from %s to %s %s, because %s had no more left. For later purchases, %s",
		human.RoundMoney(c.asked), human.RoundMoney(c.cost), c.asset, c.room.Source(), c.room.Advice(c.asset))
}

// Missed describes a recent purchase that was not made and is no longer planned, or returns "".
func (s *Shortfalls) Missed(now exchange.Micros) string {
	if s.missed == nil || now < s.missedAt+roomsTimeout || now >= s.missedAt+shortfallFor {
		return ""
	}
	return "a purchase was not made, and its signal has ended: " + s.missed.Error()
}

func (s *Shortfalls) miss(err error, now exchange.Micros, noted *strategy.TargetOrder) {
	s.missed, s.missedAt = err, now
	s.noted = noted
}

// identify names the purchase that has just been missed, if any. Others of the same plan then do not take its place.
func (s *Shortfalls) identify(t *strategy.TargetOrder, now exchange.Micros) {
	if s.missed != nil && s.missedAt == now {
		s.noted = new(*t)
	}
}

// makesUp reports whether an order takes the place of the missed purchase.
func (s *Shortfalls) makesUp(t strategy.TargetOrder) bool {
	return buys(t) && (s.noted == nil || s.noted.Lot == t.Lot && s.noted.Leg == t.Leg)
}

// noteMissed records the failure of a purchase if that is due to its size, and if the strategy may not ask for it again.
func (x *executor) noteMissed(err error) {
	needsSignal := x.buysOnSignals || x.opensOnSignals && !slices.ContainsFunc(x.ledger.positions.open, (*position).holding)
	if !needsSignal {
		return
	}
	_, filtered := errors.AsType[*exchange.FilterError](err)
	if filtered || lacksRoom(err) || errors.Is(err, errOrderLimit) {
		x.shortfalls.miss(err, x.now, nil)
	}
}

// notePurchase is called when the exchange has accepted a buy order.
func (x *executor) notePurchase(p *position, o *strategy.Order) {
	isLater := o.Time >= x.shortfalls.missedAt // not another purchase of the same decision
	if isLater && x.shortfalls.makesUp(strategy.TargetOrder{Side: exchange.Buy, Lot: p.Lot, Leg: o.Leg}) {
		x.shortfalls.missed = nil
	}
	x.funds.refusedEntries = 0
	if p.isCut(o) && p.cut.isNotable() {
		x.shortfalls.cut, x.shortfalls.cutAt = *p.cut, x.now
	}
}

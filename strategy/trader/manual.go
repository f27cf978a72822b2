package trader

import (
	"errors"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

// ErrNoPrice is returned for requests before the first trade.
var ErrNoPrice = errors.New("no trade of the symbol has arrived yet: try again when it is streaming")

var (
	errNoPosition = errors.New("the book has no such open position")
	errNoOrder    = errors.New("the book has no such open order")
)

// Requested is an order that follows from a Request. Its position does not have it before the resting exits
// that hold the same coins are cancelled.
type Requested struct {
	Position *strategy.Position // belongs to the goroutine of the Book, and stays valid after its end
	ClientID string
}

// Request passes an order that a user asks for to the strategy. It returns the orders that follow, or why
// none can be placed. The cluster's limits can still refuse them; see Refusal after Committed.
func (b *Book) Request(now exchange.Micros, r strategy.Request) ([]Requested, error) {
	b.in.Time = now
	switch {
	case !b.definition.Requests:
		return nil, fmt.Errorf("%s has the strategy %s, which places no orders by hand", b.settings.Book, b.definition.Name)
	case b.price == 0:
		return nil, ErrNoPrice
	case r.Side == exchange.Buy && b.conditions.Halt != strategy.NotHalted:
		return nil, errors.New("trading is halted: resume it with " + risk.Resume)
	case r.Side == exchange.Buy && !b.mayBuy():
		return nil, fmt.Errorf("strategy %s is being stopped: try again in a moment", b.settings.Book)
	case b.strategy == nil:
		return nil, fmt.Errorf("strategy %s is not traded: %s", b.settings.Book, b.problem)
	}
	b.problem, b.refusal = "", ""
	b.pauses.forgetAll()
	if r.Side == exchange.Sell && r.Quantity.IsZero() {
		b.gather()
	}
	before := b.targets
	b.decide(strategy.Event{Kind: strategy.Requested, Request: &r})
	orders := b.requested(before)
	b.finish(now)
	if b.undecided != nil {
		b.problem = "" // the user is told
		return nil, b.undecided
	}
	return orders, nil
}

// gather moves what positions hold that is too little to be sold alone to the largest one, so that a user can
// sell everything.
func (b *Book) gather() {
	price := b.price.Decimal()
	var largest *position
	for _, p := range b.positions.open {
		if p.Exit == "" && p.Held.Sign() > 0 && !p.busy() && (largest == nil || p.Held.GreaterThan(largest.Held)) {
			largest = p
		}
	}
	for _, p := range slices.Clone(b.positions.open) {
		if p != largest && p.Exit == "" && p.Held.Sign() > 0 && !p.live() && !b.sellable(p.Held, price) {
			b.end(p)
		}
	}
	if largest != nil && b.state.Remainder.Sign() > 0 {
		b.takeRemainder(largest)
	}
}

// requested returns the orders of the latest plan that the one before did not have.
func (b *Book) requested(before []strategy.TargetOrder) []Requested {
	var orders []Requested
	for _, t := range b.targets {
		p := b.positions.ofLot(t.Lot)
		if p == nil || slices.ContainsFunc(before, func(o strategy.TargetOrder) bool { return o.Lot == t.Lot && o.Side == t.Side && o.Leg == t.Leg }) {
			continue
		}
		id := p.nextID(b.prefix, t.Side, t.Leg)
		if last := p.Last(t.Side, t.Leg); last != nil && last.State == strategy.Pending && !last.Canceling { // it is planned already
			id.Attempt = last.Attempt
		}
		orders, p.lent = append(orders, Requested{&p.Position, id.String()}), true
	}
	return orders
}

// ClosePosition sells what an open position holds at the market price, and cancels its orders. In a delisted symbol it writes
// the position off.
func (b *Book) ClosePosition(now exchange.Micros, number int64) error {
	b.in.Time = now
	p := b.positions.withNumber(number)
	switch {
	case p == nil || p.End != 0:
		return errNoPosition
	case b.market.Symbol.Status == exchange.StatusDelisted:
		b.abandon(p)
		b.finish(now)
		return nil
	case b.price == 0:
		return ErrNoPrice
	}
	b.in.Price = b.price.Decimal()
	if p.Exit == "" {
		p.Exit, p.changed, b.changed = strategy.ExitManual, true, true
	}
	b.exit(p)
	b.finish(now)
	return nil
}

// abandon ends a position of a delisted symbol, which no order can do. Its coins count as sold elsewhere, at the last price
// or, if none is known, at their cost.
func (b *Book) abandon(p *position) {
	for i := range p.Orders {
		if o := &p.Orders[i]; o.Live() {
			o.State, o.Canceling = strategy.Missing, false
			b.calls.end(o.ClientID)
		}
	}
	price := b.price.Decimal()
	if b.price == 0 {
		price = p.AveragePrice()
	}
	if p.Held.Sign() > 0 {
		b.withdraw(p, p.Held, price)
	}
	p.Exit = strategy.ExitManual
	b.end(p)
}

// CancelOrder cancels an open order. Strategies may place another one.
func (b *Book) CancelOrder(now exchange.Micros, clientID string) error {
	b.in.Time = now
	p, o := b.positions.find(clientID)
	if !o.Live() {
		return errNoOrder
	}
	b.cancel(o)
	if b.definition.Requests {
		b.decide(strategy.Event{Kind: strategy.Withdrawn, Position: &p.Position, Order: o})
	}
	b.finish(now)
	return nil
}

// AllCommitted reports whether the log has everything that must be in it.
func (b *Book) AllCommitted() bool { return !b.changed && !b.committing }

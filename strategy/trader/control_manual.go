package trader

import (
	"errors"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

var (
	// ErrNoPrice is returned for requests until the book has a price.
	ErrNoPrice = errors.New("no trade of the symbol has arrived yet: try again when it is streaming")
	// ErrEnded is returned for a repeated request whose position has ended. The log has the outcome, or is about to.
	ErrEnded = errors.New("the position of the request has ended")

	errNoPosition = errors.New("the book has no such open position")
	errNoOrder    = errors.New("the book has no such open order")
)

// Requested is an order that follows from a Request. It is added only after the resting exits that lock its coins are cancelled.
type Requested struct {
	Position int64 // the position's number
	ClientID string
}

// Request passes a manual order to the strategy, and returns the orders that follow. They can still fail; see Refusal.
// A repeated request with an id changes nothing, and returns the last order of the first one, or ErrEnded.
func (b Control) Request(now exchange.Micros, r strategy.Request) ([]Requested, error) {
	b.now = now
	receipt, err := b.ledger.state.Receipt(&r)
	switch {
	case err != nil:
		return nil, err
	case b.perpetual && b.definition.TakesRequests():
		return nil, b.definition.CheckMarket(&b.market.Symbol, &b.settings)
	case !b.definition.TakesRequests():
		return nil, fmt.Errorf("%s has the strategy %s, which places no manual orders", b.settings.Book, b.definition.Name)
	case b.tick == 0:
		return nil, ErrNoPrice
	case receipt != nil:
		if p := b.Position(receipt.Position); p != nil && p.End == 0 {
			return []Requested{{p.Number, receipt.Order}}, nil
		}
		return nil, ErrEnded
	case r.Side == exchange.Buy && b.conditions.Halt != strategy.NotHalted:
		return nil, errors.New("trading is halted: resume it with " + strategy.Resume)
	case r.Side == exchange.Buy && now < b.ledger.state.LateUntil:
		return nil, fmt.Errorf("a sell order has no answer, and could sell the new coins: try again after %s", Clock(b.ledger.state.LateUntil))
	case r.Side == exchange.Buy && !b.executor.mayBuy():
		return nil, fmt.Errorf("strategy %s is being stopped: try again in a moment", b.settings.Book)
	case r.Side == exchange.Sell && b.planner.replacesSale():
		return nil, errors.New("a limit sell is being placed again: try again in a moment")
	case r.Side == exchange.Sell && slices.ContainsFunc(b.Positions(), (*strategy.Position).SellsPart):
		return nil, errors.New("a part of a position is still being sold: try again in a moment, or use 'hedgehog position close'")
	case b.strategy == nil:
		return nil, fmt.Errorf("strategy %s is not traded: %s", b.settings.Book, b.Blockers())
	}
	b.syncPrice()
	purchase := strategy.TargetOrder{Price: r.Price, Quantity: r.Quantity, Spend: r.Spend, Stop: r.Stop, Target: r.Target}
	if err := b.planner.checkUserExits(&purchase); err != nil {
		return nil, err
	}
	b.executor.refusal = nil
	b.executor.backoff.resetAll()
	if r.Side == exchange.Sell && r.Quantity.IsZero() {
		b.ledger.mergeDust()
	}
	before := b.plan.orders
	err = b.ask(strategy.Event{Kind: strategy.Requested, Request: &r})
	orders := b.planner.requested(b.plan.orders, before)
	if err == nil && len(orders) == 0 { // a refused purchase has no position
		err = b.executor.refusal
	}
	if n := len(orders); r.ID != "" && n > 0 {
		b.ledger.addReceipt(strategy.Receipt{ID: r.ID, Terms: r.Terms(), Position: orders[n-1].Position, Order: orders[n-1].ClientID})
	}
	for _, o := range orders {
		b.withdrawOwedSales(b.ledger.positions.withNumber(o.Position))
	}
	b.finish(now)
	return orders, err
}

// withdrawOwedSales lets a new manual order of a position take the place of the sales that could not be placed again.
func (b Control) withdrawOwedSales(p *position) {
	for i := 0; i < len(p.Orders); i++ { // a decision can change the orders
		if o := &p.Orders[i]; isOwedSale(o) {
			b.planner.giveUp(p, o)
			b.decideOn(strategy.Event{Kind: strategy.Withdrawn, Position: &p.Position, Order: o})
		}
	}
}

// requested returns the orders of a plan that the previous one did not have.
func (pl *planner) requested(plan, before []strategy.TargetOrder) (orders []Requested) {
	for _, t := range plan {
		p := pl.ledger.positions.ofLot(t.Lot)
		sameLeg := func(o strategy.TargetOrder) bool { return o.Lot == t.Lot && o.Side == t.Side && o.Leg == t.Leg }
		if p == nil || slices.ContainsFunc(before, sameLeg) {
			continue
		}
		id := p.nextID(pl.executor.prefix, t.Side, t.Leg)
		if last := p.Last(t.Side, t.Leg); last != nil && last.State == strategy.Pending && !last.Canceling { // it was just added
			id.Attempt = last.Attempt
		}
		orders = append(orders, Requested{p.Number, id.String()})
	}
	return orders
}

// ClosePosition cancels the orders of an open position and sells it at the market price. In a delisted symbol, it writes it off.
func (b Control) ClosePosition(now exchange.Micros, number int64) error {
	b.now = now
	switch p := b.ledger.positions.withNumber(number); {
	case p == nil || p.End != 0:
		return errNoPosition
	case b.market.Symbol.Status == exchange.StatusDelisted:
		b.planner.abandon(p)
	case b.tick == 0:
		return ErrNoPrice
	default:
		if p.Exit == "" {
			b.planner.beginExit(p, strategy.ExitManual)
		}
		p.stoppedAt = stopHit{} // the exit is final
		b.syncPrice()
		b.planner.exit(p)
	}
	b.finish(now)
	return nil
}

// ReleasePosition cancels the orders of an open position, and then writes it off without a sale.
func (b Control) ReleasePosition(now exchange.Micros, number int64) error {
	b.now = now
	p := b.ledger.positions.withNumber(number)
	switch {
	case p == nil || p.End != 0:
		return errNoPosition
	case b.perpetual:
		return errors.New("a perpetual holds no coins: close its position")
	case b.tick == 0:
		return ErrNoPrice
	}
	p.Released = true
	b.planner.beginExit(p, strategy.ExitElsewhere)
	b.syncPrice()
	b.planner.exit(p)
	b.finish(now)
	return nil
}

// CancelOrder cancels an open order. Strategies may place another one.
func (b Control) CancelOrder(now exchange.Micros, clientID string) error {
	b.now = now
	p, o := b.ledger.positions.find(clientID)
	if !o.Live() && !o.Owed() {
		return errNoOrder
	}
	if o.Owed() {
		b.planner.giveUp(p, o)
	}
	b.executor.cancel(o)
	if !b.retryOrders {
		b.decideOn(strategy.Event{Kind: strategy.Withdrawn, Position: &p.Position, Order: o})
	}
	b.finish(now)
	return nil
}

// IsAdopted reports whether Adopt has opened the position for coins that were bought at a time.
func IsAdopted(p *strategy.Position, bought exchange.Micros) bool {
	return p.Start == bought && p.Last(exchange.Buy, 0) == nil
}

// Adopt opens a position for coins that the account has and no book holds, and returns a copy of it. The book pays their
// cost, and its exits apply from now on. bought is when they were bought: a second call with that time has no effect.
func (b Control) Adopt(now, bought exchange.Micros, quantity, cost decimal.Decimal) (*strategy.Position, error) {
	b.now = now
	if b.perpetual {
		return nil, fmt.Errorf("%s is a perpetual and holds no coins: adopt them in a spot symbol", b.market.Symbol.Name)
	}
	lot := 0
	for _, p := range b.Positions() {
		if IsAdopted(p, bought) {
			return p.Clone(), nil
		}
		lot = p.Lot + 1
	}
	if b.tick != 0 && !b.market.Symbol.Sellable(quantity, b.tick.Decimal()) { // a quiet symbol may have no price for a long time
		return nil, fmt.Errorf("%s %s are below the minimum order", quantity, b.market.Symbol.BaseAsset)
	}
	p := b.ledger.adopt(lot, bought, quantity, cost)
	b.planner.checkExits()
	b.finish(now)
	return p.Clone(), nil
}

package checkertest

import (
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/strategy/trader"
)

// order is an accepted order, as recorded in the journal.
type order struct {
	sim.JournalEntry // the entry that accepted it
	status           exchange.Status
	executed         decimal.Decimal // in the base asset
	quote            decimal.Decimal // value of the fills, in the quote asset
	fills            []fill
	updated          exchange.Micros // time of the last change
	id               trader.OrderID
	position         *position // nil if the client order id does not name one
	// givenUp means that the order was accepted after the trader had given it up and could
	// have replaced it.
	givenUp bool
	// unreserved means that the order locks nothing until it is triggered.
	unreserved bool
}

// open returns the quantity that can still be filled.
func (o *order) open() decimal.Decimal {
	if o.status.Done() {
		return decimal.Zero
	}
	return o.Quantity.Sub(o.executed)
}

type fill struct {
	tradeID         int64
	price, quantity decimal.Decimal
	commission      decimal.Decimal
	asset           string // of the commission
}

// RecordEntry checks the next entry of the exchange's journal.
func (c *Checker) RecordEntry(e sim.JournalEntry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now = max(c.now, e.Time)
	s := c.symbols[e.Symbol]
	if s == nil {
		c.violate(OwnOrders, e.Symbol, "%s of an unknown symbol", describe(e))
		return
	}
	switch e.Event {
	case sim.JournalOrder:
		c.counts.Orders++
		c.orderAccepted(s, e)
	case sim.JournalTrigger:
		if o := s.orders[e.OrderID]; o != nil {
			o.unreserved = false
		}
	case sim.JournalFill:
		c.counts.Fills++
		c.orderFilled(s, e)
	case sim.JournalCancel, sim.JournalExpire:
		c.counts.Cancels++
		c.orderEnded(s, e)
	case sim.JournalReject:
		c.counts.Rejects++
		c.orderRejected(s, e)
	default:
		c.violate(OwnOrders, e.Symbol, "%s is not a journal event", describe(e))
	}
}

// ExpectForeign records that somebody else will sell coins of the account with an order.
func (c *Checker) ExpectForeign(clientID string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.foreign[clientID] = true
}

func (c *Checker) orderAccepted(s *symbolState, e sim.JournalEntry) {
	if c.foreign[e.ClientOrderID] {
		s.orders[e.OrderID], s.foreignSale = &order{JournalEntry: e, status: e.Status, updated: e.Time}, true
		return
	}
	node, ours := c.cfg.ParseUserAgent(e.UserAgent)
	switch {
	case !ours:
		c.violate(OwnOrders, e.Symbol, "%s was not sent by a node", describe(e))
	case c.applies(OneTrader, s.among(c.late, e.ClientOrderID)) && !s.mayOwn(node, e.Time, c.clockUncertainty()):
		c.violate(OneTrader, e.Symbol, "%s was accepted from %q, owners are %s", describe(e), node, s.describeOwners())
	}
	c.checks(OwnOrders, Filters, FillsAddUp, SentOnce)
	request := exchange.OrderRequest{Type: e.Type, Symbol: e.Symbol, Side: e.Side, Price: e.Price, StopPrice: e.StopPrice, Quantity: e.Quantity}
	if err := s.rules.CheckOrder(&request, exchange.MarketState{}); err != nil {
		c.violate(Filters, e.Symbol, "%s: %v", describe(e), err)
	}
	if s.orders[e.OrderID] != nil || e.Status != exchange.New {
		c.violate(FillsAddUp, e.Symbol, "%s is not a new order", describe(e))
		return
	}
	o := &order{JournalEntry: e, status: e.Status, updated: e.Time}
	isAlgo := e.Type.HasStopPrice() || e.OrderListID != exchange.NoList
	o.unreserved = isAlgo && c.cfg.OKX && !c.cfg.LockingStops
	s.orders[e.OrderID] = o
	id, err := trader.ParseOrderID(e.ClientOrderID)
	if err != nil || id.Side != e.Side {
		c.violate(OwnOrders, e.Symbol, "%s has a client order id that does not match a position and its side", describe(e))
		return
	}
	o.id = id
	if earlier := s.accepted[e.ClientOrderID]; earlier != nil {
		c.violate(SentOnce, e.Symbol, "%s was sent before: %s", describe(e), describe(earlier.JournalEntry))
	} else {
		s.accepted[e.ClientOrderID] = o
	}
	c.checkIntent(s, o, node)
	c.countAccepted(o)
	c.addToBook(s, o)
}

func (c *Checker) orderFilled(s *symbolState, e sim.JournalEntry) {
	o := c.openOrder(s, e)
	if o == nil {
		return
	}
	left := o.open()
	status := exchange.PartiallyFilled
	if e.Quantity.Equal(left) {
		status = exchange.Filled
	}
	worse := e.Side == exchange.Buy && e.Price.GreaterThan(o.Price) || e.Side == exchange.Sell && e.Price.LessThan(o.Price)
	switch {
	case e.Quantity.Sign() <= 0 || e.Quantity.GreaterThan(left):
		c.violate(FillsAddUp, e.Symbol, "%s, but only %s of %s was open", describe(e), left, o.Quantity)
		return
	case e.Status != status:
		c.violate(FillsAddUp, e.Symbol, "%s, but with %s left it should be %s", describe(e), left.Sub(e.Quantity), status)
	case o.Type.HasPrice() && worse:
		c.violate(FillsAddUp, e.Symbol, "%s at a worse price than that of the order: %s", describe(e), describe(o.JournalEntry))
	case len(o.fills) > 0 && e.TradeID <= o.fills[len(o.fills)-1].tradeID:
		c.violate(FillsAddUp, e.Symbol, "%s came after trade %d", describe(e), o.fills[len(o.fills)-1].tradeID)
	}
	o.executed, o.quote = o.executed.Add(e.Quantity), o.quote.Add(e.Price.Mul(e.Quantity))
	o.fills = append(o.fills, fill{e.TradeID, e.Price, e.Quantity, e.Commission, e.CommissionAsset})
	o.status, o.updated = status, e.Time
	if status == exchange.Filled && e.Side == exchange.Sell {
		c.counts.Cycles++
	}
	c.updateBook(s, o)
}

func (c *Checker) orderEnded(s *symbolState, e sim.JournalEntry) {
	o := c.openOrder(s, e)
	if o == nil {
		return
	}
	// Users may cancel any order by hand.
	node, ours := c.cfg.ParseUserAgent(e.UserAgent)
	if e.Event == sim.JournalCancel && ours && !s.among(c.lateCancel, e.ClientOrderID) && !s.mayOwn(node, e.Time, c.clockUncertainty()) {
		c.violate(OneTrader, e.Symbol, "%s was accepted from %q, owners are %s", describe(e), node, s.describeOwners())
	}
	o.status, o.updated = e.Status, e.Time
	c.updateBook(s, o)
}

// orderRejected checks a rejected order. A node must not resend an accepted order, even
// if the exchange rejects it. The exception is a request that arrives after its receive
// window: the node may have sent the order again after the first request had expired,
// so that this one is the first.
func (c *Checker) orderRejected(s *symbolState, e sim.JournalEntry) {
	if earlier := s.accepted[e.ClientOrderID]; earlier != nil && e.Code != wire.CodeTimestamp {
		c.violate(SentOnce, e.Symbol, "%s with code %d was accepted before: %s", describe(e), e.Code, describe(earlier.JournalEntry))
	}
}

// openOrder returns the open order that the entry changes, or nil after a violation.
func (c *Checker) openOrder(s *symbolState, e sim.JournalEntry) *order {
	o := s.orders[e.OrderID]
	switch {
	case o == nil:
		c.violate(FillsAddUp, e.Symbol, "%s of an order that was never accepted", describe(e))
		return nil
	case o.status.Done():
		c.violate(FillsAddUp, e.Symbol, "%s of an order that was %s", describe(e), o.status)
		return nil
	case o.ClientOrderID != e.ClientOrderID || o.Side != e.Side:
		c.violate(FillsAddUp, e.Symbol, "%s is not of the order that was accepted: %s", describe(e), describe(o.JournalEntry))
	}
	return o
}

func (c *Checker) clockUncertainty() exchange.Micros {
	return exchange.Micros(c.cfg.ClockUncertainty.Microseconds())
}

func describe(e sim.JournalEntry) string {
	text := fmt.Sprintf("%s %d %s %s %s at %s %s", e.Event, e.OrderID, e.ClientOrderID, e.Side, e.Quantity, e.Price, e.Status)
	if e.TradeID != 0 {
		text += fmt.Sprintf(" by trade %d", e.TradeID)
	}
	return text
}

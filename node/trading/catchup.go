package trading

import (
	"slices"
	"sync/atomic"
	"time"

	"hedgehog/data/streamer"
	"hedgehog/exchange"
	"hedgehog/strategy"
)

const (
	// maxHold is how long prices and steps wait for the orders. Exits then act on what the book knows.
	maxHold = 10 * time.Second
	// outageAfter is the time without a price that counts as an interruption. The prices of quiet symbols are polled more often.
	outageAfter = 15 * exchange.Second
	// maxListAge is how old the open orders may be with which a trader starts. It covers verifyWait.
	maxListAge = 2 * exchange.Second
)

// catchUp puts orders before prices. After a start or an interruption, orders may have filled unseen. Until the book knows, it gets
// no prices and commits no step, so the log receives the fills and the new price together.
type catchUp struct {
	interruptions int    // number so far
	behind        bool   // the book may lack fills
	listed        bool   // the open orders were compared after the latest interruption
	taken         outage // see takeOutage

	hold   *time.Timer            // started when the first price or step was held back; nil: none was
	waited atomic.Bool            // hold has fired
	trades []*exchange.TradeEvent // held back
	step   bool                   // a Commit action is held back

	reconnected atomic.Bool  // see Trader.Reconnected
	unlogged    atomic.Bool  // the log may lack fills
	priced      atomic.Int64 // time of the latest price; 0: none
	polling     atomic.Bool  // the stream has missed the latest price
}

// followsOutage reports whether a price is the first after an interruption. It is safe for concurrent use.
func (c *catchUp) followsOutage(at exchange.Micros, missed bool) bool {
	latest := exchange.Micros(c.priced.Load())
	silent := latest != 0 && at-latest > outageAfter
	return silent || missed && !c.polling.Load()
}

// outage tells the periods before, during and after an interruption apart.
type outage struct {
	interruptions int
	unpriced      bool
}

// takeOutage reports whether an interruption has begun or ended since the last call.
func (c *catchUp) takeOutage(now exchange.Micros) bool {
	before := c.taken
	c.taken = outage{c.interruptions, c.followsOutage(now, false)}
	return c.taken != before
}

// Reconnected reports that the stream of order updates has connected. It is safe for concurrent use and does not block.
func (t *Trader) Reconnected() {
	t.catchUp.reconnected.Store(true)
	t.Reconcile()
}

// canBeValued reports whether the log's positions of the book can be valued at a quote. It is safe for concurrent use.
func (t *Trader) canBeValued(q streamer.Quote) bool {
	return !t.catchUp.followsOutage(q.Time, q.Missed) && !t.catchUp.unlogged.Load()
}

func hasLiveOrder(p *strategy.Position) bool {
	return slices.ContainsFunc(p.Orders, func(o strategy.Order) bool { return o.Live() })
}

// orderList has the open orders of a symbol at a time.
type orderList struct {
	open []exchange.Order
	asOf exchange.Micros
}

// beginCatchUp is fallBehind for the start. If the verifier has just read the open orders, prices need not wait for the next read.
func (t *Trader) beginCatchUp() error {
	t.fallBehind()
	if t.symbol == nil || !t.catchUp.behind {
		return nil
	}
	now, list := t.options.Now(), t.symbol.checked.Load()
	if list == nil || now-list.asOf > maxListAge {
		return nil
	}
	t.catchUp.listed = true
	return t.book.Reconcile(now, list.asOf, list.open)
}

// fallBehind notes an interruption. A book without orders has missed no fills.
func (t *Trader) fallBehind() {
	t.balances.doubted = t.options.Now()
	if !slices.ContainsFunc(t.book.Positions(), hasLiveOrder) {
		return
	}
	c := &t.catchUp
	c.interruptions++
	c.behind, c.listed = true, false
	c.unlogged.Store(true)
	t.Reconcile()
}

// notePrice looks for an interruption before a price. Prices can return long before the stream of order updates does.
func (t *Trader) notePrice(at exchange.Micros, missed bool) {
	c := &t.catchUp
	if int64(at) < c.priced.Load() { // a quote that a trade has overtaken
		return
	}
	if c.followsOutage(at, missed) {
		t.fallBehind()
	}
	c.priced.Store(int64(at))
	c.polling.Store(missed)
}

// holdBack reports whether a price or a step must wait for the orders. maxHold counts from the first that does.
func (t *Trader) holdBack() bool {
	c := &t.catchUp
	if !c.behind || c.waited.Load() || t.ending {
		return false
	}
	if c.hold == nil {
		var timer *time.Timer
		timer = time.AfterFunc(maxHold+stagger(t.name), func() {
			t.post(func() { c.waited.CompareAndSwap(false, c.hold == timer) })
		})
		c.hold = timer
	}
	return true
}

// receiveTrade passes a trade to the book, or holds it back.
func (t *Trader) receiveTrade(now exchange.Micros, e *exchange.TradeEvent) {
	c := &t.catchUp
	if len(c.trades) == 0 && t.followsGap(e) {
		t.fallBehind()
	} else if e.ID == t.prices.tradeID+1 && now-e.TradeTime < outageAfter { // the market was only quiet
		c.priced.Store(int64(now))
	}
	t.notePrice(now, false)
	if t.holdBack() {
		c.trades = append(c.trades, e)
	} else {
		t.takeTrade(now, e)
	}
}

// followOrders passes on what was held back, once the book knows its orders or has waited for maxHold.
func (t *Trader) followOrders() {
	c := &t.catchUp
	if c.reconnected.Swap(false) {
		t.fallBehind()
	}
	if !c.unlogged.Load() {
		return
	}
	if c.behind && c.listed && !t.book.AwaitsOrders() {
		c.behind = false
		c.endHold()
		t.book.Flush(t.options.Now())
	}
	if c.behind && !c.waited.Load() {
		return
	}
	for _, e := range c.trades {
		t.takeTrade(t.options.Now(), e)
	}
	c.trades = nil
	t.answer()
	t.releaseStep()
	t.perform()
	c.unlogged.Store(c.behind || !t.book.AllCommitted())
}

func (c *catchUp) endHold() {
	if c.hold != nil {
		c.hold.Stop()
	}
	c.hold = nil
	c.waited.Store(false)
}

// releaseStep queues the step that was held back, if there is one.
func (t *Trader) releaseStep() {
	if t.catchUp.step {
		t.catchUp.step = false
		t.book.Waited(t.options.Now())
		t.queueStep()
		t.publishStatus()
	}
}

// lacksFills reports whether a step of the book would leave the log without fills in its symbol. A step's price values all its books.
func (t *Trader) lacksFills() bool {
	lacks := t.catchUp.behind
	if t.symbol != nil {
		for _, other := range t.symbol.traders.Range {
			lacks = lacks || other != t && other.(*Trader).catchUp.unlogged.Load()
		}
	}
	return lacks
}

// buys reports whether a step has a new purchase, which the limits compare with the step's price.
func buys(step *strategy.Step) bool {
	return slices.ContainsFunc(step.Positions, func(p *strategy.Position) bool {
		return slices.ContainsFunc(p.Orders, func(o strategy.Order) bool { return o.Opens() && slices.Contains(step.Orders, o.ClientID) })
	})
}

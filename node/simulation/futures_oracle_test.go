package simulation_test

import (
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/checkertest"
	"hedgehog/strategy/trader"
)

// The rules of every run with a futures account. They need only the exchange's journal.
const (
	// exitReduces: every exit is reduce-only, and its fills bring the account's position closer to 0.
	exitReduces checkertest.Rule = "exit-reduces"
	// entersFlat: an entry finds no position in its symbol, and no open order but its own stop.
	entersFlat checkertest.Rule = "enters-flat"
	// entersListed: a node that has read the announcement of a delisting sends no entry.
	entersListed checkertest.Rule = "enters-listed"
	// askedLeverage: each entry has the leverage that the user has asked for. Seeds and the owner's judge know that.
	askedLeverage checkertest.Rule = "asked-leverage"
)

// orderRules are the checker's rules that do not assume a spot market.
var orderRules = []checkertest.Rule{checkertest.OneTrader, checkertest.Epochs, checkertest.OwnOrders, checkertest.SentOnce, checkertest.InTime}

// contracts is a perpetual according to the journal.
type contracts struct {
	size, own float64 // signed; own is the cluster's part of the size
	cash      float64 // sales minus purchases and fees, plus funding
	funding   float64
	fees      float64
	feesInBNB float64             // the value of those that the wallet has not paid
	ownCash   float64             // cash of the cluster's contracts alone, without funding
	open      map[string]bool     // orders by client id
	changed   time.Duration       // time of the latest manual or forced fill
	exits     map[string]exitFill // the latest of each of the cluster's orders, by client id
	shared    bool                // the user has traded

	ladder      *ladder    // nil unless dca or a grid trades it
	grid        *gridState // nil unless a grid does
	stops       []*stopOrder
	entries     map[positionID]entryState
	contested   []*contestedEntry
	orderFailed time.Duration            // when an exit has last failed, or an entry has had no answer; the next exit can wait
	announced   time.Duration            // when its delisting was; 0: it was not
	informed    map[string]time.Duration // when nodes have read that, by name
}

type exitFill struct {
	at    time.Duration
	rests bool
}

// rests reports whether an order waits at the exchange for its price.
func rests(e *sim.JournalEntry) bool { return e.Type != exchange.Market }

// futuresAccount follows the account in the journal, and applies the rules.
type futuresAccount struct {
	w *world
	// additions has the latest loggedAddition of each positionID. The recorder writes it under its own lock.
	additions sync.Map

	mu          sync.Mutex // guards the following fields
	symbols     map[string]*contracts
	late        map[string]bool          // client ids of orders that the exchange accepts late
	sent        map[string]time.Duration // by client id
	accepted    map[string]time.Duration // of resting exits, by client id
	attached    map[string]string        // the client ids of attached stops, by those of their entries
	withdrawn   []string                 // client ids of the orders that the user has asked a node to cancel
	blindSpans  []blindSpan
	blindUntil  time.Duration // the end of the latest outage; single requests that fail do not count
	overreaches []overreach
}

func newFuturesAccount(w *world) *futuresAccount {
	a := &futuresAccount{w: w, symbols: make(map[string]*contracts), late: make(map[string]bool), sent: make(map[string]time.Duration)}
	a.attached, a.accepted = make(map[string]string), make(map[string]time.Duration)
	for _, symbol := range w.symbols {
		a.symbols[symbol] = &contracts{open: make(map[string]bool), exits: make(map[string]exitFill),
			entries: make(map[positionID]entryState), informed: make(map[string]time.Duration)}
	}
	return a
}

func isForced(e *sim.JournalEntry) bool {
	return e.Event == sim.JournalLiquidation || e.Event == sim.JournalADL || e.Event == sim.JournalSettlement
}

// signedQuantity returns the change in size that a fill causes.
func signedQuantity(e *sim.JournalEntry) float64 {
	if e.Side == exchange.Sell {
		return -e.Quantity.InexactFloat64()
	}
	return e.Quantity.InexactFloat64()
}

// reduced returns a size after a fill that can only close it.
func reduced(size, by float64) float64 {
	if size*by >= 0 {
		return size
	}
	return math.Copysign(max(0, math.Abs(size)-math.Abs(by)), size)
}

func (a *futuresAccount) expect(rule checkertest.Rule, exempt, holds bool, e *sim.JournalEntry) {
	if c := a.symbols[e.Symbol]; a.w.applies(rule, exempt) && !holds {
		a.w.recorder.addViolation(string(rule), "at %.3f: %s %s %s %s, reduce-only %t; the account had %.3f, the cluster %.3f, and the open orders %v",
			a.w.now().Seconds(), e.Event, e.ClientOrderID, e.Side, e.Quantity, e.ReduceOnly, c.size, c.own, slices.Sorted(maps.Keys(c.open)))
	}
}

func (a *futuresAccount) record(e sim.JournalEntry) {
	a.mu.Lock()
	defer a.mu.Unlock()
	c, now := a.symbols[e.Symbol], a.w.now()
	if c == nil || e.Event == sim.JournalReject {
		return
	}
	id, err := trader.ParseOrderID(e.ClientOrderID)
	ours, entry, by := err == nil, err == nil && id.Side == exchange.Buy, signedQuantity(&e)
	own, fee := c.own, 0.0
	if strings.HasSuffix(e.Symbol, e.CommissionAsset+exchange.PerpetualSuffix) {
		fee = e.Commission.InexactFloat64()
	} else if e.CommissionAsset == "BNB" {
		// The manual values it at the discounted rate. The BNB itself is rounded, which adds up over the many fills of a grid.
		fee = 0.9 * perpetualFee * e.Quantity.Mul(e.Price).InexactFloat64()
		c.feesInBNB += fee
	}
	switch {
	case e.Event == sim.JournalFunding:
		c.cash, c.funding = c.cash+e.Funding.InexactFloat64(), c.funding+e.Funding.InexactFloat64()
	case e.Event == sim.JournalOrder && entry && id.Leg > 0 && c.ladder != nil:
		a.checkAddition(c, id, &e)
		a.checkStopFirst(c, id, &e)
		a.checkListed(c, &e)
	case e.Event == sim.JournalOrder && entry:
		// The exchange has no way to make an entry depend on the position, so the user can be faster.
		raced := c.changed != 0 && now < c.changed+raceBound || a.late[e.ClientOrderID]
		a.expect(entersFlat, raced, same(c.size, 0) && len(c.open) == min(len(c.stopsOf(positionOf(id))), 1), &e)
		a.checkStopFirst(c, id, &e)
		a.checkListed(c, &e)
	case e.Event == sim.JournalOrder && ours:
		a.expect(exitReduces, false, e.ReduceOnly, &e)
		if rests(&e) {
			a.accepted[e.ClientOrderID] = now
		}
	case e.Event == sim.JournalFill && entry:
		c.own += reduced(by, c.size-c.own)      // it first closes an opposite position of the user
		c.ownCash -= fee * (1 - (c.own-own)/by) // it pays the whole fee all the same
		a.checkOwn(&e, c, math.Abs(by-c.own+own), true)
	case e.Event == sim.JournalFill && ours:
		a.expect(exitReduces, false, c.size*by < 0 && math.Abs(by) <= math.Abs(c.size)+tolerance, &e)
		c.own = reduced(c.own, by)
		a.checkOwn(&e, c, math.Abs(by-c.own+own), false)
		c.exits[e.ClientOrderID] = exitFill{now, rests(&e)}
	case e.Event == sim.JournalFill, isForced(&e):
		if c.own*by < 0 || c.changed == 0 || same(c.own, 0) {
			c.changed = now
		}
		taken := by
		if added := c.size - c.own; !isForced(&e) && added*by < 0 { // the user closes the contracts that they have added first
			taken = reduced(by, added)
		}
		c.own, c.shared = reduced(c.own, taken), c.shared || !isForced(&e)
	}
	if e.Event == sim.JournalFill || isForced(&e) {
		paid := by*e.Price.InexactFloat64() + fee
		c.size, c.cash, c.ownCash = c.size+by, c.cash-paid, c.ownCash-paid*(c.own-own)/by
		c.fees += fee
		a.expect("exchange", false, same(c.size, e.Position.InexactFloat64()), &e)
	}
	if e.Event == sim.JournalOrder {
		c.open[e.ClientOrderID] = true
	} else if e.Status.Done() {
		delete(c.open, e.ClientOrderID)
	}
	a.followStops(c, &e)
	a.followContests(c, &e)
	if c.ladder != nil {
		a.followLadder(c, &e, own)
	}
	if c.grid != nil {
		a.followGrid(c, &e, own)
	}
}

// noteExchangeInfo takes a node's answer to a request for the exchange info that began at a time.
func (a *futuresAccount) noteExchangeInfo(node string, began time.Duration) {
	for _, c := range a.symbols {
		if c.announced != 0 && began > c.announced && c.informed[node] == 0 {
			c.informed[node] = a.w.now()
			a.w.checks(entersListed)
		}
	}
}

// checkListed applies entersListed to an entry that is accepted.
func (a *futuresAccount) checkListed(c *contracts, e *sim.JournalEntry) {
	node, _ := checkertest.ParseUserAgent(e.UserAgent)
	if read := c.informed[node]; read != 0 {
		lag := tradeLag
		if c.ladder != nil { // deals enter so often that some are in the two round trips of the client's last checks
			lag += 4 * a.w.line.most()
		}
		a.expect(entersListed, false, a.sent[e.ClientOrderID] < read+lag, e)
	}
}

// checkOwn takes a fill of the cluster, and how many of the user's contracts it has closed.
func (a *futuresAccount) checkOwn(e *sim.JournalEntry, c *contracts, quantity float64, entry bool) {
	if quantity < tolerance {
		a.w.checks(ownContracts)
		return
	}
	o := overreach{JournalEntry: *e, quantity: quantity, entry: entry, rival: c.changed, sent: a.sent[e.ClientOrderID], filled: a.w.now()}
	resting := rests(e)
	for id, other := range c.exits {
		if id != e.ClientOrderID && (resting || other.rests) { // the stop stays during an exit; two market orders need not race
			o.rival = max(o.rival, other.at)
		}
	}
	if resting {
		o.rival = max(o.rival, a.accepted[e.ClientOrderID])
	}
	a.overreaches = append(a.overreaches, o)
}

// raceBound is the longest time between a node's look at a position and the arrival of its entry.
const raceBound = 5 * time.Second

// of returns a copy of a symbol's state.
func (a *futuresAccount) of(symbol string) contracts {
	a.mu.Lock()
	defer a.mu.Unlock()
	c := *a.symbols[symbol]
	c.open = maps.Clone(c.open)
	return c
}

func (a *futuresAccount) acceptsLate(clientID string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.late[clientID] = true
	if stop := a.attached[clientID]; stop != "" {
		a.w.recorder.checker.ExpectLate(stop)
	}
}

// checkedEntry returns a journal entry for the checker, and whether that understands it.
func checkedEntry(e sim.JournalEntry) (sim.JournalEntry, bool) {
	id, err := trader.ParseOrderID(e.ClientOrderID)
	_, sentByNode := checkertest.ParseUserAgent(e.UserAgent)
	if err == nil {
		e.Side = id.Side
	}
	return e, sentByNode && (e.Event == sim.JournalOrder || e.Event == sim.JournalCancel || e.Event == sim.JournalReject)
}

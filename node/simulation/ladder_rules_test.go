package simulation_test

import (
	"math"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/checkertest"
	"hedgehog/strategy/trader"
)

// The rules for a symbol in which dca adds to its positions. They need only the exchange's journal and the true prices.
const (
	// addsOnce: of a position's leg, only one order fills.
	addsOnce checkertest.Rule = "adds-once"
	// addsAtLevel: a safety order is sent only after a trade has passed its price.
	addsAtLevel checkertest.Rule = "adds-at-level"
	// addsToOwn: an addition finds exactly the cluster's contracts, unless another fill was faster.
	addsToOwn checkertest.Rule = "adds-to-own"
	// withinBudget: a position's margin is at most the budget. The latest entry counts at a price that its node can have seen.
	withinBudget checkertest.Rule = "within-budget"
	// entriesNeverRest: each order that can enlarge a position is a market order.
	entriesNeverRest checkertest.Rule = "entries-never-rest"
	// askedDirection: each entry has the strategy's direction.
	askedDirection checkertest.Rule = "asked-direction"
	// allCovered: when an addition is accepted, every contract has a stop, and at Binance also the new ones. Contracts that lose their
	// stop get another within 30 seconds without a fault.
	allCovered checkertest.Rule = "all-covered"
	// stopStays: a node cancels a stop only if others cover the position.
	stopStays checkertest.Rule = "stop-stays"
	// stopCloses: a last price that stays beyond a position's latest stop closes it, even if that order has failed.
	stopCloses checkertest.Rule = "stop-closes"
)

// The cases that the runs count.
const (
	longAddition, shortAddition checkertest.Rule = "long addition", "short addition"
	saleFills, stopFills        checkertest.Rule = "resting sale fills", "stop fills"
	stopFailsBesideSale         checkertest.Rule = "stop fails beside a sale"
)

// ladderRules must apply in all kinds of runs with dca.
var ladderRules = []checkertest.Rule{
	addsOnce, addsToOwn, entriesNeverRest, askedDirection, allCovered, stopStays, stopCloses,
	longAddition, shortAddition, saleFills, stopFills,
}

// ladderTerms are what the user has asked of dca in a symbol.
type ladderTerms struct {
	direction direction
	budget    float64   // 0: it changes, and another judge checks it
	distances []float64 // of the safety orders from the first price, as fractions; nil: they change
}

// ladder is what the rules above know of a symbol.
type ladder struct {
	ladderTerms
	trades  []tick
	resting map[string]sim.JournalEntry // the open stops and limit orders, by client id
	legs    map[legID]sim.JournalEntry  // the first fill of each
	held    positionID                  // of the latest entry that has filled
	margin  float64
	stops   map[positionID]sim.JournalEntry // the latest of each position

	surprised  time.Duration // when an entry has last filled late, or a stop has ended that no node has cancelled
	userClosed time.Duration // when the user has last closed contracts
	reduced    time.Duration // when it has last shrunk
	exitWaits  time.Duration // when a market order has last had no answer, or an exit was refused although no sale rested
	needsRoom  time.Duration // when the exchange has last refused a market exit because it allows none beside a stop
	bare, past timer         // since when contracts have had no stop, and the price has been beyond the latest one
}

type legID struct {
	positionID
	leg int
}

// expectLadder applies the rules to a symbol. Call it before the first entry.
func (a *futuresAccount) expectLadder(symbol string, terms ladderTerms) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.symbols[symbol].ladder = &ladder{ladderTerms: terms, resting: make(map[string]sim.JournalEntry),
		legs: make(map[legID]sim.JournalEntry), stops: make(map[positionID]sim.JournalEntry)}
}

// noteTrade is called before the exchange gets a trade.
func (a *futuresAccount) noteTrade(symbol string, price float64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if c := a.symbols[symbol]; c != nil && c.ladder != nil {
		c.ladder.trades = append(c.ladder.trades, tick{a.w.now(), price})
	}
}

// noteUsersCancel is called before the user asks a node to cancel an order.
func (a *futuresAccount) noteUsersCancel(clientID string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.withdrawn = append(a.withdrawn, clientID)
}

// loggedAddition is an addition that the log has allowed a node to send.
type loggedAddition struct {
	leg int
	at  time.Duration
}

// noteLogged takes the orders that a step allows to be sent.
func (a *futuresAccount) noteLogged(clientIDs []string) {
	for _, clientID := range clientIDs {
		if id, err := trader.ParseOrderID(clientID); err == nil && id.Side == exchange.Buy && id.Leg > 0 {
			a.additions.Store(positionOf(id), loggedAddition{id.Leg, a.w.now()})
		}
	}
}

// awaitsAddition reports whether a fault may have hidden the outcome of an addition to a stop's position. As for a first entry,
// the stop stays until that is given up.
func (a *futuresAccount) awaitsAddition(c *contracts, s *stopOrder) bool {
	stored, known := a.additions.Load(s.position)
	if !known || c.ladder == nil {
		return false
	}
	addition := stored.(loggedAddition)
	_, filled := c.ladder.legs[legID{s.position, addition.leg}]
	disturbed := a.sighted(s.Symbol, addition.at, addition.at+deadlineError) < deadlineError
	return !filled && disturbed && a.w.now() < addition.at+deadlineError+outcomeWait
}

// pricesSince returns the range of the prices from a time on, including the last price at that time.
func (l *ladder) pricesSince(from time.Duration) (low, high float64) {
	low = math.Inf(1)
	for _, k := range slices.Backward(l.trades) {
		low, high = min(low, k.price), max(high, k.price)
		if k.at < from {
			break
		}
	}
	return low, high
}

// quantityOf returns the quantity of the resting orders of a type.
func (l *ladder) quantityOf(kind exchange.OrderType) (sum float64) {
	for _, o := range l.resting {
		if o.Type == kind {
			sum += o.Quantity.InexactFloat64()
		}
	}
	return sum
}

// covers reports whether the open stops would close a number of contracts.
func (l *ladder) covers(size float64) bool {
	return l.quantityOf(exchange.StopLoss) > math.Abs(size)-tolerance
}

// isVeryLate reports whether the exchange has accepted an order so late that its node has given it up, as in checkertest.
func (a *futuresAccount) isVeryLate(clientID string) bool {
	return a.late[clientID] && a.w.now() > a.sent[clientID]+outcomeWait
}

// checkAddition applies the rules to an addition that is accepted.
func (a *futuresAccount) checkAddition(c *contracts, id trader.OrderID, e *sim.JournalEntry) {
	l, sent := c.ladder, a.sent[e.ClientOrderID]
	rival := max(c.changed, l.reduced)
	raced := rival != 0 && sent < rival+raceBound || a.late[e.ClientOrderID]
	findsOwn := same(c.size, c.own) && !same(c.own, 0) && l.held == positionOf(id)
	a.expect(addsToOwn, raced && !findsOwn, findsOwn, e)

	owed := math.Abs(c.own)
	if !atOKX() {
		owed += e.Quantity.InexactFloat64()
	}
	overtaken := l.surprised != 0 && a.sighted(e.Symbol, l.surprised, sent) <= a.w.line.most()+tradeLag
	excused := overtaken || a.isVeryLate(e.ClientOrderID)
	a.expect(allCovered, excused && !l.covers(owed), l.covers(owed), e)

	if first, known := l.legs[legID{positionOf(id), 0}]; known && l.distances != nil {
		a.expect(addsAtLevel, false, l.hasPassed(&first, id.Leg, a.w.began), e)
	}
}

// hasPassed reports whether a trade since a position's first fill has passed the price of a leg.
func (l *ladder) hasPassed(first *sim.JournalEntry, leg int, began time.Time) bool {
	if leg > len(l.distances) {
		return false
	}
	low, high := l.pricesSince(first.Time.Time().Sub(began) - staleBound)
	start := first.Price.InexactFloat64()
	if l.direction == short {
		return high > start*(1+l.distances[leg-1])
	}
	return low < start*(1-l.distances[leg-1])
}

// followLadder takes an entry of the journal, after the sizes have changed. before is the cluster's former size.
func (a *futuresAccount) followLadder(c *contracts, e *sim.JournalEntry, before float64) {
	l := c.ladder
	if math.Abs(c.own) < math.Abs(before)-tolerance {
		l.margin *= c.own / before
		l.reduced = a.w.now()
	}
	id, err := trader.ParseOrderID(e.ClientOrderID)
	switch {
	case err != nil:
		if e.Event == sim.JournalFill && signOf(e) != l.direction.sign() {
			l.userClosed = a.w.now()
		}
	case id.Side == exchange.Buy && e.Event == sim.JournalOrder:
		a.expect(entriesNeverRest, false, e.Type == exchange.Market, e)
		a.expect(askedDirection, false, signOf(e) == l.direction.sign(), e)
	case id.Side == exchange.Buy && e.Event == sim.JournalFill:
		a.followEntry(c, id, e, math.Abs(c.own-before))
	case id.Side == exchange.Sell && e.Type != exchange.Market:
		a.followResting(c, id, e)
	}
}

// followEntry takes a fill that has added a quantity to the cluster's contracts.
func (a *futuresAccount) followEntry(c *contracts, id trader.OrderID, e *sim.JournalEntry, quantity float64) {
	l, leg := c.ladder, legID{positionOf(id), id.Leg}
	first, repeated := l.legs[leg]
	if !repeated {
		l.legs[leg] = *e
	}
	doubled := repeated && first.ClientOrderID != e.ClientOrderID
	veryLate := a.isVeryLate(e.ClientOrderID)
	a.expect(addsOnce, doubled && veryLate, !doubled, e)
	if id.Leg > 0 {
		a.w.checks(checkertest.Rule(l.direction + " addition"))
	}
	l.held = leg.positionID
	if a.late[e.ClientOrderID] {
		l.surprised = a.w.now()
	}

	perPrice := quantity / float64(e.Leverage)
	lowest, _ := l.pricesSince(a.sent[e.ClientOrderID] - reactBound - a.w.line.most())
	planned := l.margin + perPrice*lowest
	l.margin += perPrice * e.Price.InexactFloat64()
	if a.margins() > 0.9*a.w.initialMoney().InexactFloat64() {
		a.w.checks(tightWallet)
	}
	if l.budget > 0 {
		exceeds := l.margin > l.budget
		a.expect(withinBudget, exceeds && (planned <= l.budget || veryLate), !exceeds, e)
	}
}

// margins returns the margin of all deals.
func (a *futuresAccount) margins() (sum float64) {
	for _, c := range a.symbols {
		if c.ladder != nil {
			sum += c.ladder.margin
		}
	}
	return sum
}

// followResting takes an entry about a stop or a limit sale.
func (a *futuresAccount) followResting(c *contracts, id trader.OrderID, e *sim.JournalEntry) {
	l, isStop := c.ladder, e.Type.HasStopPrice()
	if e.Event == sim.JournalOrder || e.Event == sim.JournalAmend {
		l.resting[e.ClientOrderID] = *e
		if isStop {
			l.stops[positionOf(id)] = *e
		}
	}
	if e.Event == sim.JournalFill {
		a.w.checks(map[bool]checkertest.Rule{false: saleFills, true: stopFills}[isStop])
	}
	if !e.Status.Done() {
		return
	}
	delete(l.resting, e.ClientOrderID)
	_, byNode := checkertest.ParseUserAgent(e.UserAgent)
	switch {
	case !isStop:
	case e.Event == sim.JournalCancel && byNode && !slices.Contains(a.withdrawn, e.ClientOrderID):
		if !same(c.own, 0) {
			a.checkCancellation(c, e)
		}
	default:
		l.surprised = a.w.now()
		if e.Event == sim.JournalExpire && l.quantityOf(exchange.Limit) > 0 {
			a.w.checks(stopFailsBesideSale)
		}
	}
}

// checkCancellation applies stopStays to a stop that a node has cancelled.
func (a *futuresAccount) checkCancellation(c *contracts, e *sim.JournalEntry) {
	l, now := c.ladder, a.w.now()
	overtaken := l.surprised != 0 && a.sighted(e.Symbol, l.surprised, now) <= 2*a.w.line.most()+slowRequest
	makesRoom := l.needsRoom != 0 && now < l.needsRoom+outcomeWait
	// Until a node has read whose contracts the user has closed, ownContracts demands a smaller stop.
	inDoubt := l.userClosed != 0 && a.sighted(e.Symbol, l.userClosed, now) <= raceBound
	switch {
	case l.covers(c.own):
		a.w.checks(stopStays)
	case makesRoom:
		a.w.applies(stopStays+" (no exit is allowed beside a stop)", true)
	case overtaken:
		a.w.applies(stopStays+" (the node could not know)", true)
	case inDoubt:
		a.w.applies(stopStays+" (the user has closed contracts)", true)
	default:
		a.expect(stopStays, false, false, e)
	}
}

// exitFailed takes a market exit that was refused, or a market order that has no certain outcome.
func (l *ladder) exitFailed(now time.Duration, refused, besideStop bool) {
	if !refused || l.quantityOf(exchange.Limit) == 0 {
		l.exitWaits = now
	}
	if refused && besideStop {
		l.needsRoom = now
	}
}

// lookAtLadder applies the rules that have a time.
func (a *futuresAccount) lookAtLadder(symbol string, c *contracts, last float64) {
	l, now, holds := c.ladder, a.w.now(), !same(c.own, 0)
	stop := &stopOrder{JournalEntry: l.stops[l.held]}
	passed := (&lot{sign: l.direction.sign()}).beyond(last, stop.StopPrice.InexactFloat64(), slack)
	mayWait := now < a.blindUntil || l.exitWaits != 0 && now < l.exitWaits+deadlineError+outcomeWait
	if holds && passed {
		a.w.checks(stopCloses)
	}
	a.limit(stopCloses, &l.past, holds && passed && !mayWait, passedBound, stop, "has been passed beside an open position")

	l.bare.track(now, holds && !l.covers(c.own))
	if l.bare != 0 && now > a.calmUntil(symbol, time.Duration(l.bare), actBound) {
		a.w.recorder.addViolation(string(allCovered), "at %.3f: since %.3f, the stops of %s cover %.3f of %.3f",
			now.Seconds(), time.Duration(l.bare).Seconds(), symbol, l.quantityOf(exchange.StopLoss), c.own)
		l.bare = 0
	}
}

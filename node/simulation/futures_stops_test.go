package simulation_test

import (
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/checkertest"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// The rules about the stops of a futures account.
const (
	// stopFirst: when an entry is accepted, its stop is open, unless the exchange has ended that while the entry was on its way.
	// A stop that has yielded to the user's contracts follows the fill; see stopDuty. At OKX, the entry carries its stop instead.
	stopFirst checkertest.Rule = "stop-first"
	// stopEnds: no stop outlives its position, or the end of its entry, by 30 seconds in which a node reaches the exchange.
	stopEnds checkertest.Rule = "stop-ends"
	// passedExits: a last or mark price that stays beyond the stop leads to an exit.
	passedExits checkertest.Rule = "passed-exits"
)

// passedBound is the time until such an exit is sent: five seconds to learn the mark price, five of grace, and the requests.
const passedBound = 15 * time.Second

// passedBound returns that time for a symbol. At OKX, the mark price is read every ten seconds, which leaves no time to cancel a
// resting sale. For the last price, stopCloses has the usual bound.
func (c *contracts) passedBound() time.Duration {
	if c.ladder != nil && atOKX() {
		return passedBound + 2*time.Second
	}
	return passedBound
}

// positionID identifies a position in client order ids. A restore changes their prefix, but not its tag.
type positionID struct {
	tag    string
	number int64
}

func positionOf(id trader.OrderID) positionID { return positionID{orderTag(id.Prefix), id.Number} }

// stopOrder is a stop of the cluster that the exchange has accepted.
type stopOrder struct {
	sim.JournalEntry
	position         positionID
	accepted         time.Duration
	lost             time.Duration // when the exchange or the user has ended it; 0: they have not
	orphaned, passed timer
	contest
}

// entryState is what has become of a position's entry. The zero value is an entry that may still arrive.
type entryState int

const (
	entryAwaited entryState = iota
	entryHeld
	entryOver // it has ended without a fill, or its contracts are closed
)

// stopsOf returns the stops of a position that are open.
func (c *contracts) stopsOf(p positionID) []*stopOrder {
	return slices.DeleteFunc(slices.Clone(c.stops), func(s *stopOrder) bool { return s.position != p || !c.open[s.ClientOrderID] })
}

// followStops takes an entry of the journal, after the sizes have changed.
func (a *futuresAccount) followStops(c *contracts, e *sim.JournalEntry) {
	id, err := trader.ParseOrderID(e.ClientOrderID)
	_, byNode := checkertest.ParseUserAgent(e.UserAgent)
	at := slices.IndexFunc(c.stops, func(s *stopOrder) bool { return s.ClientOrderID == e.ClientOrderID })
	switch {
	case err != nil:
	case id.Side == exchange.Buy:
		c.entries[positionOf(id)] = entryHeld
	case id.Leg == strategy.StopLeg && e.Event == sim.JournalOrder:
		c.stops = append(c.stops, &stopOrder{JournalEntry: *e, position: positionOf(id), accepted: a.w.now()})
	case at >= 0 && e.Status.Done() && (e.Event != sim.JournalCancel || !byNode):
		c.stops[at].lost = a.w.now()
	}
	for p, state := range c.entries {
		if state == entryHeld && same(c.own, 0) && e.Event != sim.JournalOrder {
			c.entries[p] = entryOver
		}
	}
}

// checkStopFirst applies stopFirst to an entry that is accepted.
func (a *futuresAccount) checkStopFirst(c *contracts, id trader.OrderID, e *sim.JournalEntry) {
	if atOKX() {
		a.expect(stopFirst, false, a.attached[e.ClientOrderID] != "", e)
		return
	}
	covers := func(s *stopOrder) bool { return s.Side != e.Side && !s.Quantity.LessThan(e.Quantity) }
	sent := a.sent[e.ClientOrderID]
	overtaken := slices.ContainsFunc(c.stops, func(s *stopOrder) bool { // the node could not know of its end
		return s.position == positionOf(id) && s.lost != 0 && a.sighted(e.Symbol, s.lost, sent) <= a.w.line.most()+tradeLag
	})
	givenUp := sent != 0 && a.w.now() > sent+outcomeWait // as in checkertest; the rule protected still applies to its position
	if overtaken || givenUp {
		a.w.applies(stopFirst, true)
		return
	}
	yielded := a.admitContested(c, positionOf(id), e)
	a.expect(stopFirst, false, yielded || slices.ContainsFunc(c.stopsOf(positionOf(id)), covers), e)
}

// sighted returns how much of a period was outside of all blind spans of a symbol.
func (a *futuresAccount) sighted(symbol string, from, to time.Duration) (sum time.Duration) {
	for _, s := range a.blindSpans {
		if s.symbol == "" || s.symbol == symbol {
			sum, from = sum+max(0, min(s.from, to)-from), max(from, s.to)
		}
	}
	return sum + max(0, to-from)
}

// watchStops applies stopEnds and passedExits each second, until ctx is canceled.
func (a *futuresAccount) watchStops(ctx context.Context) {
	for exchange.Sleep(ctx, time.Second+3) == nil {
		for _, symbol := range a.w.symbols {
			if last, _ := a.w.venue.engine.Trades(symbol, 0, 1); len(last) > 0 { // it has the symbol
				a.lookAtStops(symbol, last[0].Price.Float(), a.w.venue.engine.MarkPrice(symbol).InexactFloat64())
			}
		}
	}
}

func (a *futuresAccount) lookAtStops(symbol string, last, mark float64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	c, now := a.symbols[symbol], a.w.now()
	for _, s := range c.stops {
		state, watched := c.entries[s.position], c.open[s.ClientOrderID] && now >= a.blindUntil
		givenUp := state == entryAwaited && now > max(s.accepted, a.blindUntil)+deadlineError+outcomeWait
		isOver := state == entryOver && !a.awaitsAddition(c, s)
		a.limit(stopEnds, &s.orphaned, watched && (isOver || givenUp), actBound, s, "has had no position")

		worst := map[exchange.Side]float64{exchange.Sell: min(last, mark), exchange.Buy: max(last, mark)}[s.Side]
		beyond := (&lot{sign: math.Copysign(1, c.own)}).beyond(worst, s.StopPrice.InexactFloat64(), slack)
		mayWait := now < c.orderFailed+deadlineError+outcomeWait && c.orderFailed != 0
		isDue := watched && state == entryHeld && beyond && !mayWait
		a.limit(passedExits, &s.passed, isDue, c.passedBound(), s, "has been passed without an exit")
	}
	a.lookAtContests(c, last)
	if c.ladder != nil {
		a.lookAtLadder(symbol, c, last)
	}
}

// limit fails a rule if a condition of a stop lasts beyond a bound.
func (a *futuresAccount) limit(rule checkertest.Rule, t *timer, holds bool, bound time.Duration, s *stopOrder, what string) {
	if holds && *t == 0 {
		a.w.checks(rule)
	}
	if lasted := t.track(a.w.now(), holds); lasted > bound && lasted <= bound+time.Second {
		a.w.recorder.addViolation(string(rule), "at %.3f: the stop %s of %s at %s %s for %v",
			a.w.now().Seconds(), s.ClientOrderID, s.Symbol, s.StopPrice, what, lasted.Round(time.Second))
	}
}

// waits reports whether a rule about a stop has yet to be decided.
func (a *futuresAccount) waits() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.ContainsFunc(slices.Collect(maps.Values(a.symbols)), func(c *contracts) bool {
		return len(c.contested) > 0 || slices.ContainsFunc(c.stops, func(s *stopOrder) bool {
			return c.open[s.ClientOrderID] && (c.entries[s.position] != entryHeld || s.passed != 0)
		})
	})
}

// orderFailed takes a node's order that was refused, or has no certain outcome.
func (a *futuresAccount) orderFailed(o sentOrder, path string, refused, exitsBlocked bool) {
	c := a.symbols[o.InstID]
	switch id, err := trader.ParseOrderID(o.ClOrdID); {
	case err != nil || stopPath.MatchString(path) || o.limit:
	case o.reduces || !refused:
		c.orderFailed = a.w.now()
		if c.ladder != nil {
			c.ladder.exitFailed(a.w.now(), refused, exitsBlocked)
		}
	case c.entries[positionOf(id)] == entryAwaited:
		c.entries[positionOf(id)] = entryOver
	}
}

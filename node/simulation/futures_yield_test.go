package simulation_test

import (
	"math"
	"slices"
	"time"

	"hedgehog/exchange/sim"
	"hedgehog/node/checkertest"
)

// At Binance, the user can open contracts while an entry is awaited. Its stop would close them, so stopFirst and ownContracts both
// follow one statement of docs/reference/perpetuals.md:
//
//	A stop is only for the strategy's contracts. It yields while it could close only the user's, and is back once those are gone
//	or the entry is filled.

// yieldBound is the time without a fault in which a stop yields, or is back.
const yieldBound = 5 * time.Second

// stopDuty is what that statement demands of an awaited entry's stop.
type stopDuty int

const (
	mustRest    stopDuty = iota // stopFirst demands that it is open when the entry arrives
	mustYield                   // ownContracts demands that it is cancelled
	mayDoEither                 // the nodes have had no time to react, or the account has contracts of an earlier entry too
)

// contest is the state of a stop that the user's contracts have met before its entry.
type contest struct {
	changed time.Duration // when its duty has last changed; 0: the user has had no contracts that it could close
	exposed bool          // the account has had contracts that it could close ever since the user's
	yielded time.Duration // when a node has rightly cancelled it; 0: none has
	overdue bool          // ownContracts has failed for it
}

// contestedEntry is an entry that has arrived while its stop did not have to rest. Its contracts are owed a stop.
type contestedEntry struct {
	sim.JournalEntry
	position positionID
	filled   float64
	changed  time.Duration // when it was last filled
}

// signOf returns 1 for an order that buys, and -1 for one that sells.
func signOf(e *sim.JournalEntry) float64 { return math.Copysign(1, signedQuantity(e)) }

// held returns how many of the entry's contracts the account still has.
func (e *contestedEntry) held(c *contracts) float64 {
	return min(e.filled, max(0, c.own*signOf(&e.JournalEntry)))
}

// dutyOf returns the present duty of a stop whose entry is awaited.
func (a *futuresAccount) dutyOf(c *contracts, s *stopOrder) stopDuty {
	switch {
	case s.changed == 0:
		return mustRest
	case a.w.now() < a.calmUntil(s.Symbol, s.changed, yieldBound):
		return mayDoEither
	case !s.exposed:
		return mustRest
	case same(c.own, 0):
		return mustYield
	default:
		return mayDoEither
	}
}

// followContests takes an entry of the journal, after the sizes and the stops have changed.
func (a *futuresAccount) followContests(c *contracts, e *sim.JournalEntry) {
	now := a.w.now()
	isFill := e.Event == sim.JournalFill || isForced(e)
	_, byNode := checkertest.ParseUserAgent(e.UserAgent)
	for _, s := range c.stops {
		if c.entries[s.position] != entryAwaited {
			continue
		}
		isOwn := s.ClientOrderID == e.ClientOrderID
		canceled := isOwn && byNode && e.Event == sim.JournalCancel
		if canceled && a.dutyOf(c, s) != mustRest {
			s.yielded = now
		}
		accepted := isOwn && e.Event == sim.JournalOrder
		canClose := c.size*signOf(&s.JournalEntry) < -tolerance
		contested := s.exposed || canClose && same(c.own, 0)
		if contested && (isFill || accepted) {
			s.changed, s.exposed = now, canClose
		}
	}
	for _, entry := range c.contested {
		if isFill && entry.ClientOrderID == e.ClientOrderID {
			entry.filled += e.Quantity.InexactFloat64()
			entry.changed = now
		}
	}
	c.contested = slices.DeleteFunc(c.contested, func(e *contestedEntry) bool { return !c.open[e.ClientOrderID] && e.held(c) < tolerance })
}

// admitContested takes an entry that is accepted, and reports whether its stop has rightly yielded. If it has, or still may,
// lookAtContests demands a stop after the fill.
func (a *futuresAccount) admitContested(c *contracts, p positionID, e *sim.JournalEntry) (yielded bool) {
	var latest *stopOrder
	for _, s := range c.stops {
		if s.position == p {
			latest = s
		}
	}
	if latest == nil || a.dutyOf(c, latest) == mustRest {
		return false
	}
	yielded = latest.yielded > a.sent[e.ClientOrderID]
	if yielded || c.open[latest.ClientOrderID] {
		c.contested = append(c.contested, &contestedEntry{JournalEntry: *e, position: p, changed: a.w.now()})
	}
	return yielded
}

// lookAtContests applies the rules to the stops that must yield, and to those that must have followed a fill.
func (a *futuresAccount) lookAtContests(c *contracts, last float64) {
	for _, s := range c.stops {
		if c.entries[s.position] != entryAwaited {
			continue
		}
		passed := (&lot{sign: -signOf(&s.JournalEntry)}).beyond(last, s.StopPrice.InexactFloat64(), 0)
		if s.yielded != 0 && passed { // the exchange would refuse its return
			s.changed = a.w.now()
		}
		if !s.overdue && a.dutyOf(c, s) == mustYield {
			s.overdue = c.open[s.ClientOrderID]
			a.demand(ownContracts, !s.overdue, &s.JournalEntry, "could close only the user's contracts, and is still open")
		}
	}
	var waiting []*contestedEntry
	for _, e := range c.contested {
		if a.isStopDue(c, e) {
			a.checkContested(c, e)
		} else {
			waiting = append(waiting, e)
		}
	}
	c.contested = waiting
}

// isStopDue reports whether the nodes have had the time to protect an entry's contracts, or to close them.
func (a *futuresAccount) isStopDue(c *contracts, e *contestedEntry) bool {
	return !c.open[e.ClientOrderID] && a.w.now() >= a.calmUntil(e.Symbol, e.changed, yieldBound)
}

// checkContested demands a stop for all of an entry's contracts, and for no others.
func (a *futuresAccount) checkContested(c *contracts, e *contestedEntry) {
	var largest float64
	for _, s := range c.stopsOf(e.position) {
		largest = max(largest, s.Quantity.InexactFloat64())
	}
	a.demand(stopFirst, largest > e.held(c)-tolerance, &e.JournalEntry, "has no stop for all of its contracts")
	a.demand(ownContracts, largest < e.filled+tolerance, &e.JournalEntry, "has a stop for more than its contracts")
}

func (a *futuresAccount) demand(rule checkertest.Rule, holds bool, order *sim.JournalEntry, what string) {
	a.w.checks(rule)
	if !holds {
		a.w.recorder.addViolation(string(rule), "at %.3f: %s of %s %s", a.w.now().Seconds(), order.ClientOrderID, order.Symbol, what)
	}
}

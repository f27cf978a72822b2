package checkertest_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/checkertest"
	"hedgehog/strategy"
)

const (
	symbol  = "XRPUSDT" // tick 0.0001, step 0.1, at least 5 USDT an order
	account = "account"
)

func dec(s string) decimal.Decimal { return decimal.RequireFromString(s) }

// event is an assignment, a journal entry, a step or status in the log, or the announcement of a late
// order.
type event struct {
	assigned *assignment
	entry    *sim.JournalEntry
	step     *strategy.Step
	status   *status
	late     string
	do       func(*checkertest.Checker) // anything else
}

type assignment struct {
	at    exchange.Micros
	node  string
	epoch uint64
}

// status is the status of a book after the log entry at index, which the node has applied.
type status struct {
	at    exchange.Micros
	node  string
	index uint64
	book  strategy.Settings
}

// runRecord is everything that the checker needs to know about a run.
type runRecord struct {
	cfg     checkertest.Config
	events  []event
	initial map[string]decimal.Decimal
	final   []exchange.Balance
	end     checkertest.FinalState
}

// record passes the event to the checker.
func (e event) record(c *checkertest.Checker) {
	switch {
	case e.assigned != nil:
		c.RecordAssignment(e.assigned.at, symbol, e.assigned.node, 1, e.assigned.epoch)
	case e.entry != nil:
		c.RecordEntry(*e.entry)
	case e.step != nil:
		c.RecordStep(e.step, nil)
	case e.do != nil:
		e.do(c)
	case e.late != "":
		c.ExpectLate(e.late)
	case e.status != nil:
		c.RecordStatus(e.status.at, e.status.node, e.status.index, symbol, &e.status.book)
	}
}

// clone returns a copy that a test can change.
func (r runRecord) clone() runRecord {
	events := make([]event, len(r.events))
	for i, e := range r.events {
		events[i] = e
		switch {
		case e.assigned != nil:
			a := *e.assigned
			events[i].assigned = &a
		case e.entry != nil:
			entry := *e.entry
			events[i].entry = &entry
		}
	}
	r.events = events
	r.initial, r.final = maps.Clone(r.initial), slices.Clone(r.final)
	r.end.Databases = slices.Clone(r.end.Databases)
	for i := range r.end.Databases {
		s := &r.end.Databases[i]
		s.Orders, s.Fills, s.Positions, s.State = slices.Clone(s.Orders), slices.Clone(s.Fills), slices.Clone(s.Positions), slices.Clone(s.State)
		s.Books = slices.Clone(s.Books)
		for i := range s.Positions {
			s.Positions[i] = s.Positions[i].Clone()
		}
		s.Trades, s.Watermarks = maps.Clone(s.Trades), maps.Clone(s.Watermarks)
		for name := range s.Trades {
			s.Trades[name] = slices.Clone(s.Trades[name])
		}
	}
	r.end.Trades = maps.Clone(r.end.Trades)
	return r
}

// check checks the run and returns the checker.
func (r runRecord) check(tb testing.TB) *checkertest.Checker {
	tb.Helper()
	c := r.checkJournal(tb)
	c.CheckDatabases(r.end)
	return c
}

// checkJournal checks the run without its databases.
func (r runRecord) checkJournal(tb testing.TB) *checkertest.Checker {
	tb.Helper()
	c, err := checkertest.New(r.cfg)
	if err != nil {
		tb.Fatal(err)
	}
	for _, e := range r.events {
		e.record(c)
	}
	c.CheckBalances(r.initial, r.final)
	return c
}

// brokenRules returns the violated rules, sorted and without duplicates.
func brokenRules(violations []checkertest.Violation) []checkertest.Rule {
	var broken []checkertest.Rule
	for _, v := range violations {
		broken = append(broken, v.Rule)
	}
	slices.Sort(broken)
	return slices.Compact(broken)
}

func formatViolations(violations []checkertest.Violation) string {
	text := make([]string, 0, len(violations))
	for _, v := range violations {
		text = append(text, v.String())
	}
	return strings.Join(text, "\n")
}

package checkertest_test

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/sim"
	"hedgehog/node/checkertest"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// valid is a run without violations. It is recorded once; each test changes its own
// copy.
var valid = struct {
	sync.Once
	runRecord
}{}

func validRun(tb testing.TB) runRecord {
	tb.Helper()
	valid.Do(func() { valid.runRecord = recordRun(tb, 1, true, 400) })
	if valid.events == nil {
		tb.Fatal("recording the valid run has failed in another test")
	}
	return valid.clone()
}

func TestValidRunsHaveNoViolations(t *testing.T) {
	for seed := range uint64(4) {
		j := recordRun(t, seed, seed < 2, 400).check(t)
		if v := j.Violations(); len(v) > 0 {
			t.Errorf("seed %d: %d violations:\n%s", seed, len(v), formatViolations(v))
		}
		if c := j.Counts(); c.Orders < 20 || c.Cycles < 5 || c.Cancels < 2 {
			t.Errorf("seed %d: too few events: %+v", seed, c)
		}
	}
}

func TestAnyValidJournalHasNoViolations(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := newTestCluster(t, rapid.Uint64().Draw(rt, "seed"), rapid.Bool().Draw(rt, "partial fills"))
		c.trades(rapid.IntRange(1, 200).Draw(rt, "trades"))
		r := c.record
		r.final = c.engine.Account(account).Balances
		j := r.checkJournal(t)
		if v := j.Violations(); len(v) > 0 {
			rt.Fatalf("%d violations:\n%s", len(v), formatViolations(v))
		}
	})
}

// at returns the index of the first matching event.
func (r *runRecord) at(tb testing.TB, wanted func(event) bool) int {
	tb.Helper()
	i := slices.IndexFunc(r.events, wanted)
	if i < 0 {
		tb.Fatal("the valid run has no such event")
	}
	return i
}

// first returns the first matching journal entry, which the caller may change.
func (r *runRecord) first(tb testing.TB, kind sim.JournalEvent, side exchange.Side, status exchange.Status) *sim.JournalEntry {
	tb.Helper()
	return r.events[r.at(tb, func(e event) bool {
		return e.entry != nil && e.entry.Event == kind && e.entry.Side == side && e.entry.Status == status
	})].entry
}

// insert inserts an entry after another one.
func (r *runRecord) insert(tb testing.TB, behind *sim.JournalEntry, e sim.JournalEntry) {
	tb.Helper()
	i := r.at(tb, func(at event) bool { return at.entry == behind })
	r.events = slices.Insert(r.events, i+1, event{entry: &e})
}

func (r *runRecord) drop(tb testing.TB, e *sim.JournalEntry) {
	tb.Helper()
	i := r.at(tb, func(at event) bool { return at.entry == e })
	r.events = slices.Delete(r.events, i, i+1)
}

// another returns a new order like o with the next attempt's id, placed a moment later.
func another(tb testing.TB, o sim.JournalEntry) sim.JournalEntry {
	tb.Helper()
	id, err := trader.ParseOrderID(o.ClientOrderID)
	if err != nil {
		tb.Fatal(err)
	}
	id.Attempt++
	o.ClientOrderID = id.String()
	return again(o)
}

// again returns a new order like o with the same client order id, placed a moment later.
func again(o sim.JournalEntry) sim.JournalEntry {
	o.OrderID, o.Status, o.Time, o.Event, o.TradeID = 999_999, exchange.New, o.Time+1, sim.JournalOrder, 0
	return o
}

// intent returns the order in the first step that has it, which the caller may change.
func (r *runRecord) intent(tb testing.TB, clientID string) *strategy.Order {
	tb.Helper()
	p := r.positionOf(tb, clientID)
	return &p.Orders[slices.IndexFunc(p.Orders, func(o strategy.Order) bool { return o.ClientID == clientID })]
}

// positionOf returns the position of an order in the first step that has it. The caller may modify it.
func (r *runRecord) positionOf(tb testing.TB, clientID string) *strategy.Position {
	tb.Helper()
	for i, e := range r.events {
		if e.step == nil {
			continue
		}
		step := *e.step
		step.Positions = slices.Clone(step.Positions)
		for j, p := range step.Positions {
			if slices.ContainsFunc(p.Orders, func(o strategy.Order) bool { return o.ClientID == clientID }) {
				step.Positions[j] = p.Clone()
				r.events[i].step = &step
				return step.Positions[j]
			}
		}
	}
	tb.Fatalf("no step has order %s", clientID)
	return nil
}

// stop inserts a change of status of the book that has sent the order. The node applies it two seconds before
// the order, and turns the book on again after the order. stop returns the change, which the caller may
// modify.
func (r *runRecord) stop(tb testing.TB, o *sim.JournalEntry, to strategy.Status) *status {
	tb.Helper()
	node, _ := checkertest.ParseUserAgent(o.UserAgent)
	for _, book := range bookSettings() {
		if !strings.HasPrefix(o.ClientOrderID, trader.Prefix("abcde", 1, symbol, book.Book)+"-") {
			continue
		}
		at := r.at(tb, func(e event) bool { return e.entry == o })
		before, after := &status{o.Time - 2_000_000, node, 7, book}, &status{o.Time, node, 8, book}
		before.book.Status = to
		r.events = slices.Insert(r.events, at+1, event{status: after})
		r.events = slices.Insert(r.events, at, event{status: before})
		return before
	}
	tb.Fatalf("order %s is of no book", o.ClientOrderID)
	return nil
}

func otherNode(userAgent string) string {
	if userAgent == agent("a") {
		return agent("b")
	}
	return agent("a")
}

func TestViolationsInTheJournalAreFound(t *testing.T) {
	tests := []struct {
		name  string
		rule  checkertest.Rule
		spoil func(t *testing.T, r *runRecord)
	}{
		{"an order of another node", checkertest.OneTrader, func(t *testing.T, r *runRecord) {
			o := r.first(t, sim.JournalOrder, exchange.Sell, exchange.New)
			o.UserAgent = otherNode(o.UserAgent)
		}},
		{"a cancel of another node", checkertest.OneTrader, func(t *testing.T, r *runRecord) {
			o := r.first(t, sim.JournalOrder, exchange.Sell, exchange.New)
			c := *o
			c.Event, c.Status, c.UserAgent = sim.JournalCancel, exchange.Canceled, otherNode(o.UserAgent)
			r.insert(t, o, c)
		}},
		{"an order before anybody owns the symbol", checkertest.OneTrader, func(t *testing.T, r *runRecord) {
			r.events[0].assigned.at += exchange.Micros(time.Hour.Microseconds())
		}},
		{"an order after the symbol was unassigned", checkertest.OneTrader, func(t *testing.T, r *runRecord) {
			i := r.at(t, func(e event) bool { return e.assigned != nil && e.assigned.epoch == 2 })
			r.events[i].assigned.node = ""
		}},
		{"an order of the old owner just after a change of owner", checkertest.OneTrader, func(t *testing.T, r *runRecord) {
			i := r.at(t, func(e event) bool { return e.assigned != nil && e.assigned.epoch == 2 })
			before := slices.IndexFunc(r.events[:i], func(e event) bool { return e.entry != nil && e.entry.Event == sim.JournalOrder })
			late := *r.events[before].entry
			late.Time = r.events[i].assigned.at + 1
			r.events = slices.Insert(r.events, i+1, event{entry: &late})
		}},
		{"an epoch with two owners", checkertest.Epochs, func(t *testing.T, r *runRecord) {
			i := r.at(t, func(e event) bool { return e.assigned != nil && e.assigned.epoch == 2 })
			r.events = append(r.events, event{assigned: &assignment{r.events[i].assigned.at, "c", 2}})
		}},
		{"a decreasing epoch", checkertest.Epochs, func(t *testing.T, r *runRecord) {
			i := r.at(t, func(e event) bool { return e.assigned != nil && e.assigned.epoch == 2 })
			r.events[i].assigned.epoch = 99
		}},
		{"an order of another program", checkertest.OwnOrders, func(t *testing.T, r *runRecord) {
			r.first(t, sim.JournalOrder, exchange.Buy, exchange.New).UserAgent = "curl/8.0"
		}},
		{"a client order id that names no position", checkertest.OwnOrders, func(t *testing.T, r *runRecord) {
			r.first(t, sim.JournalOrder, exchange.Buy, exchange.New).ClientOrderID = "by-hand"
		}},
		{"a side that differs from the client order id", checkertest.OwnOrders, func(t *testing.T, r *runRecord) {
			r.first(t, sim.JournalOrder, exchange.Sell, exchange.New).Side = exchange.Buy
		}},
		{"an order of another symbol", checkertest.OwnOrders, func(t *testing.T, r *runRecord) {
			r.first(t, sim.JournalOrder, exchange.Buy, exchange.New).Symbol = "XRPETH"
		}},
		{"an order sent again", checkertest.SentOnce, func(t *testing.T, r *runRecord) {
			f := r.first(t, sim.JournalFill, exchange.Buy, exchange.Filled)
			r.insert(t, f, again(*f))
		}},
		{"an order sent again and rejected as a duplicate", checkertest.SentOnce, func(t *testing.T, r *runRecord) {
			o := r.first(t, sim.JournalOrder, exchange.Buy, exchange.New)
			e := *o
			e.Event, e.OrderID, e.Status, e.Code = sim.JournalReject, 0, exchange.Rejected, wire.CodeOrderRejected
			r.insert(t, o, e)
		}},
		{"a sell order that includes the commission", checkertest.SoldIsBought, func(t *testing.T, r *runRecord) {
			o := r.first(t, sim.JournalOrder, exchange.Sell, exchange.New)
			o.Quantity = o.Quantity.Add(dec("0.1"))
		}},
		{"a second sell order for the same quantity", checkertest.SoldIsBought, func(t *testing.T, r *runRecord) {
			o := r.first(t, sim.JournalOrder, exchange.Sell, exchange.New)
			r.insert(t, o, another(t, *o))
		}},
		{"a purchase above the budget", checkertest.WithinBudget, func(t *testing.T, r *runRecord) {
			o := r.first(t, sim.JournalOrder, exchange.Buy, exchange.New)
			more := another(t, *o)
			more.Quantity = dec("400")
			r.insert(t, o, more)
		}},
		{"a lower budget", checkertest.WithinBudget, func(_ *testing.T, r *runRecord) { r.cfg.Budget = dec("190") }},
		{"an order without a step", checkertest.IntentFirst, func(t *testing.T, r *runRecord) {
			o := r.first(t, sim.JournalOrder, exchange.Sell, exchange.New)
			r.intent(t, o.ClientOrderID).ClientID = "another"
		}},
		{"an order before its step", checkertest.IntentFirst, func(t *testing.T, r *runRecord) {
			o := r.at(t, func(e event) bool { return e.entry != nil })
			r.events = slices.Insert(r.events, 1, r.events[o])
		}},
		{"an order after its deadline", checkertest.InTime, func(t *testing.T, r *runRecord) {
			o := r.first(t, sim.JournalOrder, exchange.Sell, exchange.New)
			r.intent(t, o.ClientOrderID).SendBy = o.Time - 1
		}},
		{"a purchase after a shutdown", checkertest.StoppedMeansStopped, func(t *testing.T, r *runRecord) {
			r.stop(t, r.first(t, sim.JournalOrder, exchange.Buy, exchange.New), strategy.Shutdown)
		}},
		{"a new deal of a book that finishes", checkertest.StoppedMeansStopped, func(t *testing.T, r *runRecord) {
			r.stop(t, r.first(t, sim.JournalOrder, exchange.Buy, exchange.New), strategy.Shutdown).book.KeepsDeal = true
		}},
		{"a fill of a buy order of a book that is off", checkertest.StoppedMeansStopped, func(t *testing.T, r *runRecord) {
			r.stop(t, r.first(t, sim.JournalFill, exchange.Buy, exchange.PartiallyFilled), strategy.Off)
		}},
		{"a price that is no multiple of the tick size", checkertest.Filters, func(t *testing.T, r *runRecord) {
			o := r.first(t, sim.JournalOrder, exchange.Buy, exchange.New)
			o.Price = o.Price.Add(dec("0.00001"))
		}},
		{"a quantity that is no multiple of the step size", checkertest.Filters, func(t *testing.T, r *runRecord) {
			o := r.first(t, sim.JournalOrder, exchange.Buy, exchange.New)
			o.Quantity = o.Quantity.Sub(dec("0.01"))
		}},
		{"a missing fill", checkertest.FillsAddUp, func(t *testing.T, r *runRecord) {
			partial := make(map[int64]*sim.JournalEntry) // by order; only a later fill that completes the order shows the gap
			last := r.at(t, func(e event) bool {
				if e.entry == nil || e.entry.Event != sim.JournalFill {
					return false
				}
				if e.entry.Status == exchange.PartiallyFilled {
					partial[e.entry.OrderID] = e.entry
				}
				return e.entry.Status == exchange.Filled && partial[e.entry.OrderID] != nil
			})
			r.drop(t, partial[r.events[last].entry.OrderID])
		}},
		{"a duplicate fill", checkertest.FillsAddUp, func(t *testing.T, r *runRecord) {
			f := r.first(t, sim.JournalFill, exchange.Buy, exchange.PartiallyFilled)
			r.insert(t, f, *f)
		}},
		{"a fill of more than the open quantity", checkertest.FillsAddUp, func(t *testing.T, r *runRecord) {
			f := r.first(t, sim.JournalFill, exchange.Buy, exchange.Filled)
			f.Quantity = f.Quantity.Add(dec("0.1"))
		}},
		{"a fill of an unknown order", checkertest.FillsAddUp, func(t *testing.T, r *runRecord) {
			r.first(t, sim.JournalFill, exchange.Buy, exchange.PartiallyFilled).OrderID = 999_999
		}},
		{"a fill at a worse price", checkertest.FillsAddUp, func(t *testing.T, r *runRecord) {
			f := r.first(t, sim.JournalFill, exchange.Sell, exchange.Filled)
			f.Price = f.Price.Sub(dec("0.0001"))
		}},
		{"a fill of a cancelled order", checkertest.FillsAddUp, func(t *testing.T, r *runRecord) {
			i := r.at(t, func(e event) bool { return e.entry != nil && e.entry.Event == sim.JournalCancel })
			late := *r.events[i].entry
			late.Event, late.Status = sim.JournalFill, exchange.Filled
			r.insert(t, r.events[i].entry, late)
		}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			r := validRun(t)
			tt.spoil(t, &r)
			wantBroken(t, r.check(t), tt.rule)
		})
	}
}

// wantBroken fails the test unless the rule was violated. Other rules may be violated
// as well.
func wantBroken(t *testing.T, c *checkertest.Checker, rule checkertest.Rule) {
	t.Helper()
	broken := brokenRules(c.Violations())
	if !slices.Contains(broken, rule) {
		t.Errorf("violated rules %v, want %s among them\n%s", broken, rule, formatViolations(c.Violations()))
	}
}

func TestAllowedLateOrdersAreNoViolation(t *testing.T) {
	for name, change := range map[string]func(r *runRecord){
		"a buy order decided on before the shutdown": func(r *runRecord) {
			o := r.first(t, sim.JournalOrder, exchange.Buy, exchange.New)
			r.intent(t, o.ClientOrderID).Time -= 2_000_000
			r.stop(t, o, strategy.Shutdown)
		},
		"a buy order of a deal that began before its book finished": func(r *runRecord) {
			o := r.first(t, sim.JournalOrder, exchange.Buy, exchange.New)
			r.stop(t, o, strategy.Shutdown).book.KeepsDeal = true
			r.positionOf(t, o.ClientOrderID).Start -= 2_000_000
		},
		"a buy order of a node that has not applied the shutdown": func(r *runRecord) {
			r.stop(t, r.first(t, sim.JournalOrder, exchange.Buy, exchange.New), strategy.Shutdown).node = "b"
		},
		"a sell order after a shutdown": func(r *runRecord) {
			r.stop(t, r.first(t, sim.JournalOrder, exchange.Sell, exchange.New), strategy.Shutdown)
		},
		"a buy order accepted after it was given up": func(r *runRecord) {
			o := r.first(t, sim.JournalOrder, exchange.Buy, exchange.New)
			intent := r.intent(t, o.ClientOrderID)
			intent.Time, intent.SendBy = intent.Time-70_000_000, intent.SendBy-70_000_000
			r.stop(t, o, strategy.Off)
			r.events = slices.Insert(r.events, 0, event{late: o.ClientOrderID})
		},
		"an order that was accepted when the symbol had another owner": func(r *runRecord) {
			o := r.first(t, sim.JournalOrder, exchange.Sell, exchange.New)
			o.UserAgent = otherNode(o.UserAgent)
			r.events = slices.Insert(r.events, 0, event{late: o.ClientOrderID})
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := validRun(t)
			change(&r)
			if v := r.check(t).Violations(); len(v) > 0 {
				t.Errorf("violations:\n%s", formatViolations(v))
			}
		})
	}
}

func TestAnExpiredRequestIsNotADuplicate(t *testing.T) {
	r := validRun(t)
	o := r.first(t, sim.JournalOrder, exchange.Buy, exchange.New)
	late := *o
	late.Event, late.OrderID, late.Status, late.Code = sim.JournalReject, 0, exchange.Rejected, wire.CodeTimestamp
	r.insert(t, o, late)
	if v := r.check(t).Violations(); len(v) > 0 {
		t.Errorf("violations:\n%s", formatViolations(v))
	}
}

func TestClockUncertaintyIsTolerated(t *testing.T) {
	r := validRun(t)
	// The assignments are recorded two seconds late and in the wrong order.
	var owners, entries []event
	for _, e := range r.events {
		if e.assigned != nil {
			e.assigned.at += 2_000_000
			owners = append(owners, e)
		} else {
			entries = append(entries, e)
		}
	}
	slices.Reverse(owners)
	r.events = append(owners, entries...)
	r.cfg.ClockUncertainty = 2 * time.Second
	if v := r.check(t).Violations(); len(v) > 0 {
		t.Errorf("violations within the clock uncertainty:\n%s", formatViolations(v))
	}
	r.cfg.ClockUncertainty = time.Second / 2
	wantBroken(t, r.check(t), checkertest.OneTrader)
}

func TestViolationString(t *testing.T) {
	r := validRun(t)
	o := r.first(t, sim.JournalOrder, exchange.Sell, exchange.New)
	o.UserAgent = otherNode(o.UserAgent)
	v := r.check(t).Violations()
	if len(v) != 1 {
		t.Fatalf("%d violations, want 1:\n%s", len(v), formatViolations(v))
	}
	for _, part := range []string{o.Time.Time().Format("15:04:05.000000"), " one-trader XRPUSDT: order ", o.ClientOrderID, "SELL", `accepted from "b", owners are "a" from `} {
		if !strings.Contains(v[0].String(), part) {
			t.Errorf("%q does not contain %q", v[0], part)
		}
	}
}

func TestParseUserAgent(t *testing.T) {
	for userAgent, want := range map[string]string{
		"hedgehog/1.2.3 (node-a)": "node-a", "hedgehog/dev (b)": "b",
		"hedgehog/1 ()": "", "hedgehog/1": "", "curl/8 (a)": "", "hedgehog/1 (a": "", "": "",
	} {
		if node, ok := checkertest.ParseUserAgent(userAgent); ok != (want != "") || ok && node != want {
			t.Errorf("%q: got %q (%t), want %q", userAgent, node, ok, want)
		}
	}
}

//go:build linux

package e2e_test

import (
	"bytes"
	"context"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/node/checkertest"
	"hedgehog/strategy"
)

// This file has two rules that hold under any faults.
//
// Progress: if a majority of the voters have working disks and reach each other and the exchange, then within 20 s every symbol has
// an owner that trades, and a halt through any of them takes effect on all nodes.
//
// Truth: once a fault has lasted 20 s, killing as many nodes as "may fail" says leaves the cluster trading. No message says that
// nothing trades while the journal has new orders, or that nodes take over when none can.

const (
	// ruleTime is the time of both rules, with the profile lan.
	ruleTime = 20 * time.Second
	// answerTime is how long a working cluster may take for a request on a busy machine.
	answerTime = 4 * time.Second
	// haltPatience is how long "hedgehog halt" waits for an answer.
	haltPatience = 15 * time.Second
	// haltDelay is how long orders that were accepted before a halt can still arrive at the exchange.
	haltDelay = time.Second
	// buyTime is how long the test waits for a manual order.
	buyTime = 500 * time.Millisecond
	// leaseTime is the longest time in which a node can send orders after a fault.
	leaseTime = 1500 * time.Millisecond
)

// checkProgress checks the rule Progress for faults that have lasted ruleTime.
func (l *lasting) checkProgress(began time.Time) {
	l.t.Helper()
	majority := l.damage.majority()
	if len(majority) == 0 {
		return
	}
	now := time.Now()
	if idle := l.idleSymbols(now, now.Add(answerTime)); len(idle) > 0 {
		l.violate("Progress", "%v are not traded after %s", idle, ruleTime)
	}
	l.note("longest time without an order %.1f s", longestPause(l.journal.orders(), began, time.Now()).Seconds())
	for _, name := range majority {
		if !l.checkHalt(name) {
			return // the next halt would find this one in an unknown state
		}
	}
	l.note("halted through %v", majority)
}

// idleSymbols waits until the exchange has accepted an order of each symbol after since. It returns those without one at the
// deadline. Strategies may be idle, so it also places manual orders.
func (l *lasting) idleSymbols(since, deadline time.Time) []string {
	l.t.Helper()
	for ; ; l.superviseUntil(time.Now().Add(50 * time.Millisecond)) {
		idle := slices.Clone(l.c.symbols)
		for _, e := range between(l.journal.orders(), since, deadline) {
			idle = without(idle, e.Symbol)
		}
		if len(idle) == 0 || time.Now().After(deadline) {
			return idle
		}
		if time.Since(since) > buyTime {
			l.buy(idle)
		}
	}
}

// buy orders a little of each symbol, and returns after buyTime. Only the journal shows the result. The nodes take turns, since not
// each may reach the owner.
func (l *lasting) buy(symbols []string) {
	l.t.Helper()
	ctx, cancel := context.WithCancel(l.t.Context())
	var asking sync.WaitGroup
	defer asking.Wait()
	defer cancel()
	running := l.c.running()
	l.turn++
	for _, symbol := range symbols {
		client := running[(l.turn+slices.Index(l.c.symbols, symbol))%len(running)].client
		order := api.ManualOrder{Symbol: symbol, Side: exchange.Buy, Spend: decimal.NewFromInt(15)}
		asking.Go(func() { _, _ = client.PlaceOrder(ctx, order) })
	}
	l.superviseUntil(time.Now().Add(buyTime))
}

// checkHalt halts trading through a node, checks that no node buys any more, and resumes. It reports whether both were confirmed.
func (l *lasting) checkHalt(name string) bool {
	l.t.Helper()
	if !l.setHalt(name, "halt", api.Halt{Level: strategy.HaltBuying}) {
		return false
	}
	halted := time.Now()
	l.superviseUntil(halted.Add(haltDelay))
	l.buy(l.c.symbols)
	for l.journal.orders(); len(l.journal.openBuys) > 0 && time.Since(halted) < ruleTime; l.journal.orders() {
		l.superviseUntil(time.Now().Add(100 * time.Millisecond))
	}
	if open := slices.Sorted(maps.Keys(l.journal.openBuys)); len(open) > 0 {
		l.violate("Progress", "the buy orders %v are open %s after a halt through %s", open, ruleTime, name)
	}
	late := between(l.journal.orders(), halted.Add(haltDelay), time.Now())
	if i := slices.IndexFunc(late, func(e sim.JournalEntry) bool { return e.Side == exchange.Buy }); i >= 0 {
		l.violate("Progress", "a buy order follows a halt through %s: %+v", name, late[i])
	}
	return l.setHalt(l.nodeWithLeader(name), "resume", api.Halt{})
}

// nodeWithLeader returns a node of the majority that has a leader, or else the given one. Only a halt must work through all of them.
func (l *lasting) nodeWithLeader(otherwise string) string {
	for _, name := range l.damage.majority() {
		if status, err := l.clients[name].Cluster(l.t.Context()); err == nil && status.Quorum {
			return name
		}
	}
	return otherwise
}

// setHalt halts or resumes trading through a node, and reports whether the node has confirmed it.
func (l *lasting) setHalt(name, command string, halt api.Halt) bool {
	l.t.Helper()
	ctx, cancel := context.WithTimeout(l.t.Context(), haltPatience)
	defer cancel()
	began := time.Now()
	_, err := l.clients[name].Halt(ctx, halt)
	if err != nil {
		l.inbox.add(command+" on "+name, err.Error())
		l.violate("Progress", "%s through %s fails: %v", command, name, err)
	} else if took := time.Since(began); took > answerTime {
		l.violate("Progress", "%s through %s took %s", command, name, took)
	}
	return err == nil
}

// claimedTolerance returns the highest number of nodes that may fail according to any node, and a node that says so.
func (l *lasting) claimedTolerance() (tolerance int, by string) {
	ctx, cancel := context.WithTimeout(l.t.Context(), time.Second)
	defer cancel()
	claims := make([]int, len(l.names))
	var asking sync.WaitGroup
	for i, name := range l.names {
		asking.Go(func() {
			status, _ := l.clients[name].Cluster(ctx) // a node that does not answer claims nothing
			claims[i] = status.FailureTolerance
		})
	}
	asking.Wait()
	l.note("may fail %v", claims)
	tolerance = slices.Max(claims)
	return tolerance, l.names[slices.Index(claims, tolerance)]
}

// checkTolerance kills as many nodes as may fail, and checks that the cluster then trades.
func (l *lasting) checkTolerance(r *rand.Rand, tolerance int, by string) {
	l.t.Helper()
	if tolerance == 0 {
		return
	}
	order := slices.Clone(l.names)
	r.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	lost := l.damage.worstLoss(order, tolerance)
	l.kill(lost...)
	since := time.Now()
	if idle := l.idleSymbols(since.Add(leaseTime), since.Add(ruleTime)); len(idle) > 0 {
		l.violate("Truth", "%s says that %d may fail, but %v are not traded %s after kill -9 of %v", by, tolerance, idle, ruleTime, lost)
		return
	}
	l.note("traded %.1f s after kill -9 of %v", time.Since(since).Seconds(), lost)
}

// checkMessages checks what users have been told since the last call. The faults have ended at the given time.
func (l *lasting) checkMessages(ended time.Time) {
	l.t.Helper()
	messages, orders := l.inbox.take(), l.journal.orders()
	reported := make(map[string]bool)
	for _, m := range messages {
		if why := m.refute(orders, ended); why != "" && !reported[m.source+why] {
			reported[m.source+why] = true
			l.violate("Truth", "at %s, %s says %q, but %s", m.at.Format(time.TimeOnly), m.source, m.text, why)
		}
	}
	l.note("%d messages", len(messages))
}

// journalTail follows the exchange's journal. Reading all of it each time would slow down the nodes of a long run.
type journalTail struct {
	t        testing.TB
	path     string
	offset   int64
	accepted []sim.JournalEntry
	openBuys map[string]bool // by client order id
}

// orders reads the new entries, and returns the accepted orders.
func (j *journalTail) orders() []sim.JournalEntry {
	j.t.Helper()
	f, err := os.Open(j.path)
	check(j.t, err)
	defer func() { _ = f.Close() }()
	text, err := io.ReadAll(io.NewSectionReader(f, j.offset, 1<<40))
	check(j.t, err)
	entries, err := checkertest.ReadJournal(bytes.NewReader(text)) // without an incomplete last line
	check(j.t, err)
	j.offset += int64(bytes.LastIndexByte(text, '\n') + 1)
	for _, e := range entries {
		if e.Event == sim.JournalOrder {
			j.accepted = append(j.accepted, e)
		}
		switch {
		case e.Side != exchange.Buy || e.Event == sim.JournalReject:
		case e.Status.Done():
			delete(j.openBuys, e.ClientOrderID)
		default:
			j.openBuys[e.ClientOrderID] = true
		}
	}
	return j.accepted
}

// forget drops the orders that are too old to refute a message.
func (j *journalTail) forget() {
	j.accepted = between(j.accepted, time.Now().Add(-ruleTime), time.Now())
}

// between returns the entries in (from, to].
func between(entries []sim.JournalEntry, from, to time.Time) []sim.JournalEntry {
	return slices.DeleteFunc(slices.Clone(entries), func(e sim.JournalEntry) bool { return !e.Time.Time().After(from) || e.Time.Time().After(to) })
}

// longestPause returns the longest time without an entry in (from, to].
func longestPause(entries []sim.JournalEntry, from, to time.Time) (longest time.Duration) {
	for _, e := range between(entries, from, to) {
		longest, from = max(longest, e.Time.Time().Sub(from)), e.Time.Time()
	}
	return max(longest, to.Sub(from))
}

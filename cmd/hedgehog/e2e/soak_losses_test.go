//go:build linux

package e2e_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/node/checkertest"
	"hedgehog/strategy"
)

// This file has the faults in which a node of the healthy cluster loses its data or the exchange. They come one at a
// time, and the next fault begins only when the node votes again. So at most one node lacks data.

const (
	// reliefWithin is the longest time until other nodes trade the symbols of one that has lost the exchange.
	reliefWithin = 15 * time.Second
	// unknownWait is how long a trader waits for an order with an unknown outcome.
	unknownWait = time.Minute
)

// dataCopy is an earlier state of a node's data directory.
type dataCopy struct{ node, dir string }

// runLoss injects a loss, and waits until the cluster has recovered.
func (s *soak) runLoss(l loss) {
	s.t.Helper()
	s.faults[l.kind]++
	switch l.kind {
	case exchangeRefuses, exchangeSilent:
		s.loseExchange(l)
		s.awaitRecovery()
		return
	case rolledBack:
		s.rollBack(l)
	default:
		s.wipe(l)
	}
	since := time.Now()
	s.awaitRecovery()
	for _, m := range s.c.running() {
		eventuallyEvery(s.t, 50*time.Millisecond, fmt.Sprintf("%s to see %d voters again", m.name, len(s.names)), func() bool {
			status, err := m.client.Cluster(s.t.Context())
			alive, all := status.Voters()
			return err == nil && alive == len(s.names) && all == len(s.names)
		})
	}
	s.rebuilds = append(s.rebuilds, time.Since(since))
}

// begin makes the victim the leader if the loss says so, and logs the loss.
func (s *soak) begin(l loss, victim string) {
	s.t.Helper()
	if l.leads {
		eventuallyEvery(s.t, 200*time.Millisecond, victim+" to lead", func() bool {
			if s.c.leader() == victim {
				return true
			}
			_, _ = s.c.any().client.ChangeNode(s.t.Context(), "transfer-leader", api.NodeRequest{Node: victim}) // the next attempt shows the result
			return false
		})
	}
	s.t.Logf("%s: %s: %s, while %s leads", time.Now().Format(time.TimeOnly), victim, l.kind, s.c.leader())
}

// wipe starts a node again with an empty data directory and the same command line.
//
// In wipedVoter, a minority has missed changes that the node has helped to commit. The empty node then reaches only
// that minority. If they elected a leader, these changes would be lost.
func (s *soak) wipe(l loss) {
	s.t.Helper()
	// The first node is never killed, and a copy is of use only with the directory that it was taken from.
	candidates := without(s.names[1:], s.copy.node)
	victim := candidates[l.pick%len(candidates)]
	s.begin(l, victim)
	// A drain while the minority is cut off can make the victim the only voter, whose loss needs a restore.
	s.operator.keepVoters = l.kind == wipedVoter
	defer func() { s.operator.keepVoters = false }()
	defer s.operator.start()()
	if l.kind == wiped {
		s.c.kill(victim)
		s.destroy(victim)
		s.superviseUntil(time.Now().Add(l.hold))
		s.c.start(victim)
		return
	}
	others := without(s.names, victim)
	outdated, current := others[:len(others)/2], others[len(others)/2:]
	heal := s.splitOff(outdated)
	s.superviseUntil(time.Now().Add(electionTime))
	s.c.kill(victim)
	defer s.splitOff(current)()
	heal()
	s.destroy(victim)
	s.c.start(victim)
	s.superviseUntil(time.Now().Add(electionTime + l.hold))
}

// electionTime is enough to elect a leader, and to commit some changes.
const electionTime = 4 * time.Second

// rollBack starts a node again with the copy of its data directory.
//
// No node can tell such a directory from one that is only behind. So the others confirm a change first: then a majority has
// all that was committed, without this node.
func (s *soak) rollBack(l loss) {
	s.t.Helper()
	victim := s.copy.node
	s.begin(l, victim)
	s.c.kill(victim)
	s.destroy(victim)
	s.copyDir(s.copy.dir, s.c.members[victim].dir)
	if err := os.RemoveAll(s.copy.dir); err != nil {
		s.t.Fatal(err)
	}
	s.copy = dataCopy{}
	s.operator.retry("a change without "+victim, func(ctx context.Context, client *api.Client) error {
		return s.operator.setBudget(ctx, client, s.c.symbols[0])
	})
	s.c.start(victim)
}

// keepCopy copies the data directory of a node that is down, unless there is a copy already.
func (s *soak) keepCopy(name string) {
	s.t.Helper()
	if s.copy.node == "" {
		s.copy = dataCopy{name, filepath.Join(s.c.dir, "copy")}
		s.copyDir(s.c.members[name].dir, s.copy.dir)
	}
}

// copyDir copies the content of a directory with its permissions.
func (s *soak) copyDir(from, to string) {
	s.t.Helper()
	if out, err := exec.CommandContext(s.t.Context(), "cp", "-a", from+"/.", to).CombinedOutput(); err != nil {
		s.t.Fatalf("copy %s: %v: %s", from, err, out)
	}
}

// destroy empties the data directory of a node that is down. For the checks of the databases, its trades, orders and fills
// still count as stored. checkHistory requires the living nodes to have them.
func (s *soak) destroy(name string) {
	s.t.Helper()
	m := s.c.members[name]
	lost, err := checkertest.ReadDatabase(s.t.Context(), fmt.Sprintf("%s before %s", name, time.Now().Format(time.TimeOnly)), m.database())
	if err != nil {
		s.t.Fatal(err)
	}
	s.c.destroyed = append(s.c.destroyed, lost)
	delete(s.samples, name) // they are of another database
	entries, err := os.ReadDir(m.dir)
	if err != nil {
		s.t.Fatal(err)
	}
	for _, e := range entries { // the directory may be a mount point
		if err := os.RemoveAll(filepath.Join(m.dir, e.Name())); err != nil {
			s.t.Fatal(err)
		}
	}
}

// loseExchange cuts the owner of a symbol off from the exchange until other nodes trade all its symbols. Their traders must
// run and get trades within reliefWithin.
func (s *soak) loseExchange(l loss) {
	s.t.Helper()
	var victim string
	var theirs []string
	for len(theirs) == 0 { // symbols can move during a change of the leader
		victim = s.awaitShares()[s.c.symbols[l.pick%len(s.c.symbols)]]
		s.begin(l, victim)
		theirs = symbolsOf(s.awaitShares(), victim)
	}
	ways := []route{{victim, exchangeMachine}, {exchangeMachine, victim}}
	since := time.Now()
	if l.kind == exchangeRefuses {
		defer s.lan.refuse(ways...)()
	} else {
		defer s.cutOff(ways)()
	}
	eventuallyEvery(s.t, 50*time.Millisecond, fmt.Sprintf("%v to leave %s, which has lost the exchange", theirs, victim), func() bool {
		owners := s.c.owners()
		return !slices.ContainsFunc(theirs, func(symbol string) bool { return owners[symbol] == victim || owners[symbol] == "" })
	})
	s.c.awaitTraders(theirs, since)
	s.c.awaitTrading(theirs...)
	took := time.Since(since)
	if took > reliefWithin {
		s.t.Errorf("%s: %v had working owners after %s, want at most %s", l.kind, theirs, took, reliefWithin)
	}
	s.reliefs = append(s.reliefs, took)
	s.awaitRequests(theirs, victim, since)
}

// awaitRequests waits until the exchange has accepted an order or a cancellation of each symbol from another node than the
// victim. It may take a minute longer in a symbol whose new owner waits for an order with an unknown outcome.
func (s *soak) awaitRequests(symbols []string, victim string, since time.Time) {
	s.t.Helper()
	for _, symbol := range symbols {
		limit := reliefWithin + quietTime
		if s.hasUnsentOrder(symbol) {
			limit += unknownWait
		}
		eventuallyWithin(s.t, max(time.Until(since.Add(limit)), time.Second), 500*time.Millisecond, fmt.Sprintf("an order of %s within %s", symbol, limit), func() bool {
			return slices.ContainsFunc(s.c.entries(), func(e sim.JournalEntry) bool {
				sender, _ := checkertest.ParseUserAgent(e.UserAgent)
				return (e.Event == sim.JournalOrder || e.Event == sim.JournalCancel) && e.Symbol == symbol && sender != victim && e.Time > exchange.MicrosOf(since)
			})
		})
	}
}

// quietTime is the longest time in which the strategies of a symbol need no order.
const quietTime = 15 * time.Second

// hasUnsentOrder reports whether the cluster has stored an order of the symbol that the exchange has not seen.
func (s *soak) hasUnsentOrder(symbol string) bool {
	s.t.Helper()
	positions, err := s.c.members[s.c.leader()].client.Positions(s.t.Context(), symbol, false)
	if err != nil {
		s.t.Fatal(err)
	}
	seen := make(map[string]bool)
	for _, e := range s.c.entries() {
		seen[e.ClientOrderID] = true
	}
	return slices.ContainsFunc(positions, func(p *api.Position) bool {
		return slices.ContainsFunc(p.Orders, func(o strategy.Order) bool { return o.Live() && !seen[o.ClientID] })
	})
}

// without returns the names that are not among those to leave out.
func without(names []string, out ...string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(out, name) })
}

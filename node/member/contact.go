package member

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"hedgehog/cluster"
	"hedgehog/cluster/gossip"
	"hedgehog/cluster/peer"
	"hedgehog/cluster/quorum"
	"hedgehog/exchange"
)

// Nodes call each other once in each lease. The following times are numbers of such rounds.
const (
	// lostAfter is how long a link can fail before it is broken, and how long a report is valid.
	lostAfter = 3
	// noticeAfter is how long the other nodes need to notice and report what has happened.
	noticeAfter = 2
)

// Contacts exchanges reports with the other nodes, and so knows which of them can work together. Its methods are safe for
// concurrent use, and none uses the disk.
type Contacts struct {
	self    string
	started time.Time
	lease   time.Duration
	now     func() time.Time
	raft    Consensus
	members func() []gossip.Member
	peers   func() []cluster.Peer
	query   func(ctx context.Context, node, path string, body, answer any) error
	health  func() cluster.Health // of this node; may be nil
	applied func() uint64         // the index of the last command that this node has applied
	log     *slog.Logger

	due atomic.Uint64 // the latest index that a leader reported at least lostAfter rounds ago

	mu    sync.Mutex
	nodes map[string]*contact
	led   time.Time // the latest round in which this node had a leader, or its start
	// broken has the links between running nodes that do not work, with the number of rounds since they broke.
	broken map[[2]string]int
}

// contact is what a node knows about its link to one run of another node.
type contact struct {
	incarnation int64
	began       time.Time // the first round
	// answered is when it last answered a call, and called when it last called. Both begin with the first round.
	answered, called time.Time
	// doubted is the latest round in which it was running although gossip had declared it failed.
	doubted  time.Time
	report   quorum.Report
	reported time.Time // when the report arrived; zero if none has
}

// rounds returns the duration of a number of rounds. The odd microseconds keep rounds apart from other timers in the simulation.
func (cs *Contacts) rounds(n int) time.Duration {
	return time.Duration(n) * (cs.lease + 43*time.Microsecond)
}

// run exchanges reports with all other nodes until ctx ends, and resigns if this node leads outside of every team (see
// package quorum). It logs only after it has acted, since the log may be on a disk that hangs.
func (cs *Contacts) run(ctx context.Context) error {
	var outside int                // rounds in a row
	var reported [lostAfter]uint64 // by the leader, in the latest rounds
	for round := 0; ; round++ {
		next := cs.now().Add(cs.rounds(1))
		cs.exchangeReports(ctx)
		var successors []string
		view := cs.View()
		leader, _ := cs.raft.Leader()
		if due := reported[round%lostAfter]; due > 0 || leader.Name == cs.self { // losing the leader is not catching up
			cs.due.Store(due)
		}
		reported[round%lostAfter] = cs.of(leader.Name).report.Applied
		if leader.Name == cs.self {
			successors = view.Successors(cs.self)
		}
		cs.countBrokenLinks(view)
		switch outside++; {
		case len(successors) == 0:
			outside = 0
		case outside > noticeAfter:
			outside = 0
			own, err := view.Reports[cs.self], cs.raft.Resign(successors)
			cs.log.Warn("leadership given up, since other nodes work better", "successors", successors,
				"stalled", own.Stalled, "unreachable", own.Unreachable, "error", err)
		}
		if err := exchange.Sleep(ctx, next.Sub(cs.now())); err != nil {
			return err
		}
	}
}

// Behind returns the text of the fault cluster.FaultBehind, or "" if the node does not have it.
func (cs *Contacts) Behind() string {
	if cs.applied() >= cs.due.Load() {
		return ""
	}
	return "it has not caught up with the leader, so what it shows is outdated"
}

// exchangeReports calls all other nodes, and waits for one round at most.
func (cs *Contacts) exchangeReports(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, cs.rounds(1))
	defer cancel()
	names := cs.beginRound()
	own := cs.report()
	var calls sync.WaitGroup
	for _, name := range names {
		calls.Go(func() {
			var theirs quorum.Report
			if cs.query(ctx, name, ReportPath, own, &theirs) == nil && theirs.Validate(peer.CheckName) == nil {
				cs.update(name, func(c *contact, now time.Time) { c.answered, c.report, c.reported = now, theirs, now })
			}
		})
	}
	calls.Wait()
}

// beginRound brings the contacts up to date, and returns the nodes to call: the members of the Raft group that have not left, and
// the living nodes, since a joining node does not know the group yet.
func (cs *Contacts) beginRound() []string {
	now, led := cs.now(), cs.raft.HasQuorum()
	members := cs.members()
	var names []string
	for _, s := range cs.raft.Servers() {
		names = append(names, s.Name)
	}
	for _, p := range cs.peers() {
		names = append(names, p.Name)
	}
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if led {
		cs.led = now
	}
	nodes := make(map[string]*contact)
	for _, name := range names {
		seen, _ := findMember(members, name)
		if name == cs.self || seen.State == gossip.Left {
			continue
		}
		if nodes[name] = cs.nodes[name]; nodes[name] == nil || nodes[name].incarnation != seen.Meta.Started {
			nodes[name] = &contact{incarnation: seen.Meta.Started, began: now, answered: now, called: now}
		}
		if c := nodes[name]; cs.isHeard(seen, *c) {
			c.doubted = now
		}
	}
	cs.nodes = nodes
	return slices.Sorted(maps.Keys(nodes))
}

func (cs *Contacts) update(name string, change func(c *contact, now time.Time)) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if c := cs.nodes[name]; c != nil {
		change(c, cs.now())
	}
}

// of returns a copy of a contact. It is zero for a node that is not called.
func (cs *Contacts) of(name string) (c contact) {
	cs.update(name, func(known *contact, _ time.Time) { c = *known })
	return c
}

func (cs *Contacts) isRecent(t time.Time) bool { return cs.now().Sub(t) < cs.rounds(lostAfter) }

// AnswerReport takes the report of the calling node, and returns that of this one.
func (cs *Contacts) AnswerReport(ctx context.Context, theirs quorum.Report) (quorum.Report, error) {
	if err := theirs.Validate(peer.CheckName); err != nil {
		return quorum.Report{}, fmt.Errorf("report: %w", err)
	}
	cs.update(Caller(ctx), func(c *contact, now time.Time) { c.called, c.report, c.reported = now, theirs, now })
	return cs.report(), nil
}

package member

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"hedgehog/cluster/peer"
	"hedgehog/exchange"
	"hedgehog/node/api"
)

// ElectionsPath is the path of the call for the elections that a node knows.
const ElectionsPath = "/elections"

// electionPause is the time between two checks for a new leader, since Raft notifies only the winner. It is a prime, so
// that it does not coincide with other timers.
const electionPause = 241 * time.Millisecond

// Election is a term that has had a leader.
type Election struct {
	Term   uint64          `json:"term"`
	Leader string          `json:"leader"`
	Time   exchange.Micros `json:"time_us"` // when the node that first recorded it noticed
}

// elections keeps the latest MaxEvents elections. Its zero value is empty.
type elections struct {
	mu     sync.Mutex
	byTerm map[uint64]Election
}

// add adds an election, and reports whether it is new. Events are listed by their times, which come from several clocks. So add moves the
// time as far as the order of the terms needs, and leaves a microsecond for each term that is not known yet.
func (l *elections) add(e *Election) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, known := l.byTerm[e.Term]; known {
		return false
	}
	if l.byTerm == nil {
		l.byTerm = make(map[uint64]Election)
	}
	for term, other := range l.byTerm {
		if term < e.Term {
			e.Time = max(e.Time, other.Time+exchange.Micros(e.Term-term))
		}
	}
	for term, other := range l.byTerm {
		if term > e.Term {
			e.Time = min(e.Time, other.Time-exchange.Micros(term-e.Term))
		}
	}
	if l.byTerm[e.Term] = *e; len(l.byTerm) <= MaxEvents {
		return true
	}
	oldest := slices.Min(slices.Collect(maps.Keys(l.byTerm)))
	delete(l.byTerm, oldest)
	return oldest != e.Term
}

// elected adds the event of an election, unless the node has it already.
func (m *Member) elected(e Election) {
	if m.elections.add(&e) {
		m.events.add(api.ClusterEvent{TimeUS: e.Time, Kind: "leader", Node: e.Leader, Text: fmt.Sprintf("leads term %d", e.Term)})
		m.changed.Notify()
	}
}

// AnswerElections returns the elections that this node knows, oldest first.
func (m *Member) AnswerElections(context.Context) (known []Election, err error) {
	m.elections.mu.Lock()
	defer m.elections.mu.Unlock()
	for _, term := range slices.Sorted(maps.Keys(m.elections.byTerm)) {
		known = append(known, m.elections.byTerm[term])
	}
	return known, nil
}

// followElections adds the events of all elections until ctx ends. In each term it asks every other node once for those
// that this one has missed. It records the present leader too, in case no node answers.
func (m *Member) followElections(ctx context.Context) error {
	asked := make(map[string]uint64) // the term in which each node has answered
	for exchange.Sleep(ctx, electionPause) == nil {
		term, now := m.consensus.Term(), m.micros()
		leader, ok := m.consensus.Leader()
		if !ok || m.consensus.Term() != term {
			continue
		}
		for _, p := range m.Peers() {
			if p.Name != m.config.Name && asked[p.Name] != term && m.fetchElections(ctx, p.Name) {
				asked[p.Name] = term
			}
		}
		m.elected(Election{Term: term, Leader: leader.Name, Time: now})
	}
	return context.Cause(ctx)
}

// fetchElections adds the elections that another node knows. It reports whether the node has responded.
func (m *Member) fetchElections(ctx context.Context, node string) bool {
	ctx, cancel := context.WithTimeout(ctx, m.config.Timings.Lease.Lease)
	defer cancel()
	var known []Election
	if err := m.Get(ctx, node, ElectionsPath, &known); err != nil {
		return errors.As(err, new(*CallError))
	}
	for _, e := range known[max(0, len(known)-MaxEvents):] {
		if peer.CheckName(e.Leader) == nil {
			m.elected(e)
		}
	}
	return true
}

package member

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"hedgehog/cluster"
	"hedgehog/cluster/consensus"
	"hedgehog/storage/replicated"
)

// StateMachine applies the replicated log to the database. It implements
// consensus.StateMachine, whose methods have no context: what is committed has to be
// applied.
type StateMachine struct{ DB *replicated.DB }

// ApplyBatch applies committed commands in one transaction.
func (m StateMachine) ApplyBatch(commands []consensus.Command) []any {
	answers, _ := m.apply(commands) // each answer has the error
	return answers
}

func (m StateMachine) apply(commands []consensus.Command) ([]any, error) {
	entries, apply := make([]replicated.Entry, len(commands)), m.DB.ApplyUnattended
	for i, c := range commands {
		if !c.Unattended {
			apply = m.DB.ApplyEntries
		}
		entries[i] = replicated.Entry{Index: c.Index, Term: c.Term, Data: c.Data}
	}
	answers := make([]any, len(commands))
	results, err := apply(context.Background(), entries)
	for i := range answers {
		if err != nil {
			answers[i] = err
		} else {
			answers[i] = results[i]
		}
	}
	return answers, err
}

// LastIndex returns the index of the latest applied log entry.
func (m StateMachine) LastIndex() (uint64, error) {
	index, _, err := m.DB.Applied(context.Background())
	return index, err
}

// Snapshot returns a function that writes the present state. A later one could have more than the log of the
// node that gets the snapshot, which could then not start again.
func (m StateMachine) Snapshot() (write func(io.Writer) error, release func(), err error) {
	s, err := m.DB.Snapshot(context.Background())
	if err != nil {
		return nil, nil, err
	}
	return func(w io.Writer) error { return s.Write(context.Background(), w) }, s.Release, nil
}

// Restore replaces the state by a snapshot.
func (m StateMachine) Restore(from io.Reader) error {
	return m.DB.RestoreState(context.Background(), from)
}

// replica is the StateMachine of a running node.
type replica struct {
	StateMachine
	member *Member
}

// ApplyBatch applies committed commands and updates the node's state. A checkpoint ends a transaction, so that the node
// can compute the checksum at its index.
func (r replica) ApplyBatch(commands []consensus.Command) []any {
	for i, c := range slices.Backward(commands) {
		if !replicated.IsCheckpoint(c.Data) {
			continue
		}
		answers := r.applyAndLoad(commands[:i+1])
		if err, failed := answers[i].(error); failed {
			return slices.Repeat([]any{err}, len(commands))
		}
		r.member.replicas.checkpoint()
		if rest := commands[i+1:]; len(rest) > 0 {
			answers = append(answers, r.applyAndLoad(rest)...)
		}
		return answers
	}
	return r.applyAndLoad(commands)
}

// applyAndLoad applies committed commands in one transaction and updates the node's state.
func (r replica) applyAndLoad(commands []consensus.Command) []any {
	answers, err := r.apply(commands)
	if err == nil {
		r.member.lastApplied.Store(commands[len(commands)-1].Index)
	}
	var changed replicated.Scope
	for i, a := range answers {
		if result, ok := a.(replicated.Result); ok {
			changed.All = changed.All || result.Scope.All
			changed.Symbols = append(changed.Symbols, result.Scope.Symbols...)
			r.member.logTokens(commands[i].Data, result.Tokens)
		}
	}
	switch {
	case changed.All:
		err = r.member.loadState(context.Background(), r.member.State())
	case len(changed.Symbols) > 0:
		err = r.member.loadState(context.Background(), r.member.State(), changed.Symbols...)
	}
	if err != nil {
		r.member.log.Error("committed changes not applied", "error", err)
	}
	r.member.applied.Notify()
	return answers
}

// logTokens logs the tokens that a committed command has created or revoked.
func (m *Member) logTokens(command []byte, changed []replicated.Token) {
	if len(changed) == 0 {
		return
	}
	c, err := replicated.DecodeCommand(command)
	if err != nil || c.Token == nil {
		return // it would not have been applied
	}
	what := "access token created"
	if c.Token.Revoke {
		what = "access token revoked"
	}
	for _, t := range changed {
		m.log.Info(what, "token", t.Name, "role", t.Role, "by", c.Token.By)
	}
}

// Snapshot fails while it is open whose state is right. A node that copied this one's would decide for it, whereas the log gives
// that node a state of its own. The repair before Raft starts is exempt, since the node could not run without it.
func (r replica) Snapshot() (write func(io.Writer) error, release func(), err error) {
	if r.member.replicas.undecided() && r.member.consensus.Term() > 0 {
		return nil, nil, errors.New("the log is kept while the nodes disagree about the state: see 'hedgehog status'")
	}
	return r.StateMachine.Snapshot()
}

// Restore replaces the state by a snapshot and updates the node's state.
func (r replica) Restore(from io.Reader) error {
	if err := r.StateMachine.Restore(from); err != nil {
		return err
	}
	r.member.trading.forgetState()
	return r.member.loadState(context.Background(), r.member.State())
}

// loadState reads the replicated state from the database, or only what concerns the given symbols,
// and notifies the parts that depend on it. before is the previous state, nil at the start.
func (m *Member) loadState(ctx context.Context, before *cluster.State, symbols ...string) error {
	if m.outdated {
		symbols = nil
	}
	m.outdated = true
	stored, err := m.db.ClusterState(ctx, symbols...)
	if err != nil {
		return fmt.Errorf("read the cluster's state: %w", err)
	}
	changed := stateOf(stored)
	if err := m.services.StateChanged(stored, before, changed); err != nil {
		return err
	}
	after := *changed
	if len(symbols) > 0 {
		after.Symbols = merged(before.Symbols, changed.Symbols)
		after.Assignments = merged(before.Assignments, changed.Assignments)
	}
	m.replicas.setVerdict(stored.Replicas)
	m.halts.remember(stored.Halt)
	m.lastApplied.Store(stored.Index)
	m.generation.Store(stored.Generation)
	// The origin comes before the state: with the index of a snapshot and the origin of an empty database, the node would
	// take itself for superseded.
	origin, version := m.origin.Swap(stored.Origin), m.version.Swap(int64(stored.Version))
	m.state.Store(&after)
	if before == nil || before.Index == 0 || origin != stored.Origin || version != int64(stored.Version) {
		m.claimsChanged()
	}
	m.outdated = false
	m.events.owners(before, changed, m.micros())
	m.trading.update(stored, m.micros())
	m.changed.Notify()
	m.controller.Wake()
	m.agent.Wake()
	return nil
}

// merged returns a copy of a map with changes.
func merged[V any](all, changes map[string]V) map[string]V {
	all = maps.Clone(all)
	maps.Copy(all, changes)
	return all
}

// stateOf converts the stored state.
func stateOf(s replicated.ClusterState) *cluster.State {
	state := &cluster.State{
		Index:       s.Index,
		Members:     make(map[string]cluster.Member, len(s.Members)),
		Removed:     make(map[string]bool, len(s.Removed)),
		Symbols:     make(map[string]cluster.Symbol, len(s.Symbols)),
		Assignments: make(map[string]cluster.Assignment, len(s.Assignments)),
	}
	for _, m := range s.Members {
		state.Members[m.Name] = cluster.Member{Name: m.Name, Zone: m.Zone, Weight: m.Weight, Draining: m.Draining, Joined: m.Joined.Time()}
	}
	for _, name := range s.Removed {
		state.Removed[name] = true
	}
	for _, c := range s.Symbols {
		state.Symbols[c.Symbol] = cluster.Symbol{Name: c.Symbol, Enabled: c.Enabled, Weight: c.Weight, Pin: c.Pin}
	}
	for _, a := range s.Assignments {
		state.Assignments[a.Symbol] = cluster.Assignment{
			Symbol: a.Symbol, Node: a.Node, Incarnation: a.Incarnation, Epoch: uint64(a.Epoch), Since: a.Since.Time(), Next: a.Next,
		}
	}
	return state
}

package simulation_test

import (
	"context"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/node/member"
)

var _ member.Consensus = (*raftNode)(nil)

// raftCall is a call that waits for its result.
type raftCall struct {
	done         chan struct{} // closed when result and err are set
	result       any
	err          error
	closed       bool // it has its result, or nobody waits for it any more
	extraWaiters int  // number of additional callers
	readOnly     bool // it changes nothing, so an unknown outcome does not matter
}

func newRaftCall() *raftCall { return &raftCall{done: make(chan struct{})} }

// finish sets the result, unless the call is closed. The caller must hold the group's
// lock.
func (c *raftCall) finish(result any, err error) {
	if c.closed {
		return
	}
	c.result, c.err, c.closed = result, err, true
	close(c.done)
}

// answer finishes the call after a short random delay, so that callers do not continue
// at the same instant.
func (n *raftNode) answer(call *raftCall, what string, result any, err error) {
	finish := func() { call.finish(result, err) }
	n.after(n.randomDuration(0, 20*time.Microsecond, "raft answers "+what), finish, finish)
}

// enter waits while the process is paused. It returns nil with the lock held if the
// node takes part in the group, or an error without the lock.
func (n *raftNode) enter(ctx context.Context, what string) error {
	if err := n.waitWhilePaused(ctx, what); err != nil {
		return err
	}
	n.mu.Lock()
	if !n.running || n.closing || !n.alive() {
		n.mu.Unlock()
		return consensus.ErrStopped
	}
	return nil
}

// await waits for the call to finish or ctx to be canceled.
func (n *raftNode) await(ctx context.Context, call *raftCall) error {
	var err error
	select {
	case <-call.done:
		return call.err
	case <-ctx.Done():
		err = ctx.Err()
	case <-n.incarnation.ended:
		err = errEnded
	}
	_ = n.net.waitWhilePaused(context.WithoutCancel(ctx), n.incarnation)
	n.mu.Lock()
	defer n.mu.Unlock()
	call.extraWaiters--
	call.closed = call.closed || call.extraWaiters < 0
	if call.readOnly {
		return err
	}
	return fmt.Errorf("%w: %w", consensus.ErrUnknownOutcome, err)
}

// Propose implements member.Consensus.
func (n *raftNode) Propose(ctx context.Context, data []byte) (any, error) {
	if len(data) > consensus.MaxCommandSize {
		return nil, fmt.Errorf("propose %d bytes: %w", len(data), consensus.ErrTooLarge)
	}
	h := fnv.New64a()
	_, _ = h.Write(data)
	call, err := n.submit(ctx, raftEntry{command: true, data: slices.Clone(data)}, fmt.Sprintf("propose %x", h.Sum64()))
	if err != nil {
		return nil, fmt.Errorf("propose: %w", err)
	}
	if refused, ok := call.result.(error); ok {
		return nil, refused
	}
	return call.result, nil
}

// Barrier implements member.Consensus.
func (n *raftNode) Barrier(ctx context.Context) error {
	if _, err := n.submit(ctx, raftEntry{}, "barrier"); err != nil {
		return fmt.Errorf("barrier: %w", err)
	}
	return nil
}

// submit appends an entry to the leader's log after a simulated disk write, and waits
// until it is applied. Identical calls at the same instant share an entry, because
// nothing distinguishes them.
func (n *raftNode) submit(ctx context.Context, e raftEntry, what string) (*raftCall, error) {
	if err := n.enter(ctx, "raft "+what); err != nil {
		return nil, err
	}
	if err := n.canAppend(); err != nil {
		n.mu.Unlock()
		return nil, err
	}
	draft := pendingWrite{what, time.Now()}
	call := n.pendingWrites[draft]
	if call != nil {
		call.extraWaiters++
		n.mu.Unlock()
		return call, n.await(ctx, call)
	}
	call = newRaftCall()
	n.pendingWrites[draft] = call
	n.after(n.randomDuration(20*time.Microsecond, 400*time.Microsecond, "raft "+what), func() {
		delete(n.pendingWrites, draft)
		if err := n.canAppend(); err != nil {
			call.finish(nil, err)
			return
		}
		n.append(e, call)
	}, func() { call.finish(nil, consensus.ErrStopped) })
	n.mu.Unlock()
	return call, n.await(ctx, call)
}

// pendingWrite identifies an entry that is being written to the log.
type pendingWrite struct {
	what string
	at   time.Time
}

// canAppend returns an error if the node does not accept new entries.
func (n *raftNode) canAppend() error {
	switch {
	case !n.leads || n.transfer != nil:
		return n.notLeader()
	case !n.running:
		return consensus.ErrStopped
	}
	return nil
}

// notLeader returns an error that names the leader if it is another node.
func (n *raftNode) notLeader() error {
	if n.leader.Name == n.name() {
		return &consensus.NotLeaderError{}
	}
	return &consensus.NotLeaderError{Leader: n.leader}
}

// VerifyLeader implements member.Consensus.
func (n *raftNode) VerifyLeader(ctx context.Context) error {
	if err := n.enter(ctx, "raft verify"); err != nil {
		return fmt.Errorf("verify leadership: %w", err)
	}
	if !n.leads {
		defer n.mu.Unlock()
		return fmt.Errorf("verify leadership: %w", n.notLeader())
	}
	call := newRaftCall()
	call.readOnly = true
	n.checks = append(slices.DeleteFunc(n.checks, func(c *raftCall) bool { return c.closed }), call)
	n.check(call)
	n.mu.Unlock()
	if err := n.await(ctx, call); err != nil {
		return fmt.Errorf("verify leadership: %w", err)
	}
	return nil
}

// check asks the voters whether they follow this leader in its term, and repeats
// requests without a response. It finishes the call when a majority has confirmed it.
func (n *raftNode) check(call *raftCall) {
	term := n.term
	yes := make(map[string]bool)
	count := func(name string) {
		yes[name] = true
		have, voters := 0, 0
		for _, s := range n.servers() {
			if s.Voter {
				voters++
				if yes[s.Name] {
					have++
				}
			}
		}
		if have > voters/2 {
			call.finish(nil, nil)
		}
	}
	var ask func(name string)
	ask = func(name string) {
		if call.closed || !n.leads || n.term != term {
			return
		}
		voter := n.group.node(name)
		if voter == nil {
			n.after(n.heartbeat(name), func() { ask(name) }, nil)
			return
		}
		n.ask(voter, "raft check", func() func() {
			newest := voter.term
			if newest <= term {
				voter.followLeader(n, term)
			}
			return func() {
				switch {
				case newest > n.term:
					n.observeTerm(newest)
				case newest <= term && n.leads && n.term == term:
					count(name)
				}
			}
		}, func() { ask(name) })
	}
	for _, s := range n.servers() {
		if s.Voter && s.Name != n.name() {
			ask(s.Name)
		}
	}
	count(n.name())
}

// Term implements member.Consensus.
func (n *raftNode) Term() uint64 {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.running {
		return 0
	}
	return n.term
}

// Leader implements member.Consensus.
func (n *raftNode) Leader() (consensus.Server, bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.leader, n.running && n.leader.Name != ""
}

// IsLeader reports whether this node believes that it is the leader.
func (n *raftNode) IsLeader() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.running && n.leads
}

// LeadershipChanged implements member.Consensus.
func (n *raftNode) LeadershipChanged() <-chan consensus.Leadership { return n.changes }

// HasQuorum implements member.Consensus.
func (n *raftNode) HasQuorum() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	switch {
	case !n.running:
		return false
	case n.leads:
		return n.noQuorumSince.IsZero() || time.Since(n.noQuorumSince) < n.config.Timing.LeaderLease
	default:
		return n.leader.Name != "" && (n.hearsLeader || time.Since(n.silentSince) < 2*n.config.Timing.Heartbeat)
	}
}

// Installing implements member.Consensus. The model has no main loop that a snapshot could block.
func (n *raftNode) Installing() bool { return false }

// SilentVoters implements member.Consensus.
func (n *raftNode) SilentVoters() (names []string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, s := range n.servers() {
		if p := n.peers[s.Name]; s.Voter && p != nil && !p.contact {
			names = append(names, s.Name)
		}
	}
	return names
}

// Ping implements member.Consensus. The model has no main loop.
func (n *raftNode) Ping(context.Context) error { return nil }

// CheckFiles implements member.Consensus. The model has no files.
func (n *raftNode) CheckFiles() error { return nil }

// Stalled implements member.Consensus. The model's log has no disk, so a fault sets the result.
func (n *raftNode) Stalled() bool { return n.incarnation.machine.stalled.Load() }

// Resign implements member.Consensus.
func (n *raftNode) Resign(successors []string) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.leads {
		return n.notLeader()
	}
	for _, name := range successors {
		if heir := n.transferTarget(name); heir != nil {
			n.ask(heir, "raft stand for election", func() func() {
				heir.campaign(true)
				return func() {}
			}, func() {})
			break
		}
	}
	n.stepDown()
	n.electionTimer++
	n.startElectionTimer(10 * n.config.Timing.Election)
	return nil
}

func isVoter(servers []consensus.Server, name string) bool {
	return slices.ContainsFunc(servers, func(s consensus.Server) bool { return s.Voter && s.Name == name })
}

func hasOtherVoter(servers []consensus.Server, name string) bool {
	return slices.ContainsFunc(servers, func(s consensus.Server) bool { return s.Voter && s.Name != name })
}

func sortedKeys[V any](m map[uint64]V) []uint64 { return slices.Sorted(maps.Keys(m)) }

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

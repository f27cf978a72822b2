package consensus

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// Leadership describes whether this node is the leader.
type Leadership struct {
	Leading bool
	Term    uint64
	Since   time.Time // when this node noticed, with a monotonic clock reading
}

// LeadershipChanged returns a channel that delivers changes of this node's leadership.
// It must have a single receiver. Only the latest change is kept: if Leading is still
// true and Term is different, leadership was lost and won again. A new leader must call
// Barrier before it acts on its state machine.
func (c *Consensus) LeadershipChanged() <-chan Leadership { return c.changes }

// IsLeader reports whether this node believes that it is the leader. Another node may
// already have replaced it: use VerifyLeader to be certain.
func (c *Consensus) IsLeader() bool {
	r := c.running()
	return r != nil && c.leadership(r).Leading
}

// Term returns the latest term that this node has seen.
func (c *Consensus) Term() uint64 {
	if r := c.running(); r != nil {
		return r.CurrentTerm()
	}
	return 0
}

// Leader returns the leader that this node knows, with the address that the leader
// advertises, and whether there is one.
func (c *Consensus) Leader() (Server, bool) {
	r := c.running()
	if r == nil {
		return Server{}, false
	}
	address, id := r.LeaderWithID()
	if leader := serverOf(id, address, true); leader.Name != c.config.Name || !c.resignation.ends(r.CurrentTerm()) {
		return leader, id != ""
	}
	return Server{}, false
}

// HasQuorum reports whether the group can commit commands, as far as this node knows. A
// leader needs responses from a quorum within LeaderLease; a follower must have heard
// from the leader within two Heartbeats.
func (c *Consensus) HasQuorum() bool {
	r := c.running()
	if r == nil {
		return false
	}
	if l := c.leadership(r); l.Leading {
		since := time.Now().Add(-c.config.Timing.LeaderLease)
		return c.acks.hasQuorum(c.servers(r), c.config.Name, func(a ack) bool {
			return a.term == l.Term && a.at.After(since)
		})
	}
	_, known := c.Leader()
	return known && time.Since(r.LastContact()) < 2*c.config.Timing.Heartbeat
}

// Installing reports whether this node installs a snapshot, and has heard from the leader within two Heartbeats. The library takes no
// heartbeat during that time, so HasQuorum is soon false although the group works.
func (c *Consensus) Installing() bool {
	c.mu.Lock()
	t := c.transport
	c.mu.Unlock()
	if t == nil || !t.installing.Load() {
		return false
	}
	heard := t.heard.Load()
	return heard != nil && time.Since(*heard) < 2*c.config.Timing.Heartbeat
}

// SilentVoters returns the voters that have not responded to this node within Timing.RPC, or not to its latest entries. A
// node that does not lead, or has not led for that long, knows none.
func (c *Consensus) SilentVoters() (names []string) {
	r, since := c.running(), time.Now().Add(-c.config.Timing.RPC)
	if elected := c.elected.Load(); r == nil || elected == nil || elected.After(since) {
		return nil
	}
	for _, s := range c.servers(r) {
		if a := c.acks.of(s.Name); s.Voter && s.Name != c.config.Name && (a.failing || !a.at.After(since)) {
			names = append(names, s.Name)
		}
	}
	return names
}

// TransferLeadership makes the voter named to the leader, or the most up-to-date voter
// if to is empty. It returns nil when this node has stepped down, or if to is already
// the leader. It returns ErrNoResponse if the target does not respond.
func (c *Consensus) TransferLeadership(ctx context.Context, to string) error {
	if to == c.config.Name && c.IsLeader() {
		return nil
	}
	r := c.running()
	if r == nil {
		return fmt.Errorf("transfer leadership: %w", ErrStopped)
	}
	target, err := c.awaitTransferTarget(ctx, r, to)
	if err == nil {
		_, err = c.call(ctx, func(r *raft.Raft, _ time.Duration) raft.Future {
			return r.LeadershipTransferToServer(target.id(), raft.ServerAddress(target.Address))
		})
	}
	if err != nil {
		return fmt.Errorf("transfer leadership to %q: %w", to, err)
	}
	return nil
}

// awaitTransferTarget calls transferTarget until the voter has responded, for at most
// one election timeout.
func (c *Consensus) awaitTransferTarget(ctx context.Context, r *raft.Raft, to string) (Server, error) {
	ctx, cancel := context.WithTimeout(ctx, c.config.Timing.Election)
	defer cancel()
	for {
		news := c.acks.watch()
		voter, err := c.transferTarget(r, to)
		if !errors.Is(err, ErrNoResponse) {
			return voter, err
		}
		select {
		case <-news:
		case <-ctx.Done():
			return Server{}, err
		}
	}
}

// transferTarget returns the voter to transfer leadership to: the one named to, or the
// most up-to-date one if to is empty. The voter must have responded recently, and must be
// receiving entries. Otherwise the library keeps waiting for it, and stops accepting commands when a second transfer
// is requested (hashicorp/raft issue 696).
func (c *Consensus) transferTarget(r *raft.Raft, to string) (Server, error) {
	now := c.leadership(r)
	if !now.Leading {
		return Server{}, c.notLeader(r)
	}
	return c.bestVoter(r, now.Term, func(name string) bool { return to == "" || name == to })
}

// bestVoter returns the most up-to-date of the selected voters that respond to this node in a term.
func (c *Consensus) bestVoter(r *raft.Raft, term uint64, selected func(name string) bool) (best Server, err error) {
	since := time.Now().Add(-c.config.Timing.LeaderLease)
	var lastLog uint64
	voters := 0
	for _, s := range c.servers(r) {
		if !s.Voter || s.Name == c.config.Name || !selected(s.Name) {
			continue
		}
		voters++
		a := c.acks.of(s.Name)
		if a.term == term && a.at.After(since) && !a.failing && (best.Name == "" || a.lastLog > lastLog) {
			best, lastLog = s, a.lastLog
		}
	}
	switch {
	case voters == 0:
		return Server{}, ErrUnknownServer
	case best.Name == "":
		return Server{}, ErrNoResponse
	default:
		return best, nil
	}
}

// running returns the Raft library, or nil unless Run is running.
func (c *Consensus) running() *raft.Raft {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.raft
}

func (c *Consensus) leadership(r *raft.Raft) Leadership { return leadership(r, c.resignation) }

// leadership returns the current leadership. A node's term changes only while it is not
// the leader, so if the term is the same before and after reading the state, the state
// belongs to that term.
func leadership(r *raft.Raft, resigned *resignation) Leadership {
	for {
		term := r.CurrentTerm()
		leading := r.State() == raft.Leader && !resigned.ends(term)
		if r.CurrentTerm() == term {
			return Leadership{Leading: leading, Term: term, Since: time.Now()}
		}
	}
}

// watchLeadership publishes leadership changes until ctx is canceled, and finally that
// this node is no longer the leader.
func (c *Consensus) watchLeadership(ctx context.Context, r *raft.Raft, notices <-chan bool) {
	var last Leadership
	for resigned := c.resignation.watch(); ; {
		select {
		case <-notices:
		case <-resigned:
			resigned = c.resignation.watch()
		case <-ctx.Done():
			if last.Leading {
				c.publish(Leadership{Term: last.Term, Since: time.Now()})
			}
			return
		}
		now := c.leadership(r)
		if now.Leading != last.Leading || now.Leading && now.Term != last.Term {
			c.publish(now)
			last = now
		}
		c.acks.notify() // wakes callers that wait for responses which will not come
	}
}

// publish replaces the latest unreceived change with l. Only watchLeadership calls it.
func (c *Consensus) publish(l Leadership) {
	if c.elected.Store(nil); l.Leading {
		c.elected.Store(&l.Since)
	}
	select {
	case <-c.changes:
	default:
	}
	c.changes <- l
	c.log.Info("leadership changed", "leading", l.Leading, "term", l.Term)
}

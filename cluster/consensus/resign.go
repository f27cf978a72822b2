package consensus

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// abstainElections is the number of election timeouts in which a node that has resigned is no candidate. The limit lets it
// return if no other node can win.
const abstainElections = 10

var errResigned = errors.New("this node has resigned")

// Resign ends this node's leadership at once. Unlike TransferLeadership, it needs neither the disk nor the library's main loop,
// which may be waiting for the disk. The node sends no more heartbeats in its term, and then asks the most up-to-date of the
// successors to start an election. If that fails, Resign returns an error, and the voters start one after Timing.Heartbeat.
func (c *Consensus) Resign(successors []string) error {
	c.mu.Lock()
	r, t := c.raft, c.transport
	c.mu.Unlock()
	if r == nil {
		return fmt.Errorf("resign: %w", ErrStopped)
	}
	now := c.leadership(r)
	if !now.Leading {
		return fmt.Errorf("resign: %w", c.notLeader(r))
	}
	c.resignation.resign(now.Term, abstainElections*c.config.Timing.Election)
	target, err := c.bestVoter(r, now.Term, func(name string) bool { return slices.Contains(successors, name) })
	if err == nil {
		request := &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}}
		err = t.TimeoutNow(target.id(), raft.ServerAddress(target.Address), request, new(raft.TimeoutNowResponse))
	}
	if err != nil {
		return fmt.Errorf("start an election: %w", err)
	}
	return nil
}

// resignation remembers the latest term in which this node has resigned. The library may still take the node for the leader of
// that term. It is safe for concurrent use.
type resignation struct {
	mu      sync.Mutex
	term    uint64
	abstain time.Time     // until when the node is no candidate
	next    chan struct{} // closed and replaced at each resignation
}

func newResignation() *resignation { return &resignation{next: make(chan struct{})} }

func (r *resignation) resign(term uint64, abstain time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.term, r.abstain = term, time.Now().Add(abstain)
	close(r.next)
	r.next = make(chan struct{})
}

// watch returns a channel that is closed at the next resignation.
func (r *resignation) watch() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.next
}

// ends reports whether this node has resigned in the term.
func (r *resignation) ends(term uint64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.term != 0 && r.term == term
}

func (r *resignation) abstains() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return time.Now().Before(r.abstain)
}

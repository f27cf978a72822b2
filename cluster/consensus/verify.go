package consensus

import (
	"context"
	"fmt"
	"sync"

	"github.com/hashicorp/raft"
)

// VerifyLeader returns nil if this node was the leader at some time after the call
// began: a quorum of the voters has responded to messages that were sent after that,
// all in one term. Calls that arrive during a verification share the next one. It
// returns ErrNotLeader, ErrStopped or ctx.Err().
//
// The term may be newer than the caller expects. A caller that keeps state per term
// must compare Term before and after the call.
func (c *Consensus) VerifyLeader(ctx context.Context) error {
	if _, err := c.beginCall(); err != nil {
		return fmt.Errorf("verify leadership: %w", err)
	}
	defer c.inFlight.Done()
	answer := c.verifications.add()
	select {
	case err := <-answer:
		if err != nil {
			return fmt.Errorf("verify leadership: %w", err)
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("verify leadership: %w", ctx.Err())
	case <-c.stopped:
		return fmt.Errorf("verify leadership: %w", ErrStopped)
	}
}

// verifyQueue holds the callers that wait for the next verification.
type verifyQueue struct {
	wake chan struct{}

	mu      sync.Mutex
	waiting []chan<- error
}

func newVerifyQueue() *verifyQueue { return &verifyQueue{wake: make(chan struct{}, 1)} }

// add queues the caller and returns the channel for its result.
func (q *verifyQueue) add() <-chan error {
	answer := make(chan error, 1)
	q.mu.Lock()
	q.waiting = append(q.waiting, answer)
	q.mu.Unlock()
	select {
	case q.wake <- struct{}{}:
	default: // verifyLoop has already been woken
	}
	return answer
}

// take empties the queue and returns the callers in it.
func (q *verifyQueue) take() []chan<- error {
	q.mu.Lock()
	defer q.mu.Unlock()
	waiting := q.waiting
	q.waiting = nil
	return waiting
}

// verifyLoop runs one verification at a time until ctx is canceled.
func (c *Consensus) verifyLoop(ctx context.Context, r *raft.Raft) {
	for {
		select {
		case <-c.verifications.wake:
		case <-ctx.Done():
			return
		}
		waiting := c.verifications.take()
		err := c.verifyOnce(ctx, r)
		for _, answer := range waiting {
			answer <- err
		}
	}
}

// verifyOnce waits until a quorum has responded to messages sent from now on. A leader
// without such responses steps down after LeaderLease, which ends the wait.
func (c *Consensus) verifyOnce(ctx context.Context, r *raft.Raft) error {
	began := c.leadership(r)
	if !began.Leading {
		return c.notLeader(r)
	}
	mark := c.acks.await()
	// This makes the library send a heartbeat to every peer now. Its own result is
	// ignored, because it also counts older responses (see the package documentation).
	// If its main loop waits for the disk, such requests pile up and then block the
	// heartbeats, so the regular ones have to do.
	if !c.logWrites.isSlow() && !c.stateWrites.isSlow() {
		r.VerifyLeader()
	}
	for {
		changed := c.acks.watch()
		confirmed := c.acks.hasQuorum(c.servers(r), c.config.Name, func(a ack) bool {
			return a.term == began.Term && a.seq > mark
		})
		switch now := c.leadership(r); {
		case !now.Leading || now.Term != began.Term:
			return c.notLeader(r)
		case confirmed:
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ErrStopped
		}
	}
}

package consensus

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// CheckSize returns ErrTooLarge for a command larger than MaxCommandSize.
func CheckSize(data []byte) error {
	if len(data) > MaxCommandSize {
		return fmt.Errorf("propose %d bytes: %w: the most is %d", len(data), ErrTooLarge, MaxCommandSize)
	}
	return nil
}

// Propose replicates a command and returns the result of applying it to this node's
// state machine. If the result is an error, Propose returns it as its error.
//
// Other errors are ErrNotLeader, ErrStopped and ErrTooLarge, after which the command
// will never be applied; ctx.Err() if ctx was done before the call; and
// ErrUnknownOutcome.
func (c *Consensus) Propose(ctx context.Context, data []byte) (any, error) {
	if err := CheckSize(data); err != nil {
		return nil, err
	}
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("propose: %w", err)
	}
	c.proposers.Add(1)
	defer c.proposers.Add(-1)
	future, err := c.call(ctx, func(r *raft.Raft, timeout time.Duration) raft.Future {
		return r.Apply(data, timeout)
	})
	if err != nil {
		return nil, fmt.Errorf("propose: %w", err)
	}
	switch result := future.(raft.ApplyFuture).Response().(type) {
	case notApplied:
		return nil, fmt.Errorf("propose: %w: committed, but %w", ErrUnknownOutcome, result.err)
	case error:
		return nil, result
	default:
		return result, nil
	}
}

// Barrier waits until every command that was committed before the call is applied to
// this node's state machine. Only the leader can do this. It returns the same errors as
// Propose.
func (c *Consensus) Barrier(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("barrier: %w", err)
	}
	_, err := c.call(ctx, func(r *raft.Raft, timeout time.Duration) raft.Future { return r.Barrier(timeout) })
	if err != nil {
		return fmt.Errorf("barrier: %w", err)
	}
	return nil
}

// call starts a request to the library and waits for its result or for ctx. The
// goroutine that waits for the library may outlive the call, but not Run.
func (c *Consensus) call(ctx context.Context, start func(*raft.Raft, time.Duration) raft.Future) (raft.Future, error) {
	resigned := c.resignation.watch()
	r, err := c.beginCall()
	if err != nil {
		return nil, err
	}
	if c.resignation.ends(r.CurrentTerm()) {
		c.inFlight.Done()
		return nil, c.notLeader(r)
	}
	type answer struct {
		future raft.Future
		err    error
	}
	answered := make(chan answer, 1)
	go func() {
		defer c.inFlight.Done()
		future := start(r, remainingTime(ctx))
		answered <- answer{future, future.Error()}
	}()
	select {
	case a := <-answered:
		return a.future, c.translateError(r, a.err)
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: %w", ErrUnknownOutcome, ctx.Err())
	case <-resigned:
		return nil, fmt.Errorf("%w: %w", ErrUnknownOutcome, errResigned)
	case <-c.stopped:
		return nil, fmt.Errorf("%w: %w", ErrUnknownOutcome, ErrStopped)
	}
}

// beginCall returns the library and registers a call in flight. The caller must call
// inFlight.Done when the call has ended.
func (c *Consensus) beginCall() (*raft.Raft, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.raft == nil || c.closing {
		return nil, ErrStopped
	}
	c.inFlight.Add(1)
	return c.raft, nil
}

// translateError converts an error of the library to one that tells whether the command
// may still be applied.
func (c *Consensus) translateError(r *raft.Raft, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return c.notLeader(r)
	case errors.Is(err, raft.ErrEnqueueTimeout):
		return context.DeadlineExceeded // the command was not enqueued
	default:
		return fmt.Errorf("%w: %w", ErrUnknownOutcome, err)
	}
}

// notLeader returns a NotLeaderError, which names the leader if it is another node.
func (c *Consensus) notLeader(r *raft.Raft) error {
	address, id := r.LeaderWithID()
	if leader := serverOf(id, address, true); id != "" && leader.Name != c.config.Name {
		return &NotLeaderError{Leader: leader}
	}
	return &NotLeaderError{}
}

// remainingTime returns the time until ctx's deadline, or 0 if it has none, as the
// library expects.
func remainingTime(ctx context.Context) time.Duration {
	deadline, ok := ctx.Deadline()
	if !ok {
		return 0
	}
	return max(time.Until(deadline), 1)
}

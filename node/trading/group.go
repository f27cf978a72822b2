package trading

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"hedgehog/storage/replicated"
)

// gatherTime is how long a step waits for those of other books. Books often act together: on the same trade, at the close of a candle,
// or on a signal. It is not a divisor of any other timeout.
const gatherTime = 3001 * time.Microsecond

// groupCommit proposes the steps that a node's books take at about the same time as one command. It is safe for concurrent use.
type groupCommit struct {
	propose func(context.Context, replicated.Command) (replicated.Result, error)
	stagger func(place int) // Node.StaggerStep

	mu        sync.Mutex
	gathering *stepGroup // nil if no step waits
}

// stepGroup is the steps of one command. The last caller that leaves it ends the proposal, and waits for its goroutine.
type stepGroup struct {
	steps   []*replicated.StepChange
	callers int // guarded by groupCommit.mu, as steps is while the group gathers
	cancel  context.CancelFunc
	done    chan struct{}
	results []replicated.Result // of the steps, once done is closed; nil unless they were committed
}

// commit commits a step, and returns its result. If its group has no other step or fails, the step is proposed alone, so that it
// never fails because of another one.
func (c *groupCommit) commit(ctx context.Context, s *replicated.StepChange) (replicated.Result, error) {
	g := c.join(s)
	defer c.leave(g)
	select {
	case <-g.done:
	case <-ctx.Done():
		return replicated.Result{}, context.Cause(ctx)
	}
	i := slices.Index(g.steps, s)
	if c.stagger != nil {
		c.stagger(i)
	}
	if len(g.results) == len(g.steps) {
		return g.results[i], nil
	}
	return c.propose(ctx, replicated.Command{Step: s})
}

func (c *groupCommit) join(s *replicated.StepChange) *stepGroup {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.gathering == nil {
		ctx, cancel := context.WithCancel(context.Background())
		g := &stepGroup{cancel: cancel, done: make(chan struct{})}
		time.AfterFunc(gatherTime, func() { c.send(ctx, g) })
		c.gathering = g
	}
	c.gathering.steps = append(c.gathering.steps, s)
	c.gathering.callers++
	return c.gathering
}

// send proposes the group that has been gathering.
func (c *groupCommit) send(ctx context.Context, g *stepGroup) {
	defer close(g.done)
	c.mu.Lock()
	c.gathering = nil
	c.mu.Unlock()
	if len(g.steps) == 1 {
		return
	}
	slices.SortFunc(g.steps, func(a, b *replicated.StepChange) int { // the simulation needs an order
		return cmp.Or(cmp.Compare(a.Symbol, b.Symbol), cmp.Compare(a.Book, b.Book))
	})
	if result, err := c.propose(ctx, replicated.Command{Steps: g.steps}); err == nil {
		g.results = result.Steps
	}
}

func (c *groupCommit) leave(g *stepGroup) {
	c.mu.Lock()
	g.callers--
	last := g.callers == 0
	c.mu.Unlock()
	if last {
		g.cancel()
		<-g.done
	}
}

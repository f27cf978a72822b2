package copies

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"hedgehog/cluster/gossip"
	"hedgehog/exchange"
)

// The durations are odd, so that they do not coincide with other timers.
const (
	// roundEvery is the time between two rounds of background copies. Each transaction writes whole pages, so rare
	// rounds write much less than frequent ones.
	roundEvery = 60_013 * time.Millisecond
	// settleTime is the delay of a round after a change of a small cluster. Changes come in bursts.
	settleTime = 1009 * time.Millisecond
	// roundWait limits the time for one kind in a round, so that a large copy does not hold up the other kinds.
	roundWait = 5 * time.Minute
)

// Run makes background copies until ctx ends: once a minute, and after each change of members or owners.
func (c *Copier) Run(ctx context.Context) error {
	var seen layout
	for {
		if err := c.awaitRound(ctx, seen); err != nil {
			return err
		}
		seen = c.layout()
		c.round(ctx)
	}
}

// Wake starts a round of background copies soon. It does not block.
func (c *Copier) Wake() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

func (c *Copier) round(ctx context.Context) {
	for _, name := range slices.Sorted(maps.Keys(c.kinds)) {
		gaps, err := c.kinds[name].fetchAll(ctx, Want{Kind: name, Background: true, Wait: roundWait})
		if name == Candles {
			err = errors.Join(err, c.candles.storeRound(ctx))
		}
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			c.log.Warn("history not copied, trying again in a minute", "kind", name, "error", err)
		case len(gaps) > 0:
			c.log.Debug("history is incomplete", "gaps", len(gaps), "first", gaps[0].String())
		}
	}
}

// awaitRound returns when the next round is due. After a change, it waits for the cluster to settle: overloaded nodes seem to
// fail and return all the time, and a round after each such change would keep them overloaded. All nodes ask each other in a
// round, so a larger cluster waits longer.
func (c *Copier) awaitRound(ctx context.Context, seen layout) error {
	timer := time.NewTimer(roundEvery)
	defer timer.Stop()
	for due := false; ; {
		changed := c.cluster.Changed()
		now := c.layout()
		due = due || !now.equal(seen)
		if err := exchange.Sleep(ctx, settleTime*time.Duration(max(len(now.members)/2, 1))); err != nil {
			return err
		}
		if due && now.equal(c.layout()) {
			return nil
		}
		select { // a change must not put off a round that is due
		case <-c.wake:
			return nil
		case <-timer.C:
			return nil
		default:
		}
		if due {
			continue
		}
		select {
		case <-changed:
		case <-c.wake:
			return nil
		case <-timer.C:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// layout identifies the members and owners of a cluster.
type layout struct {
	members map[string]int64 // the start time of each; 0 unless it is alive
	epochs  uint64           // the sum over all symbols, which grows with each change of an owner
}

func (l layout) equal(other layout) bool {
	return l.epochs == other.epochs && maps.Equal(l.members, other.members)
}

func (c *Copier) layout() layout {
	l, state := layout{members: make(map[string]int64)}, c.cluster.State()
	for _, n := range c.cluster.Members() {
		switch {
		case state.Removed[n.Name]:
		case n.State == gossip.Alive:
			l.members[n.Name] = n.Meta.Started
		default:
			l.members[n.Name] = 0
		}
	}
	for _, a := range state.Assignments {
		l.epochs += a.Epoch
	}
	return l
}

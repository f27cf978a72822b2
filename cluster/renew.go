package cluster

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"
)

// incarnationID identifies one incarnation of a node. A node that has restarted
// gets leases of its own.
func incarnationID(node string, run int64) string { return node + "#" + strconv.FormatInt(run, 10) }

// Renew extends a node's lease. It returns ErrNotLeader if a quorum does not confirm
// that this node leads, and ErrUnknownMember if the sender is not among the peers.
func (c *Controller) Renew(ctx context.Context, r Renewal) (Grant, error) {
	// Read the clock before Verify, which may take long: the owner counts its lease
	// from before it sent the renewal.
	received := c.config.Now()
	term, leading := c.currentTerm()
	if !leading {
		return Grant{}, ErrNotLeader
	}
	if !c.isMember(r.Node, r.Incarnation) {
		return Grant{}, fmt.Errorf("%w: %s", ErrUnknownMember, r.Node)
	}
	if err := c.log.Verify(ctx, term); err != nil {
		return Grant{}, fmt.Errorf("%w: %w", ErrNotLeader, err)
	}
	state := c.state()
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.leading || c.term != term {
		return Grant{}, ErrNotLeader
	}
	c.record(r, received, state)
	return c.grant(r, received, state), nil
}

func (c *Controller) isMember(node string, run int64) bool {
	return slices.ContainsFunc(c.peers(), func(p Peer) bool { return p.Name == node && p.Incarnation == run })
}

// record stores what a renewal reports. Renewals may arrive out of order: Leaving
// and Released are final, and Ready and Health count only in the latest renewal. The caller
// holds mu.
func (c *Controller) record(r Renewal, received time.Time, state *State) {
	id := incarnationID(r.Node, r.Incarnation)
	n := c.nodes[id]
	changed := n == nil
	if n == nil {
		n = new(nodeReport)
		c.nodes[id] = n
	}
	if r.Leaving && !n.leaving {
		n.leaving, changed = true, true
	}
	if received.After(n.lastRenewal) {
		ready := make(map[string]bool, len(r.Ready))
		for _, symbol := range r.Ready {
			ready[symbol] = true
		}
		changed = changed || !maps.Equal(n.ready, ready)
		if c.recordHealth(r, n.lastRenewal, received) {
			changed = true
		}
		n.lastRenewal, n.ready = received, ready
	}
	for symbol, epoch := range r.Released {
		// An earlier leader may have revoked it. The node does not act under this
		// epoch again, so the symbol needs a new one even if it stays there.
		if a := state.Assignments[symbol]; a.Epoch == epoch && a.Node == r.Node && a.Incarnation == r.Incarnation {
			if free, _ := c.leases.Free(id, symbol, epoch); !free {
				changed = true
			}
			c.revoke(symbol, epoch)
			c.leases.Release(id, symbol, epoch)
		}
	}
	if changed {
		c.reports++
		signal(c.wake)
	}
}

// grant returns the answer to a renewal. It covers the symbols that the incarnation
// owns, except for revoked ones. The caller holds mu.
func (c *Controller) grant(r Renewal, received time.Time, state *State) Grant {
	g := Grant{Term: c.term, Revoked: make(map[string]uint64)}
	owned := make(map[string]uint64)
	for symbol, a := range state.Assignments {
		switch {
		case a.Node != r.Node || a.Incarnation != r.Incarnation:
		case r.Leaving || c.revoked[symbol] == a.Epoch:
			g.Revoked[symbol] = a.Epoch
		default:
			owned[symbol] = a.Epoch
		}
	}
	g.Covered = c.leases.Grant(incarnationID(r.Node, r.Incarnation), received, owned)
	g.Idle = c.noteActivity(r, g, received)
	g.Health = c.unhealthy(received)
	return g
}

// revoke ends the lease for a symbol under this epoch for good: the symbol must be
// assigned again. The caller holds mu.
func (c *Controller) revoke(symbol string, epoch uint64) {
	c.revoked[symbol] = max(c.revoked[symbol], epoch)
	c.leases.Revoke(symbol, epoch)
}

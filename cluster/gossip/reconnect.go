package gossip

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// reconnect tries to reach one lost member. Each call tries the next one.
func (g *Gossip) reconnect(ctx context.Context) {
	lost := g.reconnectTargets(ctx)
	if len(lost) == 0 {
		return
	}
	target := lost[g.nextReconnect%len(lost)]
	g.nextReconnect++
	err := g.tryJoin(ctx, target)
	if err == nil {
		g.log.Info("reconnected", "address", target)
		return
	}
	g.log.Debug("reconnect failed", "address", target, "error", err)
	_ = g.checkNameTaken(err) // it makes Run return
}

// resolveConflict is called after another node with this node's name was seen. That may
// be a new node that nobody has accepted, so it asks the members which of the two they
// list.
func (g *Gossip) resolveConflict(ctx context.Context) {
	for _, m := range g.Members() {
		if m.Name == g.config.Name || m.State != Alive {
			continue
		}
		if err := g.tryJoin(ctx, m.Address); err == nil || g.checkNameTaken(err) != nil {
			return
		}
	}
}

// checkNameTaken returns ErrNameTaken if err is a nameConflict with a living node. It
// then also makes Run return that error.
func (g *Gossip) checkNameTaken(err error) error {
	c, ok := errors.AsType[*nameConflict](err)
	if !ok || !g.isAlive(c.address) {
		return nil
	}
	err = fmt.Errorf("%w: %s runs at %s", ErrNameTaken, c.name, c.address)
	select {
	case g.nameTaken <- err:
	default:
	}
	return err
}

// reconnectTargets returns the addresses at which lost members may be found: those of
// failed members, those of Config.Unseen, and the addresses passed to Join if no other node is alive or no
// living node belongs to a cluster yet.
func (g *Gossip) reconnectTargets(ctx context.Context) []string {
	var failed, living []string
	haveCluster := false
	for _, m := range g.Members() {
		haveCluster = haveCluster || m.State == Alive && m.Meta.ClusterID != ""
		switch {
		case m.Name == g.config.Name:
		case m.State == Failed:
			failed = append(failed, m.Address)
		case m.State == Alive:
			living = append(living, m.Address)
		}
	}
	if g.config.Unseen != nil {
		failed = append(failed, g.config.Unseen()...)
	}
	g.mu.Lock()
	seeds := g.seeds
	g.mu.Unlock()
	if (len(living) == 0 || !haveCluster) && len(seeds) > 0 {
		found, err := g.resolve(ctx, seeds)
		if err != nil {
			g.log.Debug("cannot resolve join address", "error", err)
		}
		failed = append(failed, found...)
	}
	return slices.DeleteFunc(failed, func(address string) bool { return slices.Contains(living, address) })
}

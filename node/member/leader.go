package member

import (
	"context"
	"fmt"
	"slices"

	"hedgehog/cluster"
	"hedgehog/cluster/consensus"
	"hedgehog/cluster/gossip"
	"hedgehog/exchange"
	"hedgehog/storage/replicated"
)

// leaderClient sends the agent's renewals to the leader.
type leaderClient struct{ *Member }

func (l leaderClient) Renew(ctx context.Context, r cluster.Renewal) (cluster.Grant, error) {
	leader, ok := l.consensus.Leader()
	switch {
	case !ok && r.Leaving && l.othersHaveLeft():
		return cluster.Grant{}, nil // no leader has to know
	case !ok:
		return cluster.Grant{}, ErrNoLeader
	case leader.Name == l.config.Name:
		return l.controller.Renew(ctx, r)
	}
	var g cluster.Grant
	err := l.Query(ctx, leader.Name, RenewPath, r, &g)
	if err == nil {
		l.controller.HeardFromLeader(leader.Name)
	}
	return g, err
}

// AnswerRenewal renews the lease of the calling node. This node has to lead.
func (m *Member) AnswerRenewal(ctx context.Context, r cluster.Renewal) (cluster.Grant, error) {
	if caller := Caller(ctx); r.Node != caller {
		return cluster.Grant{}, forbidden("node %q asks for a lease of node %q", caller, r.Node)
	}
	return m.controller.Renew(ctx, r)
}

// othersHaveLeft reports whether all other nodes have shut down.
func (m *Member) othersHaveLeft() bool {
	return !slices.ContainsFunc(m.gossip.Members(), func(other gossip.Member) bool {
		return other.Name != m.config.Name && other.State != gossip.Left
	})
}

// Barrier returns nil when this node leads and has applied everything that was committed before the call.
func (m *Member) Barrier(ctx context.Context) error { return m.consensus.Barrier(ctx) }

// announceCommits lets the followers apply changes at once, until ctx ends. They learn that an entry is committed from the next
// one, or else only after consensus.Timing.Commit. So it appends an empty entry after each command that is not routine.
func (m *Member) announceCommits(ctx context.Context) {
	for committed := m.changesCommitted.Wait(); ; {
		select {
		case <-committed:
			committed = m.changesCommitted.Wait()
			_ = m.consensus.Barrier(ctx) // the followers only wait longer
		case <-ctx.Done():
			return
		}
	}
}

// leaderLog writes the controller's decisions to the replicated log.
type leaderLog struct{ *Member }

func (l leaderLog) Verify(ctx context.Context, term uint64) error {
	if err := l.consensus.VerifyLeader(ctx); err != nil {
		return err
	}
	if now := l.consensus.Term(); now != term {
		return fmt.Errorf("%w in term %d any more, it is %d", consensus.ErrNotLeader, term, now)
	}
	return nil
}

// assignmentsPerCommand keeps commands well below their maximum size.
const assignmentsPerCommand = 1000

func (l leaderLog) Assign(ctx context.Context, term uint64, assignments []cluster.Assignment) error {
	var rows []replicated.Assignment
	for _, a := range assignments {
		rows = append(rows, replicated.Assignment{
			Symbol: a.Symbol, Node: a.Node, Incarnation: a.Incarnation, Epoch: int64(a.Epoch), Since: exchange.MicrosOf(a.Since), Next: a.Next,
		})
	}
	for batch := range slices.Chunk(rows, assignmentsPerCommand) {
		// The state machine refuses it in another term.
		if _, err := l.commit(ctx, replicated.Command{Term: term, Assign: batch}); err != nil {
			return fmt.Errorf("assign %d symbols: %w", len(batch), err)
		}
	}
	return nil
}

func (l leaderLog) Register(ctx context.Context, peers []cluster.Peer) error {
	for _, p := range peers {
		_, err := l.commit(ctx, replicated.Command{Member: &replicated.MemberChange{
			Name: p.Name, Address: p.Address, Zone: p.Zone, Time: l.micros(),
		}})
		if err != nil {
			return fmt.Errorf("register member %s: %w", p.Name, err)
		}
	}
	return nil
}

func (l leaderLog) UpdateServers(ctx context.Context) error {
	l.dismissRemoved(ctx)
	return l.consensus.SetServers(ctx, l.chooseServers())
}

// dismissRemoved asks living nodes that were removed from the cluster to stop. They do not learn of
// their removal otherwise, since they no longer receive the log. Nodes that do not answer are asked
// again the next time.
func (m *Member) dismissRemoved(ctx context.Context) {
	removed := m.State().Removed
	for _, member := range m.gossip.Members() {
		if member.State != gossip.Alive || !removed[member.Name] {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, m.config.Timings.Lease.Renew)
		if err := m.Post(ctx, member.Name, DismissPath, struct{}{}, new(struct{})); err != nil {
			m.log.Debug("removed node could not be asked to stop", "peer", member.Name, "error", err)
		}
		cancel()
	}
}

// AnswerDismissal stops this node, since the leader has removed it from the cluster.
func (m *Member) AnswerDismissal(context.Context, struct{}) (struct{}, error) {
	m.StopWith(fmt.Errorf("node %s was removed from the cluster: allow it again with 'hedgehog cluster readmit %[1]s', or start it with another --name", m.config.Name))
	return struct{}{}, nil
}

// StopWith makes Run stop and return err, because the node cannot be part of the cluster.
func (m *Member) StopWith(err error) {
	select {
	case m.dismissed <- err:
	default: // it is stopping already
	}
}

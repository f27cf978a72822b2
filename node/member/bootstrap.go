package member

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"hedgehog/cluster/consensus"
	"hedgehog/cluster/gossip"
	"hedgehog/node/process/release"
	"hedgehog/strategy"
)

// identity says which cluster a node belongs to, and under which id Raft knows it.
type identity struct {
	// cluster is empty until the node has founded or joined a cluster. The first node generates the id and the others
	// adopt it, so that two clusters with the same secret do not merge.
	cluster   string
	directory string // see consensus.Server
	fresh     bool   // the directory id is not stored yet
	founding  bool   // this node bootstraps the Raft group
}

// readIdentity returns the identity in the data directory. A node without a cluster and without addresses to join gets
// that of a new cluster's first node. Nothing is stored yet, so that a start that fails leaves nothing behind.
func (c Config) readIdentity() (id identity, err error) {
	if id.cluster, id.founding, err = readClusterID(c.DataDir); err != nil {
		return id, err
	}
	if id.cluster == "" && len(c.Join) == 0 {
		id.cluster, id.founding = newID(), true
	}
	directory, stored, err := DirectoryID(c.DataDir)
	id.directory, id.fresh = directory, !stored
	return id, err
}

// runConsensus completes and stores the node's identity, and then runs Raft until ctx ends.
func (m *Member) runConsensus(ctx context.Context) error {
	before := *m.identity.Load()
	id, err := m.awaitIdentity(ctx, before)
	if ctx.Err() != nil {
		return nil
	}
	if err != nil {
		return err
	}
	if id.fresh {
		err = StoreDirectoryID(m.config.DataDir, id.directory)
	}
	switch {
	case err != nil:
	case id.founding: // the mark stays until the node leads: after a crash before that, it bootstraps Raft again
		err = StoreClusterID(m.config.DataDir, id.cluster+bootstrapMark)
	case before.cluster == "":
		err = StoreClusterID(m.config.DataDir, id.cluster)
	}
	if err != nil {
		return err
	}
	id.fresh = false
	m.identity.Store(&id)
	m.claimsChanged()
	return m.consensus.Run(ctx, consensus.Start{Directory: id.directory, Bootstrap: id.founding})
}

// awaitIdentity returns the node's complete identity. A new node blocks until it has met a member of a cluster, or has
// been chosen to found one.
func (m *Member) awaitIdentity(ctx context.Context, id identity) (identity, error) {
	if id.founding || id.cluster != "" && !id.fresh {
		return id, nil
	}
	for synced, warned := false, false; ; {
		changed := m.Changed()
		nodes := m.livingNodes()
		if n, ok := m.newestMember(); ok && !tooOld(n) {
			id.cluster = n.Meta.ClusterID
			return id, nil
		}
		founder := id.cluster == "" && founderOf(nodes, m.config.BootstrapExpect) == m.config.Name
		switch {
		case founder && synced:
			m.log.Info("founding a cluster", "nodes", len(nodes))
			id.cluster, id.founding = newID(), true
			return id, nil
		case founder: // a node at one of the addresses may have a cluster
			if err := m.join(ctx); err != nil {
				return id, err
			}
			synced = ctx.Err() == nil
			if synced {
				continue
			}
		case len(nodes) > 1 && !warned:
			m.log.Warn("no cluster yet", "reason", m.Waiting())
			warned = true
		}
		synced = false
		select {
		case <-changed:
		case <-ctx.Done():
			return id, context.Cause(ctx)
		}
	}
}

// newestMember returns the living node with the newest commands among the others that belong to a cluster.
func (m *Member) newestMember() (newest gossip.Member, ok bool) {
	for _, n := range m.livingNodes() {
		if n.Name != m.config.Name && n.Meta.ClusterID != "" && (!ok || n.Meta.Commands > newest.Meta.Commands) {
			newest, ok = n, true
		}
	}
	return newest, ok
}

func tooOld(n gossip.Member) bool { return n.Meta.Commands < int(strategy.Oldest) }

// checkJoined returns an error if this node is new, and has joined only nodes that it refuses for their release. Their leader
// would give it a vote that never counts.
func (m *Member) checkJoined() error {
	if n, ok := m.newestMember(); ok && tooOld(n) && m.State().Index == 0 {
		return fmt.Errorf("node %s runs %s, which cannot share a cluster with this release: upgrade that cluster first, or install its release here",
			n.Name, release.Name(n.Meta.Version))
	}
	return nil
}

// founderOf returns the name of the node that founds the cluster, or "" while fewer than expect nodes expect that
// number. The nodes are sorted by name.
func founderOf(nodes []gossip.Member, expect int) string {
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(n gossip.Member) bool { return n.Meta.Expect != expect })
	if expect == 0 || len(nodes) < expect {
		return ""
	}
	return nodes[0].Name
}

// Waiting explains why a new node has not received its cluster's state, and what to do about it.
func (m *Member) Waiting() string {
	if id, _ := m.Cluster(); id != "" {
		return "it waits for the cluster's leader, which needs a majority of the voters: start the missing ones, " +
			"or see 'hedgehog cluster recover --help' if they are permanently lost"
	}
	var names []string
	for _, n := range m.livingNodes() {
		names = append(names, n.Name)
	}
	switch expect := m.config.BootstrapExpect; {
	case expect > 0:
		return fmt.Sprintf("it waits for %d nodes with --bootstrap-expect %[1]d, and has met %s", expect, strings.Join(names, ", "))
	case len(names) > 1:
		return fmt.Sprintf("none of the nodes %s has a cluster: start one of them without --join, or all with --bootstrap-expect %d", strings.Join(names, ", "), len(names))
	default:
		return fmt.Sprintf("no node answers at %s: check --join", strings.Join(m.config.Join, ", "))
	}
}

// Founding reports whether this node is the first of a cluster that has had no leader yet.
func (m *Member) Founding() bool { return m.identity.Load().founding }

// finishBootstrap removes the mark from the stored id. It is called when this node leads.
func (m *Member) finishBootstrap() {
	id := *m.identity.Load()
	if !id.founding {
		return
	}
	if err := StoreClusterID(m.config.DataDir, id.cluster); err != nil {
		m.log.Error("cluster id not stored", "error", err)
		return
	}
	id.founding = false
	m.identity.Store(&id)
}

// join joins the nodes at the configured addresses.
func (m *Member) join(ctx context.Context) error {
	if len(m.config.Join) == 0 {
		return nil
	}
	err := m.gossip.Join(ctx, m.config.Join)
	switch {
	case err == nil:
		return m.checkJoined()
	case ctx.Err() != nil:
		return nil
	case errors.Is(err, gossip.ErrWrongSecret):
		return fmt.Errorf("%w: run 'hedgehog cluster invite' there and 'hedgehog join' here", err)
	case len(m.State().Members) > 1 && (errors.Is(err, gossip.ErrOtherCluster) || errors.Is(err, gossip.ErrNoGossip)):
		// Something else has taken a member's address. Gossip keeps looking for the members.
		m.log.Warn("no member of the cluster found yet", "error", err)
		return nil
	case errors.Is(err, gossip.ErrNoGossip):
		return fmt.Errorf("%w: --join needs a node's gossip address, not its API address; 'hedgehog cluster nodes' shows it", err)
	case errors.Is(err, gossip.ErrNameTaken):
		return fmt.Errorf("%w: choose another with --name", err)
	case errors.Is(err, gossip.ErrOtherCluster) && m.isUnused():
		return fmt.Errorf("%w: discard this node's cluster, which has no symbols, with %s, or use another --data-dir", err, m.resetCommand())
	case errors.Is(err, gossip.ErrOtherCluster):
		return fmt.Errorf("%w: a node that joins needs a new --data-dir", err)
	default:
		return err
	}
}

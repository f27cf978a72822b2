package member

import (
	"slices"

	"hedgehog/cluster"
	"hedgehog/cluster/gossip"
	"hedgehog/cluster/quorum"
)

// View returns what this node knows about the links and disks of all members of the Raft group.
func (cs *Contacts) View() quorum.View {
	v := quorum.View{Reports: map[string]quorum.Report{cs.self: cs.report()}}
	for _, s := range cs.raft.Servers() {
		if v.Nodes = append(v.Nodes, s.Name); s.Voter {
			v.Voters = append(v.Voters, s.Name)
		}
		if c := cs.of(s.Name); cs.isRecent(c.reported) {
			v.Reports[s.Name] = c.report
		}
	}
	return v
}

// report returns the present report of this node.
func (cs *Contacts) report() (r quorum.Report) {
	if leader, _ := cs.raft.Leader(); cs.raft.HasQuorum() {
		r.Leader = leader.Name
	}
	r.Silent = cs.raft.SilentVoters()
	if r.Leader == cs.self {
		r.Applied = cs.applied()
	}
	var health cluster.Health
	if cs.health != nil {
		health = cs.health()
	}
	// A node that is starting does not know its account yet.
	r.NoOrders = !cs.isRecent(cs.started) && health.Rank() == cluster.NoOrders
	// Being behind does not count. The leader may be its cause, and would stay if all others were stalled.
	if cs.raft.Stalled() || health.Has(cluster.FaultStuck) || health.Has(cluster.FaultDirectory) {
		r.Stalled = append(r.Stalled, cs.self)
	}
	members := cs.members()
	for _, s := range cs.raft.Servers() {
		if s.Name == cs.self {
			continue
		}
		if cs.isUnreachable(members, s.Name) {
			r.Unreachable = append(r.Unreachable, s.Name)
		}
		if c := cs.of(s.Name); cs.isRecent(c.reported) && slices.Contains(c.report.Stalled, s.Name) {
			r.Stalled = append(r.Stalled, s.Name)
		}
	}
	return r
}

// isUnreachable reports whether the link to a node is broken. A node that has just started or joined gets some rounds.
func (cs *Contacts) isUnreachable(members []gossip.Member, name string) bool {
	seen, known := findMember(members, name)
	switch c := cs.of(name); {
	case known && seen.State != gossip.Alive, cs.flaps(seen):
		return true
	case c.began.IsZero() || cs.isRecent(c.began) || c.incarnation != seen.Meta.Started:
		return false
	default:
		return !known || !cs.isRecent(c.answered) || !cs.isRecent(c.called)
	}
}

// isHeard reports whether a node that has failed according to gossip is running after all.
func (cs *Contacts) isHeard(n gossip.Member, c contact) bool {
	return n.State == gossip.Failed && cs.isRecent(c.reported) && c.reported.After(n.Since)
}

// flaps reports whether gossip has recently declared a running node failed. With a gossip port that is closed in one direction,
// the node returns for a second now and then.
func (cs *Contacts) flaps(n gossip.Member) bool {
	c := cs.of(n.Name)
	return c.incarnation == n.Meta.Started && cs.isRecent(c.doubted)
}

// countBrokenLinks updates Contacts.broken after a round.
func (cs *Contacts) countBrokenLinks(view quorum.View) {
	working := cs.peers()
	view.Nodes = slices.DeleteFunc(slices.Clone(view.Nodes), func(name string) bool {
		_, reports := view.Reports[name]
		return !reports && !slices.ContainsFunc(working, func(p cluster.Peer) bool { return p.Name == name })
	})
	cs.mu.Lock()
	defer cs.mu.Unlock()
	broken := make(map[[2]string]int)
	for node, others := range view.BrokenLinks(view.Reports[cs.self].Leader) {
		for _, other := range others {
			link := [2]string{node, other}
			broken[link] = cs.broken[link] + 1
		}
	}
	cs.broken = broken
}

// BrokenLinks is quorum.View.BrokenLinks for the running nodes. It leaves out links that have only just broken: one of their
// ends may have stopped or started, and others may not know that yet.
func (cs *Contacts) BrokenLinks() map[string][]string {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	links := make(map[string][]string)
	for link, rounds := range cs.broken {
		if rounds > lostAfter {
			links[link[0]] = append(links[link[0]], link[1])
			slices.Sort(links[link[0]])
		}
	}
	return links
}

// SilentVoters returns the voters that do not answer the leader's Raft requests, according to a View. It leaves out those
// that have only just returned, since the leader's report can be older.
func (cs *Contacts) SilentVoters(view quorum.View) []string {
	leader, _ := cs.raft.Leader()
	return slices.DeleteFunc(slices.Clone(view.Reports[leader.Name].Silent), func(name string) bool {
		seen, _ := findMember(cs.members(), name)
		return cs.now().Sub(seen.Since) < cs.rounds(noticeAfter)
	})
}

// relays returns the nodes that this one can call, and that can call a leader.
func (cs *Contacts) relays() []string {
	view := cs.View()
	return slices.DeleteFunc(slices.Clone(view.Nodes), func(node string) bool {
		leader := view.Reports[node].Leader
		return leader == "" || !view.Linked(node, leader) || !cs.isRecent(cs.of(node).answered)
	})
}

package member

import "hedgehog/cluster/gossip"

// Isolation is what a node without a leader knows about the rest of the cluster. It is zero if the node has a leader.
type Isolation struct {
	// Leader leads the other nodes, as one of them has said.
	Leader string
	// Unheard has the voters that this node hears nothing from, if they are enough to continue without it.
	Unheard []string
	// Recent is set while the other nodes cannot have noticed yet that this one has lost its leader, as during an election.
	Recent bool
}

// Isolated reports whether other nodes continue without this one, or may do so.
func (i Isolation) Isolated() bool { return i.Leader != "" || len(i.Unheard) > 0 }

// Isolation returns what this node knows about the others while it has no leader.
func (cs *Contacts) Isolation() (i Isolation) {
	if cs.raft.HasQuorum() {
		return i
	}
	cs.mu.Lock()
	noticed := cs.led.Add(cs.rounds(noticeAfter)) // earlier reports can name the leader that this node has lost
	cs.mu.Unlock()
	i.Recent = cs.now().Before(noticed)
	voters := 0
	for _, s := range cs.raft.Servers() {
		seen, _ := findMember(cs.members(), s.Name)
		c := cs.of(s.Name)
		if s.Voter {
			voters++
		}
		current := cs.isRecent(c.reported) && c.reported.After(noticed)
		switch leader := c.report.Leader; {
		case s.Name == cs.self, seen.State == gossip.Left:
		case current && leader != "" && leader != cs.self: // a starved leader loses its quorum before the others notice
			i.Leader = leader
		case s.Voter && (leader != "" || !cs.isRecent(c.reported)):
			i.Unheard = append(i.Unheard, s.Name)
		}
	}
	if i.Leader != "" || len(i.Unheard) <= voters/2 {
		i.Unheard = nil
	}
	return i
}

// UnreachableLeader returns the leader if its heartbeats arrive while this node's calls to it fail, or else "".
func (cs *Contacts) UnreachableLeader() string {
	leader, _ := cs.raft.Leader()
	if answered := cs.of(leader.Name).answered; !cs.raft.HasQuorum() || answered.IsZero() || cs.isRecent(answered) {
		return ""
	}
	return leader.Name
}

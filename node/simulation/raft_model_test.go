package simulation_test

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"hedgehog/cluster/consensus"
)

// raftGroup is a model of Raft with terms, pre-votes and votes, log replication and
// commits by a majority. It has no heartbeats: the model knows which nodes can reach
// each other, and computes when a node would notice a change.
//
// The logs survive the end of an incarnation, as on a disk that is flushed after each
// write.
type raftGroup struct {
	net network
	// committed is called for each command when it is committed, in log order. It must
	// not call the group. It may be nil.
	committed func(index, term uint64, data []byte)

	mu      sync.Mutex
	names   []string // of the members, sorted
	members map[string]*raftMember
	history []raftEntry // committed entries
	stalled string      // see stall
}

// raftMember is the persistent state of a member.
type raftMember struct {
	term uint64      // latest known term, in which it does not vote any more
	log  []raftEntry // the first entry has index 1
	node *raftNode   // the running incarnation, or nil
}

// raftEntry is a log entry. It includes the members of the group from this entry on.
type raftEntry struct {
	term    uint64
	command bool
	data    []byte
	servers []consensus.Server // sorted by name
	changed uint64             // index of the entry that last changed servers
}

func newRaftGroup(net network) *raftGroup {
	return &raftGroup{net: net, members: make(map[string]*raftMember)}
}

// open creates a Consensus for an incarnation of a node.
func (g *raftGroup) open(inc *incarnation, c consensus.Config, m consensus.StateMachine) *raftNode {
	g.mu.Lock()
	defer g.mu.Unlock()
	member := g.members[inc.name]
	if member == nil {
		member = new(raftMember)
		g.members[inc.name] = member
		g.names = append(g.names, inc.name)
		slices.Sort(g.names)
	}
	return &raftNode{
		actor: actor{net: g.net, mu: &g.mu, incarnation: inc}, raftMember: member, group: g, config: c, fsm: m,
		self:          consensus.Server{Name: inc.name, Address: c.Address, Voter: true},
		changes:       make(chan consensus.Leadership, 1),
		configuring:   make(chan struct{}, 1),
		wake:          make(chan struct{}, 1),
		pending:       make(map[uint64]*raftCall),
		pendingWrites: make(map[pendingWrite]*raftCall),
	}
}

// networkChanged must be called after every change of the network or of the running
// nodes.
func (g *raftGroup) networkChanged() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.reconcile()
}

// reconcile compares what the nodes know with who can reach whom, and schedules what
// they would notice. The caller must hold the lock.
func (g *raftGroup) reconcile() {
	for _, name := range g.names {
		n := g.members[name].node
		if n == nil {
			continue
		}
		n.handleHeld()
		switch {
		case !n.alive():
			g.members[name].node = nil
		case n.leads:
			n.watchFollowers()
		case !n.net.paused(name):
			n.watchLeader()
		}
	}
}

// node returns the running incarnation of the member, or nil.
func (g *raftGroup) node(name string) *raftNode {
	m := g.members[name]
	if m == nil || m.node == nil || !m.node.alive() {
		return nil
	}
	return m.node
}

// record adds the leader's entries up to index to the committed history.
func (g *raftGroup) record(leader *raftNode, index uint64) {
	for i, e := range leader.log[:index] {
		if i < len(g.history) {
			continue
		}
		g.history = append(g.history, e)
		if e.command && g.committed != nil {
			g.committed(uint64(i)+1, e.term, e.data)
		}
	}
	if g.history[index-1].term != leader.log[index-1].term {
		panic(fmt.Sprintf("the model of raft is wrong: entry %d is committed in two ways", index))
	}
}

// watchLeader updates whether the leader's messages arrive.
func (n *raftNode) watchLeader() {
	l := n.group.node(n.leader.Name)
	hears := l != nil && l.leads && l.term == n.term && mutuallyConnected(&l.actor, &n.actor)
	if hears == n.hearsLeader {
		return
	}
	n.hearsLeader = hears
	n.electionTimer++
	if !hears {
		n.silentSince = time.Now()
		n.startElectionTimer(n.config.Timing.Heartbeat)
	}
}

// startElectionTimer starts an election after a random time between d and 2*d, unless electionTimer
// has changed by then.
func (n *raftNode) startElectionTimer(d time.Duration) {
	armed := n.electionTimer
	n.after(n.randomDuration(d, 2*d, "raft election"), func() {
		if n.electionTimer != armed || n.leads {
			return
		}
		n.leader = consensus.Server{}
		n.campaign(false)
		n.electionTimer++
		n.startElectionTimer(n.config.Timing.Election)
	}, nil)
}

// campaign runs a pre-vote and then an election. transfer is set if the leader has
// requested the election to transfer its leadership.
func (n *raftNode) campaign(transfer bool) {
	if !isVoter(n.servers(), n.name()) {
		return
	}
	n.campaignID++
	round, term := n.campaignID, n.term+1
	n.requestVotes(round, term, false, transfer, func() {
		n.term = term
		n.requestVotes(round, term, true, transfer, func() { n.becomeLeader() })
	})
}

// requestVotes asks each voter once, and calls won when a majority has agreed.
func (n *raftNode) requestVotes(round int, term uint64, vote, transfer bool, won func()) {
	yes, voters := 0, 0
	servers := n.servers()
	for _, s := range servers {
		if s.Voter {
			voters++
		}
	}
	count := func() {
		yes++
		if yes == voters/2+1 {
			won()
		}
	}
	what := fmt.Sprintf("raft vote %d %t", term, vote)
	for _, s := range servers {
		voter := n.group.node(s.Name)
		if !s.Voter || voter == nil || voter == n {
			continue
		}
		n.ask(voter, what, func() func() {
			granted := voter.grantsVote(n, term, vote, transfer)
			newest := voter.term
			return func() {
				switch {
				case n.campaignID != round:
				case granted:
					count()
				case newest > n.term:
					n.term = newest
				}
			}
		}, func() {})
	}
	count() // for the candidate itself
}

// grantsVote reports whether the node votes for the candidate, or would do so if vote is
// false.
func (n *raftNode) grantsVote(c *raftNode, term uint64, vote, transfer bool) bool {
	switch {
	case term <= n.term:
		return false
	case n.leader.Name != "" && n.leader.Name != c.name() && !transfer:
		return false
	case n.lastTerm() > c.lastTerm() || n.lastTerm() == c.lastTerm() && len(n.log) > len(c.log):
		return false
	}
	if vote {
		n.observeTerm(term)
	}
	return true
}

// becomeLeader makes the node the leader of its term.
func (n *raftNode) becomeLeader() {
	n.campaignID++
	n.electionTimer++
	n.leads, n.leader, n.hearsLeader, n.transfer = true, n.self, false, nil
	n.peers = make(map[string]*raftPeer)
	n.began = uint64(len(n.log)) + 1
	n.net.logf("raft: %s leads term %d, from entry %d", n.name(), n.term, n.began)
	n.publish(true)
	n.append(raftEntry{}, nil)
	n.group.reconcile()
}

// observeTerm handles a later term: the node is no longer the leader and forgets the
// present one.
func (n *raftNode) observeTerm(term uint64) {
	if term <= n.term {
		return
	}
	n.term = term
	n.campaignID++
	if n.leads {
		n.stepDown()
	} else if n.leader.Name != "" {
		n.leader = consensus.Server{}
		n.group.reconcile()
	}
}

// followLeader accepts l as the leader of the term, which is not older than the node's own.
func (n *raftNode) followLeader(l *raftNode, term uint64) {
	n.observeTerm(term)
	if n.leader.Name == l.name() {
		return
	}
	n.campaignID++
	n.leader = l.self
	n.group.reconcile()
}

// stepDown ends the node's leadership. Its uncommitted entries may or may not be
// committed by another leader.
func (n *raftNode) stepDown() {
	n.net.logf("raft: %s no longer leads, term %d", n.name(), n.term)
	n.leads, n.leader, n.hearsLeader, n.silentSince = false, consensus.Server{}, false, time.Now()
	n.noQuorumSince, n.peers = time.Time{}, nil
	n.electionTimer++
	n.startElectionTimer(n.config.Timing.Heartbeat)
	for _, index := range sortedKeys(n.pending) {
		if index > n.commit {
			n.answer(n.pending[index], fmt.Sprint(index), nil, fmt.Errorf("%w: leadership was lost", consensus.ErrUnknownOutcome))
			delete(n.pending, index)
		}
	}
	for _, check := range n.checks {
		check.finish(nil, n.notLeader())
	}
	n.checks = nil
	if n.transfer != nil {
		n.transfer.finish(nil, nil)
		n.transfer = nil
	}
	n.publish(false)
	n.group.reconcile()
}

// publish replaces the latest unreceived value of LeadershipChanged.
func (n *raftNode) publish(leading bool) {
	select {
	case <-n.changes:
	default:
	}
	n.changes <- consensus.Leadership{Leading: leading, Term: n.term, Since: time.Now()}
}

package simulation_test

import (
	"fmt"
	"time"

	"hedgehog/cluster/consensus"
)

// snapshotBehind is the number of missing entries from which on a follower is sometimes
// sent a snapshot.
const snapshotBehind = 40

// raftNode is one incarnation of a member of the group. It implements member.Consensus.
// The fields after changes are guarded by the group's lock.
type raftNode struct {
	actor
	*raftMember
	group       *raftGroup
	config      consensus.Config
	fsm         consensus.StateMachine
	self        consensus.Server
	changes     chan consensus.Leadership
	configuring chan struct{} // holds a value while SetServers runs
	wake        chan struct{} // holds a value if there may be something to apply

	running, closing bool
	leader           consensus.Server // zero if unknown
	hearsLeader      bool             // the leader's messages arrive
	silentSince      time.Time        // when they stopped
	electionTimer    int              // incremented to cancel the election timer
	campaignID       int              // incremented to cancel a campaign
	commit, applied  uint64           // log indexes, as known to this incarnation
	restore          *raftSnapshot    // snapshot to restore

	// The following fields are used by a leader.
	leads         bool
	began         uint64    // index of its first entry
	noQuorumSince time.Time // when it lost contact with a majority
	peers         map[string]*raftPeer
	snapshots     []*raftPeer // peers to send a snapshot to
	pending       map[uint64]*raftCall
	pendingWrites map[pendingWrite]*raftCall
	checks        []*raftCall
	transfer      *raftCall
	idle          chan struct{} // closed when no calls are pending
}

// raftPeer is what a leader knows about another member.
type raftPeer struct {
	node              *raftNode // the incarnation that the fields describe
	contact           bool      // it follows this leader and responds
	busy              bool      // a message or its response is on the way
	due               bool      // another attempt to reach it is scheduled
	match, toldCommit uint64    // last replicated index, and last commit index sent
}

// raftSnapshot is a snapshot of a state machine.
type raftSnapshot struct {
	index uint64
	bytes []byte
}

func (n *raftNode) last() uint64 { return uint64(len(n.log)) }

func (n *raftNode) lastTerm() uint64 {
	if len(n.log) == 0 {
		return 0
	}
	return n.log[len(n.log)-1].term
}

// servers returns the members of the group according to the node's log.
func (n *raftNode) servers() []consensus.Server {
	if len(n.log) == 0 {
		return nil
	}
	return n.log[len(n.log)-1].servers
}

// ask sends a message. do runs at its destination, and the function that it returns
// runs here when the response arrives. If the message or the response is lost, lost
// runs when the next heartbeat is due.
func (n *raftNode) ask(to *raftNode, what string, do func() func(), lost func()) {
	failed := func() { n.after(n.heartbeat(to.name()), lost, nil) }
	send(&n.actor, &to.actor, what, func() {
		send(&to.actor, &n.actor, what+" answered", do(), failed)
	}, failed)
}

// heartbeat returns the time until the next heartbeat to the peer.
func (n *raftNode) heartbeat(to string) time.Duration {
	every := n.config.Timing.Heartbeat / 10
	return n.randomDuration(every/4, every, "raft heartbeat "+to)
}

// watchFollowers updates which followers respond, as heartbeats would.
func (n *raftNode) watchFollowers() {
	for _, s := range n.servers() {
		if s.Name == n.name() {
			continue
		}
		f, p := n.group.node(s.Name), n.peers[s.Name]
		if p == nil || p.node != f {
			p = &raftPeer{node: f}
			n.peers[s.Name] = p
		}
		if f == nil {
			continue
		}
		up := mutuallyConnected(&n.actor, &f.actor)
		p.contact = p.contact && up && f.leader.Name == n.name() && f.term == n.term
		if up && !p.contact && !p.busy && !p.due {
			p.due = true
			n.after(n.heartbeat(s.Name), func() {
				p.due = false
				n.replicate(s.Name, p)
			}, nil)
		}
	}
	n.watchQuorum()
}

// watchQuorum ends the node's leadership after it has had no contact with a majority
// for LeaderLease.
func (n *raftNode) watchQuorum() {
	if n.majority(func(p *raftPeer) bool { return p.contact }) {
		n.noQuorumSince = time.Time{}
		return
	}
	if !n.noQuorumSince.IsZero() {
		return
	}
	since, term := time.Now(), n.term
	n.noQuorumSince = since
	n.after(n.config.Timing.LeaderLease+n.heartbeat("quorum"), func() {
		if n.leads && n.term == term && n.noQuorumSince.Equal(since) && n.group.stalled != n.name() {
			n.stepDown()
		}
	}, nil)
}

// majority reports whether ok holds for a majority of the voters. This node always
// counts.
func (n *raftNode) majority(ok func(*raftPeer) bool) bool {
	voters, have := 0, 0
	for _, s := range n.servers() {
		if !s.Voter {
			continue
		}
		voters++
		if p := n.peers[s.Name]; s.Name == n.name() || p != nil && ok(p) {
			have++
		}
	}
	return have > voters/2
}

// append adds an entry to the leader's log and starts to replicate it. call may be nil;
// it is finished when the entry has been applied or has lost its chance to be.
func (n *raftNode) append(e raftEntry, call *raftCall) uint64 {
	e.term = n.term
	if e.servers != nil {
		e.changed = n.last() + 1
	} else if len(n.log) > 0 {
		before := n.log[len(n.log)-1]
		e.servers, e.changed = before.servers, before.changed
	}
	n.log = append(n.log, e)
	if call != nil {
		n.pending[n.last()] = call
	}
	if e.changed == n.last() {
		n.watchFollowers()
	}
	for _, s := range e.servers {
		if p := n.peers[s.Name]; p != nil {
			n.replicate(s.Name, p)
		}
	}
	n.advanceCommit()
	return n.last()
}

// replicate updates the peer's log and commit index. At most one message per peer is on
// the way.
func (n *raftNode) replicate(name string, p *raftPeer) {
	if !n.leads || n.peers[name] != p || p.node == nil || p.busy {
		return
	}
	upToDate := p.contact && p.match == n.last() && p.toldCommit == n.commit
	if upToDate || !p.contact && !mutuallyConnected(&n.actor, &p.node.actor) {
		return
	}
	p.busy = true
	behind := n.last() - min(p.node.last(), n.last())
	if behind > snapshotBehind && n.applied > p.node.applied && n.net.randomInt("raft snapshot for "+name, 3) == 0 {
		n.snapshots = append(n.snapshots, p)
		n.signal()
		return
	}
	n.sendLog(name, p, nil)
}

// sendLog sends the leader's present log, and the snapshot s unless it is nil.
func (n *raftNode) sendLog(name string, p *raftPeer, s *raftSnapshot) {
	log, commit, term := n.log, n.commit, n.term
	what := fmt.Sprintf("raft append %d %d", len(log), commit)
	n.ask(p.node, what, func() func() {
		newest := p.node.acceptLog(n, term, log, commit, s)
		return func() {
			p.busy = false
			if newest > n.term {
				n.observeTerm(newest)
			}
			if !n.leads || n.term != term || n.peers[name] != p {
				return
			}
			p.contact = true
			p.match, p.toldCommit = max(p.match, uint64(len(log))), commit
			n.watchFollowers()
			n.advanceCommit()
			n.replicate(name, p)
		}
	}, func() {
		p.busy = false
		if n.leads && n.peers[name] == p {
			n.watchFollowers()
			n.replicate(name, p)
		}
	})
}

// receive accepts the log of the leader, unless this node knows a later term. It returns
// the latest term that this node knows.
func (n *raftNode) acceptLog(l *raftNode, term uint64, log []raftEntry, commit uint64, s *raftSnapshot) uint64 {
	if term < n.term {
		return n.term
	}
	n.followLeader(l, term)
	// If two logs have an entry with the same index and term, all entries before it are
	// the same.
	if k := len(log); len(n.log) < k || n.log[k-1].term != log[k-1].term {
		n.log = log[:k:k]
	}
	if s != nil && s.index > n.applied {
		n.restore = s
	}
	n.commit = max(n.commit, commit)
	n.signal()
	return term
}

// advanceCommit commits the entries that a majority has stored, if the last of them is from
// the leader's own term, and tells the followers.
func (n *raftNode) advanceCommit() {
	index := n.last()
	for ; index > n.commit && n.log[index-1].term == n.term; index-- {
		if n.majority(func(p *raftPeer) bool { return p.match >= index }) {
			break
		}
	}
	if index <= n.commit || n.log[index-1].term != n.term {
		return
	}
	n.commit = index
	n.group.record(n, index)
	n.signal()
	for _, s := range n.servers() {
		p := n.peers[s.Name]
		if p == nil || p.busy {
			continue
		}
		n.after(n.randomDuration(0, n.config.Timing.Commit, "raft commit told to "+s.Name), func() { n.replicate(s.Name, p) }, nil)
	}
}

// signal wakes applyCommitted.
func (n *raftNode) signal() {
	select {
	case n.wake <- struct{}{}:
	default:
	}
}

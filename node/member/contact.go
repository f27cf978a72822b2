package member

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"hedgehog/cluster"
	"hedgehog/cluster/gossip"
	"hedgehog/cluster/peer"
	"hedgehog/cluster/quorum"
	"hedgehog/exchange"
)

// Nodes call each other once in each lease. The following times are numbers of such rounds.
const (
	// lostAfter is how long a link can fail before it is broken, and how long a report is valid.
	lostAfter = 3
	// noticeAfter is how long the other nodes need to notice and report what has happened.
	noticeAfter = 2
)

// contacts has the outcome of the calls in which nodes exchange their reports. Its zero value is empty.
type contacts struct {
	mu    sync.Mutex
	nodes map[string]*contact
	led   time.Time // the latest round in which this node had a leader
	// broken has the links between running nodes that do not work, with the number of rounds since they broke.
	broken map[[2]string]int
}

// contact is what a node knows about its link to one run of another node.
type contact struct {
	incarnation int64
	began       time.Time // the first round
	// answered is when it last answered a call, and called when it last called. Both begin with the first round.
	answered, called time.Time
	// doubted is the latest round in which it was running although gossip had declared it failed.
	doubted  time.Time
	report   quorum.Report
	reported time.Time // when the report arrived; zero if none has
}

// rounds returns the duration of a number of rounds. The odd microseconds keep rounds apart from other timers in the simulation.
func (m *Member) rounds(n int) time.Duration {
	return time.Duration(n) * (m.config.Timings.Lease.Lease + 43*time.Microsecond)
}

// keepContact exchanges reports with all other nodes until ctx ends, and resigns if this node leads outside of every team (see
// package quorum). It must not use the disk, and logs only after it has acted, since the log may be on the same disk.
func (m *Member) keepContact(ctx context.Context) error {
	var outside int // rounds in a row
	for {
		next := m.env.Now().Add(m.rounds(1))
		m.exchangeReports(ctx)
		var successors []string
		view := m.View()
		if leader, _ := m.consensus.Leader(); leader.Name == m.config.Name {
			successors = view.Successors(m.config.Name)
		}
		m.countBrokenLinks(view)
		switch outside++; {
		case len(successors) == 0:
			outside = 0
		case outside > noticeAfter:
			outside = 0
			own, err := m.report(), m.consensus.Resign(successors)
			m.log.Warn("leadership given up, since other nodes work better", "successors", successors,
				"stalled", own.Stalled, "unreachable", own.Unreachable, "error", err)
		}
		if err := exchange.Sleep(ctx, next.Sub(m.env.Now())); err != nil {
			return err
		}
	}
}

// exchangeReports calls all other nodes, and waits for one round at most.
func (m *Member) exchangeReports(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, m.rounds(1))
	defer cancel()
	names := m.beginRound()
	own := m.report()
	var calls sync.WaitGroup
	for _, name := range names {
		calls.Go(func() {
			var theirs quorum.Report
			err := m.Post(ctx, name, ReportPath, own, &theirs)
			refusal, refused := errors.AsType[*CallError](err)
			m.updateContact(name, func(c *contact, now time.Time) {
				switch {
				case err == nil && theirs.Validate(peer.CheckName) == nil:
					c.answered, c.report, c.reported = now, theirs, now
				case refused && refusal.Status == http.StatusNotFound: // release 0.9 neither reports nor calls
					c.answered, c.called = now, now
				}
			})
		})
	}
	calls.Wait()
}

// beginRound brings the contacts up to date, and returns the nodes to call: the members of the Raft group that have not left, and
// the living nodes, since a joining node does not know the group yet.
func (m *Member) beginRound() []string {
	now, led := m.env.Now(), m.consensus.HasQuorum()
	var names []string
	for _, s := range m.consensus.Servers() {
		names = append(names, s.Name)
	}
	for _, p := range m.Peers() {
		names = append(names, p.Name)
	}
	m.contacts.mu.Lock()
	defer m.contacts.mu.Unlock()
	if led {
		m.contacts.led = now
	}
	nodes := make(map[string]*contact)
	for _, name := range names {
		seen, _ := m.seen(name)
		if name == m.config.Name || seen.State == gossip.Left {
			continue
		}
		if nodes[name] = m.contacts.nodes[name]; nodes[name] == nil || nodes[name].incarnation != seen.Meta.Started {
			nodes[name] = &contact{incarnation: seen.Meta.Started, began: now, answered: now, called: now}
		}
		if c := nodes[name]; m.isHeard(seen, *c) {
			c.doubted = now
		}
	}
	m.contacts.nodes = nodes
	return slices.Sorted(maps.Keys(nodes))
}

func (m *Member) updateContact(name string, update func(c *contact, now time.Time)) {
	m.contacts.mu.Lock()
	defer m.contacts.mu.Unlock()
	if c := m.contacts.nodes[name]; c != nil {
		update(c, m.env.Now())
	}
}

// contactOf returns a copy of a contact. It is zero for a node that is not called.
func (m *Member) contactOf(name string) (c contact) {
	m.updateContact(name, func(known *contact, _ time.Time) { c = *known })
	return c
}

func (m *Member) isRecent(t time.Time) bool { return m.env.Now().Sub(t) < m.rounds(lostAfter) }

// AnswerReport takes the report of the calling node, and returns that of this one.
func (m *Member) AnswerReport(ctx context.Context, theirs quorum.Report) (quorum.Report, error) {
	if err := theirs.Validate(peer.CheckName); err != nil {
		return quorum.Report{}, fmt.Errorf("report: %w", err)
	}
	m.updateContact(Caller(ctx), func(c *contact, now time.Time) { c.called, c.report, c.reported = now, theirs, now })
	return m.report(), nil
}

// report returns the present report of this node.
func (m *Member) report() (r quorum.Report) {
	if leader, _ := m.consensus.Leader(); m.consensus.HasQuorum() {
		r.Leader = leader.Name
	}
	r.Silent = m.consensus.SilentVoters()
	// A node that is starting does not know its account yet.
	r.NoOrders = !m.isRecent(m.started) && m.services.Health != nil && m.services.Health().Rank() == cluster.NoOrders
	if m.consensus.Stalled() {
		r.Stalled = append(r.Stalled, m.config.Name)
	}
	for _, s := range m.consensus.Servers() {
		if s.Name == m.config.Name {
			continue
		}
		if m.isUnreachable(s.Name) {
			r.Unreachable = append(r.Unreachable, s.Name)
		}
		if c := m.contactOf(s.Name); m.isRecent(c.reported) && slices.Contains(c.report.Stalled, s.Name) {
			r.Stalled = append(r.Stalled, s.Name)
		}
	}
	return r
}

// isUnreachable reports whether the link to a node is broken. A node that has just started or joined gets some rounds.
func (m *Member) isUnreachable(name string) bool {
	seen, known := m.seen(name)
	switch c := m.contactOf(name); {
	case known && seen.State != gossip.Alive, m.flaps(seen):
		return true
	case c.began.IsZero() || m.isRecent(c.began) || c.incarnation != seen.Meta.Started:
		return false
	default:
		return !known || !m.isRecent(c.answered) || !m.isRecent(c.called)
	}
}

// View returns what this node knows about the links and disks of all members of the Raft group.
func (m *Member) View() quorum.View {
	v := quorum.View{Reports: map[string]quorum.Report{m.config.Name: m.report()}}
	for _, s := range m.consensus.Servers() {
		if v.Nodes = append(v.Nodes, s.Name); s.Voter {
			v.Voters = append(v.Voters, s.Name)
		}
		if c := m.contactOf(s.Name); m.isRecent(c.reported) {
			v.Reports[s.Name] = c.report
		}
	}
	return v
}

// isHeard reports whether a node that has failed according to gossip is running after all.
func (m *Member) isHeard(n gossip.Member, c contact) bool {
	return n.State == gossip.Failed && m.isRecent(c.reported) && c.reported.After(n.Since)
}

// flaps reports whether gossip has recently declared a running node failed. With a gossip port that is closed in one direction,
// the node returns for a second now and then.
func (m *Member) flaps(n gossip.Member) bool {
	c := m.contactOf(n.Name)
	return c.incarnation == n.Meta.Started && m.isRecent(c.doubted)
}

func (m *Member) countBrokenLinks(view quorum.View) {
	working := m.Peers()
	view.Nodes = slices.DeleteFunc(slices.Clone(view.Nodes), func(name string) bool {
		_, reports := view.Reports[name]
		return !reports && !slices.ContainsFunc(working, func(p cluster.Peer) bool { return p.Name == name })
	})
	m.contacts.mu.Lock()
	defer m.contacts.mu.Unlock()
	broken := make(map[[2]string]int)
	for node, others := range view.BrokenLinks(view.Reports[m.config.Name].Leader) {
		for _, other := range others {
			link := [2]string{node, other}
			broken[link] = m.contacts.broken[link] + 1
		}
	}
	m.contacts.broken = broken
}

// BrokenLinks is quorum.View.BrokenLinks for the running nodes. It leaves out links that have only just broken: one of their
// ends may have stopped or started, and others may not know that yet.
func (m *Member) BrokenLinks() map[string][]string {
	m.contacts.mu.Lock()
	defer m.contacts.mu.Unlock()
	links := make(map[string][]string)
	for link, rounds := range m.contacts.broken {
		if rounds > lostAfter {
			links[link[0]] = append(links[link[0]], link[1])
			slices.Sort(links[link[0]])
		}
	}
	return links
}

// SilentVoters returns the voters that do not answer the leader's Raft requests. It leaves out those that have only just
// returned, since the leader's report can be older.
func (m *Member) SilentVoters() []string {
	leader, _ := m.consensus.Leader()
	return slices.DeleteFunc(slices.Clone(m.View().Reports[leader.Name].Silent), func(name string) bool {
		seen, _ := m.seen(name)
		return m.env.Now().Sub(seen.Since) < m.rounds(noticeAfter)
	})
}

// UnreachableLeader returns the leader if its heartbeats arrive while this node's calls to it fail, or else "".
func (m *Member) UnreachableLeader() string {
	leader, _ := m.consensus.Leader()
	if answered := m.contactOf(leader.Name).answered; !m.consensus.HasQuorum() || answered.IsZero() || m.isRecent(answered) {
		return ""
	}
	return leader.Name
}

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
func (m *Member) Isolation() (i Isolation) {
	if m.consensus.HasQuorum() {
		return i
	}
	m.contacts.mu.Lock()
	noticed := m.contacts.led.Add(m.rounds(noticeAfter)) // earlier reports can name the leader that this node has lost
	m.contacts.mu.Unlock()
	i.Recent = m.env.Now().Before(noticed)
	voters := 0
	for _, s := range m.consensus.Servers() {
		seen, _ := m.seen(s.Name)
		c := m.contactOf(s.Name)
		if s.Voter {
			voters++
		}
		switch leader := c.report.Leader; {
		case s.Name == m.config.Name, seen.State == gossip.Left:
		case leader != "" && m.isRecent(c.reported) && c.reported.After(noticed):
			i.Leader = leader
		case s.Voter && (leader != "" || !m.isRecent(c.reported)):
			i.Unheard = append(i.Unheard, s.Name)
		}
	}
	if i.Leader != "" || len(i.Unheard) <= voters/2 {
		i.Unheard = nil
	}
	return i
}

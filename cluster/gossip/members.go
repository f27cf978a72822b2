package gossip

import (
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// State is the state of a member.
type State string

const (
	// Alive includes members that are suspected to have failed.
	Alive State = "alive"
	// Failed means that the member stopped answering, or ended with Meta.Failure.
	Failed State = "failed"
	// Left means that the member shut down in order.
	Left State = "left"
)

// Member is a node of the cluster, as this node sees it.
type Member struct {
	Name string
	// Address is the member's gossip address, IP:port.
	Address string
	Meta    Meta
	State   State
	// Since is when this node first saw the member in this state.
	Since time.Time
	// Restarts are those that this node has seen within RestartWindow.
	Restarts Restarts
}

// RestartWindow is how long a restart is remembered.
const RestartWindow = 10 * time.Minute

// maxRestarts limits the restarts that are remembered of a member.
const maxRestarts = 1000

// Restarts sums up a member's recent restarts.
type Restarts struct {
	// Count is their number, and Unplanned the number of those that have not followed an orderly shutdown.
	Count, Unplanned int
	// Failure is the Meta.Failure before the latest one.
	Failure string
}

type restart struct {
	at      time.Time
	planned bool
	failure string
}

// members is the list of members. It implements memberlist.EventDelegate. Unlike
// memberlist, it keeps those that failed or left for some time.
type members struct {
	forget  time.Duration
	log     *slog.Logger
	changed chan struct{}

	mu     sync.Mutex // also held while logging, so that close waits for it
	byName map[string]*entry
	closed bool
}

type entry struct {
	Member
	leaving  bool      // the member has announced that it will leave
	restarts []restart // oldest first
}

// recentRestarts forgets the restarts before RestartWindow, and sums up the others.
func (e *entry) recentRestarts() (sum Restarts) {
	e.restarts = slices.DeleteFunc(e.restarts, func(r restart) bool { return time.Since(r.at) > RestartWindow })
	for _, r := range e.restarts {
		sum.Count, sum.Failure = sum.Count+1, r.failure
		if !r.planned {
			sum.Unplanned++
		}
	}
	return sum
}

var _ memberlist.EventDelegate = (*members)(nil)

func newMembers(forget time.Duration, log *slog.Logger) *members {
	return &members{forget: forget, log: log, changed: make(chan struct{}, 1), byName: make(map[string]*entry)}
}

// NotifyJoin adds a member, or marks it as alive again.
func (m *members) NotifyJoin(n *memberlist.Node) { m.update(n, "member joined") }

// NotifyUpdate updates a member's metadata.
func (m *members) NotifyUpdate(n *memberlist.Node) { m.update(n, "member changed") }

func (m *members) update(n *memberlist.Node, message string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		return
	}
	meta, leaving, err := parseMeta(n.Meta)
	if err != nil { // NotifyAlive accepts only valid metadata
		m.log.Error("member with bad metadata", "peer", n.Name, "error", err)
		return
	}
	e := m.byName[n.Name]
	if e == nil {
		e = new(entry)
		m.byName[n.Name] = e
	} else if meta.Started != e.Meta.Started && len(e.restarts) < maxRestarts {
		e.restarts = append(e.restarts, restart{time.Now(), e.leaving, e.Meta.Failure})
	}
	if e.State != Alive {
		e.Member = Member{Name: n.Name, State: Alive, Since: time.Now()}
	}
	e.Address, e.Meta, e.leaving = n.Address(), meta, leaving
	m.log.Info(message, "peer", n.Name, "address", n.Address(), "leaving", leaving)
	m.signal()
}

// NotifyLeave marks a member as left if it announced that, and as failed otherwise.
func (m *members) NotifyLeave(n *memberlist.Node) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.byName[n.Name]
	if e == nil || m.closed {
		return
	}
	e.State, e.Since = Failed, time.Now()
	if e.leaving {
		e.State = Left
	}
	m.log.Info("member gone", "peer", n.Name, "address", n.Address(), "state", string(e.State))
	m.signal()
}

// close makes the list ignore further events. memberlist's timers can still report
// failed members after its Shutdown.
func (m *members) close() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closed = true
}

func (m *members) signal() {
	select {
	case m.changed <- struct{}{}:
	default:
	}
}

// list returns the members sorted by name. It first removes those that failed or left
// longer than forget ago.
func (m *members) list() []Member {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.byName, func(_ string, e *entry) bool {
		return e.State != Alive && time.Since(e.Since) > m.forget
	})
	list := make([]Member, 0, len(m.byName))
	for _, name := range slices.Sorted(maps.Keys(m.byName)) {
		e := m.byName[name]
		e.Restarts = e.recentRestarts()
		list = append(list, e.Member)
	}
	return list
}

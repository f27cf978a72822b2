package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/cluster"
	"hedgehog/cluster/lease"
)

const (
	handoverTimeout = 2 * time.Second        // the controller's HandoverTimeout
	settleTime      = 300 * time.Millisecond // enough for all work that does not wait for a timeout
)

var errNoQuorum = errors.New("no quorum")

// controllerHarness runs a controller with a fake log, which applies commands at once, and
// with fake nodes. It must be used in a synctest bubble.
type controllerHarness struct {
	controller *cluster.Controller
	timing     lease.Timing
	nodes      map[string]*fakeNode

	mu      sync.Mutex // guards the fields below, and nodes
	state   *cluster.State
	applied chan struct{} // Barrier waits until it is closed; nil to return at once
	term    uint64        // the only term that Verify and Assign accept
}

// fakeNode renews its lease as an agent does.
type fakeNode struct {
	run     int64
	dead    bool // not among the peers
	silent  bool // does not renew
	stuck   bool // neither gets ready nor releases anything
	leaving bool
	health  cluster.Health
	others  map[string]cluster.Health // of the latest answer
	revoked map[string]uint64         // of the latest answer
	covered map[string]uint64         // of the latest answer
	idle    []time.Duration           // of all answers
}

// command changes a copy of the replicated state.
type command func(*cluster.State)

// newControllerHarness returns a harness with living nodes and with symbols that are to be
// assigned.
func newControllerHarness(tb testing.TB, nodes, symbols []string) *controllerHarness {
	tb.Helper()
	h := &controllerHarness{timing: lease.Local(), nodes: make(map[string]*fakeNode), term: 1, state: &cluster.State{
		Members: map[string]cluster.Member{}, Symbols: map[string]cluster.Symbol{}, Assignments: map[string]cluster.Assignment{},
	}}
	for i, name := range nodes {
		h.nodes[name] = &fakeNode{run: int64(i + 1)}
	}
	for _, name := range symbols {
		h.state.Symbols[name] = cluster.Symbol{Name: name, Enabled: true}
	}
	c := cluster.ControllerConfig{Timing: h.timing, HandoverTimeout: handoverTimeout, Now: time.Now}
	h.controller = cluster.NewController(c, h, h.readState, h.peers, slog.New(slog.DiscardHandler))
	return h
}

// lead makes the controller lead in the given term until stop is called.
func (h *controllerHarness) lead(term uint64) (stop func()) {
	h.setTerm(term)
	ctx, cancel := context.WithCancel(context.Background())
	var leading sync.WaitGroup
	leading.Go(func() { _ = h.controller.Lead(ctx, term) }) // always the cause of ctx
	return func() {
		cancel()
		leading.Wait()
	}
}

// setTerm sets the term that Verify and Assign accept.
func (h *controllerHarness) setTerm(term uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.term = term
}

func (h *controllerHarness) readState() *cluster.State {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.state
}

func (h *controllerHarness) peers() []cluster.Peer {
	h.mu.Lock()
	defer h.mu.Unlock()
	var peers []cluster.Peer
	for _, name := range slices.Sorted(maps.Keys(h.nodes)) {
		if n := h.nodes[name]; !n.dead {
			peers = append(peers, cluster.Peer{Name: name, Incarnation: n.run})
		}
	}
	return peers
}

// commit applies a command to the replicated state.
func (h *controllerHarness) commit(do command) {
	h.mu.Lock()
	old := h.state
	h.state = &cluster.State{
		Index: old.Index + 1, Members: maps.Clone(old.Members), Symbols: maps.Clone(old.Symbols), Assignments: maps.Clone(old.Assignments),
	}
	do(h.state)
	h.mu.Unlock()
	h.controller.Wake()
}

// startNode adds a node, or replaces its former incarnation.
func (h *controllerHarness) startNode(name string, n *fakeNode) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.nodes[name] = n
}

func (h *controllerHarness) killNode(name string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.nodes[name].dead = true
}

func (h *controllerHarness) Verify(_ context.Context, term uint64) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if term != h.term {
		return errNoQuorum
	}
	return nil
}

func (h *controllerHarness) Barrier(ctx context.Context) error {
	if h.applied == nil {
		return nil
	}
	select {
	case <-h.applied:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (h *controllerHarness) Assign(ctx context.Context, term uint64, changes []cluster.Assignment) error {
	if err := h.Verify(ctx, term); err != nil {
		return err
	}
	h.commit(func(s *cluster.State) {
		for _, a := range changes {
			stored := s.Assignments[a.Symbol]
			if a.Epoch == stored.Epoch+1 || a.Epoch == stored.Epoch && a.Node == stored.Node && a.Incarnation == stored.Incarnation {
				s.Assignments[a.Symbol] = a
			}
		}
	})
	return nil
}

func (h *controllerHarness) Register(_ context.Context, peers []cluster.Peer) error {
	h.commit(func(s *cluster.State) {
		for _, p := range peers {
			m := s.Members[p.Name]
			m.Name, m.Zone = p.Name, p.Zone
			s.Members[p.Name] = m
		}
	})
	return nil
}

func (h *controllerHarness) UpdateServers(context.Context) error { return nil }

// wait lets time pass, while the nodes renew their leases.
func (h *controllerHarness) wait(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(h.timing.Renew / 5) {
		for _, name := range slices.Sorted(maps.Keys(h.nodes)) {
			if n := h.nodes[name]; !n.silent && !n.dead {
				_ = h.renew(name) // the controller may reject it
			}
		}
	}
}

// renew sends one renewal of a node.
func (h *controllerHarness) renew(name string) error {
	n := h.nodes[name]
	r := cluster.Renewal{Node: name, Incarnation: n.run, Leaving: n.leaving, Health: n.health}
	if !n.stuck {
		r.Released = make(map[string]uint64)
		maps.Copy(r.Released, n.revoked)
		for symbol, at := range h.readState().Assignments {
			if at.Next == name {
				r.Ready = append(r.Ready, symbol)
			}
			if n.leaving && at.Node == name && at.Incarnation == n.run {
				r.Released[symbol] = at.Epoch
			}
		}
	}
	g, err := h.controller.Renew(context.Background(), r)
	if err == nil {
		n.revoked, n.covered, n.others = g.Revoked, g.Covered, g.Health
		n.idle = slices.AppendSeq(n.idle, maps.Values(g.Idle))
	}
	return err
}

// assignments returns all assignments as text, each as symbol=node#run/epoch>next.
func (h *controllerHarness) assignments() string {
	var all []string
	state := h.readState()
	for _, symbol := range slices.Sorted(maps.Keys(state.Assignments)) {
		a := state.Assignments[symbol]
		text := fmt.Sprintf("%s=%s#%d/%d", symbol, a.Node, a.Incarnation, a.Epoch)
		if a.Next != "" {
			text += ">" + a.Next
		}
		all = append(all, text)
	}
	return strings.Join(all, " ")
}

// wantAssignments fails unless the assignments are as given.
func (h *controllerHarness) wantAssignments(tb testing.TB, want string) {
	tb.Helper()
	if got := h.assignments(); got != want {
		tb.Errorf("assignments %s, want %s", got, want)
	}
}

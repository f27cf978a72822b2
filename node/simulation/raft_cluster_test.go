package simulation_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster/consensus"
)

// raftCluster is a cluster of nodes that only run the Raft model.
type raftCluster struct {
	*testNetwork
	tb         testing.TB
	timing     consensus.Timing // of nodes that are started from now on
	group      *raftGroup
	names      []string
	fsms       map[string]*memoryFSM
	nodes      map[string]*raftNode
	stop       map[string]context.CancelFunc
	goroutines sync.WaitGroup

	// Guarded by the group's lock.
	committed []consensus.Command
	newest    uint64 // latest term with a committed entry
}

// memoryFSM is a state machine that stores the commands. It survives restarts, as a
// database would.
type memoryFSM struct {
	tb testing.TB

	mu       sync.Mutex
	commands []consensus.Command
	restores int
}

func (m *memoryFSM) ApplyBatch(commands []consensus.Command) []any {
	m.mu.Lock()
	defer m.mu.Unlock()
	answers := make([]any, len(commands))
	for i, c := range commands {
		if c.Index <= m.last() {
			m.tb.Errorf("command %d %q came after %d, restored %d times", c.Index, c.Data, m.last(), m.restores)
		}
		m.commands = append(m.commands, c)
		answers[i] = fmt.Sprintf("%s at %d", c.Data, c.Index)
	}
	return answers
}

func (m *memoryFSM) last() uint64 {
	if len(m.commands) == 0 {
		return 0
	}
	return m.commands[len(m.commands)-1].Index
}

func (m *memoryFSM) LastIndex() (uint64, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.last(), nil
}

func (m *memoryFSM) Snapshot() (write func(io.Writer) error, release func(), err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	commands := slices.Clone(m.commands)
	return func(w io.Writer) error { return json.NewEncoder(w).Encode(commands) }, func() {}, nil
}

func (m *memoryFSM) Restore(r io.Reader) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.restores++
	m.commands = nil
	return json.NewDecoder(r).Decode(&m.commands)
}

// stored returns the stored commands.
func (m *memoryFSM) stored() []consensus.Command {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.commands)
}

// lose removes the last commands, as a power cut may do.
func (m *memoryFSM) lose(commands int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.commands = m.commands[:max(0, len(m.commands)-commands)]
}

// withRaftCluster runs the test with a group that has a leader and whose nodes are all
// voters.
func withRaftCluster(t *testing.T, seed uint64, nodes int, test func(r *raftCluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		r := newRaftCluster(t, seed, nodes)
		defer r.close()
		r.mustSet(r.mustLead(), r.voters(nodes))
		r.waitUntilApplied(time.Second)
		test(r)
	})
}

// newRaftCluster starts the nodes. The first one bootstraps the group.
func newRaftCluster(tb testing.TB, seed uint64, nodes int) *raftCluster {
	r := &raftCluster{
		testNetwork: newTestNetwork(seed), tb: tb, timing: consensus.LocalTiming(),
		fsms: make(map[string]*memoryFSM), nodes: make(map[string]*raftNode), stop: make(map[string]context.CancelFunc),
	}
	r.group = newRaftGroup(r.testNetwork)
	r.group.committed = func(index, term uint64, data []byte) {
		r.committed = append(r.committed, consensus.Command{Index: index, Term: term, Data: data})
		r.newest = max(r.newest, term)
	}
	for i := range nodes {
		name := fmt.Sprintf("n%d", i+1)
		r.names = append(r.names, name)
		r.fsms[name] = &memoryFSM{tb: tb}
		r.start(name)
	}
	return r
}

// start starts the node if it is not running.
func (r *raftCluster) start(name string) {
	if r.alive(name) {
		return
	}
	config := consensus.DefaultConfig(name, "nowhere")
	config.Address, config.Timing = name+":1", r.timing
	inc := r.begin(name)
	ctx, stop := context.WithCancel(context.Background())
	n := r.group.open(inc, config, r.fsms[name])
	r.nodes[name], r.stop[name] = n, stop
	r.goroutines.Go(func() {
		if err := n.Run(ctx, consensus.Start{Bootstrap: name == "n1"}); err != nil && !inc.hasEnded() {
			r.tb.Errorf("%s: %v", name, err)
		}
		r.end(inc)
		r.group.networkChanged()
	})
	synctest.Wait()
}

// crash ends the node immediately.
func (r *raftCluster) crash(name string) {
	r.end(r.nodes[name].incarnation)
	r.stop[name]()
	r.group.networkChanged()
}

// close ends all nodes.
func (r *raftCluster) close() {
	for _, name := range r.names {
		r.crash(name)
	}
	r.goroutines.Wait()
}

// change calls do, which changes the network, and updates the model.
func (r *raftCluster) change(do func()) {
	do()
	r.group.networkChanged()
}

// voters returns all nodes as members, of which the first count are voters.
func (r *raftCluster) voters(count int) []consensus.Server {
	var servers []consensus.Server
	for i, name := range r.names {
		servers = append(servers, consensus.Server{Name: name, Address: name + ":1", Voter: i < count})
	}
	return servers
}

// leader returns the node that believes to be the leader, in the latest term, or nil.
func (r *raftCluster) leader() *raftNode {
	var newest *raftNode
	for _, name := range r.names {
		n := r.nodes[name]
		if r.alive(name) && !r.paused(name) && n.IsLeader() && (newest == nil || n.Term() > newest.Term()) {
			newest = n
		}
	}
	return newest
}

// within waits until ok returns true, and returns how long that took. It fails the test
// after the time most.
func (r *raftCluster) within(most time.Duration, what string, ok func() bool) time.Duration {
	r.tb.Helper()
	began := time.Now()
	for !ok() {
		if time.Since(began) > most {
			r.tb.Fatalf("not within %v: %s\n%s", most, what, r.timeline())
		}
		time.Sleep(time.Millisecond)
	}
	return time.Since(began)
}

// mustLead waits until there is a leader and returns it.
func (r *raftCluster) mustLead() *raftNode {
	r.tb.Helper()
	r.within(3*time.Second, "a leader", func() bool { return r.leader() != nil })
	return r.leader()
}

func (r *raftCluster) mustSet(leader *raftNode, servers []consensus.Server) {
	r.tb.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	if err := leader.SetServers(ctx, servers); err != nil {
		r.tb.Fatalf("%v\n%s", err, r.timeline())
	}
}

func (r *raftCluster) mustPropose(n *raftNode, command string) {
	r.tb.Helper()
	result, err := r.propose(n, command)
	if err != nil {
		r.tb.Fatalf("%v\n%s", err, r.timeline())
	}
	last := r.fsms[n.name()].stored()
	if want := fmt.Sprintf("%s at %d", command, last[len(last)-1].Index); result != want {
		r.tb.Fatalf("answered %v, want %v", result, want)
	}
}

func (r *raftCluster) propose(n *raftNode, command string) (any, error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	return n.Propose(ctx, []byte(command))
}

// waitUntilApplied waits until all running nodes have applied all committed commands.
func (r *raftCluster) waitUntilApplied(most time.Duration) {
	r.tb.Helper()
	r.within(most, "all nodes have applied the whole log", func() bool {
		want := r.history()
		return !slices.ContainsFunc(r.names, func(name string) bool {
			return r.alive(name) && len(r.fsms[name].stored()) != len(want)
		})
	})
}

// history returns the committed commands.
func (r *raftCluster) history() []consensus.Command {
	r.group.mu.Lock()
	defer r.group.mu.Unlock()
	return slices.Clone(r.committed)
}

// mustAgree fails the test unless every state machine contains a prefix of the
// committed commands.
func (r *raftCluster) mustAgree() {
	r.tb.Helper()
	want := r.history()
	for _, name := range r.names {
		got := r.fsms[name].stored()
		for i, c := range got {
			if w := want[i]; c.Index != w.Index || c.Term != w.Term || string(c.Data) != string(w.Data) {
				r.tb.Fatalf("%s applied %d %q, committed is %d %q\n%s", name, c.Index, c.Data, w.Index, w.Data, r.timeline())
			}
		}
	}
}

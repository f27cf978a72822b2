package consensus_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/cluster/consensus"
)

// testTiming returns the timeouts of the tests. They use virtual time, so that it does not
// matter how busy the machine is.
func testTiming() consensus.Timing {
	return consensus.Timing{
		Heartbeat:   200 * time.Millisecond,
		Election:    200 * time.Millisecond,
		LeaderLease: 200 * time.Millisecond,
		Commit:      5 * time.Millisecond,
		RPC:         time.Second,
	}
}

// testTimeout is the maximum time that a test waits for an event.
const testTimeout = 20 * time.Second

// testFSM is a state machine that stores the commands themselves. Like a database, it
// survives the Consensus that uses it.
type testFSM struct {
	tb testing.TB

	mu       sync.Mutex
	state    fsmState
	failure  error         // returned by ApplyBatch if not nil
	changed  chan struct{} // closed and replaced when state changes
	restores int
	applied  int           // number of commands that came from the log
	attended int           // number of commands for which a proposer has waited
	blocked  chan struct{} // if not nil, ApplyBatch waits until it is closed

	writeSnapshot func(io.Writer) error // if not nil, replaces the writing of the state
}

type fsmState struct {
	Last     uint64
	Commands []string
}

func newTestFSM(tb testing.TB) *testFSM { return &testFSM{tb: tb, changed: make(chan struct{})} }

func (m *testFSM) ApplyBatch(commands []consensus.Command) []any {
	m.mu.Lock()
	blocked := m.blocked
	m.mu.Unlock()
	if blocked != nil {
		<-blocked
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	results := make([]any, len(commands))
	for i, c := range commands {
		if m.failure != nil {
			results[i] = m.failure
			continue
		}
		if c.Index <= m.state.Last {
			m.tb.Errorf("command %d came after command %d", c.Index, m.state.Last)
		}
		m.state.Last = c.Index
		m.applied++
		if !c.Unattended {
			m.attended++
		}
		if text, ok := strings.CutPrefix(string(c.Data), "refuse "); ok {
			results[i] = errors.New(text)
			continue
		}
		m.state.Commands = append(m.state.Commands, string(c.Data))
		results[i] = len(m.state.Commands)
	}
	m.notify()
	return results
}

func (m *testFSM) notify() {
	close(m.changed)
	m.changed = make(chan struct{})
}

func (m *testFSM) LastIndex() (uint64, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state.Last, nil
}

func (m *testFSM) Snapshot() (func(io.Writer) error, func(), error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	data, err := json.Marshal(m.state)
	if m.writeSnapshot != nil {
		return m.writeSnapshot, func() {}, err
	}
	return func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	}, func() {}, err
}

func (m *testFSM) Restore(r io.Reader) error {
	var state fsmState
	if err := json.NewDecoder(r).Decode(&state); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.state = state
	m.restores++
	m.notify()
	return nil
}

// block makes ApplyBatch wait until the test ends.
func (m *testFSM) block(tb testing.TB) {
	blocked := make(chan struct{})
	tb.Cleanup(func() { close(blocked) })
	m.mu.Lock()
	defer m.mu.Unlock()
	m.blocked = blocked
}

// failWith makes ApplyBatch fail with err, or succeed again if err is nil.
func (m *testFSM) failWith(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.failure = err
}

func (m *testFSM) commands() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.state.Commands)
}

// waitFor waits until the state machine contains exactly the commands.
func (m *testFSM) waitFor(tb testing.TB, want []string) {
	tb.Helper()
	timeout := time.After(testTimeout)
	for {
		m.mu.Lock()
		have, changed := slices.Clone(m.state.Commands), m.changed
		m.mu.Unlock()
		if slices.Equal(have, want) {
			return
		}
		select {
		case <-changed:
		case <-timeout:
			tb.Fatalf("state machine has %q, want %q", have, want)
		}
	}
}

// node is a Consensus with its state machine and its network.
type node struct {
	*consensus.Consensus
	name   string
	dir    string
	config consensus.Config
	begin  consensus.Start
	fsm    *testFSM
	net    *network
	log    *slog.Logger
	cancel context.CancelFunc
	ended  chan error
}

func newNode(tb testing.TB, n *network, name string, change ...func(*consensus.Config)) *node {
	tb.Helper()
	config := consensus.DefaultConfig(name, tb.TempDir())
	config.Timing = testTiming()
	for _, f := range change {
		f(&config)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.created++
	begin := consensus.Start{Directory: fmt.Sprint("d", n.created)}
	return &node{name: name, dir: config.Dir, config: config, begin: begin, fsm: newTestFSM(tb), net: n, log: slog.New(slog.NewTextHandler(tb.Output(), &slog.HandlerOptions{Level: slog.LevelWarn}))}
}

// founding makes the node the only voter of a new group when it starts.
func (n *node) founding() *node {
	n.begin.Bootstrap = true
	return n
}

// start runs the node at a new address until stop is called or the test ends.
func (n *node) start(tb testing.TB) *node {
	tb.Helper()
	return n.startAt(tb, "127.0.0.1:0")
}

// startAt does the same at an address that the node has had before.
func (n *node) startAt(tb testing.TB, address string) *node {
	tb.Helper()
	listener, err := n.net.Listen(tb.Context(), address)
	if err != nil {
		tb.Fatal(err)
	}
	n.net.mu.Lock()
	n.net.at[n.name], n.net.directories[n.name] = listener.Addr().String(), n.begin.Directory
	n.net.mu.Unlock()
	n.Consensus, err = consensus.New(n.config, n.fsm, listener, n.net.dial(n.name), n.log)
	if err != nil {
		tb.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	run, begin := n.Consensus.Run, n.begin
	go func() { ended <- run(ctx, begin); close(ended) }()
	n.cancel, n.ended = cancel, ended
	tb.Cleanup(func() { // otherwise its shutdown would take a minute
		cancel()
		<-ended
	})
	return n
}

// stop stops the node and returns the error of Run.
func (n *node) stop(tb testing.TB) error {
	tb.Helper()
	n.cancel()
	return n.wait(tb)
}

func (n *node) wait(tb testing.TB) error {
	tb.Helper()
	select {
	case err := <-n.ended:
		return err
	case <-time.After(testTimeout):
		tb.Fatalf("%s has not stopped", n.name)
		return nil
	}
}

// kill disconnects the node from the others and stops it.
func (n *node) kill(tb testing.TB, others ...*node) {
	tb.Helper()
	n.net.split([]string{n.name}, names(others))
	if err := n.stop(tb); err != nil {
		tb.Fatalf("%s: %v", n.name, err)
	}
}

func names(nodes []*node) []string {
	list := make([]string, len(nodes))
	for i, n := range nodes {
		list[i] = n.name
	}
	return list
}

func (n *node) address() string {
	n.net.mu.Lock()
	defer n.net.mu.Unlock()
	return n.net.at[n.name]
}

func (n *node) server(voter bool) consensus.Server {
	return consensus.Server{Name: n.name, Directory: n.begin.Directory, Address: n.address(), Voter: voter}
}

func (n *node) online() consensus.Node {
	return consensus.Node{Name: n.name, Directory: n.begin.Directory, Address: n.address()}
}

// propose proposes the command and waits until it is applied.
func (n *node) propose(tb testing.TB, command string) {
	tb.Helper()
	if _, err := n.Propose(timeout(tb), []byte(command)); err != nil {
		tb.Fatalf("%s: %v", n.name, err)
	}
}

// timeout returns a context that expires after testTimeout.
func timeout(tb testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	tb.Cleanup(cancel)
	return ctx
}

// eventually polls ok until it returns true, for events that tests cannot wait for
// otherwise.
func eventually(tb testing.TB, what string, ok func() bool) {
	tb.Helper()
	ticker := time.NewTicker(2 * time.Millisecond)
	defer ticker.Stop()
	give := time.After(testTimeout)
	for !ok() {
		select {
		case <-ticker.C:
		case <-give:
			tb.Fatalf("timeout: %s", what)
		}
	}
}

// leader waits until one of the nodes is verified as the leader.
func leader(tb testing.TB, nodes ...*node) *node {
	tb.Helper()
	var found *node
	eventually(tb, "a leader", func() bool {
		for _, n := range nodes {
			ctx, cancel := context.WithTimeout(context.Background(), time.Second)
			led := n.IsLeader() && n.VerifyLeader(ctx) == nil
			cancel()
			if led {
				found = n
			}
		}
		return found != nil
	})
	return found
}

// newCluster starts nodes n1, n2 and so on. All are voters, and n1 is the leader.
func newCluster(tb testing.TB, size int, change ...func(*consensus.Config)) (*network, []*node) {
	tb.Helper()
	network := newNetwork()
	nodes := []*node{newNode(tb, network, "n1", change...).founding().start(tb)}
	want := []consensus.Server{nodes[0].server(true)}
	for i := 2; i <= size; i++ {
		n := newNode(tb, network, fmt.Sprintf("n%d", i), change...).start(tb)
		nodes, want = append(nodes, n), append(want, n.server(true))
	}
	first := leader(tb, nodes[0])
	if err := first.SetServers(timeout(tb), want); err != nil {
		tb.Fatal(err)
	}
	return network, nodes
}

// slowLeader starts a group of three. Its leader, which is the first of the returned
// nodes, has such long timeouts that it does not notice when the others stop
// responding, like a paused process.
func slowLeader(tb testing.TB) (*network, []*node) {
	tb.Helper()
	network, nodes := newCluster(tb, 3, func(c *consensus.Config) {
		if c.Name == "n2" {
			c.Timing.Heartbeat, c.Timing.Election = time.Minute, time.Minute
			c.Timing.LeaderLease, c.Timing.RPC = time.Minute, time.Minute
		}
	})
	if err := nodes[0].TransferLeadership(timeout(tb), "n2"); err != nil {
		tb.Fatal(err)
	}
	slow := leader(tb, nodes[1])
	tb.Cleanup(func() { // or the slow one would end as slowly
		network.heal()
		slow.cancel()
		<-slow.ended
	})
	return network, append([]*node{slow}, without(nodes, slow)...)
}

func without(nodes []*node, n *node) []*node {
	return slices.DeleteFunc(slices.Clone(nodes), func(other *node) bool { return other == n })
}

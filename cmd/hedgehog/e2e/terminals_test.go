package e2e_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/exchange"
	"hedgehog/node/api"
)

// terminals are the terminals of one user, all in the same directory.
type terminals struct {
	t         *testing.T
	dir, home string
	nodes     map[string]*terminal // by name
	node      string               // the value of HEDGEHOG_NODE for commands
	env       []string             // further variables
	confine   func(*exec.Cmd)      // moves each process to another system, unless it is nil
}

// terminal is a node in a terminal.
type terminal struct {
	*daemon
	line   string // its command
	output string // the file with its standard output
	place  place
}

// place is where a node has said that it runs.
type place struct{ dir, http, gossip string }

func newTerminals(t *testing.T) *terminals {
	return &terminals{t: t, dir: t.TempDir(), home: t.TempDir(), nodes: make(map[string]*terminal), env: []string{"HEDGEHOG_CONFIG="}}
}

// command returns the process for a command line that begins with "hedgehog".
func (ts *terminals) command(ctx context.Context, line string) *exec.Cmd {
	c := program(ctx, ts.t, strings.Fields(line)[1:]...)
	c.Dir, c.Env = ts.dir, append(c.Env, "HOME="+ts.home, "XDG_CONFIG_HOME=")
	c.Env = append(c.Env, ts.env...)
	if ts.node != "" {
		c.Env = append(c.Env, "HEDGEHOG_NODE="+ts.node)
	}
	if ts.confine != nil {
		ts.confine(c)
	}
	return c
}

// run runs a command line until it ends.
func (ts *terminals) run(line string) outcome {
	ts.t.Helper()
	ctx, cancel := context.WithTimeout(ts.t.Context(), timeout)
	defer cancel()
	var stdout, stderr bytes.Buffer
	c := ts.command(ctx, line)
	c.Stdout, c.Stderr = &stdout, &stderr
	if err := c.Run(); err != nil && !errors.As(err, new(*exec.ExitError)) {
		ts.t.Fatal(err)
	}
	return outcome{c.ProcessState.ExitCode(), stdout.String(), stderr.String()}
}

// expect runs a command line, and checks its exit code and that it prints the texts.
func (ts *terminals) expect(line string, code int, texts ...string) {
	ts.t.Helper()
	o := ts.run(line)
	if o.code != code || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(o.stdout+o.stderr, text) }) {
		ts.t.Fatalf("%s: exit code %d, want %d and %q in\n%s%s", line, o.code, code, texts, o.stdout, o.stderr)
	}
}

// start starts nodes at the same moment, and waits until they have opened their ports.
func (ts *terminals) start(lines ...string) {
	ts.t.Helper()
	var started []*terminal
	for _, line := range lines {
		output, err := os.Create(filepath.Join(ts.t.TempDir(), "output"))
		if err != nil {
			ts.t.Fatal(err)
		}
		c := ts.command(ts.t.Context(), line)
		c.Stdout = output
		started = append(started, &terminal{daemon: launchCommand(ts.t, environment{}, c), line: line, output: output.Name()})
		_ = output.Close() // the process has its own copy
	}
	for _, n := range started {
		log := n.await("node started")
		n.place = place{log["data_dir"].(string), log["http"].(string), log["gossip"].(string)}
		ts.nodes[log["node"].(string)] = n
	}
}

// restart repeats the commands of nodes that have ended, one after the other, and checks that they keep their places.
func (ts *terminals) restart(names ...string) {
	ts.t.Helper()
	for _, name := range names {
		before := ts.nodes[name]
		ts.start(before.line)
		if now := ts.nodes[name].place; now != before.place {
			ts.t.Fatalf("%s runs with %v after its restart, want %v", name, now, before.place)
		}
	}
}

// printed waits until the node has printed something that matches the pattern, and returns that.
func (n *terminal) printed(pattern string) (match string) {
	n.t.Helper()
	eventually(n.t, "the output "+pattern, func() bool {
		text, _ := os.ReadFile(n.output)
		match = string(regexp.MustCompile(pattern).Find(text))
		return match != ""
	})
	return match
}

// until repeats a command with --json until it succeeds and holds accepts its output.
func until[T any](ts *terminals, what, line string, holds func(T) bool) {
	ts.t.Helper()
	var last outcome
	reached := false
	defer func() {
		if !reached {
			ts.t.Logf("%s: %+v", line, last)
		}
	}()
	eventuallyWithin(ts.t, 2*timeout, 250*time.Millisecond, what, func() bool {
		var document T
		last = ts.run(line + " --json")
		return last.code == 0 && json.Unmarshal([]byte(last.stdout), &document) == nil && holds(document)
	})
	reached = true
}

// awaitVoters waits until the cluster has a leader, and exactly the named nodes are alive and vote.
func (ts *terminals) awaitVoters(names ...string) {
	ts.t.Helper()
	until(ts, "the voters "+strings.Join(names, ", "), "hedgehog cluster status", func(s api.ClusterStatus) bool {
		var voters []string
		for _, n := range s.Nodes {
			if n.State == api.StateAlive && (n.Role == api.RoleVoter || n.Role == api.RoleLeader) {
				voters = append(voters, n.Name)
			}
		}
		return s.Quorum && slices.Contains(names, s.Leader) && slices.Equal(voters, names)
	})
}

// awaitTrades waits until a trade of each symbol is stored that happens after the call.
func (ts *terminals) awaitTrades(symbols ...string) {
	ts.t.Helper()
	since := exchange.MicrosOf(time.Now())
	for _, symbol := range symbols {
		until(ts, "a new trade of "+symbol, "hedgehog trades "+symbol+" --limit 1", func(trades []exchange.TradeEvent) bool {
			return len(trades) == 1 && trades[0].TradeTime > since
		})
	}
}

// walkThrough returns the four commands of the README's walk-through.
func walkThrough(t *testing.T) (lines []string) {
	readme, err := os.ReadFile("../../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, match := range regexp.MustCompile(`(?m)^    (hedgehog (?:node|trade start BTCUSDT) [^#\n]*)`).FindAllSubmatch(readme, -1) {
		lines = append(lines, strings.TrimSpace(string(match[1])))
	}
	if len(lines) != 4 {
		t.Fatalf("the README has the commands %q, want three nodes and a start of trading", lines)
	}
	return lines
}

func TestThreeTerminals(t *testing.T) {
	t.Parallel()
	ts, lines, isolated := newTerminals(t), walkThrough(t), isolate(t)
	names, symbols := []string{"a", "b", "c"}, []string{"BTCUSDT", "ETHUSDT", "XRPUSDT"}
	if !isolated { // other tests may take the default ports at any time
		for i := range names {
			lines[i] += " --http " + commandtest.NodeAddress(t) + " --bind " + commandtest.NodeAddress(t)
		}
	}
	ask := func(name string) {
		if !isolated {
			ts.node = ts.nodes[name].place.http
		}
	}

	ts.start(lines[0])
	join := ts.nodes["a"].printed(`hedgehog node --name b --join \S+`)
	if isolated && join != lines[1] {
		t.Fatalf("a prints %q, want %q", join, lines[1])
	}
	for _, line := range lines[1:3] {
		ts.start(strings.Replace(line, "127.0.0.1:7946", join[strings.LastIndex(join, " ")+1:], 1))
	}
	ts.nodes["b"].printed(`data directory +\.hedgehog-b\n`)
	ts.nodes["c"].printed(`data directory +\.hedgehog-c\n`)
	ask("a")
	ts.awaitVoters(names...)
	ts.expect(lines[3], 0, "BTCUSDT: grid trading", "ETHUSDT: grid trading", "XRPUSDT: grid trading")
	ts.awaitTrades(symbols...)
	until(ts, "a position", "hedgehog positions", func(positions []json.RawMessage) bool { return len(positions) > 0 })
	ts.expect("hedgehog cluster assign SOLUSDT LTCUSDT --start", 0, "2 symbols assigned")
	symbols = append(symbols, "SOLUSDT", "LTCUSDT")
	ts.awaitTrades(symbols...)

	for _, name := range names {
		others := slices.DeleteFunc(slices.Clone(names), func(other string) bool { return other == name })
		ts.nodes[name].kill()
		ask(others[0])
		ts.awaitVoters(others...)
		ts.awaitTrades(symbols...)
		if isolated && name == "a" {
			ts.expect("hedgehog cluster symbols", 0, "using node b of the same cluster at 127.0.0.1:8081")
			ts.expect("hedgehog cluster symbols --node 127.0.0.1:8080", 3, "no node answers")
			ts.expect("hedgehog status --alive", 3, "no node answers")
		}
		ts.restart(name)
		ts.awaitVoters(names...)
	}

	for _, name := range names {
		ts.nodes[name].end(os.Interrupt)
	}
	ts.expect("hedgehog cluster status", 3, "no node answers")
	ts.expect("hedgehog cluster recover --name c", 0, "other members  a, b")
	// The defaults are free, and the node that b and c join is down.
	ts.restart("c", "b")
	ask("b")
	ts.awaitVoters("b", "c")
	ts.restart("a")
	ask("a")
	ts.awaitVoters(names...)
	ts.awaitTrades(symbols...)

	// The first node returns empty and stops. Commands still find the others.
	ts.nodes["a"].kill()
	if err := os.RemoveAll(filepath.Join(ts.dir, ".hedgehog")); err != nil {
		t.Fatal(err)
	}
	ts.expect(lines[0], 1, "hedgehog cluster reset")
	ask("b")
	ts.awaitVoters("b", "c")
}

func TestNodesOfOneMachineStartInAnyOrder(t *testing.T) {
	t.Parallel()
	if !isolate(t) {
		t.Skip("needs the default ports, in a network namespace")
	}
	ts := newTerminals(t)
	// Another program has only the UDP port of one pair, and the TLS port of the next.
	packets, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", "127.0.0.1:7948")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = packets.Close() }()
	ts.occupy("127.0.0.1:7951")

	ts.start("hedgehog node --name b --join 127.0.0.1:7946", "hedgehog node --name c --join localhost:7946")
	ts.start("hedgehog node --name a")
	if got, want := ts.nodes["a"].place, (place{".hedgehog", "http://127.0.0.1:8080", "127.0.0.1:7946"}); got != want {
		t.Fatalf("a runs with %v, want %v", got, want)
	}
	ts.awaitVoters("a", "b", "c")
	b := ts.nodes["b"].place
	if o := ts.run("hedgehog doctor --name b"); !strings.Contains(o.stdout, " b is running") || !strings.Contains(o.stdout, " .hedgehog-b\n") {
		t.Errorf("the doctor does not examine b: %+v", o)
	}
	ts.expect("hedgehog config show --name b", 0, ".hedgehog-b", b.gossip)

	// One error has all that a further node lacks. Settings are never replaced.
	advice := "hedgehog node --name NAME --join 127.0.0.1:7946"
	ts.expect("hedgehog node", 1, advice, "--http and --data-dir")
	ts.expect("hedgehog node --join 127.0.0.1:7946", 1, advice)
	ts.expect("hedgehog node --name d --join 127.0.0.1:7946 --http 127.0.0.1:8080", 1, "choose another with --http")
	ts.expect("hedgehog node --name d --join 127.0.0.1:7946 --data-dir .hedgehog", 1, "by process")

	// New nodes leave the ports of one that is down alone, even if they start at the same moment with directories of their own.
	ts.nodes["b"].kill()
	ts.start("hedgehog node --name d --data-dir d --join 127.0.0.1:7946", "hedgehog node --name e --data-dir e --join 127.0.0.1:7946")
	ts.restart("b")

	// A node whose port another program has taken chooses again.
	ts.nodes["b"].kill()
	ts.occupy(b.gossip)
	ts.start(ts.nodes["b"].line)
	ts.nodes["b"].printed("gossip +" + ts.nodes["b"].place.gossip)
	ts.awaitVoters("a", "b", "c", "d", "e")

	// A separate cluster needs no gossip address.
	ts.start("hedgehog node --name x --http 127.0.0.1:9000 --data-dir x --profile local")
	ts.nodes["x"].printed("hedgehog node --name b --join " + ts.nodes["x"].place.gossip + " --profile local\n")
}

// occupy listens at a TCP address until the test ends.
func (ts *terminals) occupy(address string) {
	ts.t.Helper()
	l, err := new(net.ListenConfig).Listen(ts.t.Context(), "tcp", address)
	if err != nil {
		ts.t.Fatal(err)
	}
	ts.t.Cleanup(func() { _ = l.Close() })
}

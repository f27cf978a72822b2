package integration_test

import (
	"context"
	"encoding/json"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/node/api"
	"hedgehog/node/process/release"
)

// install installs a version on each node of the fake cluster that is drained.
func install(version string) func(*commandtest.Cluster) {
	return func(f *commandtest.Cluster) {
		f.Status.Nodes = slices.Clone(f.Status.Nodes)
		sent := f.SentLocked()
		for i, n := range f.Status.Nodes {
			drains := count(sent, `drain {"node":"`+n.Name+`"}`)
			undrains := count(sent, `undrain {"node":"`+n.Name+`"}`)
			f.Status.Nodes[i].Draining = drains > undrains
			if drains > undrains {
				f.Status.Nodes[i].Version = version
			}
		}
	}
}

func count(requests []string, request string) int {
	n := 0
	for _, r := range requests {
		if r == request {
			n++
		}
	}
	return n
}

func TestUpgradeOfAllNodes(t *testing.T) {
	node := commandtest.NewCluster(t)
	node.Symbols, node.Plan = nil, api.Plan{}
	for range 100 {
		node.Later = append(node.Later, install("2.0"))
	}
	r := programtest.Run(t.Context(), "cluster", "upgrade", "--to", "v2.0", "--yes", "--node", node.URL)
	if r.Code != program.ExitOK {
		t.Fatalf("exit code %d, output %s, errors %s", r.Code, r.Stdout, r.Stderr)
	}
	commandtest.CheckGolden(t, "cluster/upgrade", r.Stdout)
	want := []string{`drain {"node":"n2"}`, `undrain {"node":"n2"}`, `drain {"node":"n3"}`, `undrain {"node":"n3"}`, `drain {"node":"n1"}`, `undrain {"node":"n1"}`}
	if got := node.Sent(); !slices.Equal(got, want) {
		t.Errorf("requests %q, want %q", got, want)
	}
	if again := programtest.MustRun(t, "cluster", "upgrade", "--to", "2.0", "--node", node.URL); again != "All nodes run 2.0.\n" {
		t.Errorf("says %q after the upgrade", again)
	}
}

func TestInterruptedUpgradeSaysHowToContinue(t *testing.T) {
	node := commandtest.NewCluster(t)
	node.Symbols, node.Plan = nil, api.Plan{}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var stderr strings.Builder
	stdout := writer(func(text []byte) {
		var event struct{ Event, Node string }
		if json.Unmarshal(text, &event) == nil && event.Event == "install" {
			interrupt()
		}
	})
	code := program.Run(ctx, stdout, &stderr, []string{"cluster", "upgrade", "--to", "2.0", "--yes", "--json", "--node", node.URL})
	if code != program.ExitFailure || !strings.Contains(stderr.String(), "run 'hedgehog cluster upgrade --to 2.0'") || !strings.Contains(stderr.String(), "hedgehog cluster undrain n2") {
		t.Errorf("exit code %d, errors %q", code, &stderr)
	}

	// The next run continues with the drained node.
	node.Status.Nodes[1].Draining, node.Status.Nodes[1].State = true, "left"
	for range 100 {
		node.Later = append(node.Later, func(f *commandtest.Cluster) {
			f.Status.Nodes[1].State = "alive"
			install("2.0")(f)
		})
	}
	programtest.MustRun(t, "cluster", "upgrade", "--to", "2.0", "--yes", "--node", node.URL)
	if got := node.Sent()[1]; got != `drain {"node":"n2"}` {
		t.Errorf("continued with %s", got)
	}
}

func TestUpgradeKeepsTheQuorum(t *testing.T) {
	for _, test := range []struct {
		name   string
		change func(*api.ClusterStatus)
		want   string
	}{
		{"a voter has failed", func(s *api.ClusterStatus) { s.Nodes[2].State = "failed" }, "n3 is down: start it first"},
		{"a stopped node", func(s *api.ClusterStatus) { s.Nodes[1].State = "left" }, "n2 is down: start it first"},
		{"two are drained", func(s *api.ClusterStatus) { s.Nodes[0].Draining, s.Nodes[2].Draining = true, true }, "n1 and n3 are both drained"},
		{"one is drained, another is down", func(s *api.ClusterStatus) { s.Nodes[0].Draining, s.Nodes[2].State = true, "failed" }, "n3 is down"},
		{"the others cannot reach each other", func(s *api.ClusterStatus) {
			s.Needed, s.Nodes[2].Faults = []string{"n2"}, []api.NodeFault{{Kind: "network", Text: "it has no working connection with n1"}}
		}, "all trading would pause while n2 is down"},
		{"no quorum", func(s *api.ClusterStatus) { s.Quorum = false }, "no quorum: start the missing nodes"},
		{"a newer node", func(s *api.ClusterStatus) { s.Nodes[1].Version = "2.1.0" }, "n2 runs 2.1.0, which is newer than 2.0"},
		{"a single node", func(s *api.ClusterStatus) { s.Nodes = s.Nodes[:1] }, "add nodes until there are three"},
	} {
		t.Run(test.name, func(t *testing.T) {
			node := commandtest.NewCluster(t)
			test.change(&node.Status)
			r := programtest.Run(t.Context(), "cluster", "upgrade", "--to", "2.0", "--yes", "--node", node.URL)
			programtest.CheckFailureContains(t, r, program.ExitFailure, test.want)
			if sent := node.Sent(); len(sent) > 0 {
				t.Errorf("requests %q, want none", sent)
			}
		})
	}
}

func TestUpgradeRefusesTooLargeAStep(t *testing.T) {
	const tooOld = " runs 0.15.0, which cannot share a cluster with 0.17.0: stop all nodes, install 0.17.0 on each, and start them again"
	for _, test := range []struct {
		name, to string
		versions []string // the first node leads
		refusal  string   // empty if the upgrade must succeed
	}{
		{"all are too old", "0.17.0", []string{"0.15.0", "0.15.0", "0.15.0"}, "n1" + tooOld},
		{"one is too old", "0.17.0", []string{"0.16.0", "0.16.0", "0.15.0"}, "n3" + tooOld},
		{"one was upgraded too far", "0.17.0", []string{"0.15.0", "0.17.0", "0.15.0"}, "n1" + tooOld},
		{"a single node", "0.17.0", []string{"0.15.0"}, "n1" + tooOld},
		{"through the last release", "0.16.0", []string{"0.15.0", "0.15.0", "0.15.0"}, ""},
		{"from the last release", "0.17.0", []string{"0.16.0", "0.16.0", "0.16.0"}, ""},
		{"one was left behind", "0.17.0", []string{"0.17.0", "0.17.0", "0.15.0"}, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			node := commandtest.NewCluster(t)
			node.Symbols, node.Plan, node.Status.Nodes = nil, api.Plan{}, node.Status.Nodes[:len(test.versions)]
			for i, version := range test.versions {
				node.Status.Nodes[i].Version = version
				node.Status.Nodes[i].Excluded = release.Refuses(test.versions[0], version)
			}
			for range 100 {
				node.Later = append(node.Later, install(test.to))
			}
			r := programtest.Run(t.Context(), "cluster", "upgrade", "--to", test.to, "--yes", "--node", node.URL)
			if test.refusal == "" {
				if !strings.HasSuffix(r.Stdout, "All nodes run "+test.to+".\n") {
					t.Errorf("output %q, errors %q", r.Stdout, r.Stderr)
				}
				return
			}
			programtest.CheckFailureContains(t, r, program.ExitFailure, test.refusal)
			if sent := node.Sent(); len(sent) > 0 {
				t.Errorf("requests %q, want none", sent)
			}
		})
	}
}

func TestUpgradeIgnoresANewerNodeThatOnlyTriedToJoin(t *testing.T) {
	node := commandtest.NewCluster(t)
	node.Status.Nodes = append(node.Status.Nodes, api.ClusterNode{Name: "n4", State: api.StateLeft, Role: api.RoleNone, Version: "2.0.0"})
	if got := programtest.MustRun(t, "cluster", "upgrade", "--to", "1.2.3", "--node", node.URL); got != "All nodes run 1.2.3.\n" {
		t.Errorf("output %q", got)
	}
}

func TestUpgradeGoesByTheNumberOfTheLastRelease(t *testing.T) {
	node := commandtest.NewCluster(t)
	node.Symbols, node.Plan = nil, api.Plan{}
	for i := range node.Status.Nodes {
		node.Status.Nodes[i].Version = "0.16.0-dev.20270105120000-25d8b00"
	}
	r := programtest.Run(t.Context(), "cluster", "status", "--node", node.URL)
	if !strings.Contains(r.Stdout, " 0.16 ") || strings.Contains(r.Stdout, "25d8b00") {
		t.Errorf("status does not show release 0.16 by its number:\n%s%s", r.Stdout, r.Stderr)
	}
	r = programtest.Run(t.Context(), "cluster", "upgrade", "--to", "0.16", "--yes", "--node", node.URL)
	if r.Stdout != "All nodes run 0.16.\n" {
		t.Errorf("upgrade to the nodes' own release: output %q, errors %q", r.Stdout, r.Stderr)
	}

	node = commandtest.NewCluster(t)
	node.Symbols, node.Plan = nil, api.Plan{}
	for i := range node.Status.Nodes {
		node.Status.Nodes[i].Version = "0.16.0-dev.20270105120000-25d8b00"
	}
	for range 100 {
		node.Later = append(node.Later, install("0.17.0"))
	}
	r = programtest.Run(t.Context(), "cluster", "upgrade", "--to", "0.17", "--yes", "--node", node.URL)
	if !strings.HasSuffix(r.Stdout, "All nodes run 0.17.\n") {
		t.Errorf("upgrade to 0.17.0 as 0.17: output %q, errors %q", r.Stdout, r.Stderr)
	}
}

func TestUpgradeRefusesWhatIsNoVersion(t *testing.T) {
	node := commandtest.NewCluster(t)
	for _, to := range []string{"banana", "v", "latest", "1.2.3.4", "1,2", "0.10 "} {
		r := programtest.Run(t.Context(), "cluster", "upgrade", "--to", to, "--node", node.URL)
		programtest.CheckFailureContains(t, r, program.ExitUsage, "want a version such as")
	}
	for _, to := range []string{
		"25d8b00", "0.10.0-dev", "0.10.0-dev.20261227093000-0123456+dirty", "0.0.0-20261226075557-520b5dbf5489", "1.0.0-rc.1",
	} {
		for i := range node.Status.Nodes {
			node.Status.Nodes[i].Version = to
		}
		programtest.MustRun(t, "cluster", "upgrade", "--to", to, "--node", node.URL)
	}
}

// The node predicts that BNBBTC moves to n2. The leader leaves it where it is, and moves only XRPETH.
func TestUpgradeFinishesWithALeaderThatBalancesDifferently(t *testing.T) {
	node := commandtest.NewCluster(t)
	node.Status.Nodes[0].Version, node.Status.Nodes[2].Version = "2.0", "2.0"
	node.Own("XRPETH", "n3")
	node.Later = slices.Repeat([]func(*commandtest.Cluster){install("2.0")}, 100)
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	if r := programtest.Run(ctx, "cluster", "upgrade", "--to", "2.0", "--yes", "--node", node.URL); r.Code != program.ExitOK {
		t.Errorf("exit code %d, errors %s", r.Code, r.Stderr)
	}
}

func TestUndrainWaitsForWhatHappens(t *testing.T) {
	for name, test := range map[string]struct {
		second  api.ClusterSymbol
		lacking string
	}{
		"the node gets another symbol": {api.ClusterSymbol{Node: "n2"}, ""},
		"a handover is under way":      {api.ClusterSymbol{Node: "n3", Next: "n2"}, "still moving: XRPETH"},
		"the node is not ready":        {api.ClusterSymbol{Node: "n1"}, "n2 has no symbols yet"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			node := commandtest.NewCluster(t)
			node.Plan.Moves = node.Plan.Moves[:1] // BNBBTC from n1 to n2, which never happens
			test.second.Symbol, test.second.Active = "XRPETH", true
			node.Symbols[1] = test.second
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			stderr := writer(func(text []byte) {
				if test.lacking != "" && strings.Contains(string(text), test.lacking) {
					interrupt()
				}
			})
			code := program.Run(ctx, io.Discard, stderr, []string{"cluster", "undrain", "n2", "--wait", "--timeout", "20s", "--node", node.URL})
			if test.lacking == "" && code != program.ExitOK || test.lacking != "" && ctx.Err() == nil {
				t.Errorf("exit code %d, want it to wait only for %q", code, test.lacking)
			}
		})
	}
}

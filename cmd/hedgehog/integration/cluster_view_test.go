package integration_test

import (
	"context"
	"io"
	"reflect"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/node/api"
)

func TestOutputOfTheCluster(t *testing.T) {
	well := commandtest.ThreeNodes()
	alone := commandtest.ThreeNodes()
	alone.Leader, alone.Quorum = "", false
	alone.Nodes[0].State, alone.Nodes[2].State = "failed", "left"
	isolated := commandtest.ThreeNodes()
	isolated.Leader, isolated.Quorum, isolated.Isolated = "", false, true
	isolated.Nodes[0].State, isolated.Nodes[2].State = "failed", "failed"
	starting := commandtest.ThreeNodes()
	starting.Leader, starting.Quorum, starting.Nodes[1].UptimeSeconds = "", false, 1
	cut := commandtest.ThreeNodes()
	cut.FailureTolerance, cut.Needed = 0, []string{"n1"}
	cut.Nodes[2].Faults = []api.NodeFault{{Kind: "network", Text: "it has no working connection with n2"}}
	draining := commandtest.ThreeNodes()
	draining.FailureTolerance, draining.Needed = 0, []string{"n1", "n2"}
	draining.Nodes[1].Draining, draining.Nodes[2].Zone, draining.Nodes[2].Role = true, "west", "non-voter"
	faulty := commandtest.ThreeNodes()
	faulty.FailureTolerance, faulty.Needed = 0, []string{"n1", "n2"}
	faulty.Nodes[1].Faults = []api.NodeFault{{Kind: "exchange", Text: "requests to the exchange fail: banned"}}
	faulty.Nodes[2].Faults, faulty.Nodes[2].Excluded = []api.NodeFault{{Kind: "rejoining", Text: "it has a new data directory"}}, true
	orphaned := commandtest.TwoSymbols()
	orphaned[0].Node, orphaned[1].Node, orphaned[1].Active = "", "", false
	events := []api.ClusterEvent{
		{TimeUS: commandtest.Noon, Kind: "leader", Node: "n1", Text: "leads term 4"},
		{TimeUS: commandtest.Noon + 1_250_000, Kind: "owner", Node: "n2", Symbol: "XRPETH", Text: "moved here from n1 (epoch 12)"},
	}
	for _, test := range []struct {
		golden, args string
		status       api.ClusterStatus
		symbols      []api.ClusterSymbol
		events       []api.ClusterEvent
	}{
		{golden: "status", args: "status", status: well, symbols: commandtest.TwoSymbols()},
		{golden: "status_lost", args: "status", status: alone, symbols: orphaned},
		{golden: "status_isolated", args: "status", status: isolated, symbols: commandtest.TwoSymbols()},
		{golden: "status_starting", args: "status", status: starting},
		{golden: "status_cut", args: "status", status: cut, symbols: commandtest.TwoSymbols()},
		{golden: "status_faults", args: "status", status: faulty, symbols: commandtest.TwoSymbols()},
		{golden: "status_empty", args: "status", status: draining},
		{golden: "nodes", args: "nodes", status: draining},
		{golden: "symbols", args: "symbols", status: well, symbols: commandtest.TwoSymbols()},
		{golden: "symbols_orphaned", args: "symbols --all", status: well, symbols: orphaned},
		{golden: "symbols_matching", args: "symbols xrp* BNB???X", status: well, symbols: commandtest.TwoSymbols()},
		{golden: "symbols_none", args: "symbols DOGE*", status: well, symbols: commandtest.TwoSymbols()},
		{golden: "events", args: "events", events: events},
		{golden: "events_none", args: "events"},
		{golden: "assign", args: "assign BNBBTC xrpeth"},
		{golden: "dry_run", args: "drain n1 --dry-run"},
	} {
		t.Run(test.golden, func(t *testing.T) {
			node := commandtest.NewCluster(t)
			node.Status, node.Symbols, node.Events = test.status, test.symbols, test.events
			t.Setenv("HEDGEHOG_NODE", node.URL)
			commandtest.CheckGolden(t, "cluster/"+test.golden, programtest.MustRun(t, append([]string{"cluster"}, strings.Fields(test.args)...)...))
		})
	}
}

func TestJSONOutputOfTheCluster(t *testing.T) {
	node := commandtest.NewCluster(t)
	t.Setenv("HEDGEHOG_NODE", node.URL)
	var status api.ClusterStatus
	commandtest.MustDecode(t, programtest.MustRun(t, "cluster", "status", "--json"), &status)
	if status.Leader != "n1" || status.Term != 4 || !status.Quorum || len(status.Nodes) != 3 || !reflect.DeepEqual(status.Nodes[1], commandtest.ThreeNodes().Nodes[1]) {
		t.Errorf("status %+v", status)
	}
	var symbols []api.ClusterSymbol
	commandtest.MustDecode(t, programtest.MustRun(t, "cluster", "symbols", "XRP*", "--json"), &symbols)
	if len(symbols) != 1 || symbols[0] != commandtest.TwoSymbols()[1] {
		t.Errorf("symbols %+v", symbols)
	}
	if got := programtest.MustRun(t, "cluster", "symbols", "DOGE*", "--json"); got != "[]\n" {
		t.Errorf("no symbols as JSON: %q, want an empty array", got)
	}
	var plan api.Plan
	commandtest.MustDecode(t, programtest.MustRun(t, "cluster", "rebalance", "--json"), &plan)
	if len(plan.Moves) != 2 || plan.Moves[1] != node.Plan.Moves[1] {
		t.Errorf("plan %+v", plan)
	}
}

func TestWatchContinuesWhileTheNodeFails(t *testing.T) {
	node := commandtest.NewCluster(t)
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	frames := 0
	var errors strings.Builder
	stdout := writer(func(text []byte) {
		if frames++; frames > 1 {
			interrupt()
			return
		}
		if !strings.Contains(string(text), "leader    n1 (term 4)") || !strings.Contains(string(text), "XRPETH") {
			t.Errorf("the first view is %q", text)
		}
		node.SetDown(true)
	})
	stderr := writer(func(text []byte) {
		errors.Write(text)
		node.SetDown(false)
	})
	if code := program.Run(ctx, stdout, stderr, []string{"cluster", "watch", "--node", node.URL}); code != program.ExitOK {
		t.Errorf("exit code %d after an interrupt, want %d", code, program.ExitOK)
	}
	if want := "hedgehog: the disk is full; trying again\n"; errors.String() != want {
		t.Errorf("told %q, want %q", errors.String(), want)
	}
}

func TestWatchFailsImmediatelyWithoutANode(t *testing.T) {
	address := commandtest.ClosedAddress(t)
	for _, args := range []string{"watch", "status --watch", "symbols --watch"} {
		r := programtest.Run(t.Context(), append(append([]string{"cluster"}, strings.Fields(args)...), "--node", address)...)
		if r.Code != program.ExitUnreachable || strings.Count(r.Stderr, "\n") != 1 {
			t.Errorf("cluster %s: exit code %d, errors %q", args, r.Code, r.Stderr)
		}
	}
}

// writer is a writer that calls the function with the written text.
type writer func([]byte)

func (f writer) Write(text []byte) (int, error) {
	f(text)
	return len(text), nil
}

func TestOwnersMayBeOutdatedWithoutAQuorum(t *testing.T) {
	for _, quorum := range []bool{true, false} {
		node := commandtest.NewCluster(t)
		node.Status.Quorum = quorum
		r := programtest.Run(t.Context(), "cluster", "symbols", "--node", node.URL)
		if r.Code != program.ExitOK || strings.Contains(r.Stderr, "may be outdated") == quorum {
			t.Errorf("quorum %t: %+v", quorum, r)
		}
		ctx, interrupt := context.WithCancel(t.Context())
		var frame string
		screen := writer(func(text []byte) {
			frame += string(text)
			interrupt()
		})
		program.Run(ctx, screen, io.Discard, []string{"cluster", "symbols", "--watch", "--node", node.URL})
		if strings.Contains(frame, "may be outdated") == quorum {
			t.Errorf("quorum %t: --watch shows %q", quorum, frame)
		}
	}
}

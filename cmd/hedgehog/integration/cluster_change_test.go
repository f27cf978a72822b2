package integration_test

import (
	"slices"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/node/api"
)

func TestClusterCommandsSendTheirRequest(t *testing.T) {
	for _, test := range []struct{ args, request, says string }{
		{"assign xrpeth BNB*", `assign {"symbols":["XRPETH","BNB*"]}`, "2 symbols assigned; 2 symbols move"},
		{"assign --all --weight 3", `assign {"all":true,"weight":3}`, "2 symbols assigned; 2 symbols move"},
		{"assign XRPETH --node n2", `assign {"symbols":["XRPETH"],"node":"n2"}`, "2 symbols assigned; 2 symbols move"},
		{"assign XRPETH --dry-run", `assign {"symbols":["XRPETH"],"dry_run":true}`, "dry run, nothing changed; planned moves: 2"},
		{"unassign XRPETH", `assign {"symbols":["XRPETH"],"unassign":true}`, "2 symbols unassigned; 2 symbols move"},
		{"pin XRP* --node n2", `pin {"symbols":["XRP*"],"node":"n2"}`, "2 symbols pinned to n2; 2 symbols move"},
		{"unpin XRPETH", `pin {"symbols":["XRPETH"],"node":""}`, "2 symbols unpinned; 2 symbols move"},
		{"drain n1", `drain {"node":"n1"}`, "n1 drained; 2 symbols move"},
		{"undrain n1 --dry-run", `undrain {"node":"n1","dry_run":true}`, "dry run, nothing changed; planned moves: 2"},
		{"remove n3", `remove {"node":"n3"}`, "n3 removed; 2 symbols move"},
		{"readmit n3", `readmit {"node":"n3"}`, "n3 can join again"},
		{"rebalance", `rebalance?dry_run=false`, "symbols rebalanced; 2 symbols move"},
		{"rebalance --dry-run", `rebalance?dry_run=true`, "dry run, nothing changed; planned moves: 2"},
		{"transfer-leader", `transfer-leader {"node":""}`, "leadership transferred"},
		{"transfer-leader n2", `transfer-leader {"node":"n2"}`, "leadership transferred"},
	} {
		t.Run(test.args, func(t *testing.T) {
			node := commandtest.NewCluster(t)
			said := programtest.MustRun(t, append(append([]string{"cluster"}, strings.Fields(test.args)...), "--node", node.URL)...)
			if got := node.Sent(); !slices.Equal(got, []string{test.request}) {
				t.Errorf("requests %q, want %q", got, test.request)
			}
			if first, _, _ := strings.Cut(said, "\n"); first != test.says {
				t.Errorf("says %q, want %q", first, test.says)
			}
		})
	}
}

func TestNodeFlagIsAnOwnerOrAnAddress(t *testing.T) {
	node := commandtest.NewCluster(t)
	t.Setenv("HEDGEHOG_NODE", commandtest.ClosedAddress(t)) // the flag has more weight
	programtest.MustRun(t, "cluster", "assign", "XRPETH", "--node", node.URL, "--node", "n3")
	t.Setenv("HEDGEHOG_NODE", node.URL)
	programtest.MustRun(t, "cluster", "pin", "XRPETH", "--node", "n1")
	want := []string{`assign {"symbols":["XRPETH"],"node":"n3"}`, `pin {"symbols":["XRPETH"],"node":"n1"}`}
	if got := node.Sent(); !slices.Equal(got, want) {
		t.Errorf("requests %q, want %q", got, want)
	}
}

func TestErrorsOfTheNodeArePrinted(t *testing.T) {
	node := commandtest.NewCluster(t)
	node.Down = true
	programtest.CheckFailure(t, programtest.Run(t.Context(), "cluster", "drain", "n9", "--wait", "--node", node.URL), program.ExitFailure, `unknown node "n9"`)
}

func TestWaitEndsWhenTheChangeIsInForce(t *testing.T) {
	owned := func(symbol, node string) func(*commandtest.Cluster) {
		return func(f *commandtest.Cluster) { f.Own(symbol, node) }
	}
	nothing := func(*commandtest.Cluster) {}
	for _, test := range []struct {
		args   string
		before []func(*commandtest.Cluster) // at once
		later  []func(*commandtest.Cluster) // with each look at the cluster
		waits  string
	}{
		{"assign --all", []func(*commandtest.Cluster){owned("XRPETH", ""), owned("BNBBTC", "")},
			[]func(*commandtest.Cluster){nothing, owned("BNBBTC", "n1"), owned("XRPETH", "n3")},
			"waiting: 2 of 2 symbols without an owner: BNBBTC, XRPETH\nwaiting: 1 of 2 symbols without an owner: XRPETH\ndone\n"},
		{"assign --all --node n2", nil, []func(*commandtest.Cluster){nothing, owned("BNBBTC", "n2")},
			"waiting: 1 of 2 symbols not owned by n2: BNBBTC\ndone\n"},
		{"pin * --node n1", nil, []func(*commandtest.Cluster){nothing, owned("XRPETH", "n1")},
			"waiting: 1 of 2 symbols not owned by n1: XRPETH\ndone\n"},
		{"unassign --all", []func(*commandtest.Cluster){owned("XRPETH", "")}, []func(*commandtest.Cluster){nothing, nothing, owned("BNBBTC", "")},
			"waiting: 1 of 2 symbols still owned: BNBBTC\ndone\n"},
		{"drain n1", nil, []func(*commandtest.Cluster){nothing, owned("BNBBTC", "n2")},
			"waiting: 1 of 2 symbols still owned by n1: BNBBTC\ndone\n"},
		{"rebalance", []func(*commandtest.Cluster){owned("BNBBTC", "n2")}, []func(*commandtest.Cluster){nothing, owned("XRPETH", "n3")},
			"waiting: 1 of 2 symbols still moving: XRPETH\ndone\n"},
		{"remove n3", nil, []func(*commandtest.Cluster){func(f *commandtest.Cluster) { f.Status.Nodes[2].Role = "none" }},
			"waiting: n3 is still a member\ndone\n"},
		{"readmit n3", []func(*commandtest.Cluster){func(f *commandtest.Cluster) { f.Status.Nodes[2].Role = "none" }},
			[]func(*commandtest.Cluster){nothing, func(f *commandtest.Cluster) { f.Status.Nodes[2].Role = "voter" }}, "waiting: n3 has not joined yet\ndone\n"},
		{"transfer-leader n2", nil, []func(*commandtest.Cluster){func(f *commandtest.Cluster) { f.Status.Leader = "" }, func(f *commandtest.Cluster) { f.Status.Leader = "n2" }},
			"waiting: n1 is still the leader\nwaiting: no leader\ndone\n"},
		{"undrain n1", []func(*commandtest.Cluster){owned("BNBBTC", "n2"), owned("XRPETH", "n3")}, nil, ""},
	} {
		t.Run(test.args, func(t *testing.T) {
			node := commandtest.NewCluster(t)
			for _, change := range test.before {
				change(node)
			}
			node.Later = test.later
			args := append(append([]string{"cluster"}, strings.Fields(test.args)...), "--wait", "--timeout", "20s", "--node", node.URL)
			r := programtest.Run(t.Context(), args...)
			if r.Code != program.ExitOK || r.Stderr != test.waits {
				t.Errorf("exit code %d, tells\n got %q\nwant %q", r.Code, r.Stderr, test.waits)
			}
			if !strings.Contains(r.Stdout, "\n") {
				t.Errorf("prints %q", r.Stdout)
			}
		})
	}
}

func TestDrainWaitsUntilTheQuorumDoesNotNeedTheNode(t *testing.T) {
	node := commandtest.NewCluster(t)
	node.Own("BNBBTC", "n2")
	node.Status.ClusterID, node.Status.Nodes = "abc", node.Status.Nodes[:2]
	node.Status.Nodes[1].Role = api.RoleNonVoter
	node.Later = []func(*commandtest.Cluster){func(*commandtest.Cluster) {}, func(f *commandtest.Cluster) {
		f.Status.Leader, f.Status.Nodes[0].Role, f.Status.Nodes[1].Role = "n2", api.RoleNonVoter, api.RoleLeader
	}}
	r := programtest.Run(t.Context(), "cluster", "drain", "n1", "--wait", "--node", node.URL)
	if want := "waiting: the quorum still depends on n1\ndone\n"; r.Code != program.ExitOK || r.Stderr != want {
		t.Errorf("exit code %d, errors %q, want %q", r.Code, r.Stderr, want)
	}
}

func TestWaitTimeoutSaysWhatIsMissing(t *testing.T) {
	node := commandtest.NewCluster(t)
	// The first answer must arrive in time, also on a busy machine.
	r := programtest.Run(t.Context(), "cluster", "drain", "n1", "--wait", "--timeout", "5s", "--node", node.URL)
	want := "waiting: 1 of 2 symbols still owned by n1: BNBBTC\n" +
		"hedgehog: not complete after 5s: 1 of 2 symbols still owned by n1: BNBBTC\n"
	if r.Code != program.ExitFailure || r.Stderr != want {
		t.Errorf("exit code %d, tells\n got %q\nwant %q", r.Code, r.Stderr, want)
	}
}

func TestLongListsOfSymbolsAreShortened(t *testing.T) {
	node := commandtest.NewCluster(t)
	node.Symbols, node.Plan.Symbols = nil, strings.Fields("A B C D E F G H I")
	for i, symbol := range node.Plan.Symbols {
		node.Symbols = append(node.Symbols, api.ClusterSymbol{Symbol: symbol})
		if i >= 7 {
			node.Own(symbol, "n1")
		}
	}
	node.Later = []func(*commandtest.Cluster){func(*commandtest.Cluster) {}, func(f *commandtest.Cluster) {
		for _, symbol := range f.Plan.Symbols {
			f.Own(symbol, "n1")
		}
	}}
	r := programtest.Run(t.Context(), "cluster", "assign", "--all", "--wait", "--timeout", "20s", "--node", node.URL)
	if want := "waiting: 7 of 9 symbols without an owner: A, B, C, D, E, …\ndone\n"; r.Code != program.ExitOK || r.Stderr != want {
		t.Errorf("exit code %d, tells\n got %q\nwant %q", r.Code, r.Stderr, want)
	}
}

func TestAssignStartsSymbolsOrSaysHow(t *testing.T) {
	n := programtest.Start(t, "node", "--data-dir", t.TempDir(), "--http", "127.0.0.1:0", "--sim-symbols", "BTCUSDT,ETHUSDT,XRPUSDT")
	t.Setenv("HEDGEHOG_NODE", n.Await("node started")["http"].(string))
	programtest.MustRun(t, "status", "--wait", "20s")
	streamed := func() (symbols []string) {
		var list []api.Settings
		commandtest.MustDecode(t, programtest.MustRun(t, "stream", "list", "--json"), &list)
		for _, s := range list {
			if !s.Aggregating || s.Collecting != (api.Collecting{TradeEvents: true, Orders: true, OHLC: true}) || s.Traded() {
				t.Errorf("settings %+v, want all but trading on", s)
			}
			symbols = append(symbols, s.Symbol)
		}
		return symbols
	}
	for _, step := range []struct{ args, says, streamed string }{
		{"BTCUSDT ETHUSDT", "nothing runs for 2 symbols yet; to stream, collect and aggregate, repeat the command with --start", ""},
		{"*USDT --start --dry-run", "dry run", ""},
		{"B* ETHUSDT --start", "streaming, collecting and aggregating 2 symbols", "BTCUSDT ETHUSDT"},
		{"--all", "nothing runs for XRPUSDT yet", "BTCUSDT ETHUSDT"},
	} {
		said := programtest.MustRun(t, append([]string{"cluster", "assign"}, strings.Fields(step.args)...)...)
		if got := strings.Join(streamed(), " "); !strings.Contains(said, step.says) || got != step.streamed {
			t.Errorf("assign %s streams %q, want %q; it says %q, want %q", step.args, got, step.streamed, said, step.says)
		}
	}
	if said := programtest.MustRun(t, "cluster", "assign", "BTCUSDT"); strings.Contains(said, "--start") {
		t.Errorf("assign of a started symbol says %q", said)
	}
}

package integration_test

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// newCluster returns a fake node of a cluster in which n1 runs XRPETH until it is killed, and n3 after that.
// It has stored trades with the ids.
func newCluster(t *testing.T, ids ...int64) *commandtest.Node {
	t.Helper()
	node := commandtest.NewNode(t)
	runs := func(name string) api.Status {
		s := api.SymbolStatus{Node: name, StreamConnected: true, LastTradeID: 10}
		s.Symbol, s.Streaming, s.Collecting.TradeEvents = "XRPETH", true, true
		return api.Status{Symbols: []api.SymbolStatus{s}}
	}
	node.Status = []api.Status{runs("n1"), runs("n1"), runs(""), runs("n3")}
	node.Answers["/api/v1/account"] = api.Account{Money: strategy.Paper}
	node.Answers["POST /api/v1/drill"] = api.Plan{Symbols: []string{"XRPETH"}}
	node.Answers["POST /api/v1/reconcile"] = []api.Difference{}
	var trades []exchange.TradeEvent
	for _, id := range ids {
		trades = append(trades, exchange.TradeEvent{ID: id, Symbol: "XRPETH"})
	}
	node.Answers["/api/v1/trades?limit=10000&symbol=XRPETH"] = trades
	node.Answers["/api/v1/orders?limit=10000&open=false&symbol=XRPETH"] = []exchange.Order{}

	// After the first query of the cluster, n1 has started again.
	to, err := url.Parse(node.URL)
	if err != nil {
		t.Fatal(err)
	}
	rest := httputil.NewSingleHostReverseProxy(to)
	var queries atomic.Int64
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/api/v1/cluster" {
			rest.ServeHTTP(w, r)
			return
		}
		status := commandtest.ThreeNodes()
		if queries.Add(1) > 1 {
			status.Nodes[0].UptimeSeconds = 1
		}
		commandtest.Answer(w, http.StatusOK, status)
	}))
	t.Cleanup(front.Close)
	node.URL = front.URL
	return node
}

func TestDrill(t *testing.T) {
	node := newCluster(t, 9, 10, 11, 12)
	r := programtest.Run(t.Context(), "drill", "--yes", "--node", node.URL)
	if r.Code != program.ExitOK {
		t.Fatalf("exit code %d, errors %q", r.Code, r.Stderr)
	}
	commandtest.CheckGolden(t, "drill/drill", regexp.MustCompile(`[\d.]+ s\b`).ReplaceAllString(r.Stdout, "N s"))
	if want := `POST /api/v1/drill {"node":"n1"}`; !slices.Contains(node.Changes, want) {
		t.Errorf("requests %q, want %s", node.Changes, want)
	}
}

func TestUnknownOrdersAreAFailure(t *testing.T) {
	node := newCluster(t, 10, 11)
	node.Answers["POST /api/v1/reconcile"] = []api.Difference{{Order: "hh-1", Symbol: "XRPETH", Problem: true}, {Asset: "ETH"}}
	r := programtest.Run(t.Context(), "drill", "--yes", "--node", node.URL)
	if r.Code != program.ExitFailure || !strings.Contains(r.Stdout, "1 unknown to the cluster") {
		t.Errorf("exit code %d, output %s, errors %s", r.Code, r.Stdout, r.Stderr)
	}
}

func TestDrillRefuses(t *testing.T) {
	for _, test := range []struct {
		name, argument string
		change         func(*commandtest.Node)
		want           string
	}{
		{"real money", "n1", func(n *commandtest.Node) { n.Answers["/api/v1/account"] = api.Account{Money: strategy.RealMoney} }, "trades with real money: practise with paper trading"},
		{"the node that answers", "n2", func(*commandtest.Node) {}, "choose another node"},
		{"an unknown node", "n9", func(*commandtest.Node) {}, `unknown node "n9"`},
		{"a node without symbols", "n3", func(*commandtest.Node) {}, "n3 runs no symbol"},
	} {
		t.Run(test.name, func(t *testing.T) {
			node := newCluster(t)
			test.change(node)
			r := programtest.Run(t.Context(), "drill", test.argument, "--yes", "--node", node.URL)
			programtest.CheckFailureContains(t, r, program.ExitFailure, test.want)
			if len(node.Changes) > 0 {
				t.Errorf("requests %q, want none", node.Changes)
			}
		})
	}
}

package commandtest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"hedgehog/node/api"
)

// Cluster is a fake node of a cluster. Tests set the fields that it answers with before they
// use it; while it is in use, only functions in Later change them.
type Cluster struct {
	URL string

	mu       sync.Mutex
	Status   api.ClusterStatus   // guarded by mu
	Events   []api.ClusterEvent  // guarded by mu
	Plan     api.Plan            // the answer to every change; guarded by mu
	Symbols  []api.ClusterSymbol // guarded by mu
	Later    []func(*Cluster)    // the next one is called after each answer with the status
	Down     bool                // every answer is an error; guarded by mu
	requests []string            // path and body of the changes; guarded by mu
}

// NewCluster returns a node of a cluster with the nodes of ThreeNodes and the symbols of
// TwoSymbols. It is closed when the test ends.
func NewCluster(t testing.TB) *Cluster {
	f := &Cluster{Status: ThreeNodes(), Symbols: TwoSymbols(), Plan: api.Plan{
		Symbols: []string{"BNBBTC", "XRPETH"}, Moves: []api.Move{{Symbol: "BNBBTC", From: "n1", To: "n2"}, {Symbol: "XRPETH", To: "n3"}},
	}}
	mux := http.NewServeMux()
	get := func(path string, body func() any) {
		mux.HandleFunc("GET /api/v1"+path, func(w http.ResponseWriter, _ *http.Request) {
			f.mu.Lock()
			defer f.mu.Unlock()
			if f.Down {
				Answer(w, http.StatusServiceUnavailable, api.Problem{Error: "the disk is full"})
				return
			}
			Answer(w, http.StatusOK, body())
		})
	}
	get("/cluster", func() any {
		status := f.Status
		status.Nodes = slices.Clone(status.Nodes)
		if len(f.Later) > 0 {
			f.Later[0](f)
			f.Later = f.Later[1:]
		}
		return status
	})
	get("/status", func() any { return api.Status{} })
	get("/symbols", func() any { return []api.Settings{{Symbol: "BNBBTC"}, {Symbol: "XRPETH"}} })
	get("/cluster/symbols", func() any { return f.Symbols })
	get("/cluster/events", func() any { return f.Events })
	mux.HandleFunc("POST /api/v1/cluster/{what}", func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			Answer(w, http.StatusBadRequest, api.Problem{Error: err.Error()})
			return
		}
		f.mu.Lock()
		defer f.mu.Unlock()
		if f.Down {
			Answer(w, http.StatusConflict, api.Problem{Error: `unknown node "n9"`})
			return
		}
		address := strings.TrimPrefix(r.URL.String(), "/api/v1/cluster/")
		f.requests = append(f.requests, strings.TrimSpace(address+" "+string(body)))
		Answer(w, http.StatusOK, f.Plan)
	})
	srv := httptest.NewServer(mux)
	t.Cleanup(srv.Close)
	f.URL = srv.URL
	return f
}

// ThreeNodes is the status of a cluster of three nodes, of which n1 is the leader.
func ThreeNodes() api.ClusterStatus {
	node := func(i string, role api.RaftRole, symbols int) api.ClusterNode {
		return api.ClusterNode{Name: "n" + i, State: "alive", Role: role, Version: "1.2.3", Weight: 1, Address: "127.0.0.1:794" + i,
			Peer: "127.0.0.1:795" + i, HTTP: "127.0.0.1:808" + i, SinceUS: Noon, UptimeSeconds: 3725, ActiveSymbols: symbols}
	}
	return api.ClusterStatus{Node: "n2", Leader: "n1", Term: 4, Quorum: true, FailureTolerance: 1,
		Nodes: []api.ClusterNode{node("1", "leader", 1), node("2", "voter", 1), node("3", "voter", 0)}}
}

// TwoSymbols are two assigned symbols, of which XRPETH is moving.
func TwoSymbols() []api.ClusterSymbol {
	return []api.ClusterSymbol{
		{Symbol: "BNBBTC", Node: "n1", Epoch: 3, SinceUS: Noon, Weight: 1, Active: true},
		{Symbol: "XRPETH", Node: "n2", Epoch: 12, SinceUS: Noon + 500_000, Weight: 5, Pin: "n2", Next: "n3", Active: true},
	}
}

// Own makes the node the owner of the symbol, which ends a handover.
func (f *Cluster) Own(symbol, node string) {
	i := slices.IndexFunc(f.Symbols, func(s api.ClusterSymbol) bool { return s.Symbol == symbol })
	f.Symbols = slices.Clone(f.Symbols)
	f.Symbols[i].Node, f.Symbols[i].Next = node, ""
}

// Sent returns the path and body of the changes.
func (f *Cluster) Sent() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.requests
}

// SentLocked is Sent for functions in Later.
func (f *Cluster) SentLocked() []string { return f.requests }

// SetDown makes the node answer every request with an error, or normally again.
func (f *Cluster) SetDown(down bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.Down = down
}

package cluster_test

import (
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster"
)

// assign returns a command that assigns a symbol to a node's present incarnation.
func (h *controllerHarness) assign(symbol, node string, epoch uint64, next string) command {
	run := h.nodes[node].run
	return func(state *cluster.State) {
		state.Assignments[symbol] = cluster.Assignment{Symbol: symbol, Node: node, Incarnation: run, Epoch: epoch, Next: next}
	}
}

func setDraining(node string, draining bool) command {
	return func(s *cluster.State) {
		m := s.Members[node]
		m.Name, m.Draining = node, draining
		s.Members[node] = m
	}
}

func setSymbol(name string, assigned bool, pin string) command {
	return func(s *cluster.State) {
		s.Symbols[name] = cluster.Symbol{Name: name, Enabled: assigned, Pin: pin}
	}
}

// all returns one command for several, so that nobody sees the state in between.
func all(commands ...command) command {
	return func(s *cluster.State) {
		for _, do := range commands {
			do(s)
		}
	}
}

func TestControllerAssignsSymbols(t *testing.T) {
	const long = 10 * time.Second // longer than every timeout

	tests := []struct {
		name    string
		nodes   []string
		symbols []string
		run     func(h *controllerHarness)
		want    string
	}{
		{"first assignment", []string{"n1", "n2"}, []string{"C", "F"}, func(h *controllerHarness) {
			h.wait(settleTime)
		}, "C=n1#1/1 F=n2#2/1"},
		{"no nodes", nil, []string{"C"}, func(h *controllerHarness) {
			h.wait(long)
		}, ""},
		{"a node joins", []string{"n1"}, []string{"C", "F"}, func(h *controllerHarness) {
			h.wait(settleTime)
			h.startNode("n2", &fakeNode{run: 2})
			h.wait(settleTime)
		}, "C=n2#2/2 F=n1#1/1"},
		{"a handover waits until the next owner is ready", []string{"n1"}, []string{"C", "F"}, func(h *controllerHarness) {
			h.wait(settleTime)
			h.startNode("n2", &fakeNode{run: 2, stuck: true})
			h.wait(handoverTimeout - settleTime)
		}, "C=n1#1/1>n2 F=n1#1/1"},
		{"a handover that was canceled starts again and waits again", []string{"n1", "n2"}, []string{"C"}, func(h *controllerHarness) {
			h.wait(settleTime)
			h.nodes["n2"].stuck = true
			h.commit(setSymbol("C", true, "n2"))
			h.wait(settleTime)
			h.commit(setSymbol("C", true, "n1"))
			h.wait(handoverTimeout)
			h.commit(setSymbol("C", true, "n2"))
			h.wait(settleTime)
		}, "C=n1#1/1>n2"},
		{"a handover times out", []string{"n1"}, []string{"C", "F"}, func(h *controllerHarness) {
			h.wait(settleTime)
			h.startNode("n2", &fakeNode{run: 2, stuck: true})
			h.wait(handoverTimeout + 2*settleTime)
		}, "C=n2#2/2 F=n1#1/1"},
		{"the next owner dies during a handover, and another one takes over", []string{"n1"}, []string{"C"}, func(h *controllerHarness) {
			h.wait(settleTime)
			h.startNode("n2", &fakeNode{run: 2, stuck: true})
			h.startNode("n3", &fakeNode{run: 3})
			h.wait(settleTime)
			h.commit(h.assign("C", "n1", 1, "n2"))
			h.wait(settleTime)
			h.killNode("n2")
			h.commit(setDraining("n1", true))
			h.wait(settleTime)
		}, "C=n3#3/2"},
		{"the next owner dies during a handover, and the symbol stays", []string{"n1", "n2"}, nil, func(h *controllerHarness) {
			h.wait(settleTime)
			h.nodes["n2"].stuck = true
			h.commit(all(h.assign("C", "n1", 1, ""), setSymbol("C", true, "n2")))
			h.wait(settleTime)
			h.killNode("n2")
			h.wait(settleTime)
		}, "C=n1#1/1"},
		{"a node leaves", []string{"n1", "n2"}, []string{"C", "F"}, func(h *controllerHarness) {
			h.wait(settleTime)
			h.nodes["n1"].leaving = true
			h.wait(settleTime)
		}, "C=n2#2/2 F=n2#2/1"},
		{"a node that has left starts again and gets its share", []string{"n1", "n2"}, []string{"C", "F"}, func(h *controllerHarness) {
			h.wait(settleTime)
			h.nodes["n1"].leaving = true
			h.wait(settleTime)
			h.startNode("n1", &fakeNode{run: 7})
			h.wait(settleTime)
		}, "C=n1#7/3 F=n2#2/1"},
		{"a node is dead, but its lease has not expired", []string{"n1", "n2"}, []string{"C", "F"}, func(h *controllerHarness) {
			h.wait(2 * settleTime)
			h.killNode("n1")
			h.wait(h.timing.Lease)
		}, "C=n1#1/1 F=n2#2/1"},
		{"a node is dead, and its lease has expired", []string{"n1", "n2"}, []string{"C", "F"}, func(h *controllerHarness) {
			h.wait(2 * settleTime)
			h.killNode("n1")
			h.wait(h.timing.Lease + 2*h.timing.Margin)
		}, "C=n2#2/2 F=n2#2/1"},
		{"a living node does not renew its lease", []string{"n1", "n2"}, []string{"C", "F"}, func(h *controllerHarness) {
			h.wait(settleTime)
			h.nodes["n1"].silent = true
			h.wait(2 * h.timing.Lease)
		}, "C=n2#2/2 F=n2#2/1"},
		{"the only node dies and remains the owner", []string{"n1"}, []string{"C"}, func(h *controllerHarness) {
			h.wait(settleTime)
			h.killNode("n1")
			h.wait(long)
		}, "C=n1#1/1"},
		{"the only node leaves, and its symbols have no owner", []string{"n1"}, []string{"C"}, func(h *controllerHarness) {
			h.wait(settleTime)
			h.nodes["n1"].leaving = true
			h.wait(settleTime)
		}, "C=#0/2"},
		{"a node restarts, but its old lease has not expired", []string{"n1"}, []string{"C"}, func(h *controllerHarness) {
			h.wait(settleTime)
			h.startNode("n1", &fakeNode{run: 7})
			h.wait(h.timing.Lease)
		}, "C=n1#1/1"},
		{"a node restarts, and its old lease has expired", []string{"n1"}, []string{"C"}, func(h *controllerHarness) {
			h.wait(settleTime)
			h.startNode("n1", &fakeNode{run: 7})
			h.wait(h.timing.Lease + 2*h.timing.Margin)
		}, "C=n1#7/2"},
		{"a node is drained", []string{"n1", "n2"}, []string{"C", "F"}, func(h *controllerHarness) {
			h.wait(settleTime)
			h.commit(setDraining("n2", true))
			h.wait(settleTime)
		}, "C=n1#1/1 F=n1#1/2"},
		{"a node is no longer drained, and gets its symbol back", []string{"n1", "n2"}, []string{"C", "F"}, func(h *controllerHarness) {
			h.wait(settleTime)
			h.commit(setDraining("n2", true))
			h.wait(settleTime)
			h.commit(setDraining("n2", false))
			h.wait(settleTime)
		}, "C=n1#1/1 F=n2#2/3"},
		{"symbols are pinned", []string{"n1", "n2"}, []string{"C", "F"}, func(h *controllerHarness) {
			h.wait(settleTime)
			h.commit(setSymbol("C", true, "n2"))
			h.commit(setSymbol("F", true, "n2"))
			h.wait(settleTime)
		}, "C=n2#2/2 F=n2#2/1"},
		{"symbols are no longer pinned", []string{"n1", "n2"}, []string{"C", "F"}, func(h *controllerHarness) {
			h.wait(settleTime)
			h.commit(setSymbol("C", true, "n2"))
			h.wait(settleTime)
			h.commit(setSymbol("C", true, ""))
			h.wait(settleTime)
		}, "C=n2#2/2 F=n1#1/2"},
		{"a symbol is no longer to be assigned", []string{"n1"}, []string{"C", "F"}, func(h *controllerHarness) {
			h.wait(settleTime)
			h.commit(setSymbol("F", false, ""))
			h.wait(settleTime)
		}, "C=n1#1/1 F=#0/2"},
		{"an operator moves a symbol", []string{"n1", "n2"}, []string{"C"}, func(h *controllerHarness) {
			h.wait(settleTime)
			h.commit(h.assign("C", "n1", 1, "n2"))
			h.wait(settleTime)
		}, "C=n2#2/2"},
		{"an operator moves a symbol to an unknown node", []string{"n1"}, []string{"C"}, func(h *controllerHarness) {
			h.wait(settleTime)
			h.commit(h.assign("C", "n1", 1, "n9"))
			h.wait(settleTime)
		}, "C=n1#1/1"},
		{"a revoked symbol that is to stay gets a new epoch", []string{"n1", "n2"}, []string{"C"}, func(h *controllerHarness) {
			h.wait(settleTime)
			h.nodes["n1"].stuck = true // it does not release C
			h.commit(setSymbol("C", true, "n2"))
			h.wait(settleTime)
			h.commit(setSymbol("C", true, "n1"))
			h.wait(settleTime)
			h.nodes["n1"].stuck = false
			h.wait(settleTime)
		}, "C=n1#1/2"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := newControllerHarness(t, tt.nodes, tt.symbols)
				defer h.lead(1)()
				synctest.Wait()
				tt.run(h)
				h.wantAssignments(t, tt.want)
			})
		})
	}
}

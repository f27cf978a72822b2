package monitor

import (
	"testing"
	"time"

	"hedgehog/cluster"
)

func TestSymbolThatWasJustAssignedIsNotReportedAsWithoutNode(t *testing.T) {
	const symbol = "XRPUSDT"
	var w waiting
	start := time.Unix(1_600_000_000, 0)
	for _, tt := range []struct {
		after      time.Duration
		assigned   bool
		node       string
		unassigned bool
	}{
		{0, true, "", false},
		{unassignedAfter - 1, true, "", false},
		{unassignedAfter, true, "", true},
		{time.Hour, true, "n1", false},
		{2 * time.Hour, true, "", false}, // released by n1
		{3 * time.Hour, false, "", true}, // by a user, who still has it active
		{4 * time.Hour, true, "", false},
		{5 * time.Hour, true, "", true},
	} {
		state := &cluster.State{
			Symbols:     map[string]cluster.Symbol{symbol: {Name: symbol, Enabled: tt.assigned}},
			Assignments: map[string]cluster.Assignment{symbol: {Symbol: symbol, Node: tt.node}},
		}
		if got := w.update(state, start.Add(tt.after))[symbol]; got != tt.unassigned {
			t.Errorf("after %s: without node %t, want %t", tt.after, got, tt.unassigned)
		}
	}
}

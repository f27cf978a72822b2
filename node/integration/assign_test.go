package integration_test

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/node/api"
)

// wantOwner checks that, some seconds later, the node owns the symbol and each of the three nodes owns one.
func (c *faultyCluster) wantOwner(symbol, node, when string) {
	c.t.Helper()
	time.Sleep(5 * time.Second)
	if owners := c.owners(); owners[symbol] != node || len(slices.Compact(slices.Sorted(maps.Values(owners)))) != 3 {
		c.t.Errorf("%s: owners %v, want %s on %s, and a symbol on each node", when, owners, symbol, node)
	}
}

func TestAssignedSymbolMovesAndStays(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startFaultyCluster(t, threeSymbols...)
		for _, symbol := range threeSymbols {
			for _, node := range []string{"n1", "n2", "n3"} {
				if _, err := c.nodes["n2"].Assign(t.Context(), api.AssignRequest{Symbols: []string{symbol}, Node: node}); err != nil {
					t.Fatal(err)
				}
				c.wantOwner(symbol, node, "after the assignment")
			}
		}
		for _, other := range []string{"n1", "n2"} { // n1 leads
			c.stop(other)
			time.Sleep(3 * time.Second)
			c.start(other)
			c.wantOwner("XRPUSDT", "n3", "after a restart of "+other)
		}
	})
}

func TestAssignmentThatCannotHappenSaysWhy(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startFaultyCluster(t, threeSymbols...)
		refused := func(reason, node string, symbols ...string) {
			t.Helper()
			_, err := c.nodes["n1"].Assign(t.Context(), api.AssignRequest{Symbols: symbols, Node: node})
			if !hasStatus(err, http.StatusConflict) || !strings.Contains(err.Error(), reason) {
				t.Errorf("%v to %s: %v, want a conflict with %q", symbols, node, err, reason)
			}
		}
		before := c.placement()
		refused("more than its share", "n2", "BTCUSDT", "XRPUSDT")
		if time.Sleep(3 * time.Second); !maps.Equal(c.placement(), before) {
			t.Errorf("placement %v after a refusal, want %v", c.placement(), before)
		}
		if _, err := c.nodes["n1"].Pin(t.Context(), api.PinRequest{Symbols: []string{"BTCUSDT"}, Node: "n1"}); err != nil {
			t.Fatal(err)
		}
		c.wantOwner("BTCUSDT", "n1", "after the pin")
		refused("BTCUSDT is pinned to n1", "n2", "BTCUSDT")
		refused("more than its share", "n1", "XRPUSDT")
		c.faults["n3"].stalled.Store(true) // gossip still finds it alive
		time.Sleep(3 * time.Second)
		refused("n3 does not renew its lease", "n3", "XRPUSDT")
		if got := newAuditor(t, c.nodes["n1"]).log("")[0]; got.Action != "cluster assign" || !slices.Equal(got.Lines, []string{"XRPUSDT: node n3", "outcome: refused"}) {
			t.Errorf("the audit log has %s %q, want a refused assignment", got.Action, got.Lines)
		}
		c.faults["n3"].stalled.Store(false)
		c.stop("n3")
		time.Sleep(time.Second)
		refused("n3 is down", "n3", "XRPUSDT")
	})
}

package cluster_test

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster"
)

func faulty(kinds ...cluster.FaultKind) (h cluster.Health) {
	for _, kind := range kinds {
		h.Faults = append(h.Faults, cluster.Fault{Kind: kind, Text: "it fails"})
	}
	return h
}

// withThreeOwners runs a test with the nodes n1, n2 and n3, which have owned a symbol each for a minute.
func withThreeOwners(t *testing.T, test func(*testing.T, *controllerHarness)) {
	synctest.Test(t, func(t *testing.T) {
		h := newControllerHarness(t, []string{"n1", "n2", "n3"}, []string{"A", "B", "C"})
		defer h.lead(1)()
		h.wait(time.Minute)
		test(t, h)
	})
}

// owners returns the nodes that own symbols, sorted, and how often symbols have moved.
func (h *controllerHarness) owners() (nodes string, moves int) {
	owners := make(map[string]bool)
	for _, a := range h.readState().Assignments {
		owners[a.Node], moves = true, moves+int(a.Epoch)-1
	}
	return strings.Join(slices.Sorted(maps.Keys(owners)), " "), moves
}

// report has the nodes report a health, and lets time pass.
func (h *controllerHarness) report(health cluster.Health, d time.Duration, nodes ...string) {
	for _, name := range nodes {
		h.nodes[name].health = health
	}
	h.wait(d)
}

func TestHealthDecidesPlacement(t *testing.T) {
	const second, long = time.Second, time.Minute
	healthy, suspects := cluster.Health{}, cluster.Health{Suspected: []cluster.FaultKind{cluster.FaultExchange}}
	exchange, stream, database := faulty(cluster.FaultExchange), faulty(cluster.FaultStream), faulty(cluster.FaultDatabase)
	for _, tt := range []struct {
		name   string
		run    func(h *controllerHarness)
		owners string
		moves  int
	}{
		{"a node cannot send orders", func(h *controllerHarness) { h.report(exchange, 4*second, "n1") }, "n2 n3", 1},
		{"a key is rejected at one node", func(h *controllerHarness) { h.report(faulty(cluster.FaultKey), 7*second, "n1") }, "n2 n3", 1},
		{"a key is revoked, and the others notice it later", func(h *controllerHarness) {
			h.report(faulty(cluster.FaultKey), 5*second, "n1")
			h.report(faulty(cluster.FaultKey), long, "n2", "n3")
		}, "n1 n2 n3", 0},
		{"a suspicion moves nothing", func(h *controllerHarness) { h.report(suspects, long, "n1") }, "n1 n2 n3", 0},
		{"a fault of a later release", func(h *controllerHarness) { h.report(faulty("new"), 4*second, "n1") }, "n2 n3", 1},
		{"orders outrank streams and history", func(h *controllerHarness) {
			h.report(exchange, 0, "n1", "n2")
			h.report(faulty(cluster.FaultStream, cluster.FaultDatabase), 4*second, "n3")
		}, "n3", 2},
		{"streams outrank history", func(h *controllerHarness) {
			h.report(stream, 0, "n1")
			h.report(database, 4*second, "n2", "n3")
		}, "n2 n3", 1},
		{"the others notice a common outage later", func(h *controllerHarness) {
			h.report(exchange, 2*second, "n1")
			h.report(suspects, 20*second, "n2", "n3")
			h.report(exchange, long, "n2", "n3")
		}, "n1 n2 n3", 0},
		{"suspicions of the others delay a move only for a while", func(h *controllerHarness) {
			h.report(suspects, 0, "n2", "n3")
			h.report(exchange, 31*second, "n1")
		}, "n2 n3", 1},
		{"nodes recover from common outages one after the other", func(h *controllerHarness) {
			for range 3 {
				h.report(exchange, long, "n1", "n2", "n3")
				h.report(healthy, 8*second, "n1")
				h.report(stream, 15*second, "n2", "n3")
				h.report(healthy, second, "n2", "n3")
			}
		}, "n1 n2 n3", 0},
		{"only one node recovers from a common outage", func(h *controllerHarness) {
			h.report(exchange, long, "n1", "n2", "n3")
			h.report(healthy, 11*second, "n1")
		}, "n1", 2},
		{"a node that has lost its symbols gets none back in a common outage", func(h *controllerHarness) {
			h.report(database, long, "n1")
			h.report(exchange, 2*second, "n2", "n3")
			h.report(exchange, long, "n1")
		}, "n2 n3", 1},
		{"a node without symbols takes over if it is the least unhealthy", func(h *controllerHarness) {
			h.report(database, long, "n1")
			h.report(exchange, 4*second, "n2", "n3")
		}, "n1", 4},
		{"unhealthy nodes take over from a dead one", func(h *controllerHarness) {
			h.report(exchange, long, "n1", "n2", "n3")
			h.killNode("n1")
			h.wait(h.timing.Lease + h.timing.Margin + settleTime)
		}, "n2 n3", 1},
		{"a drain counts in a common outage", func(h *controllerHarness) {
			h.report(exchange, long, "n1", "n2", "n3")
			h.commit(setDraining("n1", true))
			h.wait(second)
		}, "n2 n3", 1},
		{"a drain outweighs lost history", func(h *controllerHarness) {
			h.report(database, 0, "n2", "n3")
			h.commit(setDraining("n1", true))
			h.wait(long)
		}, "n2 n3", 1},
		{"a draining node takes over if no other can send orders", func(h *controllerHarness) {
			h.commit(setDraining("n1", true))
			h.wait(second)
			h.report(exchange, 4*second, "n2", "n3")
		}, "n1", 4},
		{"all nodes are draining and unhealthy", func(h *controllerHarness) {
			h.commit(all(setDraining("n1", true), setDraining("n2", true), setDraining("n3", true)))
			h.report(exchange, 2*second, "n1")
			h.report(exchange, long, "n2", "n3")
		}, "n1 n2 n3", 0},
		{"pinned symbols leave an unhealthy node and return", func(h *controllerHarness) {
			h.commit(all(setSymbol("A", true, "n1"), setSymbol("B", true, "n1"), setSymbol("C", true, "n1")))
			h.wait(second)
			h.report(exchange, 4*second, "n1")
			h.report(healthy, second, "n1")
		}, "n1", 2 + 3 + 3},
		{"a node that is held back is better than an unhealthy one", func(h *controllerHarness) {
			h.stall("n1")
			h.stall("n1")
			h.report(database, 4*second, "n2", "n3")
		}, "n1", 3 + 3},
		{"a node that is held back is better than none", func(h *controllerHarness) {
			h.stall("n1")
			h.stall("n1")
			h.killNode("n2")
			h.killNode("n3")
			h.wait(h.timing.Lease + h.timing.Margin + settleTime)
		}, "n1", 3 + 3},
	} {
		t.Run(tt.name, func(t *testing.T) {
			withThreeOwners(t, func(t *testing.T, h *controllerHarness) {
				tt.run(h)
				if owners, moves := h.owners(); owners != tt.owners || moves != tt.moves {
					t.Errorf("owners %q after %d moves, want %q after %d: %s", owners, moves, tt.owners, tt.moves, h.assignments())
				}
			})
		})
	}
}

// stall has a node miss its renewals until its symbols have moved.
func (h *controllerHarness) stall(name string) {
	h.nodes[name].silent = true
	h.wait(2 * h.timing.Lease)
	h.nodes[name].silent = false
	h.wait(settleTime)
}

// secondsUntilOwner returns how many whole seconds pass until a node owns a symbol.
func (h *controllerHarness) secondsUntilOwner(name string) int {
	start := time.Now()
	for owners, _ := h.owners(); !strings.Contains(owners, name) && time.Since(start) < time.Hour; owners, _ = h.owners() {
		h.wait(h.timing.Renew / 5)
	}
	return int(time.Since(start).Round(time.Second).Seconds())
}

func TestFlappingNodeWaitsLongerEachTime(t *testing.T) {
	for name, fail := range map[string]func(*controllerHarness){
		"stalls": func(h *controllerHarness) { h.stall("n1") },
		"faults": func(h *controllerHarness) {
			h.report(faulty(cluster.FaultExchange), 5*time.Second, "n1")
			h.report(cluster.Health{}, settleTime, "n1")
		},
	} {
		t.Run(name, func(t *testing.T) {
			withThreeOwners(t, func(t *testing.T, h *controllerHarness) {
				for i, want := range []int{0, 15, 30, 60} {
					fail(h)
					if reported := h.nodes["n2"].others["n1"].Has(cluster.FaultUnstable); reported != (want > 0) {
						t.Errorf("failure %d: reported as unstable: %t", i+1, reported)
					}
					if got := h.secondsUntilOwner("n1"); got != want {
						t.Errorf("failure %d: waits %d s, want %d", i+1, got, want)
					}
				}
				h.wait(16 * time.Minute)
				fail(h)
				if got := h.secondsUntilOwner("n1"); got != 0 {
					t.Errorf("waits %d s after a stable quarter of an hour", got)
				}
			})
		})
	}
}

func TestPausesOfTheLeaderHoldNoNodeBack(t *testing.T) {
	withThreeOwners(t, func(t *testing.T, h *controllerHarness) {
		for range 3 {
			time.Sleep(2 * h.timing.Lease) // no renewal arrives
			h.wait(time.Second)
		}
		if got := h.nodes["n1"].others; len(got) > 0 {
			t.Errorf("health %+v, want no faults", got)
		}
	})
}

func TestReelectedLeaderForgetsFaultsOfItsEarlierTerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newControllerHarness(t, []string{"n1", "n2"}, []string{"C", "F"})
		stop := h.lead(1)
		h.wait(time.Minute)
		before := h.assignments()
		h.report(faulty(cluster.FaultExchange), time.Second, "n1")
		stop()
		h.nodes["n1"].health = cluster.Health{}
		time.Sleep(time.Minute)
		defer h.lead(3)()
		time.Sleep(settleTime) // before the first renewal
		h.wantAssignments(t, before)
	})
}

func TestReportedHealthIsBounded(t *testing.T) {
	withThreeOwners(t, func(t *testing.T, h *controllerHarness) {
		fault := cluster.Fault{Kind: cluster.FaultKind(strings.Repeat("k", 1000)), Text: strings.Repeat("\x1b[2J\n", 10_000)}
		h.report(cluster.Health{Faults: slices.Repeat([]cluster.Fault{fault}, 100)}, settleTime, "n1")
		got := h.nodes["n2"].others["n1"]
		if encoded, err := json.Marshal(got); err != nil || len(got.Faults) == 0 || len(encoded) > 10_000 || strings.Contains(string(encoded), `\`) {
			t.Errorf("%d faults in %d bytes, %v; want few, without control characters", len(got.Faults), len(encoded), err)
		}
	})
}

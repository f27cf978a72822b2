package cluster_test

import (
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster/lease"
)

func TestNewOwnerLearnsHowLongItsSymbolWasIdle(t *testing.T) {
	timing := lease.Local()
	expiry := timing.Lease + timing.Margin
	// leadAfter makes the controller that of a follower of a leader, and then of the leader, while n1 fails.
	leadAfter := func(leader string) func(*controllerHarness, func()) func() {
		return func(h *controllerHarness, stop func()) func() {
			stop()
			time.Sleep(time.Minute)
			h.controller.HeardFromLeader(leader)
			h.killNode("n1")
			time.Sleep(time.Second) // the election
			return h.lead(2)
		}
	}
	for name, tt := range map[string]struct {
		move func(h *controllerHarness, stop func()) (stopLater func())
		want time.Duration // at least; negative: not measured
	}{
		"handover":                         {func(h *controllerHarness, stop func()) func() { h.commit(setDraining("n1", true)); return stop }, 0},
		"shutdown":                         {func(h *controllerHarness, stop func()) func() { h.nodes["n1"].leaving = true; return stop }, 0},
		"failure":                          {func(h *controllerHarness, stop func()) func() { h.killNode("n1"); return stop }, expiry},
		"failure of the leader":            {leadAfter("n1"), time.Second + expiry},
		"failure together with the leader": {leadAfter("n3"), -1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := newControllerHarness(t, []string{"n1", "n2"}, []string{"C"})
				stop := h.lead(1)
				h.wait(2 * settleTime)
				h.wantAssignments(t, "C=n1#1/1")
				defer tt.move(h, stop)()
				h.wait(10 * time.Second)
				h.wantAssignments(t, "C=n2#2/2")
				idle := h.nodes["n2"].idle
				if measured := len(idle) == 1 && idle[0] >= tt.want && idle[0] < tt.want+timing.Renew; tt.want >= 0 && !measured || tt.want < 0 && len(idle) > 0 {
					t.Errorf("idle for %v, want once for about %s", idle, tt.want)
				}
			})
		})
	}
}

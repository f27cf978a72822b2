package consensus_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster/consensus"
)

// By default, the library handles heartbeats outside of its main loop (hashicorp/raft issue 695). One with a new term does not wake the loop
// of a former leader, which then writes its next proposal with the term of the new leader.
func TestAFormerLeaderAppliesNothingOfItsOwn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, nodes := slowLeader(t)
		former, others := nodes[0], nodes[1:]
		former.propose(t, "before")
		time.Sleep(time.Second)
		network.split([]string{former.name}, names(others))
		next := leader(t, others...)
		time.Sleep(25 * time.Second)
		thaw := network.freezeWrites(t, former.name) // a heartbeat is the first thing that it hears
		network.heal()
		eventually(t, "the former leader has the new term", func() bool { return former.Term() == next.Term() })
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, _ = former.Propose(ctx, []byte("never committed"))
		thaw()
		next.propose(t, "after")
		time.Sleep(30 * time.Second)
		if got, want := former.fsm.commands(), next.fsm.commands(); !slices.Equal(got, want) {
			t.Errorf("%s has applied %q, and the leader %q", former.name, got, want)
		}
	})
}

// returned gives a group whose second node is back after 21 seconds, and has answered heartbeats for a second.
func returned(t *testing.T) (*network, []*node) {
	network, nodes := newCluster(t, 3)
	network.split([]string{"n2"}, []string{"n1", "n3"})
	nodes[0].propose(t, "n2 lacks this")
	time.Sleep(21 * time.Second)
	network.heal()
	time.Sleep(time.Second)
	return network, nodes
}

// After failures, the library pauses for up to 10.24 seconds before it sends a follower entries. Heartbeats do not end the pause.
func TestAFollowerThatIsBackCountsForCommits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, nodes := returned(t)
		nodes[2].kill(t, nodes[:2]...)
		began := time.Now()
		nodes[0].propose(t, "sell")
		if took := time.Since(began); took > time.Second {
			t.Errorf("a commit with two of three nodes took %v", took)
		}
	})
}

// A second transfer to a follower that receives only heartbeats blocks the leader (hashicorp/raft issue 696).
func TestTransfersToAFollowerThatIsBackDoNotStopCommits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, nodes := returned(t)
		defer time.Sleep(15 * time.Second) // a blocked transfer would otherwise outlive the test
		for range 2 {
			_ = nodes[0].TransferLeadership(timeout(t), "n2")
			time.Sleep(time.Second)
		}
		leader(t, nodes...).propose(t, "sell")
	})
}

// Heartbeats must not wait for a follower's main loop, or a slow disk would depose the leader and end all leases.
func TestFollowersThatCannotStoreEntriesKeepTheirLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, nodes := newCluster(t, 3)
		term := nodes[0].Term()
		for _, follower := range nodes[1:] {
			follower.fsm.block(t)
		}
		for stalled := false; !stalled; { // until the library's queues are full
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			_, err := nodes[0].Propose(ctx, []byte("fill"))
			cancel()
			stalled = err != nil
		}
		if err := nodes[0].VerifyLeader(timeout(t)); err != nil || nodes[0].Term() != term {
			t.Errorf("the leader of term %d is in term %d: %v", term, nodes[0].Term(), err)
		}
	})
}

// A follower that needs a snapshot is subject to the same pause.
func TestAFollowerThatIsBackGetsASnapshotAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, nodes := newCluster(t, 3, func(c *consensus.Config) {
			c.SnapshotThreshold, c.SnapshotInterval, c.TrailingLogs = 2, 100*time.Millisecond, 0
		})
		network.split([]string{"n2"}, []string{"n1", "n3"})
		want := []string{"a", "b", "c", "d"}
		for _, command := range want {
			nodes[0].propose(t, command)
		}
		time.Sleep(21 * time.Second)
		network.heal()
		began := time.Now()
		nodes[1].fsm.waitFor(t, want)
		if took := time.Since(began); took > time.Second {
			t.Errorf("the follower caught up after %v", took)
		}
	})
}

// After a successful request, the library reads the follower's record without its lock. The race detector finds that if a
// request to the former address succeeds.
func TestAFollowerThatIsReachableChangesItsAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, nodes := newCluster(t, 2)
		network.mu.Lock()
		network.gossip = true
		network.mu.Unlock()
		want := []consensus.Server{nodes[0].server(true), nodes[1].server(true)}
		for i := range 5 {
			want[1].Address = fmt.Sprintf("moved:%d", i+1)
			if err := nodes[0].SetServers(timeout(t), want); err != nil {
				t.Fatal(err)
			}
			if got := nodes[1].Servers(); !slices.Equal(got, want) {
				t.Fatalf("the follower has the members %v, want %v", got, want)
			}
		}
	})
}

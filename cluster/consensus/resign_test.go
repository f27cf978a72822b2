package consensus_test

import (
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster/consensus"
)

// hangDisk starts three nodes, and makes the disk of one hang until thaw is called.
func hangDisk(t *testing.T, name string) (nodes []*node, thaw func()) {
	var hangs atomic.Bool
	thawed := make(chan struct{})
	_, nodes = newCluster(t, 3, func(c *consensus.Config) {
		if c.Name == name {
			c.BeforeWrite = func() {
				if hangs.Load() {
					<-thawed
				}
			}
		}
	})
	hangs.Store(true)
	thaw = func() {
		if hangs.Swap(false) {
			close(thawed)
		}
	}
	t.Cleanup(thaw)
	return nodes, thaw
}

func TestLeaderWithAHungDiskResigns(t *testing.T) {
	// Without a successor that it can ask, it only stops its heartbeats.
	for successor, within := range map[string]time.Duration{"n3": time.Millisecond, "n4": 10 * testTiming().Heartbeat} {
		synctest.Test(t, func(t *testing.T) {
			nodes, thaw := hangDisk(t, "n1")
			proposed := make(chan error)
			go func() {
				_, err := nodes[0].Propose(timeout(t), []byte("lost"))
				proposed <- err
			}()
			eventually(t, "the disk to count as stalled", nodes[0].Stalled)
			if got := leader(t, nodes...); got != nodes[0] || nodes[1].Stalled() {
				t.Fatalf("%s leads before the resignation, and n2 is stalled: %t", got.name, nodes[1].Stalled())
			}
			if err := nodes[0].Resign([]string{successor}); (err == nil) != (successor == "n3") {
				t.Errorf("resign in favor of %s: %v", successor, err)
			}
			time.Sleep(within)
			if !nodes[2].IsLeader() && (successor == "n3" || !nodes[1].IsLeader()) {
				t.Errorf("no successor leads after %s", within)
			}
			if _, known := nodes[0].Leader(); known || nodes[0].HasQuorum() || (<-nodes[0].LeadershipChanged()).Leading {
				t.Error("n1 still takes itself for the leader")
			}
			if err := <-proposed; !errors.Is(err, consensus.ErrUnknownOutcome) {
				t.Errorf("the waiting proposal: %v, want %v", err, consensus.ErrUnknownOutcome)
			}
			leader(t, nodes[1:]...).propose(t, "kept")
			thaw()
			nodes[0].fsm.waitFor(t, []string{"kept"})
		})
	}
}

func TestVoterWithAHungDiskIsSilentAlthoughItAnswersHeartbeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes, thaw := hangDisk(t, "n2")
		nodes[0].propose(t, "n2 cannot store this")
		eventually(t, "n2 to be silent", func() bool { return slices.Equal(nodes[0].SilentVoters(), []string{"n2"}) })
		thaw()
		eventually(t, "n2 to answer", func() bool { return len(nodes[0].SilentVoters()) == 0 })
	})
}

func TestPingFailsWhileTheMainLoopHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes, thaw := hangDisk(t, "n2")
		if _, err := nodes[0].Propose(timeout(t), []byte("blocks n2")); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		for _, n := range nodes {
			if err := n.Ping(timeout(t)); (err != nil) != (n.name == "n2") {
				t.Errorf("ping of %s: %v", n.name, err)
			}
		}
		thaw()
		if err := nodes[1].Ping(timeout(t)); err != nil {
			t.Errorf("ping after the thaw: %v", err)
		}
	})
}

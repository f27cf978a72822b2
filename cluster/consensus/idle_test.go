package consensus_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestAnIdleLeaderSendsOnlyHeartbeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, _ := newCluster(t, 3)
		time.Sleep(time.Second)
		network.requests.Store(0)
		time.Sleep(time.Second)
		most := 2 * int64(time.Second/(testTiming().Heartbeat/5)+1)
		if got := network.requests.Load(); got > most {
			t.Errorf("%d requests in a second, want at most %d", got, most)
		}
	})
}

func TestAnIdleLeaderIsVerifiedWithoutDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, nodes := newCluster(t, 3)
		time.Sleep(time.Second)
		for pause := time.Duration(0); pause < testTiming().Heartbeat/4; pause += time.Millisecond {
			time.Sleep(pause)
			began := time.Now()
			if err := nodes[0].VerifyLeader(timeout(t)); err != nil || time.Since(began) > 0 {
				t.Errorf("%v after the previous one, a verification took %v: %v", pause, time.Since(began), err)
			}
		}
	})
}

func TestIdleFollowersLearnOfACommitWithinTheCommitTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, nodes := newCluster(t, 3)
		var want []string
		for _, command := range []string{"a", "b", "c"} {
			time.Sleep(time.Second)
			nodes[0].propose(t, command)
			committed := time.Now()
			want = append(want, command)
			for _, n := range nodes {
				n.fsm.waitFor(t, want)
			}
			if took := time.Since(committed); took > 2*testTiming().Commit { // the library waits one to two timeouts
				t.Errorf("the followers applied %q after %v", command, took)
			}
		}
	})
}

// The commit index is not stored, and a power failure can undo what the state machine has applied.
func TestARestartedFollowerGetsTheCommitIndexAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, nodes := newCluster(t, 3)
		nodes[0].propose(t, "a")
		follower := nodes[1]
		for range 10 { // at different times between two heartbeats
			time.Sleep(time.Second)
			if err := follower.stop(t); err != nil {
				t.Fatal(err)
			}
			follower.fsm = newTestFSM(t)
			follower.startAt(t, follower.address()).fsm.waitFor(t, []string{"a"})
		}
	})
}

func TestAnIdleLeaderWithoutResponsesStepsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, nodes := newCluster(t, 3)
		time.Sleep(time.Second)
		network.freezeReads(t, "n1") // requests hang instead of failing
		ctx, cancel := context.WithTimeout(t.Context(), testTiming().LeaderLease*3/2)
		defer cancel()
		if err := nodes[0].VerifyLeader(ctx); err == nil || ctx.Err() != nil {
			t.Errorf("VerifyLeader returned %v, want the end of the leadership", err)
		}
	})
}

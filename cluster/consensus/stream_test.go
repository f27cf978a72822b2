package consensus_test

import (
	"context"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster/consensus"
)

func TestANodeCatchesUpOverASlowLink(t *testing.T) {
	for _, from := range []string{"the log", "a snapshot"} {
		t.Run(from, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				network := newNetwork()
				n1 := leader(t, newNode(t, network, "n1", frequentSnapshots).founding().start(t))
				want := []string{strings.Repeat("x", consensus.MaxCommandSize)}
				n1.propose(t, want[0])
				if from == "a snapshot" {
					want = append(want, proposeUntilTwoSnapshots(t, n1)...)
				}
				network.perByte.Store(int64(40 * time.Microsecond)) // 200 kbit/s, so the transfer takes 21 seconds
				n2 := newNode(t, network, "n2").start(t)
				ctx, cancel := context.WithTimeout(t.Context(), 25*time.Second)
				defer cancel()
				if err := n1.SetServers(ctx, []consensus.Server{n1.server(true), n2.server(true)}); err != nil {
					t.Fatal(err)
				}
				n2.fsm.waitFor(t, want)
			})
		})
	}
}

func TestLeaderThatVanishesDuringASnapshotIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, nodes := newCluster(t, 3, frequentSnapshots)
		network.split([]string{"n3"}, names(nodes[:2]))
		want := []string{strings.Repeat("x", consensus.MaxCommandSize)}
		nodes[0].propose(t, want[0])
		want = append(want, proposeUntilTwoSnapshots(t, nodes[0])...)
		time.Sleep(time.Second) // n3 writes no snapshot of its own after this
		network.perByte.Store(int64(10 * time.Microsecond))
		network.heal()
		eventually(t, "a partial snapshot", func() bool {
			partial, _ := filepath.Glob(filepath.Join(nodes[2].dir, "raft", "snapshots", "*.tmp"))
			return len(partial) > 0
		})
		network.freezeWrites(t, "n1") // its connections stay open
		network.freezeReads(t, "n1")
		network.perByte.Store(0)
		time.Sleep(10 * time.Second)
		leader(t, nodes[1:]...).propose(t, "last")
		nodes[2].fsm.waitFor(t, append(want, "last"))
	})
}

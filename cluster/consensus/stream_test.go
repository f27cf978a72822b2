package consensus_test

import (
	"context"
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

package consensus_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster/consensus"
)

func TestANewMemberGetsASnapshotInsteadOfALongLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, nodes := newCluster(t, 1)
		first, servers := nodes[0], []consensus.Server{nodes[0].server(true)}
		var all []string
		for i, tt := range []struct {
			name                      string
			commands, bytes, replayed int
		}{
			{"a short log", 10, 1, 10},
			{"a long log without a snapshot", 1100, 1, 0},
			{"a short log after a snapshot", 10, 1, 10},
			{"a long log after a snapshot", 1100, 5000, 0},
			{"a long log after a large snapshot", 1100, 1, 1100},
		} {
			for range tt.commands {
				all = append(all, strings.Repeat("x", tt.bytes))
				first.propose(t, all[len(all)-1])
			}
			n := newNode(t, network, fmt.Sprint("new", i)).start(t)
			if err := first.SetServers(timeout(t), append(servers, n.server(false))); err != nil {
				t.Fatal(err)
			}
			n.fsm.waitFor(t, all)
			if n.fsm.applied != tt.replayed {
				t.Errorf("%s: the new member has applied %d commands, want %d", tt.name, n.fsm.applied, tt.replayed)
			}
			if err := first.SetServers(timeout(t), servers); err != nil {
				t.Fatal(err)
			}
		}
	})
}

func TestANewMemberGetsTheLogIfItsSnapshotFailsSlowly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, nodes := newCluster(t, 1)
		first, all := nodes[0], slices.Repeat([]string{"x"}, 1100)
		first.fsm.writeSnapshot = func(io.Writer) error {
			time.Sleep(2500 * time.Millisecond)
			return errors.New("the disk is full")
		}
		for _, command := range all {
			first.propose(t, command)
		}
		n := newNode(t, network, "new").start(t)
		for i, want := range []error{context.DeadlineExceeded, context.DeadlineExceeded, nil} {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			err := first.SetServers(ctx, []consensus.Server{first.server(true), n.server(false)})
			cancel()
			if !errors.Is(err, want) {
				t.Fatalf("in second %d: %v, want %v", i+1, err, want)
			}
		}
		n.fsm.waitFor(t, all)
	})
}

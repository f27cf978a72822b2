package consensus_test

import (
	"errors"
	"os"
	"testing"
	"testing/synctest"

	"hedgehog/cluster/consensus"
)

func TestCreateStartsAGroupWithAnExistingState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := newNetwork()
		old := leader(t, newNode(t, network, "old").founding().start(t))
		want := []string{"a", "b"}
		for _, command := range want {
			old.propose(t, command)
		}
		if err := old.stop(t); err != nil {
			t.Fatal(err)
		}

		n := newNode(t, network, "n1")
		n.fsm = old.fsm // restored from a backup
		const term = 7
		if err := consensus.Create(n.dir, n.fsm, term, consensus.Server{Name: "n1", Directory: n.begin.Directory, Address: "127.0.0.1:1", Voter: true}); err != nil {
			t.Fatal(err)
		}
		if err := consensus.Create(n.dir, n.fsm, term, n.server(true)); !errors.Is(err, os.ErrExist) {
			t.Errorf("create a second group: %v, want ErrExist", err)
		}
		leader(t, n.start(t)).propose(t, "c")
		n.fsm.waitFor(t, append(want, "c"))
		if got := n.Term(); got <= term {
			t.Errorf("the group has term %d, which is not after %d", got, term)
		}
		fresh := newNode(t, network, "n2").start(t)
		if err := n.SetServers(timeout(t), []consensus.Server{n.server(true), fresh.server(false)}); err != nil {
			t.Fatal(err)
		}
		fresh.fsm.waitFor(t, append(want, "c"))
	})
}

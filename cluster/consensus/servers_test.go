package consensus_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster/consensus"
)

func TestSetServersRejectsInvalidGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := leader(t, newNode(t, newNetwork(), "n1").founding().start(t))
		me := n.server(true)
		for want, servers := range map[string][]consensus.Server{
			"no voter":     {n.server(false)},
			"no name":      {me, {Address: "x"}},
			"no address":   {me, {Name: "n2"}},
			"named twice":  {me, {Name: "n1", Address: "x"}},
			"same address": {me, {Name: "n2", Address: me.Address}},
		} {
			if err := n.SetServers(timeout(t), servers); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
		if got := n.Servers(); len(got) != 1 || got[0] != me {
			t.Errorf("the group became %+v", got)
		}
	})
}

func TestAnOfflineNodeIsNotPromoted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := leader(t, newNode(t, newNetwork(), "n1").founding().start(t))
		absent := consensus.Server{Name: "n2", Address: "127.0.0.1:1", Voter: true}
		ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
		defer cancel()
		err := n.SetServers(ctx, []consensus.Server{n.server(true), absent})
		if !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "wait for n2") {
			t.Fatalf("got %v", err)
		}
		for _, s := range n.Servers() {
			if s.Name == "n2" && s.Voter {
				t.Fatal("n2 has a vote, so n1 has no quorum")
			}
		}
		n.propose(t, "still alone")
	})
}

func TestAnOfflineVoterIsReplacedAndReturnsAsANonVoter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, nodes := newCluster(t, 3)
		spare := newNode(t, network, "n4").start(t)
		alive := []consensus.Node{nodes[0].online(), nodes[1].online(), spare.online()}
		nodes[2].kill(t, nodes[0], nodes[1], spare)
		choose := func() []consensus.Server {
			return consensus.ChooseServers(nodes[0].Servers(), alive, nil, "n1")
		}
		if err := nodes[0].SetServers(timeout(t), choose()); err != nil {
			t.Fatal(err)
		}
		if got := formatServers(nodes[0].Servers()); got != "n1* n2* n3 n4*" {
			t.Fatalf("group %s", got)
		}
		network.heal()
		nodes[2].start(t)
		alive = append(alive, nodes[2].online())
		if err := nodes[0].SetServers(timeout(t), choose()); err != nil {
			t.Fatal(err)
		}
		nodes[0].propose(t, "x")
		nodes[2].fsm.waitFor(t, []string{"x"})
		if got := formatServers(nodes[2].Servers()); got != "n1* n2* n3 n4*" {
			t.Fatalf("group %s", got)
		}
	})
}

func TestAVoterWithANewDirectoryElectsNobodyUntilItHasCaughtUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, nodes := newCluster(t, 3)
		current, outdated := nodes[0], nodes[2]
		network.split([]string{"n3"}, []string{"n1", "n2"})
		current.propose(t, "halt")
		current.kill(t, nodes[1:]...)
		nodes[1].kill(t, outdated)
		network.heal()
		empty := newNode(t, network, "n2").startAt(t, nodes[1].address())
		time.Sleep(time.Minute)
		if outdated.HasQuorum() || empty.HasQuorum() {
			t.Fatal("the empty node has helped to elect a leader")
		}

		current.startAt(t, current.address())
		first := leader(t, current, outdated)
		want := consensus.ChooseServers(first.Servers(), []consensus.Node{current.online(), empty.online(), outdated.online()}, nil, first.name)
		if err := first.SetServers(timeout(t), want); err != nil {
			t.Fatal(err)
		}
		current.kill(t, empty, outdated)
		leader(t, empty, outdated).propose(t, "resume")
		empty.fsm.waitFor(t, []string{"halt", "resume"})
		outdated.fsm.waitFor(t, []string{"halt", "resume"})
	})
}

func TestALeaderTransfersLeadershipBeforeItIsDemoted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, nodes := newCluster(t, 3)
		want := []consensus.Server{nodes[1].server(true), nodes[2].server(false)}
		if err := nodes[0].SetServers(timeout(t), want); !errors.Is(err, consensus.ErrNotLeader) {
			t.Fatalf("got %v", err)
		}
		next := leader(t, nodes[1:]...)
		if next != nodes[1] {
			t.Fatalf("%s leads", next.name)
		}
		if err := next.SetServers(timeout(t), want); err != nil {
			t.Fatal(err)
		}
		if got := formatServers(next.Servers()); got != "n2* n3" {
			t.Fatalf("group %s", got)
		}
		next.propose(t, "x")
		nodes[2].fsm.waitFor(t, []string{"x"})
	})
}

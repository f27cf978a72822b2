package gossip_test

import (
	"errors"
	"net"
	"testing"

	"hedgehog/cluster/gossip"
	"hedgehog/cluster/peer"
)

func TestKeysAreReplacedWithoutLosingMembers(t *testing.T) {
	t.Parallel()
	n1, n2 := start(t, newConfig(t, "n1")), start(t, newConfig(t, "n2"))
	join(t, n2.Gossip, n1.Address())
	fresh, err := peer.NewSecret()
	if err != nil {
		t.Fatal(err)
	}
	old, next := keyOf(t), fresh.GossipKey()
	for _, keys := range [][][]byte{{old, next}, {next, old}, {next}} {
		for _, g := range []*gossip.Gossip{n1.Gossip, n2.Gossip} {
			if err := g.SetKeys(keys); err != nil {
				t.Fatal(err)
			}
			sees(t, n1.Gossip, "n1=alive n2=alive")
			sees(t, n2.Gossip, "n1=alive n2=alive")
		}
	}
	if err := start(t, newConfig(t, "n3")).Join(t.Context(), []string{n1.Address()}); !errors.Is(err, gossip.ErrWrongSecret) {
		t.Errorf("join with the old key: %v, want ErrWrongSecret", err)
	}
	c := newConfig(t, "n4")
	c.Key = next
	join(t, start(t, c).Gossip, n2.Address())
	sees(t, n1.Gossip, "n1=alive n2=alive n4=alive")
}

func TestCheckReachableDoesNotJoin(t *testing.T) {
	t.Parallel()
	n1 := start(t, newConfig(t, "n1"))
	if err := gossip.CheckReachable(newConfig(t, "n2"), "n1", n1.Address()); err != nil {
		t.Error(err)
	}
	silent, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	if err := gossip.CheckReachable(newConfig(t, "n2"), "n1", silent.LocalAddr().String()); err == nil {
		t.Error("a node that does not answer is reachable")
	}
	sees(t, n1.Gossip, "n1=alive")
}

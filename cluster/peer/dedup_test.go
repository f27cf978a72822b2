package peer_test

import (
	"crypto/tls"
	"io"
	"testing"

	"hedgehog/cluster/peer"
)

func TestRepeatedMessagesAreShortIfTheClientSupportsThat(t *testing.T) {
	s := newSecret(t)
	b := start(t, s, "n2")
	current := newIdentity(t, s, "n1").ClientConfig(peer.Raft, "n2")
	released := current.Clone()
	released.NextProtos = []string{"hedgehog-raft/1"}
	for config, want := range map[*tls.Config]string{current: "\x00\x04ping\x00\x04pong\x80\x01\x80\x00", released: "pingpongpongping"} {
		there, err := tls.Dial("tcp", b.address, config)
		if err != nil {
			t.Fatal(err)
		}
		here := accept(t, b.in[peer.Raft])
		for _, message := range []string{"ping", "pong", "pong", "ping"} {
			if _, err := io.WriteString(here, message); err != nil {
				t.Fatal(err)
			}
		}
		_ = here.Close()
		if got, err := io.ReadAll(there); string(got) != want || err != nil {
			t.Errorf("a client of %s read %q, %v, want %q", config.NextProtos[0], got, err, want)
		}
		_ = there.Close()
	}
}

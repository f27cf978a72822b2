package peer_test

import (
	"crypto/tls"
	"io"
	"testing"

	"hedgehog/cluster/peer"
)

func TestRepeatedMessagesAreShort(t *testing.T) {
	s := newSecret(t)
	b := start(t, s, "n2")
	config := newIdentity(t, s, "n1").ClientConfig(peer.Raft, "n2")
	config.NextProtos = []string{"hedgehog-raft/1+dedup"} // as release 0.16 offers it
	there, err := tls.Dial("tcp", b.address, config)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = there.Close() }()
	here := accept(t, b.in[peer.Raft])
	for _, message := range []string{"ping", "pong", "pong", "ping"} {
		if _, err := io.WriteString(here, message); err != nil {
			t.Fatal(err)
		}
	}
	_ = here.Close()
	const want = "\x00\x04ping\x00\x04pong\x80\x01\x80\x00"
	if got, err := io.ReadAll(there); string(got) != want || err != nil {
		t.Errorf("read %q, %v, want %q", got, err, want)
	}
}

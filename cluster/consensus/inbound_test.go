package consensus_test

import (
	"bytes"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"

	"hedgehog/cluster/networktest"
)

// Message types of raft's network transport.
const (
	appendEntries   = 0
	installSnapshot = 2
)

// message encodes a message as a peer would.
func message(tb testing.TB, kind byte, body any, more ...byte) []byte {
	tb.Helper()
	out := bytes.NewBuffer([]byte{kind})
	if err := codec.NewEncoder(out, &codec.MsgpackHandle{}).Encode(body); err != nil {
		tb.Fatal(err)
	}
	return append(out.Bytes(), more...)
}

// sendRaw sends bytes to the node, as a peer would, and waits until the node has
// processed them.
func sendRaw(tb testing.TB, n *node, data []byte) {
	tb.Helper()
	conn, err := n.net.Dial(tb.Context(), "tcp", n.address())
	if err != nil {
		tb.Fatal(err)
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(testTimeout)); err != nil {
		tb.Fatal(err)
	}
	if _, err := conn.Write(data); err != nil {
		return // the node has closed the connection
	}
	_ = conn.(*networktest.Conn).CloseWrite()
	_, _ = io.Copy(io.Discard, conn)
}

func header() raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: 3, ID: []byte("n9"), Addr: []byte("127.0.0.1:1")}
}

// malformedMessages returns messages that would crash the library without validation,
// and some that cannot be decoded.
func malformedMessages(tb testing.TB) map[string][]byte {
	entries := func(logs ...*raft.Log) []byte {
		return message(tb, appendEntries, raft.AppendEntriesRequest{RPCHeader: header(), Term: 1000, Entries: logs})
	}
	snapshot := func(configuration []byte, version raft.SnapshotVersion) []byte {
		return message(tb, installSnapshot, raft.InstallSnapshotRequest{RPCHeader: header(), SnapshotVersion: version, Term: 1000, LastLogIndex: 9, LastLogTerm: 9, Configuration: configuration, ConfigurationIndex: 1, Size: 1}, '{')
	}
	return map[string][]byte{
		"an entry that is missing":                      entries(nil),
		"a configuration that can't be decoded":         entries(&raft.Log{Index: 1, Term: 1000, Type: raft.LogConfiguration, Data: []byte{0xc1}}),
		"a configuration without servers":               entries(&raft.Log{Index: 1, Term: 1000, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(raft.Configuration{})}),
		"an entry of an unknown type":                   entries(&raft.Log{Index: 1, Term: 1000, Type: 77}),
		"entries with a hole":                           entries(&raft.Log{Index: 1, Term: 1000}, &raft.Log{Index: 3, Term: 1000}),
		"an entry without an index":                     entries(&raft.Log{Term: 1000}),
		"a snapshot's configuration that is no such":    snapshot([]byte{0xc1}, 1),
		"a snapshot of an old version":                  snapshot(nil, 0),
		"no message at all":                             []byte("GET / HTTP/1.1\r\n\r\n"),
		"an empty append":                               message(tb, appendEntries, raft.AppendEntriesRequest{}),
		"a snapshot that says nothing":                  message(tb, installSnapshot, raft.InstallSnapshotRequest{}),
		"a message that ends early":                     entries(&raft.Log{Index: 1})[:20],
		"a configuration of the same server many times": entries(&raft.Log{Index: 1, Term: 1000, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(raft.Configuration{Servers: make([]raft.Server, 3)})}),
	}
}

func TestMalformedMessagesAreRejected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := leader(t, newNode(t, newNetwork(), "n1").founding().start(t))
		n.propose(t, "before")
		term := n.Term()
		for name, data := range malformedMessages(t) {
			sendRaw(t, n, data)
			if n.Term() != term {
				t.Fatalf("%s: term %d became %d", name, term, n.Term())
			}
		}
		n.propose(t, "after")
		n.fsm.waitFor(t, []string{"before", "after"})
	})
}

func FuzzPeerBytes(f *testing.F) {
	for _, data := range malformedMessages(f) {
		f.Add(data)
	}
	f.Add(message(f, appendEntries, raft.AppendEntriesRequest{RPCHeader: header(), Entries: []*raft.Log{{Index: 1, Term: 1}}}))
	n := leader(f, newNode(f, newNetwork(), "n1").founding().start(f))
	f.Fuzz(func(t *testing.T, data []byte) {
		sendRaw(t, n, data)
		if n.Servers() == nil || n.Term() == 0 {
			t.Fatal("the node has stopped")
		}
	})
}

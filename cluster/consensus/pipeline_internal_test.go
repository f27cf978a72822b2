package consensus

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"
)

// When a follower rejects a request, the library stops reading from the pipeline, but
// may send another request before it notices. That request must not block: the follower
// would get no more entries, and the library could not shut down.
func TestAPipelineDoesNotBlockAfterARejection(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	dial := func(context.Context, Server) (net.Conn, error) {
		ours, theirs := net.Pipe()
		go refuse(theirs)
		return ours, nil
	}
	transport := newTransport("", listener, dial, LocalTiming(), newAcks(), newResignation(), hclog.NewNullLogger())
	defer transport.Close()
	pipeline, err := transport.AppendEntriesPipeline("n2", "127.0.0.1:1")
	if errors.Is(err, raft.ErrPipelineReplicationNotSupported) {
		return
	}
	if err != nil {
		t.Fatal(err)
	}
	defer pipeline.Close()
	sent := make(chan error)
	go func() {
		for range 3 {
			_, err := pipeline.AppendEntries(&raft.AppendEntriesRequest{Term: 1}, new(raft.AppendEntriesResponse))
			sent <- err
		}
	}()
	if err := <-sent; err != nil {
		t.Fatal(err)
	}
	<-pipeline.Consumer() // the rejection, after which the library does not read any more
	for range 2 {
		select {
		case err = <-sent:
		case <-time.After(5 * time.Second):
			t.Fatal("a request after the rejection blocks")
		}
	}
	if err == nil {
		t.Error("the pipeline accepts requests after a rejection")
	}
}

// refuse rejects every request, like a follower with missing log entries.
func refuse(conn net.Conn) {
	defer conn.Close()
	handle := &codec.MsgpackHandle{}
	in, out := codec.NewDecoder(conn, handle), codec.NewEncoder(conn, handle)
	kind := make([]byte, 1)
	for {
		if _, err := io.ReadFull(conn, kind); err != nil {
			return
		}
		var request raft.AppendEntriesRequest
		if in.Decode(&request) != nil || out.Encode("") != nil || out.Encode(raft.AppendEntriesResponse{Term: request.Term}) != nil {
			return
		}
	}
}

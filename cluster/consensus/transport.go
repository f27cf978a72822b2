package consensus

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// Dial connects to the Raft port of a server. It must fail if the node there has another name or directory. The
// server's address is the one in the replicated configuration; Dial may use a newer one.
type Dial func(ctx context.Context, to Server) (net.Conn, error)

// transport extends the library's network transport. It dials peers by name, records
// their responses in acks, and validates requests before the library sees them.
type transport struct {
	*raft.NetworkTransport
	stream   *streamLayer
	acks     *acks
	resigned *resignation
	timing   Timing
	damaged  func(error) // ends Run
	rpcs     chan raft.RPC
	// heartbeats holds one heartbeat that has been answered, until the library has time for it.
	heartbeats chan raft.RPC
	raft       atomic.Pointer[raft.Raft] // nil until attach
	// installing is set if the last request that the main loop has taken has a snapshot, which it may take long to receive.
	installing atomic.Bool
	// heard is when answerHeartbeat last confirmed a heartbeat, or nil.
	heard atomic.Pointer[time.Time]

	ended    chan struct{} // closed by Close
	close    sync.Once
	checking sync.WaitGroup // the checkInbound goroutine
}

func newTransport(address string, listener net.Listener, dial Dial, timing Timing, acks *acks, resigned *resignation, logger hclog.Logger) *transport {
	stream := newStreamLayer(address, listener, dial, timing.RPC)
	t := &transport{
		NetworkTransport: raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
			Stream:  stream,
			MaxPool: 3, // one each for heartbeats, entries and votes
			Timeout: timing.RPC,
			Logger:  logger,
			// Disable pipelining. If a follower rejects a request while more are being
			// sent, the pipeline can block forever (hashicorp/raft issue 612). The
			// follower would then receive only heartbeats, and the library could not
			// shut down.
			MaxRPCsInFlight: 1,
		}),
		stream:   stream,
		acks:     acks,
		resigned: resigned,
		timing:   timing,
		rpcs:     make(chan raft.RPC),
		ended:    make(chan struct{}),

		heartbeats: make(chan raft.RPC, 1),
	}
	t.checking.Go(t.checkInbound)
	return t
}

// attach connects the transport to the library that uses it.
func (t *transport) attach(r *raft.Raft) {
	t.raft.Store(r)
	t.NetworkTransport.SetHeartbeatHandler(t.answerHeartbeat)
}

// SetHeartbeatHandler implements raft.Transport, and ignores the library's handler. That handler changes the term
// outside of the main loop, so a former leader can write an entry in its successor's term (hashicorp/raft issue 695).
func (t *transport) SetHeartbeatHandler(func(raft.RPC)) {}

// answerHeartbeat confirms a heartbeat of the current term without waiting for the main loop, which may be writing to
// a slow disk. Every change of state is left to the main loop.
func (t *transport) answerHeartbeat(rpc raft.RPC) {
	r := t.raft.Load()
	req, ok := rpc.Command.(*raft.AppendEntriesRequest)
	if !ok || req.Term != r.CurrentTerm() {
		t.deliver(rpc)
		return
	}
	t.heard.Store(new(time.Now()))
	header := raft.RPCHeader{ProtocolVersion: req.ProtocolVersion}
	rpc.Respond(&raft.AppendEntriesResponse{RPCHeader: header, Term: req.Term, LastLog: r.LastIndex(), Success: true}, nil)
	select {
	case t.heartbeats <- raft.RPC{Command: req, RespChan: make(chan raft.RPCResponse, 1)}:
	default:
	}
}

// Consumer implements raft.Transport. It delivers the requests that have passed
// validation.
func (t *transport) Consumer() <-chan raft.RPC { return t.rpcs }

// checkInbound forwards valid requests to the library and rejects the others.
func (t *transport) checkInbound() {
	inbound := t.NetworkTransport.Consumer()
	for {
		select {
		case rpc := <-inbound:
			if err := validateRPC(rpc.Command); err != nil {
				rpc.Respond(nil, err)
				continue
			}
			if rpc.Reader != nil {
				rpc.Reader = inboundSnapshot{rpc.Reader, t.stream}
			}
			t.deliver(rpc)
		case rpc := <-t.heartbeats:
			t.deliver(rpc)
		case <-t.ended:
			return
		}
	}
}

// deliver passes a request to the library's main loop, unless the transport is closed first.
func (t *transport) deliver(rpc raft.RPC) {
	select {
	case t.rpcs <- rpc:
		t.installing.Store(rpc.Reader != nil)
	case <-t.ended:
	}
}

// startElection makes the library start an election now instead of waiting for a leader.
func (t *transport) startElection() {
	request := &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}}
	t.rpcs <- raft.RPC{Command: request, RespChan: make(chan raft.RPCResponse, 1)}
}

// Close implements raft.WithClose. It closes all connections and waits until they are
// no longer used.
func (t *transport) Close() error {
	t.close.Do(func() {
		close(t.ended)
		_ = t.NetworkTransport.Close() // closes the stream; always nil
		t.checking.Wait()
		t.stream.accepted.Wait()
	})
	return nil
}

// AppendEntries implements raft.Transport. The library also uses it for heartbeats.
//
// An idle leader repeats its commit index in every Timing.Commit. If the follower has confirmed the same request before, the
// transport repeats the response instead. The library counts that as contact, so it requires a recent real response: heartbeats
// are at most a fifth of Timing.Heartbeat apart. Repeated responses are not recorded in acks, so no lease depends on them.
func (t *transport) AppendEntries(id raft.ServerID, address raft.ServerAddress, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if t.resigned.ends(req.Term) {
		return errResigned
	}
	if err := verifyEntries(req.Entries...); err != nil {
		t.damaged(err)
		return err
	}
	peer := serverOf(id, address, false)
	before, position := t.acks.of(peer.Name), logPosition{req.Term, req.PrevLogEntry, req.LeaderCommitIndex}
	commitOnly := len(req.Entries) == 0 && !isHeartbeat(req)
	if commitOnly && before.knows == position && !before.failing && time.Since(before.at) < t.timing.Heartbeat/4 {
		*resp = raft.AppendEntriesResponse{Term: req.Term, LastLog: before.lastLog, Success: true}
		return nil
	}
	if isHeartbeat(req) && before.term == req.Term {
		t.pace(peer.Name, before.at)
	}
	sent := t.acks.nextSeq()
	err := t.NetworkTransport.AppendEntries(id, dialTarget(id, address), req, resp)
	if err != nil {
		t.acks.recordFailure(peer.Name)
	}
	if !isHeartbeat(req) {
		t.replicated(peer, req.Term, err)
	}
	if err != nil {
		return err
	}
	var answer ack
	if resp.Success && resp.Term == req.Term {
		answer = ack{seq: sent, term: req.Term, lastLog: resp.LastLog, at: time.Now()}
		if commitOnly {
			t.acks.recordPosition(peer.Name, position, before)
		}
	}
	t.acks.record(peer.Name, answer)
	if len(req.Entries) > 0 && t.hasMoved(id, address) {
		return errMoved
	}
	return nil
}

// errMoved makes the library repeat a request with the peer's new address. After a success it would read the peer's
// record without a lock, while its main loop replaces that record.
var errMoved = errors.New("the member's address has changed; retrying")

// hasMoved reports whether the latest configuration has another address for a server.
func (t *transport) hasMoved(id raft.ServerID, address raft.ServerAddress) bool {
	r := t.raft.Load()
	return r != nil && slices.ContainsFunc(r.GetConfiguration().Configuration().Servers, func(s raft.Server) bool { return s.ID == id && s.Address != address })
}

// pace delays a heartbeat until a fifth of Timing.Heartbeat after the peer's last response, which is the longest of the
// library's random pauses. VerifyLeader ends the delay.
func (t *transport) pace(peer string, last time.Time) {
	due := time.NewTimer(t.timing.Heartbeat/5 - time.Since(last))
	defer due.Stop()
	for changed := t.acks.watch(); !t.acks.isAwaited(peer); changed = t.acks.watch() {
		select {
		case <-changed:
		case <-due.C:
			return
		case <-t.ended:
			return
		}
	}
}

func isHeartbeat(req *raft.AppendEntriesRequest) bool {
	return req.PrevLogEntry == 0 && req.LeaderCommitIndex == 0 && len(req.Entries) == 0
}

// replicated records the outcome of a request with entries or a snapshot. After a failure it blocks until the peer
// answers a heartbeat, or is no longer a follower of this node in the term. The library doubles its pause with each
// failure that it sees, up to ten seconds, and does not end the pause when the peer is back.
func (t *transport) replicated(peer Server, term uint64, err error) {
	responses := t.acks.setFailing(peer.Name, err != nil)
	for r := t.raft.Load(); err != nil && r != nil; {
		changed := t.acks.watch()
		now := leadership(r, t.resigned)
		follows := slices.ContainsFunc(r.GetConfiguration().Configuration().Servers, func(s raft.Server) bool { return s.ID == peer.id() })
		if !now.Leading || now.Term != term || !follows || t.acks.of(peer.Name).responses > responses {
			return
		}
		select {
		case <-changed:
		case <-t.ended:
			return
		}
	}
}

// RequestVote implements raft.Transport.
func (t *transport) RequestVote(id raft.ServerID, address raft.ServerAddress, req *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	return t.NetworkTransport.RequestVote(id, dialTarget(id, address), req, resp)
}

// RequestPreVote implements raft.WithPreVote.
func (t *transport) RequestPreVote(id raft.ServerID, address raft.ServerAddress, req *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	if t.resigned.abstains() {
		return errResigned
	}
	return t.NetworkTransport.RequestPreVote(id, dialTarget(id, address), req, resp)
}

// InstallSnapshot implements raft.Transport.
func (t *transport) InstallSnapshot(id raft.ServerID, address raft.ServerAddress, req *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	if t.resigned.ends(req.Term) {
		return errResigned
	}
	err := t.NetworkTransport.InstallSnapshot(id, dialTarget(id, address), req, resp, data)
	t.replicated(serverOf(id, address, false), req.Term, err)
	return err
}

// TimeoutNow implements raft.Transport.
func (t *transport) TimeoutNow(id raft.ServerID, address raft.ServerAddress, req *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	return t.NetworkTransport.TimeoutNow(id, dialTarget(id, address), req, resp)
}

// dialTarget combines a server's id and address. The library passes only an address to
// its stream layer.
func dialTarget(id raft.ServerID, address raft.ServerAddress) raft.ServerAddress {
	return raft.ServerAddress(id) + "@" + address
}

// splitDialTarget is the inverse of dialTarget. An id may contain an @, an address may
// not.
func splitDialTarget(target raft.ServerAddress) Server {
	at := strings.LastIndexByte(string(target), '@')
	return serverOf(raft.ServerID(target[:max(at, 0)]), target[at+1:], false)
}

package consensus

import (
	"sync"
	"time"
)

// acks records the latest message that each peer has acknowledged as a follower of this
// node. Messages are numbered, so that a caller can distinguish responses to messages
// sent after some moment from responses to earlier ones.
type acks struct {
	mu      sync.Mutex
	seq     uint64
	awaited uint64 // the latest result of await
	peers   map[string]peerState
	changed chan struct{} // closed and replaced at each change
}

// peerState is what this node knows about a peer from its own requests.
type peerState struct {
	ack                   // the latest
	responses uint64      // number of responses, rejections included
	failing   bool        // the latest request with entries or a snapshot got no response
	failures  uint64      // number of requests without a response, heartbeats included
	knows     logPosition // what the peer has confirmed since the latest of these
}

// logPosition is the content of an AppendEntries request without entries.
type logPosition struct{ term, last, commit uint64 }

// ack is a follower's response to an AppendEntries request.
type ack struct {
	seq     uint64    // number of the request
	term    uint64    // term of the request and the response
	lastLog uint64    // the follower's last log index
	at      time.Time // when the response arrived
}

func newAcks() *acks {
	return &acks{peers: make(map[string]peerState), changed: make(chan struct{})}
}

// nextSeq returns the next sequence number.
func (a *acks) nextSeq() uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.seq++
	return a.seq
}

// await is nextSeq for a caller that waits for responses to later requests.
func (a *acks) await() uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.seq++
	a.awaited = a.seq
	a.notifyLocked()
	return a.seq
}

// isAwaited reports whether the peer has yet to acknowledge a request after the latest await.
func (a *acks) isAwaited(peer string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.peers[peer].seq < a.awaited
}

// record counts a peer's response, and stores its ack unless one to a later request was recorded before. A rejection
// has the zero ack.
func (a *acks) record(peer string, answer ack) {
	a.mu.Lock()
	defer a.mu.Unlock()
	p := a.peers[peer]
	p.responses++
	if answer.seq > p.seq {
		p.ack = answer
	}
	a.peers[peer] = p
	a.notifyLocked()
}

// recordFailure notes a request without a response. The peer may have restarted, and lost its commit index.
func (a *acks) recordFailure(peer string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	p := a.peers[peer]
	p.failures++
	p.knows = logPosition{}
	a.peers[peer] = p
}

// recordPosition notes that the peer has confirmed a position, unless a request has failed since the state before.
func (a *acks) recordPosition(peer string, position logPosition, before peerState) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if p := a.peers[peer]; p.failures == before.failures {
		p.knows = position
		a.peers[peer] = p
	}
}

// setFailing sets peerState.failing, and returns the number of the peer's responses so far.
func (a *acks) setFailing(peer string, failing bool) (responses uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	p := a.peers[peer]
	p.failing = failing
	a.peers[peer] = p
	return p.responses
}

// notify wakes everybody who waits on watch.
func (a *acks) notify() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.notifyLocked()
}

func (a *acks) notifyLocked() {
	close(a.changed)
	a.changed = make(chan struct{})
}

// watch returns a channel that is closed at the next change. Call it before reading the
// state.
func (a *acks) watch() <-chan struct{} {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.changed
}

// hasQuorum reports whether ok holds for a majority of the voters. It always counts
// self.
func (a *acks) hasQuorum(servers []Server, self string, ok func(ack) bool) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	voters, have := 0, 0
	for _, s := range servers {
		if !s.Voter {
			continue
		}
		voters++
		if s.Name == self || ok(a.peers[s.Name].ack) {
			have++
		}
	}
	return have > voters/2
}

// of returns the state of a peer, or the zero value if nothing was sent to it.
func (a *acks) of(peer string) peerState {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.peers[peer]
}

// peersWhere returns the names of the peers for which ok holds.
func (a *acks) peersWhere(ok func(ack) bool) map[string]bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	names := make(map[string]bool)
	for name, p := range a.peers {
		if ok(p.ack) {
			names[name] = true
		}
	}
	return names
}

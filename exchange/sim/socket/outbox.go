package socket

import (
	"sync"

	"hedgehog/exchange"
)

// queuedFrame is a frame to be written: a trade or a function, which the writer encodes, or a payload.
type queuedFrame struct {
	trade   *exchange.TradeEvent
	build   func() [][]byte
	opcode  byte // of payload
	payload []byte
}

// outbox is the queue of frames for one client. Any goroutine may add frames, without blocking; a
// single goroutine writes them.
type outbox struct {
	limit int
	ready chan struct{} // receives a value when frames have been added

	mu     sync.Mutex
	frames []queuedFrame // guarded by mu
	full   bool          // guarded by mu: a frame was dropped
	closed bool          // guarded by mu: new frames are dropped
}

func newOutbox(limit int) *outbox {
	return &outbox{limit: limit, ready: make(chan struct{}, 1)}
}

// push adds f. It returns false if the queue is full.
func (o *outbox) push(f queuedFrame) bool {
	o.mu.Lock()
	if o.closed {
		o.mu.Unlock()
		return true
	}
	if len(o.frames) >= o.limit {
		o.full = true
		o.mu.Unlock()
		return false
	}
	o.frames = append(o.frames, f)
	o.mu.Unlock()
	select {
	case o.ready <- struct{}{}:
	default:
	}
	return true
}

// take removes and returns all frames. The queue reuses the memory of empty. full is true if a frame
// was dropped.
func (o *outbox) take(empty []queuedFrame) (frames []queuedFrame, full bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	frames, o.frames = o.frames, empty[:0]
	return frames, o.full
}

// close drops all frames, queued and future ones.
func (o *outbox) close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.closed, o.frames = true, nil
}

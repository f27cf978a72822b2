package consensus

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Stalled reports whether this node's disk hangs, or keeps being too slow for commands and elections. It judges by the
// writes that Raft makes anyway, and does not use the disk itself.
func (c *Consensus) Stalled() bool { return c.logWrites.isStalled() || c.stateWrites.isStalled() }

// Ping returns an error if the library's main loop takes no request before ctx ends. Heartbeats bypass that loop, so other nodes
// do not notice if it is stuck.
func (c *Consensus) Ping(ctx context.Context) error {
	c.mu.Lock()
	t := c.transport
	c.mu.Unlock()
	if t == nil {
		return nil
	}
	select {
	case t.rpcs <- raft.RPC{RespChan: make(chan raft.RPCResponse, 1)}: // the library refuses it, with no other effect
		t.installing.Store(false)
	case <-t.ended:
	case <-ctx.Done():
		if !t.installing.Load() {
			return errors.New("the main loop of Raft does not respond")
		}
	}
	return nil
}

// writeTimer measures writes that follow each other. It is stalled once slow writes, including the one in progress, add up to
// the limit, and until writes have been fast for a while.
type writeTimer struct {
	slow, limit time.Duration
	before      func()               // see Config.BeforeWrite
	computeTime func() time.Duration // see Config.ComputeTime

	mu       sync.Mutex
	began    time.Time     // of the write in progress; zero if there is none
	computed time.Duration // computeTime when that write began
	delay    time.Duration // sum of the slow writes, which fast ones halve
	changed  time.Time     // when delay last changed
	stalled  bool
}

func newWriteTimer(c Config, slow time.Duration) *writeTimer {
	return &writeTimer{slow: slow, limit: 8 * c.Timing.Heartbeat, before: c.BeforeWrite, computeTime: func() time.Duration { return 0 }}
}

// newStateTimer returns the timer for the state machine's writes.
func newStateTimer(c Config) *writeTimer {
	w := newWriteTimer(c, c.Timing.Heartbeat)
	if c.ComputeTime != nil {
		w.computeTime = c.ComputeTime
	}
	return w
}

// start notes that a write begins, and returns the function to call at its end.
func (w *writeTimer) start() (end func()) {
	w.mu.Lock()
	w.began, w.computed = time.Now(), w.computeTime()
	w.mu.Unlock()
	if w.before != nil {
		w.before()
	}
	return w.end
}

func (w *writeTimer) end() {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch took := w.slowFor(); {
	case took > 0: // one finished write is never enough, however long it took: the process may have been paused
		w.delay, w.changed = min(w.delay+min(took, w.limit/2), 2*w.limit), time.Now()
	case time.Since(w.changed) >= w.limit/2: // a burst of fast writes between two stalls counts for nothing
		w.delay, w.changed = w.delay/2, time.Now()
	}
	w.began, w.stalled = time.Time{}, w.delay >= w.limit || w.stalled && w.delay > w.limit/3
}

// slowFor returns how long the write in progress has waited for the disk, or 0 unless that is slow. The caller holds mu.
func (w *writeTimer) slowFor() time.Duration {
	computed := w.computeTime() - w.computed
	if took := time.Since(w.began) - computed; !w.began.IsZero() && took > w.slow {
		return took
	}
	return 0
}

// isSlow reports whether the latest writes have been slow, even if not for long.
func (w *writeTimer) isSlow() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.delay > w.slow || !w.began.IsZero() && time.Since(w.began) > w.slow
}

func (w *writeTimer) isStalled() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.stalled || w.delay+w.slowFor() >= w.limit
}

// timedLog measures the writes of the library's main loop: entries, terms and votes.
type timedLog struct {
	*entryLog
	writes *writeTimer
}

func (l timedLog) StoreLogs(entries []*raft.Log) error {
	defer l.writes.start()()
	return l.entryLog.StoreLogs(entries)
}

func (l timedLog) Set(key, value []byte) error {
	defer l.writes.start()()
	return l.entryLog.Set(key, value)
}

func (l timedLog) SetUint64(key []byte, value uint64) error {
	defer l.writes.start()()
	return l.entryLog.SetUint64(key, value)
}

// timedState measures how long a state machine takes to apply commands.
type timedState struct {
	StateMachine
	writes *writeTimer
}

func (s timedState) ApplyBatch(commands []Command) []any {
	defer s.writes.start()()
	return s.StateMachine.ApplyBatch(commands)
}

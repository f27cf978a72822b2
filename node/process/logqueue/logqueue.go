// Package logqueue keeps a log that nobody reads from blocking a node. That happens when a journal or a container runtime
// stalls, and after Ctrl-S in a terminal.
package logqueue

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"
)

const (
	// maxBytes is the size of the lines that may wait.
	maxBytes = 1 << 20
	// lateAfter is how long a line may wait before that is a problem.
	lateAfter = 10 * time.Second
	// lossLasts is how long the loss of a line is a problem.
	lossLasts = time.Minute
)

var errNotRead = errors.New("its output is read too slowly, or not at all")

// Queue is a writer that never blocks. It passes each write on in order, or drops it whole if too much is waiting. Its methods
// are safe for concurrent use.
type Queue struct {
	to io.Writer

	mu         sync.Mutex // guards what follows
	lines      []line     // the first is being written
	size       int
	drained    chan struct{} // closed when lines becomes empty; nil while it is
	err        error         // of the latest write
	lost       int
	unreported int
	lastLoss   time.Time
	report     func(lost int)
}

type line struct {
	text   []byte
	queued time.Time
}

// New returns a Queue. It has a goroutine only while lines are waiting, and Flush waits for that.
func New(to io.Writer) *Queue { return &Queue{to: to, report: func(int) {}} }

// OnLoss sets the function that gets the number of lost lines when the output works again. It may write to the queue.
func (q *Queue) OnLoss(report func(lost int)) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.report = report
}

// Write queues or drops p. It never fails.
func (q *Queue) Write(p []byte) (int, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.size+len(p) > maxBytes {
		q.countLossLocked()
		return len(p), nil
	}
	q.lines, q.size = append(q.lines, line{bytes.Clone(p), time.Now()}), q.size+len(p)
	if q.drained == nil {
		q.drained = make(chan struct{})
		go q.drain()
	}
	return len(p), nil
}

func (q *Queue) countLossLocked() {
	q.lost, q.unreported, q.lastLoss = q.lost+1, q.unreported+1, time.Now()
}

// drain writes lines until none is left.
func (q *Queue) drain() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.lines) > 0 {
		text := q.lines[0].text
		q.mu.Unlock()
		_, err := q.to.Write(text)
		q.mu.Lock()
		q.lines[0] = line{}
		q.lines, q.size, q.err = q.lines[1:], q.size-len(text), err
		if err != nil {
			q.countLossLocked()
		} else if lost, report := q.unreported, q.report; lost > 0 && q.size < maxBytes/2 {
			q.unreported = 0
			q.mu.Unlock()
			report(lost)
			q.mu.Lock()
		}
	}
	close(q.drained)
	q.drained = nil
}

// Flush blocks until all lines are written, or ctx ends. A write that hangs cannot be interrupted, and ends with the process.
func (q *Queue) Flush(ctx context.Context) {
	q.mu.Lock()
	drained := q.drained
	q.mu.Unlock()
	if drained == nil {
		return
	}
	select {
	case <-drained:
	case <-ctx.Done():
	}
}

// Err returns why lines are late or have just been lost, or nil.
func (q *Queue) Err() error {
	q.mu.Lock()
	defer q.mu.Unlock()
	late := len(q.lines) > 0 && time.Since(q.lines[0].queued) >= lateAfter
	if !late && q.err == nil && time.Since(q.lastLoss) >= lossLasts {
		return nil
	}
	return fmt.Errorf("%w (lines waiting: %d, lost: %d)", cmp.Or(q.err, errNotRead), len(q.lines), q.lost)
}

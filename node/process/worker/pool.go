package worker

import (
	"context"
	"fmt"
	"strings"
	"time"

	"hedgehog/strategy"
	"hedgehog/strategy/script"
)

const (
	// reserve is the memory of the machine that workers leave to the node, in bytes.
	reserve = 64 << 20
	// minMemory is the least memory with which a worker is started, in bytes.
	minMemory = 192 << 20
	// slotTime is how long a job waits for the end of another one. A page cancels a preview and asks for the next one at
	// the same time.
	slotTime = time.Second
	// maxScripts is the number of places of ReserveScript, and scriptTime how long it waits for one. Most are held for
	// milliseconds.
	maxScripts = 3
	scriptTime = 10 * time.Second
)

// Pool starts the workers of a node, and limits all processes that requests start. Its methods are safe for concurrent use.
type Pool struct {
	// BeforeStart is called before a worker starts, to write what it must find in the database. It may be nil.
	BeforeStart func(context.Context)

	database  string
	slots     map[string]chan struct{} // by job, with a value for each worker
	scripts   chan struct{}            // with a value for each ReserveScript
	available func() uint64            // availableMemory, except in tests
}

// NewPool returns a pool whose workers read the database at a path.
func NewPool(database string) *Pool {
	p := &Pool{database: database, slots: make(map[string]chan struct{}), scripts: make(chan struct{}, maxScripts), available: availableMemory}
	for name, job := range jobs {
		p.slots[name] = make(chan struct{}, job.Parallel)
	}
	return p
}

// BusyError is returned if a pool has no capacity for a job.
type BusyError struct {
	Job    string // name of the job
	Reason string
}

// Error returns the reason for the lack of capacity.
func (e *BusyError) Error() string {
	article := "a"
	if strings.IndexAny(e.Job, "aeiou") == 0 {
		article = "an"
	}
	return fmt.Sprintf("this node has no capacity for %s %s: %s", article, e.Job, e.Reason)
}

// Free returns how many more workers could start, by the name of the job, and as "script" the places of ReserveScript.
func (p *Pool) Free() map[string]int {
	free, enough := make(map[string]int), p.spareMemory() >= minMemory
	for name, slots := range p.slots {
		if free[name] = cap(slots) - len(slots); !enough {
			free[name] = 0
		}
	}
	free["script"] = cap(p.scripts) - len(p.scripts)
	return free
}

// spareMemory returns the number of bytes that a worker may use.
func (p *Pool) spareMemory() uint64 { return max(p.available(), reserve) - reserve }

// ReserveScript takes a place for the process of a script.Host that a request needs, or returns a *BusyError. The caller
// calls release after it has closed the Host. Such a process is no worker: it has the node's priority and needs no memory
// to spare, since users wait for it to change how they trade.
func (p *Pool) ReserveScript(ctx context.Context) (release func(), err error) {
	return take(ctx, "script", p.scripts, scriptTime)
}

// FindStrategy is script.Find for a request: the process of a script has a place in the pool.
func (p *Pool) FindStrategy(ctx context.Context, db script.Store, id string) (d *strategy.Definition, close func(), err error) {
	d, end, err := script.Find(ctx, db, id, nil)
	if err != nil || d.Digest == "" { // only scripts have one
		return d, end, err
	}
	release, err := p.ReserveScript(ctx)
	if err != nil {
		end()
		return nil, nil, err
	}
	return d, func() { end(); release() }, nil
}

// take waits for a place in slots.
func take(ctx context.Context, name string, slots chan struct{}, wait time.Duration) (release func(), err error) {
	select {
	case slots <- struct{}{}:
		return func() { <-slots }, nil
	case <-time.After(wait):
		return nil, &BusyError{name, fmt.Sprintf("it runs %d already", cap(slots))}
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// start starts a worker if there is capacity.
func (p *Pool) start(ctx context.Context, name, subject string, in []byte) (*process, error) {
	job := jobs[name]
	release, err := take(ctx, name, p.slots[name], slotTime)
	if err != nil {
		return nil, err
	}
	spare := p.spareMemory()
	if spare < minMemory {
		release()
		return nil, &BusyError{name, fmt.Sprintf("it has %d MB of memory to spare, and needs %d MB", spare>>20, minMemory>>20)}
	}
	if p.BeforeStart != nil {
		p.BeforeStart(ctx)
	}
	r := request{Job: name, Database: p.database, Memory: min(job.Memory, spare), In: in}
	started, err := startProcess(ctx, r, subject, job.Time, release)
	if err != nil {
		release()
		return nil, fmt.Errorf("start a process for the %s: %w", name, err)
	}
	return started, nil
}

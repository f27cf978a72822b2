package command

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
)

const (
	// garbage is the number of bytes that pile up between two collections.
	garbage = 22 << 20
	// leastHeap is the minimum heap size that the collector assumes, in bytes.
	leastHeap = 4 << 20
)

// pacer lets about the same amount of garbage pile up, however much data is kept. By default it would be as much as is kept: twice
// the memory for a long backtest, and constant collections for a short one or a node.
type pacer struct {
	original int // percent of the collector

	mu      sync.Mutex
	stopped bool
}

// PaceCollector changes the garbage collector's setting after each collection, until stop is called.
func PaceCollector() (stop func()) {
	p := &pacer{original: debug.SetGCPercent(100)}
	p.adjust()
	return p.stop
}

func (p *pacer) adjust() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stopped {
		return
	}
	heap := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/heap:bytes"}}
	metrics.Read(heap)
	debug.SetGCPercent(percentFor(heap[0].Value.Uint64(), heap[1].Value.Uint64()))
	runtime.AddCleanup(new(*pacer), (*pacer).adjust, p) // the next collection frees it
}

// percentFor returns the collector's setting for a heap with live bytes, of which it has to scan some for pointers. If those are
// many, a collection takes long, so there is as much garbage.
func percentFor(live, scanned uint64) int {
	return int(max(100*max(garbage, min(scanned, live))/max(live, leastHeap), 1))
}

func (p *pacer) stop() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stopped = true
	debug.SetGCPercent(p.original)
}

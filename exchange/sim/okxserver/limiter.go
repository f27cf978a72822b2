package okxserver

import (
	"maps"
	"sync"
	"time"
)

// limitKey names what a limit counts.
type limitKey struct{ what, who, symbol string }

// limiter counts events in sliding windows. OKX does not say how it counts; a client that keeps to these also keeps
// to fixed windows. It is safe for concurrent use.
type limiter struct {
	factor int
	now    func() time.Time

	mu    sync.Mutex
	ends  map[limitKey][]time.Time // guarded by mu: when the counted events leave their window, in order
	swept time.Time                // guarded by mu
}

func newLimiter(factor int, now func() time.Time) *limiter {
	return &limiter{factor: factor, now: now, ends: make(map[limitKey][]time.Time)}
}

// allow counts an event, unless there were limit of them in the window before it.
func (l *limiter) allow(key limitKey, limit int, window time.Duration) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.now()
	if now.Sub(l.swept) > time.Minute {
		maps.DeleteFunc(l.ends, func(_ limitKey, ends []time.Time) bool { return !ends[len(ends)-1].After(now) })
		l.swept = now
	}
	ends := l.ends[key]
	for len(ends) > 0 && !ends[0].After(now) {
		ends = ends[1:]
	}
	if len(ends) >= limit*l.factor {
		return false
	}
	l.ends[key] = append(ends, now.Add(window))
	return true
}

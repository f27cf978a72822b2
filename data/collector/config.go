package collector

import (
	"context"
	"time"
)

// Config configures a Collector.
type Config struct {
	// BatchSize is the largest number of events in one write. A batch is also limited
	// by the capacity of the subscription's queue.
	BatchSize int
	// Pause is the time after a write in which events gather for the next one, which saves processor time. There is none while
	// events arrive so fast that they could fill the queue. Optional.
	Pause time.Duration
	// FirstRetry is the pause after the first failed write. Each further pause is 1.5
	// times as long, up to LongestRetry.
	FirstRetry time.Duration
	// LongestRetry is the longest pause between two attempts.
	LongestRetry time.Duration
	// Jitter is the largest random change of a pause, as a fraction of it, 0 to 1.
	Jitter float64
	// LogEvery is the shortest time between two log messages while writes keep
	// failing.
	LogEvery time.Duration
	// Grace is how long Run may go on storing queued events after its context has
	// ended.
	Grace time.Duration
	// BeforeFirstTrade is called before the first trade is stored, with its id, and again after
	// an error; no trade is stored until it returns nil. Trades that arrive meanwhile
	// are held in memory without limit, so that publishers are not blocked. If the
	// context of Run ends first, these trades are dropped. Optional.
	BeforeFirstTrade func(ctx context.Context, firstTrade int64) error
}

// DefaultConfig returns a configuration for a database on a local disk.
func DefaultConfig() Config {
	return Config{
		BatchSize:    4000,
		FirstRetry:   50 * time.Millisecond,
		LongestRetry: 5 * time.Second,
		Jitter:       0.5,
		LogEvery:     30 * time.Second,
		Grace:        5 * time.Second,
	}
}

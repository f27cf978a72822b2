package sqlite

import (
	"context"
	"errors"
	"time"
)

const (
	// maxLockWait is how long writes wait for another program's lock. A node can thus end with the reason before systemd's
	// watchdog kills it.
	maxLockWait    = 50 * time.Second
	lockRetryPause = 19 * time.Millisecond
)

// retryWhileLocked repeats a write while another program has the write lock. Only the BEGIN of a transaction fails for that reason.
func (f *File) retryWhileLocked(ctx context.Context, c *connection, do func(*connection) error) error {
	for {
		err := Classify(do(c))
		if !errors.Is(err, ErrWriteLocked) {
			if ctx.Err() == nil { // a cancelled write may not have asked for the lock
				f.lockedSince.Store(nil)
			}
			return err
		}
		f.lockedSince.CompareAndSwap(nil, new(time.Now()))
		if f.LockedFor() >= maxLockWait {
			return err
		}
		select {
		case <-time.After(lockRetryPause):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// LockedFor returns how long writes have found the database locked by another program, or 0 if the latest write has not.
func (f *File) LockedFor() time.Duration {
	if since := f.lockedSince.Load(); since != nil {
		return time.Since(*since)
	}
	return 0
}

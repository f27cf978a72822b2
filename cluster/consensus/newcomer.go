package consensus

import (
	"context"

	"github.com/hashicorp/raft"
)

const (
	// maxReplay is the number of log entries that a new member can apply in about a second.
	maxReplay = 1024
	// snapshotBytesPerEntry is how much of a snapshot the leader may write to spare a new member one entry.
	snapshotBytesPerEntry = 4 << 10
)

// snapshotAttempt is a snapshot for a new member. It can outlast several calls of SetServers.
type snapshotAttempt struct {
	index uint64        // the last entry of the log at its start
	ended chan struct{} // closed when it is complete or has failed
}

// shortenReplay takes a snapshot for a new member, which answers no request until it has applied the entries after the latest
// one. If the snapshot fails, the member gets these entries after all. The caller must hold serversLock.
func (c *Consensus) shortenReplay(ctx context.Context, r *raft.Raft) error {
	last := r.LastIndex()
	if !c.isSnapshotFaster(last) {
		return nil
	}
	if last > c.attempt.index+maxReplay {
		if _, err := c.beginCall(); err != nil {
			return err
		}
		ended := make(chan struct{})
		c.attempt = snapshotAttempt{last, ended}
		go func() {
			defer c.inFlight.Done()
			defer close(ended)
			// The library sends a snapshot only if the log lacks its first entry.
			setTrailingLogs(r, min(c.config.TrailingLogs, last-1))
			defer setTrailingLogs(r, c.config.TrailingLogs)
			_ = r.Snapshot().Error() // the library logs it
		}()
	}
	select {
	case <-c.attempt.ended:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// isSnapshotFaster reports whether a new snapshot takes less time than applying the entries from the latest one to last.
func (c *Consensus) isSnapshotFaster(last uint64) bool {
	list, err := c.stores.Load().snapshots.List()
	if len(list) == 0 {
		return err == nil && last > maxReplay
	}
	return last > list[0].Index+max(maxReplay, uint64(list[0].Size)/snapshotBytesPerEntry)
}

func setTrailingLogs(r *raft.Raft, entries uint64) {
	config := r.ReloadableConfig()
	config.TrailingLogs = entries
	_ = r.ReloadConfig(config) // any number is valid
}

package consensus

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// maxReplay is the number of log entries that a new member can apply in about a second.
	maxReplay = 1024
	// snapshotBytesPerEntry is how much of a snapshot the leader may write to spare a new member one entry.
	snapshotBytesPerEntry = 4 << 10
)

// shortenReplay takes a snapshot for a new member, which answers no request until it has applied the entries after the latest
// one. It does nothing if these are few, or if the state is so large that the snapshot would take longer.
func (c *Consensus) shortenReplay(ctx context.Context, r *raft.Raft) error {
	list, err := c.stores.Load().snapshots.List()
	if err != nil {
		return err
	}
	var latest raft.SnapshotMeta
	if len(list) > 0 {
		latest = *list[0]
	}
	last := r.LastIndex()
	if last <= latest.Index+max(maxReplay, uint64(latest.Size)/snapshotBytesPerEntry) {
		return nil
	}
	_, err = c.call(ctx, func(r *raft.Raft, _ time.Duration) raft.Future {
		// The library sends a snapshot only if the log lacks its first entry.
		setTrailingLogs(r, min(c.config.TrailingLogs, last-1))
		defer setTrailingLogs(r, c.config.TrailingLogs)
		taken := r.Snapshot()
		_ = taken.Error() // waits for the compaction; call returns the error
		return taken
	})
	return err
}

func setTrailingLogs(r *raft.Raft, entries uint64) {
	config := r.ReloadableConfig()
	config.TrailingLogs = entries
	_ = r.ReloadConfig(config) // any number is valid
}

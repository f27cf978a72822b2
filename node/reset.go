package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"hedgehog/node/member"
	"hedgehog/storage"
	"hedgehog/storage/atomicfile"
)

// ErrNoCluster is returned by Reset if the data directory has no database.
var ErrNoCluster = errors.New("no node has used this data directory")

// ResetState describes the replicated state that Reset discards.
type ResetState struct {
	// Members are the names of the cluster's members, sorted.
	Members []string
	// Symbols is the number of assigned symbols.
	Symbols int
}

// Reset discards a stopped node's copy of the replicated state and its Raft log, so that it can join a cluster as a new
// node. Its market data, orders, backups, secret, addresses and latest halt stay. confirm is called first; if it returns
// an error, nothing changes. Reset returns sqlite.ErrLocked if the node is running. After an interruption, it can be
// repeated.
func Reset(ctx context.Context, dataDir string, confirm func(ResetState) error) (err error) {
	path := Config{DataDir: dataDir}.databasePath()
	if _, err := os.Stat(path); err != nil {
		return fmt.Errorf("%w: %w", ErrNoCluster, err)
	}
	db, err := storage.Open(ctx, path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	state, err := db.Replicated.ClusterState(ctx)
	if err != nil {
		return err
	}
	found := ResetState{Members: []string{}, Symbols: countEnabled(state.Symbols)}
	for _, m := range state.Members {
		found.Members = append(found.Members, m.Name)
	}
	if err := confirm(found); err != nil {
		return err
	}
	return discardReplica(ctx, dataDir, db, member.ForgetCluster)
}

// discardedRaft is the name of the Raft directory while the replicated state is being discarded.
const discardedRaft = "raft.discarded"

// discardReplica discards the replicated state and the Raft directory of a stopped node, except for its halt. It calls
// forget with the data directory when the log is gone.
func discardReplica(ctx context.Context, dataDir string, db *storage.DB, forget func(dataDir string) error) error {
	halt, _, err := db.Replicated.Halt(ctx)
	if err == nil {
		err = member.RememberHalt(dataDir, halt)
	}
	if err != nil {
		return err
	}
	// The log and the directory's id must disappear together, and before the database is empty.
	log, discarded := filepath.Join(dataDir, "raft"), filepath.Join(dataDir, discardedRaft)
	if !discardInterrupted(dataDir) {
		if err := os.RemoveAll(discarded); err != nil {
			return err
		}
		if err := os.Rename(log, discarded); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	if err := errors.Join(atomicfile.Sync(dataDir), forget(dataDir), db.Market.ForgetIDRestarts(ctx)); err != nil {
		return err
	}
	if err := db.Replicated.Clear(ctx); err != nil {
		return err
	}
	return os.RemoveAll(discarded)
}

// discardInterrupted reports whether discardReplica has removed the Raft directory, but has not finished.
func discardInterrupted(dataDir string) bool {
	_, logErr := os.Stat(filepath.Join(dataDir, "raft"))
	_, discardedErr := os.Stat(filepath.Join(dataDir, discardedRaft))
	return errors.Is(logErr, os.ErrNotExist) && discardedErr == nil
}

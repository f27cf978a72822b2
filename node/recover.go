package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/node/member"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
)

// ErrNotRecoverable is returned if a data directory does not have the state of a cluster with the
// node as a member.
var ErrNotRecoverable = errors.New("no cluster can be rebuilt from this data directory")

// RecoveryState describes the state of a cluster in the data directory of one node.
type RecoveryState struct {
	// Node is the name of the node.
	Node string
	// Others are the names of the other members, sorted.
	Others []string
	// Symbols is the number of assigned symbols.
	Symbols int
	// Index is the log index of the latest applied change. The node with the highest one has the
	// newest state.
	Index uint64
	// Converted reports whether the cluster was one of release b596399. Its other nodes join again with the data
	// directories that they have.
	Converted bool

	address string // Node's TLS address
}

// ReadRecoveryState reads the state of the cluster from the data directory of the named node. It returns
// sqlite.ErrLocked if the node is running.
func ReadRecoveryState(ctx context.Context, dataDir, node string) (RecoveryState, error) {
	db, found, err := openRecoverable(ctx, dataDir, node)
	if err != nil {
		return RecoveryState{}, err
	}
	return found, db.Close()
}

// Recover makes the node the only member of its cluster, with the state in its data directory. All
// other nodes have to join again, after Reset unless RecoveryState.Converted is set. Changes that
// this node has not received are lost. A damaged log is rebuilt from the database.
// It returns sqlite.ErrLocked if the node is running.
func Recover(ctx context.Context, dataDir, node string) (RecoveryState, error) {
	db, found, err := openRecoverable(ctx, dataDir, node)
	if err != nil {
		return RecoveryState{}, err
	}
	if found.Converted { // the node begins a new cluster when it starts
		return found, errors.Join(db.Replicated.DeleteMembers(ctx), db.Close())
	}
	directory, _, err := member.DirectoryID(dataDir)
	if err != nil {
		return RecoveryState{}, errors.Join(err, db.Close())
	}
	alone := []consensus.Server{{Name: found.Node, Directory: directory, Address: found.address, Voter: true}}
	state := recovered{member.StateMachine{DB: db.Replicated}}
	err = consensus.Recover(dataDir, state, alone)
	if errors.Is(err, consensus.ErrCorrupt) {
		// The failed attempt must not have taken the database back to a snapshot.
		if index, term, unread := db.Replicated.Applied(ctx); unread == nil && index >= found.Index {
			err = consensus.Recreate(dataDir, state, term, alone[0], err)
		}
		if err == nil { // the id was in the old Raft directory
			err = member.StoreDirectoryID(dataDir, directory)
		}
	}
	return found, errors.Join(err, db.Close())
}

// recovered is the state machine of a cluster that starts again with the state of one node. That state may
// be old, and orders must not use the ids of later ones again. So its snapshot has a new generation.
type recovered struct{ member.StateMachine }

// Snapshot implements consensus.StateMachine.
func (r recovered) Snapshot() (write func(io.Writer) error, release func(), err error) {
	if err := r.DB.StartGeneration(context.Background(), replicated.GenerationAt(time.Now())); err != nil {
		return nil, nil, err
	}
	return r.StateMachine.Snapshot()
}

func openRecoverable(ctx context.Context, dataDir, node string) (_ *storage.DB, _ RecoveryState, err error) {
	path := Config{DataDir: dataDir}.databasePath()
	for _, needed := range []string{path, filepath.Join(dataDir, "raft")} {
		if _, err := os.Stat(needed); err != nil {
			return nil, RecoveryState{}, fmt.Errorf("%w: %w; if no other node has its data, restore a backup into "+
				"an empty directory with 'hedgehog restore'", ErrNotRecoverable, err)
		}
	}
	db, err := storage.Open(ctx, path)
	if err != nil {
		return nil, RecoveryState{}, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, db.Close())
		}
	}()
	converted, err := db.Replicated.IsConverted(ctx)
	if err != nil {
		return nil, RecoveryState{}, err
	}
	state, err := db.Replicated.ClusterState(ctx)
	if err != nil {
		return nil, RecoveryState{}, fmt.Errorf("read the cluster's state: %w", err)
	}
	found := RecoveryState{Index: state.Index, Converted: converted}
	for _, m := range state.Members {
		if m.Name == node {
			found.Node, found.address = node, m.Address
		} else {
			found.Others = append(found.Others, m.Name)
		}
	}
	slices.Sort(found.Others)
	found.Symbols = countEnabled(state.Symbols)
	if len(state.Members) == 0 {
		return nil, RecoveryState{}, fmt.Errorf("%w: this node has not received the cluster's state; use another node", ErrNotRecoverable)
	}
	if found.Node == "" {
		return nil, RecoveryState{}, fmt.Errorf("%w: %q is not one of its members %v", ErrNotRecoverable, node, found.Others)
	}
	return db, found, nil
}

// countEnabled returns the number of symbols that a node should run.
func countEnabled(symbols []replicated.ClusterSymbol) (count int) {
	for _, s := range symbols {
		if s.Enabled {
			count++
		}
	}
	return count
}

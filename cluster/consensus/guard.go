package consensus

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
)

// guard deals with damage that the running library finds. It repairs what the state machine has already, since stopping
// could cost the quorum: a leader reads old entries when another node has lost its own.
type guard struct {
	stores *stores
	raft   atomic.Pointer[raft.Raft] // nil until run
	found  chan finding
}

// finding is a damaged entry, or a damaged snapshot if index is 0.
type finding struct {
	index uint64
	err   error
}

func newGuard(s *stores) *guard { return &guard{stores: s, found: make(chan finding)} }

// run repairs damage until ended is closed.
func (g *guard) run(r *raft.Raft, ended <-chan struct{}) {
	g.raft.Store(r)
	for {
		select {
		case f := <-g.found:
			if err := g.repair(r, f); err != nil {
				g.stores.logger.Error("damaged raft log not repaired yet", "damage", f.err, "error", err)
			}
		case <-ended:
			return
		}
	}
}

// report starts a repair unless one is running. The library repeats a read that has failed, so no finding is lost.
func (g *guard) report(f finding) {
	select {
	case g.found <- f:
	default:
	}
}

// stop ends Run because of damage that cannot be repaired.
func (g *guard) stop(err error) { g.stores.log.stick(wrapCorrupt(g.stores.dir, err)) }

// repair takes a snapshot that replaces what is damaged, unless there is one, and deletes the log up to a damaged entry.
func (g *guard) repair(r *raft.Raft, f finding) error {
	if err := g.removeMisnumbered(); err != nil {
		return err
	}
	_, covered, err := g.stores.lastIndexes()
	if err == nil && (f.index == 0 || covered < f.index) {
		if err = r.Snapshot().Error(); err == nil {
			_, covered, err = g.stores.lastIndexes()
		}
	}
	if err != nil || covered < f.index {
		return err
	}
	if f.index > 0 {
		err = g.stores.log.DeleteRange(1, f.index)
	}
	return errors.Join(err, g.stores.noteDamage(f.err))
}

// removeMisnumbered deletes snapshots with a damaged term or index. The library could take them for later than their replacement.
func (g *guard) removeMisnumbered() error {
	list, err := g.stores.snapshots.List()
	for _, meta := range list {
		dir := filepath.Join(g.stores.snapshots.dir, meta.ID)
		if !matchesID(meta) && filepath.Dir(dir) == g.stores.snapshots.dir {
			err = errors.Join(err, os.RemoveAll(dir))
		}
	}
	return err
}

// guardedLog is the log of the running library.
type guardedLog struct {
	timedLog
	guard *guard
}

// GetLog implements raft.LogStore. The library panics if it cannot read an entry that it has yet to apply. So instead of an
// error it then gets an entry with a wrong checksum, which neither the transport nor the applier accepts.
func (l guardedLog) GetLog(index uint64, entry *raft.Log) error {
	err, r := l.timedLog.GetLog(index, entry), l.guard.raft.Load()
	switch {
	case err == nil, errors.Is(err, raft.ErrLogNotFound), errors.Is(err, wal.ErrClosed), errors.Is(err, os.ErrClosed):
		return err
	case r != nil && index <= r.AppliedIndex():
		l.guard.report(finding{index, err})
		return err
	}
	l.guard.stop(err)
	*entry = raft.Log{Index: index, Type: raft.LogCommand, Extensions: []byte("damaged")}
	return nil
}

// guardedSnapshots are the snapshots of the running library, which would try to send a damaged one until it takes the next.
type guardedSnapshots struct {
	raft.SnapshotStore
	guard *guard
}

// List implements raft.SnapshotStore. The library skips a snapshot whose metadata it cannot read, which leaves a gap before the log.
func (s guardedSnapshots) List() ([]*raft.SnapshotMeta, error) {
	first, _ := s.guard.stores.log.FirstIndex() // 0 after an error
	list, err := s.SnapshotStore.List()
	if err == nil && first > 1 && (len(list) == 0 || first > list[0].Index+1) {
		s.guard.report(finding{err: fmt.Errorf("the snapshot before entry %d is missing", first)})
	}
	return list, err
}

// Open implements raft.SnapshotStore.
func (s guardedSnapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	meta, content, err := s.guard.stores.openSnapshot(id)
	if err != nil && !hasOtherCause(err) {
		s.guard.report(finding{err: err})
	}
	return meta, content, err
}

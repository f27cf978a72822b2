package consensus

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"sync"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/types"
)

// errStuck is returned when the log cannot be changed until it is opened again.
var errStuck = errors.New("the log could not be written: make room on the disk, and start the node again")

// entryLog is a log that refuses all changes after one has failed halfway. After a failed write, or a failure to begin
// the next file, raft-wal's state in memory no longer matches the files, and it never recovers. Each entry that it
// stores or returns has a checksum.
type entryLog struct {
	*wal.WAL
	index    *segmentIndex        // the log's metadata, which raft-wal does not close
	legacy   map[legacyEntry]bool // see intactLegacyEntries
	changing sync.Mutex
	stuck    context.Context // canceled after such a failure, or damage; the cause wraps errStuck or ErrCorrupt
	stick    context.CancelCauseFunc
}

// openEntryLog opens the log in dir, with files of size bytes. Close closes index, and so does a failure to open.
func openEntryLog(dir string, size int, index types.MetaStore, files types.SegmentFiler, logger hclog.Logger) (l *entryLog, err error) {
	defer func() {
		if l == nil { // after an error or a panic
			err = errors.Join(err, index.Close())
		}
	}()
	legacy, err := intactLegacyEntries(dir)
	if err != nil {
		return nil, err
	}
	segments := &segmentIndex{MetaStore: index, dir: dir}
	w, err := wal.Open(dir, wal.WithLogger(logger), wal.WithSegmentSize(size), wal.WithMetaStore(segments), wal.WithSegmentFiler(files))
	if err != nil {
		return nil, err
	}
	l = &entryLog{WAL: w, index: segments, legacy: legacy}
	l.stuck, l.stick = context.WithCancelCause(context.Background())
	return l, nil
}

// Close closes the log and its index.
func (l *entryLog) Close() error { return errors.Join(l.WAL.Close(), l.index.Close()) }

// GetLog reads an entry. If it is damaged, GetLog returns an error, and entry has what could be read.
func (l *entryLog) GetLog(index uint64, entry *raft.Log) (err error) {
	defer recoverPanic(&err)()
	if first, err := l.FirstIndex(); err == nil && index < first {
		return raft.ErrLogNotFound // raft-wal still returns deleted entries of a file that it has open
	}
	switch err := l.WAL.GetLog(index, entry); {
	case errors.Is(err, raft.ErrLogNotFound):
		return raft.ErrLogNotFound // the library compares it with ==
	case err != nil:
		return fmt.Errorf("read entry %d: %w", index, err)
	}
	sum := checksumOf(entry)
	if len(entry.Extensions) == 0 && l.legacy[legacyEntry{index, sum}] {
		entry.Extensions = sum[:]
	}
	if entry.Index != index || !bytes.Equal(entry.Extensions, sum[:]) {
		return fmt.Errorf("entry %d does not match its checksum", index)
	}
	return nil
}

// StoreLog appends an entry.
func (l *entryLog) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

// StoreLogs appends entries. It first adds the checksum to those that have none.
func (l *entryLog) StoreLogs(entries []*raft.Log) error {
	l.changing.Lock()
	defer l.changing.Unlock()
	if err := context.Cause(l.stuck); err != nil {
		return err
	}
	for _, entry := range entries {
		if len(entry.Extensions) == 0 {
			sum := checksumOf(entry)
			entry.Extensions = sum[:]
		}
	}
	err := l.WAL.StoreLogs(entries)
	if _, ofFile := errors.AsType[*os.PathError](err); ofFile || errors.Is(err, wal.ErrSealed) {
		l.stick(fmt.Errorf("%w: %w", errStuck, err))
	}
	return err
}

// DeleteRange deletes the entries from first to last, at the start or the end of the log.
func (l *entryLog) DeleteRange(first, last uint64) error {
	l.changing.Lock()
	defer l.changing.Unlock()
	if err := context.Cause(l.stuck); err != nil {
		return err
	}
	l.awaitNextFile()
	err := l.WAL.DeleteRange(first, last)
	if err != nil {
		l.stick(fmt.Errorf("%w: %w", errStuck, err))
	}
	return err
}

// awaitNextFile waits for a pending rotation of the log's files. In raft-wal 0.4.0, a truncation can run before the
// rotation, which then seals the wrong file. Only StoreLogs waits for it, so this passes an entry that is rejected.
func (l *entryLog) awaitNextFile() {
	if last, err := l.LastIndex(); err == nil && last > 0 {
		_ = l.WAL.StoreLogs([]*raft.Log{{Index: last}})
	}
}

package consensus

import (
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
// the next file, raft-wal's state in memory no longer matches the files, and it never recovers.
type entryLog struct {
	*wal.WAL
	index    types.MetaStore // the log's metadata, which raft-wal does not close
	changing sync.Mutex
	stuck    context.Context // canceled after such a failure; the cause wraps errStuck
	stick    context.CancelCauseFunc
}

// openEntryLog opens the log in dir, with files of size bytes. Close closes index, and so does a failure to open.
func openEntryLog(dir string, size int, index types.MetaStore, files types.SegmentFiler, logger hclog.Logger) (l *entryLog, err error) {
	defer func() {
		if l == nil { // after an error or a panic
			err = errors.Join(err, index.Close())
		}
	}()
	w, err := wal.Open(dir, wal.WithLogger(logger), wal.WithSegmentSize(size), wal.WithMetaStore(index), wal.WithSegmentFiler(files))
	if err != nil {
		return nil, err
	}
	l = &entryLog{WAL: w, index: index}
	l.stuck, l.stick = context.WithCancelCause(context.Background())
	return l, nil
}

// Close closes the log and its index.
func (l *entryLog) Close() error { return errors.Join(l.WAL.Close(), l.index.Close()) }

// StoreLogs appends entries.
func (l *entryLog) StoreLogs(entries []*raft.Log) error {
	l.changing.Lock()
	defer l.changing.Unlock()
	if err := context.Cause(l.stuck); err != nil {
		return err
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

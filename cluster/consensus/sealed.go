package consensus

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// raft-wal 0.4.1 begins a new file when the last one is full and when the log is truncated: it seals the last file,
// records the next one, and creates it. If a full disk interrupts that, its state in memory no longer matches the
// files, and it never recovers. entryLog detects that. A sealed last file also survives a restart or results from a
// crash; segmentFiler repairs it.

// errStuck is returned when the log cannot be changed until it is opened again.
var errStuck = errors.New("the log could not begin its next file: make room on the disk, and start the node again")

// entryLog is a log that refuses all changes after one has failed halfway.
type entryLog struct {
	*wal.WAL
	stuck context.Context // canceled after such a failure; the cause wraps errStuck
	stick context.CancelCauseFunc
}

func newEntryLog(w *wal.WAL) *entryLog {
	l := &entryLog{WAL: w}
	l.stuck, l.stick = context.WithCancelCause(context.Background())
	return l
}

// StoreLogs appends entries.
func (l *entryLog) StoreLogs(entries []*raft.Log) error {
	if err := context.Cause(l.stuck); err != nil {
		return err
	}
	err := l.WAL.StoreLogs(entries)
	if errors.Is(err, wal.ErrSealed) || errors.Is(err, os.ErrExist) { // an earlier attempt has left a file
		l.stick(fmt.Errorf("%w: %w", errStuck, err))
	}
	return err
}

// DeleteRange deletes the entries from first to last, at the start or the end of the log.
func (l *entryLog) DeleteRange(first, last uint64) error {
	if err := context.Cause(l.stuck); err != nil {
		return err
	}
	err := l.WAL.DeleteRange(first, last)
	if err != nil {
		l.stick(fmt.Errorf("%w: %w", errStuck, err))
	}
	return err
}

// segmentFiler manages the files of a log in dir.
type segmentFiler struct {
	*segment.Filer
	dir string
}

func newSegmentFiler(dir string) segmentFiler {
	return segmentFiler{segment.NewFiler(dir, fs.New()), dir}
}

// RecoverTail opens the last file of the log. If that is sealed, in whole or in part, it is first replaced with a copy
// that is not.
func (f segmentFiler) RecoverTail(info types.SegmentInfo) (types.SegmentWriter, error) {
	tail, err := f.Filer.RecoverTail(info)
	if err != nil {
		return nil, err
	}
	if sealed, _, err := tail.Sealed(); err == nil && !sealed {
		return tail, nil
	}
	if err := errors.Join(tail.Close(), f.unseal(info)); err != nil {
		return nil, fmt.Errorf("copy %s: %w", segment.FileName(info), err)
	}
	return f.Filer.RecoverTail(info)
}

// unseal replaces a file with one that has only its entries.
func (f segmentFiler) unseal(info types.SegmentInfo) error {
	info.MinIndex = info.BaseIndex // a file also has the entries that a snapshot has replaced
	tail, err := f.Filer.RecoverTail(info)
	if err != nil {
		return err
	}
	defer tail.Close()
	name := segment.FileName(info)
	original, err := os.Stat(filepath.Join(f.dir, name))
	if err != nil {
		return err
	}
	var entries []types.LogEntry
	for index := info.BaseIndex; index <= tail.LastIndex(); index++ {
		buffer, err := tail.GetLog(index)
		if err != nil {
			return err
		}
		entries = append(entries, types.LogEntry{Index: index, Data: bytes.Clone(buffer.Bs)})
		_ = buffer.Close() // only returns it to its pool
	}

	temporary := f.dir + ".new"
	if err := errors.Join(os.RemoveAll(temporary), os.Mkdir(temporary, 0o700)); err != nil {
		return err
	}
	defer os.RemoveAll(temporary)
	info.SizeLimit = uint32(2 * original.Size()) // so that the copy is not full
	unsealed, err := newSegmentFiler(temporary).Create(info)
	if err != nil {
		return err
	}
	if err := errors.Join(unsealed.Append(entries), unsealed.Close()); err != nil {
		return err
	}
	if err := os.Rename(filepath.Join(temporary, name), filepath.Join(f.dir, name)); err != nil {
		return err
	}
	dir, err := os.Open(f.dir)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

package consensus

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// segmentFiler manages the files of a log in dir. raft-wal begins a new file when the last one is full and when the log
// is truncated: it seals the last file, records the next one, and creates it. segmentFiler opens two kinds of files
// that raft-wal itself cannot use.
type segmentFiler struct {
	*segment.Filer
	dir string
}

func newSegmentFiler(dir string) segmentFiler {
	return segmentFiler{segment.NewFiler(dir, fs.New()), dir}
}

// Open opens a file that is not the last one. raft-wal 0.4.0 writes no index when it truncates a file, so Open scans
// such a file for its entries.
func (f segmentFiler) Open(info types.SegmentInfo) (types.SegmentReader, error) {
	if info.IndexStart > 0 {
		return f.Filer.Open(info)
	}
	file, err := f.Filer.RecoverTail(info)
	if err != nil {
		return nil, err
	}
	if file.LastIndex() < info.MaxIndex {
		return nil, errors.Join(fmt.Errorf("%w: %s ends before entry %d", types.ErrCorrupt, segment.FileName(info), info.MaxIndex), file.Close())
	}
	return file, nil
}

// RecoverTail opens the last file of the log. If that is sealed, in whole or in part, as after a crash or a full disk,
// it is first replaced with a copy that is not.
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

// segmentIndex is the metadata of a log in dir. It remembers which files the log needs.
type segmentIndex struct {
	types.MetaStore
	dir    string
	stored atomic.Pointer[types.PersistentState]
}

// Load implements types.MetaStore.
func (i *segmentIndex) Load(dir string) (types.PersistentState, error) {
	state, err := i.MetaStore.Load(dir)
	i.stored.Store(&state)
	return state, err
}

// CommitState implements types.MetaStore.
func (i *segmentIndex) CommitState(state types.PersistentState) error {
	defer i.stored.Store(&state) // raft-wal creates and deletes files only afterwards
	return i.MetaStore.CommitState(state)
}

func (i *segmentIndex) checkFiles() error {
	for _, info := range i.stored.Load().Segments {
		if _, err := os.Stat(filepath.Join(i.dir, segment.FileName(info))); err != nil {
			return err
		}
	}
	return nil
}

// CheckFiles returns an error if a file of the log is missing. Raft keeps them open, and would notice only at its next start.
// The check can also fail for a moment while the log changes its files.
func (c *Consensus) CheckFiles() error {
	if s := c.stores.Load(); s != nil {
		return s.log.index.checkFiles()
	}
	return nil
}

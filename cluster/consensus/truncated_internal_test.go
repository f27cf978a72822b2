package consensus

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// A follower truncates its log when a new leader has different entries. raft-wal 0.4.0
// alone cannot read the remaining entries after a restart.
func TestATruncatedLogIsReadableAfterARestart(t *testing.T) {
	dir := t.TempDir()
	s, err := openStores(dir, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	for index := range uint64(10) {
		if err := s.log.StoreLog(&raft.Log{Index: index + 1, Term: 1, Data: []byte("entry")}); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.log.DeleteRange(8, 10); err != nil {
		t.Fatal(err)
	}
	if err := s.log.StoreLog(&raft.Log{Index: 8, Term: 2, Data: []byte("other")}); err != nil {
		t.Fatal(err)
	}
	if err := s.close(); err != nil {
		t.Fatal(err)
	}

	if s, err = openStores(dir, hclog.NewNullLogger()); err != nil {
		t.Fatal(err)
	}
	defer s.close()
	for index := uint64(1); index <= 8; index++ {
		var entry raft.Log
		if err := s.log.GetLog(index, &entry); err != nil {
			t.Fatalf("entry %d: %v", index, err)
		}
		if want := uint64(1 + index/8); entry.Term != want {
			t.Errorf("entry %d is of term %d, want %d", index, entry.Term, want)
		}
	}
}

// fillingDisk can create a file while it is full, but not allocate its space.
type fillingDisk struct {
	segmentFiler
	full bool
}

func (d *fillingDisk) Create(info types.SegmentInfo) (types.SegmentWriter, error) {
	if d.full {
		return nil, errors.Join(os.WriteFile(filepath.Join(d.dir, segment.FileName(info)), nil, 0o600), syscall.ENOSPC)
	}
	return d.segmentFiler.Create(info)
}

func TestATruncationOnAFullDiskKeptTheNodeFromCatchingUp(t *testing.T) {
	entry := func(index uint64) []*raft.Log { return []*raft.Log{{Index: index, Term: 1, Data: []byte("entry")}} }
	for _, test := range []struct {
		name       string
		stored     uint64
		change     func(*entryLog) error
		last, next uint64 // after a restart
	}{
		{"a new leader has other entries", 10, func(l *entryLog) error { return l.DeleteRange(8, 10) }, 7, 8},
		{"a snapshot replaces all entries", 10, func(l *entryLog) error { return l.DeleteRange(1, 10) }, 0, 50},
		{"the first entry follows a snapshot", 0, func(l *entryLog) error { return l.StoreLogs(entry(50)) }, 0, 50},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir := t.TempDir()
			disk := &fillingDisk{segmentFiler: newSegmentFiler(filepath.Join(dir, "raft", "log"))}
			if err := os.MkdirAll(disk.dir, 0o700); err != nil {
				t.Fatal(err)
			}
			log, err := openEntryLog(disk.dir, segmentBytes, new(metadb.BoltMetaDB), disk, hclog.NewNullLogger())
			if err != nil {
				t.Fatal(err)
			}
			for i := range test.stored {
				if err := log.StoreLogs(entry(i + 1)); err != nil {
					t.Fatal(err)
				}
			}
			disk.full = true
			if err := test.change(log); !errors.Is(err, syscall.ENOSPC) {
				t.Fatalf("on a full disk: error %v", err)
			}
			disk.full = false
			if err := test.change(log); err == nil || !errors.Is(context.Cause(log.stuck), errStuck) {
				t.Errorf("second attempt: error %v, and the log reports %v; want it to be stuck", err, context.Cause(log.stuck))
			}
			if err := log.StoreLogs(entry(test.stored + 1)); !errors.Is(err, errStuck) {
				t.Errorf("an entry that a restart would lose: error %v", err)
			}
			if err := log.Close(); err != nil {
				t.Fatal(err)
			}

			s, err := openStores(dir, hclog.NewNullLogger())
			if err != nil {
				t.Fatal(err)
			}
			defer s.close()
			if last, err := s.log.LastIndex(); err != nil || last != test.last {
				t.Errorf("after a restart: last index %d, %v; want %d", last, err, test.last)
			}
			if err := s.log.StoreLogs(entry(test.next)); err != nil {
				t.Errorf("after a restart: %v", err)
			}
			for _, index := range []uint64{test.last, test.next} {
				if err := s.log.GetLog(index, new(raft.Log)); err != nil && index > 0 {
					t.Errorf("after a restart: entry %d: %v", index, err)
				}
			}
		})
	}
}

package consensus

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// largeEntry returns an entry of which the eighth fills a file.
func largeEntry(index uint64) *raft.Log {
	return &raft.Log{Index: index, Term: 1, Data: bytes.Repeat([]byte{byte(index)}, segmentBytes/8)}
}

// oneFileIndex cannot record a second file of the log, as on a full disk.
type oneFileIndex struct{ *metadb.BoltMetaDB }

func (i oneFileIndex) CommitState(s types.PersistentState) error {
	if len(s.Segments) > 1 {
		return errors.New("no space left on device")
	}
	return i.BoltMetaDB.CommitState(s)
}

// sealLog leaves a log in dir with the entries 3 to 8 in a sealed file, and no next one. It returns the path of the file.
func sealLog(t *testing.T, dir string) string {
	t.Helper()
	dir = filepath.Join(dir, "raft", "log")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	log, err := openEntryLog(dir, segmentBytes, oneFileIndex{new(metadb.BoltMetaDB)}, newSegmentFiler(dir), hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { must(t, log.Close()) }()
	for i := uint64(1); i <= 8; i++ {
		if err := log.StoreLogs([]*raft.Log{largeEntry(i)}); err != nil {
			t.Fatal(err)
		}
	}
	if err := log.DeleteRange(1, 2); err != nil {
		t.Fatal(err)
	}
	err = log.StoreLogs([]*raft.Log{largeEntry(9)})
	if log.stuck.Err() == nil {
		t.Fatalf("the log does not report that it is stuck; the last entry gave %v", err)
	}
	return filepath.Join(dir, segment.FileName(types.SegmentInfo{BaseIndex: 1}))
}

func TestALogWhoseLastFileIsSealedTakesEntriesAfterARestart(t *testing.T) {
	for _, test := range []struct {
		name string
		cut  int64 // bytes at the end of the file that were not written
		last uint64
	}{
		{"the seal is complete", 0, 8},
		{"the last write is torn", 12, 7},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir := t.TempDir()
			path := sealLog(t, dir)
			file, err := os.Stat(path)
			if err != nil {
				t.Fatal(err)
			}
			if err := os.Truncate(path, file.Size()-test.cut); err != nil {
				t.Fatal(err)
			}
			last := test.last
			for range 3 { // in the copy, and in the file after it
				checkAndAppend(t, dir, last)
				last++
			}
		})
	}
}

// checkAndAppend opens the log, checks that it has the entries from 3 to last and no others, and appends one.
func checkAndAppend(t *testing.T, dir string, last uint64) {
	t.Helper()
	s, err := openStores(dir, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	defer s.close()
	for index := uint64(1); index <= last+1; index++ {
		var entry raft.Log
		err := s.log.GetLog(index, &entry)
		if found, want := err == nil && bytes.Equal(entry.Data, largeEntry(index).Data), index >= 3 && index <= last; found != want {
			t.Fatalf("entry %d of 3 to %d: found %t, error %v", index, last, found, err)
		}
	}
	if err := s.log.StoreLogs([]*raft.Log{largeEntry(last + 1)}); err != nil {
		t.Fatalf("append entry %d: %v", last+1, err)
	}
}

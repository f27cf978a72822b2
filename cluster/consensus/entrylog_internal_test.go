package consensus

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
	"pgregory.net/rapid"
)

// openSmallLog opens a log whose files are full after a few entries.
func openSmallLog(filer segmentFiler) (*entryLog, error) {
	return openEntryLog(filer.dir, 512, new(metadb.BoltMetaDB), filer, hclog.NewNullLogger())
}

func must(t rapid.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// checkEntries checks that the log has the entries, and none before or after them.
func checkEntries(t rapid.TB, log raft.LogStore, want []*raft.Log) {
	t.Helper()
	var wantFirst, wantLast uint64
	if len(want) > 0 {
		wantFirst, wantLast = want[0].Index, want[len(want)-1].Index
	}
	first, err1 := log.FirstIndex()
	last, err2 := log.LastIndex()
	if err := errors.Join(err1, err2); err != nil || first != wantFirst || last != wantLast {
		t.Fatalf("the log has the entries %d to %d, %v; want %d to %d", first, last, err, wantFirst, wantLast)
	}
	var got raft.Log
	for _, entry := range want {
		if err := log.GetLog(entry.Index, &got); err != nil || got.Term != entry.Term || !bytes.Equal(got.Data, entry.Data) {
			t.Fatalf("entry %d: term %d, %d bytes, %v; want term %d, %d bytes", entry.Index, got.Term, len(got.Data), err, entry.Term, len(entry.Data))
		}
	}
	if err := log.GetLog(last+1, &got); !errors.Is(err, raft.ErrLogNotFound) {
		t.Fatalf("the entry after the last one: error %v", err)
	}
}

func TestTheLogKeepsItsEntriesThroughTruncationsAndRestarts(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		filer := newSegmentFiler(t.TempDir())
		log, err := openSmallLog(filer)
		must(r, err)
		defer func() { must(r, log.Close()) }()
		var want []*raft.Log
		next := uint64(1)
		for term := range uint64(8) {
			for range rapid.IntRange(1, 2).Draw(r, "entries") {
				entry := &raft.Log{Index: next, Term: term, Data: bytes.Repeat([]byte{byte(term)}, 150)}
				must(r, log.StoreLogs([]*raft.Log{entry}))
				want, next = append(want, entry), next+1
			}
			at := rapid.IntRange(0, len(want)-1).Draw(r, "at")
			switch rapid.SampledFrom([]string{"new leader", "snapshot", "restart"}).Draw(r, "event") {
			case "new leader":
				must(r, log.DeleteRange(want[at].Index, next-1))
				want, next = want[:at], want[at].Index
			case "snapshot":
				must(r, log.DeleteRange(want[0].Index, want[at].Index))
				want = want[at+1:]
			case "restart":
				must(r, log.Close())
				log, err = openSmallLog(filer)
				must(r, err)
			}
			checkEntries(r, log, want)
			log.awaitNextFile()
			must(r, log.index.checkFiles())
		}
	})
}

func TestATruncatedFileThatHasLostEntriesIsCorrupt(t *testing.T) {
	filer := newSegmentFiler(t.TempDir())
	log, err := openSmallLog(filer)
	must(t, err)
	must(t, log.StoreLogs([]*raft.Log{{Index: 1}, {Index: 2}, {Index: 3}}))
	must(t, log.DeleteRange(3, 3))
	must(t, log.Close())
	must(t, os.Truncate(filepath.Join(filer.dir, segment.FileName(types.SegmentInfo{BaseIndex: 1})), 64))
	if _, err := openSmallLog(filer); !errors.Is(err, wal.ErrCorrupt) {
		t.Errorf("error %v, want %v", err, wal.ErrCorrupt)
	}
}

// failingDisk cannot write to its files while it is full.
type failingDisk struct {
	types.VFS
	full bool
}

func (d *failingDisk) Create(dir, name string, size uint64) (types.WritableFile, error) {
	file, err := d.VFS.Create(dir, name, size)
	return failingFile{file, d}, err
}

type failingFile struct {
	types.WritableFile
	disk *failingDisk
}

func (f failingFile) WriteAt(p []byte, offset int64) (int, error) {
	if f.disk.full {
		return 0, &os.PathError{Op: "write", Err: syscall.ENOSPC}
	}
	return f.WritableFile.WriteAt(p, offset)
}

func TestAFailedWriteStopsTheLogUntilARestart(t *testing.T) {
	dir, disk := t.TempDir(), &failingDisk{VFS: fs.New()}
	log, err := openSmallLog(segmentFiler{segment.NewFiler(dir, disk), dir})
	must(t, err)
	entries := []*raft.Log{{Index: 1, Term: 1}, {Index: 2, Term: 2}}
	must(t, log.StoreLogs(entries[:1]))
	if err := log.StoreLogs([]*raft.Log{{Index: 5}}); err == nil || log.stuck.Err() != nil {
		t.Errorf("an entry after a gap: error %v, and the log reports %v; want only the error", err, context.Cause(log.stuck))
	}

	disk.full = true
	if err := log.StoreLogs([]*raft.Log{{Index: 2, Term: 1}}); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("on a full disk: error %v", err)
	}
	if cause := context.Cause(log.stuck); !errors.Is(cause, errStuck) || !errors.Is(cause, syscall.ENOSPC) {
		t.Errorf("the log reports %v; want it to be stuck on a full disk", cause)
	}
	must(t, log.Close())

	log, err = openSmallLog(newSegmentFiler(dir))
	must(t, err)
	must(t, log.StoreLogs(entries[1:]))
	checkEntries(t, log, entries)
	must(t, log.Close())
}

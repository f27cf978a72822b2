package consensus

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/metadb"
)

func TestEntriesOfEarlierReleasesAreVerifiedByTheirBatch(t *testing.T) {
	dir := t.TempDir()
	check := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	open := func() *entryLog {
		log, err := openEntryLog(dir, 512, new(metadb.BoltMetaDB), newSegmentFiler(dir), hclog.NewNullLogger())
		check(err)
		return log
	}
	damage := func(text string) {
		paths, err := filepath.Glob(filepath.Join(dir, "*.wal"))
		check(err)
		for _, path := range paths {
			content, err := os.ReadFile(path)
			check(err, os.WriteFile(path, bytes.ReplaceAll(content, []byte(text), bytes.ToUpper([]byte(text))), 0o600))
		}
	}
	for index := uint64(1); index <= 24; { // in several files, and with restarts
		log := open()
		for end := index + 8; index < end; index++ {
			check(log.WAL.StoreLog(&raft.Log{Index: index, Term: 1, Data: fmt.Appendf(nil, "entry %02d", index)}))
		}
		log.awaitNextFile()
		check(log.Close())
	}
	damage("entry 03")
	log := open()
	damage("entry 22")
	for index := uint64(1); index <= 24; index++ {
		var entry raft.Log
		if err := log.GetLog(index, &entry); (err != nil) != (index == 3 || index == 22) {
			t.Errorf("entry %d: %q, %v", index, entry.Data, err)
		}
	}
	check(log.Close())
}

// A leader of release 0.10 forwards checksums without verifying them, and adds none.
func TestAFollowerRejectsADamagedEntry(t *testing.T) {
	entry := &raft.Log{Index: 1, Term: 1, Data: []byte("0.97")}
	request, sum := &raft.AppendEntriesRequest{Entries: []*raft.Log{entry}}, checksumOf(entry)
	if err := validateRPC(request); err != nil {
		t.Errorf("without a checksum: %v", err)
	}
	entry.Extensions, entry.Data = sum[:], []byte("0.17")
	if validateRPC(request) == nil {
		t.Error("the damaged entry is accepted")
	}
}

func FuzzScanBatches(f *testing.F) {
	f.Add(append(make([]byte, 32), "\x01\x00\x00\x00\x10\x00\x00\x00\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff"...))
	f.Fuzz(func(_ *testing.T, file []byte) { _ = scanBatches(bytes.NewReader(file), make(map[legacyEntry]bool)) })
}

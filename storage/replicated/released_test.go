package replicated_test

import (
	"bytes"
	"errors"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"

	"hedgehog/storage"
	"hedgehog/storage/releasedtest"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
)

// An upgraded node has rows that its former release has written. A node that joins it writes them with this release.
func TestNewNodesAgreeWithTheDatabaseOfEachRelease(t *testing.T) {
	for _, name := range releasedtest.Names(t) {
		t.Run(name, func(t *testing.T) {
			dir := releasedtest.Unpack(t, name)
			checkNewNodesAgree(t, name, filepath.Join(dir, "data"))
			others, _ := filepath.Glob(filepath.Join(dir, "*", "data")) // the pattern is valid
			for _, data := range others {
				t.Run(filepath.Base(filepath.Dir(data)), func(t *testing.T) { checkNewNodesAgree(t, name, data) })
			}
		})
	}
}

// checkNewNodesAgree compares the database in a release's data directory with a copy from a snapshot, and with a replay of its log.
func checkNewNodesAgree(t *testing.T, name, dir string) {
	check := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	upgraded, err := storage.Open(t.Context(), filepath.Join(dir, "hedgehog.db"))
	check(err)
	defer func() { check(upgraded.Close()) }()
	want := checksumOf(t, upgraded.Replicated)

	var snapshot bytes.Buffer
	restored := storagetest.New(t).Replicated
	check(upgraded.Replicated.SnapshotState(t.Context(), &snapshot), restored.RestoreState(t.Context(), &snapshot))
	if parts := want.Differences(checksumOf(t, restored)); len(parts) > 0 {
		t.Errorf("after a snapshot, %v differ", parts)
	}
	if name == "b596399" {
		return // its conversion discards the log
	}

	var entries []replicated.Entry
	files := segment.NewFiler(filepath.Join(dir, "raft", "log"), fs.New()) // they still have what snapshots have replaced
	check(files.DumpLogs(0, want.Index+1, func(_ types.SegmentInfo, stored types.LogEntry) (bool, error) {
		var entry raft.Log
		err := new(wal.BinaryCodec).Decode(stored.Data, &entry)
		if entry.Type == raft.LogCommand {
			entries = append(entries, replicated.Entry{Index: entry.Index, Term: entry.Term, Data: entry.Data})
		}
		return true, err
	}))
	replayed := storagetest.New(t).Replicated
	_, err = replayed.ApplyEntries(t.Context(), entries)
	check(err)
	if parts := want.Differences(checksumOf(t, replayed)); len(parts) > 0 {
		t.Errorf("after a replay of the log, %v differ", parts)
	}
}

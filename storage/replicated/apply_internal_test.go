package replicated

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"hedgehog/storage/sqlite"
)

func TestEntriesAreAppliedAfterTheDiskWasFull(t *testing.T) {
	ctx := t.Context()
	file, err := sqlite.Open(ctx, filepath.Join(t.TempDir(), "hedgehog.db"), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = file.Close() }()
	db := New(file)
	limit := func(pages int) {
		t.Helper()
		err := file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
			_, err := tx.Exec(ctx, fmt.Sprint("PRAGMA max_page_count = ", pages))
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	small, err := Command{Assign: []Assignment{{Symbol: "A", Node: "n1", Epoch: 1}}}.Encode()
	if err != nil {
		t.Fatal(err)
	}
	var symbols []string
	for i := range 1000 {
		symbols = append(symbols, fmt.Sprint("SYMBOL", i))
	}
	large, err := Command{Seed: symbols}.Encode()
	if err != nil {
		t.Fatal(err)
	}
	entries := []Entry{{Index: 1, Term: 1, Data: small}, {Index: 2, Term: 1, Data: large}}

	limit(1) // SQLite makes this the size that the file has
	if results, err := db.ApplyEntries(ctx, entries); err == nil || !strings.Contains(err.Error(), "full") || results != nil {
		t.Errorf("%v, %v; want the error of a full disk", results, err)
	}
	if s, err := db.ClusterState(ctx); err != nil || s.Index != 0 || len(s.Assignments) != 0 {
		t.Errorf("state %+v, %v; want an empty one", s, err)
	}
	limit(1 << 20)
	if results, err := db.ApplyEntries(ctx, entries); err != nil || results[0].Applied != 1 || results[1].Applied != len(symbols) {
		t.Errorf("again: %v, %v", results, err)
	}
}

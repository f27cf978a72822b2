package sqlite

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
)

func openNew(t *testing.T) *File {
	t.Helper()
	db, err := Open(t.Context(), filepath.Join(t.TempDir(), "hedgehog.db"), nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := db.Close(); err != nil {
			t.Error(err)
		}
	})
	return db
}

func TestWriteWaitsForTheConnectionOrItsContext(t *testing.T) {
	db := openNew(t)
	c, err := db.writer.acquire(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancelCause(t.Context())
	waited := make(chan error)
	go func() { waited <- db.Sync(ctx) }()
	gone := errors.New("no longer the owner")
	cancel(gone)
	if err := <-waited; !errors.Is(err, gone) {
		t.Errorf("sync with its context ended: %v, want %v", err, gone)
	}
	go func() { waited <- db.Sync(t.Context()) }()
	db.writer.release(c)
	if err := <-waited; err != nil {
		t.Errorf("sync when the connection is free again: %v", err)
	}
}

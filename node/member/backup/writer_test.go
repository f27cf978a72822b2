package backup_test

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/node/member/backup"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
)

func open(t *testing.T) *storage.DB {
	t.Helper()
	return storagetest.New(t)
}

// apply applies a command as the entry of the log with the index.
func apply(t *testing.T, db *storage.DB, index uint64, symbol string) {
	t.Helper()
	data, err := replicated.Command{Seed: []string{symbol}}.Encode()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := db.Replicated.ApplyEntries(t.Context(), []replicated.Entry{{Index: index, Term: 1, Data: data}}); err != nil {
		t.Fatal(err)
	}
}

func TestBackupsAreWrittenWhenTheStateChanges(t *testing.T) {
	db, restored := open(t), open(t)
	dir := filepath.Join(t.TempDir(), "backups")
	synctest.Test(t, func(t *testing.T) {
		count := func() int {
			t.Helper()
			synctest.Wait()
			files, err := backup.List(dir)
			if err != nil && !errors.Is(err, os.ErrNotExist) {
				t.Fatal(err)
			}
			return len(files)
		}
		w := backup.New(backup.Config{Dir: dir, Node: "n-1", Every: time.Minute, Now: time.Now}, db.Replicated,
			func() (string, int64) { return "abcdefgh", 1 }, slog.New(slog.DiscardHandler))
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- w.Run(ctx) }()
		if n := count(); n != 0 {
			t.Errorf("%d backups of an empty state", n)
		}
		apply(t, db, 1, "A")
		time.Sleep(time.Minute)
		if n := count(); n != 1 {
			t.Errorf("%d backups after a change, want 1", n)
		}
		time.Sleep(time.Hour)
		if n := count(); n != 1 {
			t.Errorf("%d backups after an hour without a change, want 1", n)
		}

		if err := os.Chmod(dir, 0o500); err != nil {
			t.Fatal(err)
		}
		partial := filepath.Join(dir, "n-1-20260101T000000Z.backup.gz123")
		if os.Geteuid() != 0 { // root can write anywhere
			apply(t, db, 2, "B")
			time.Sleep(time.Minute)
			if count(); !strings.Contains(w.Problem(), "permission denied") {
				t.Errorf("problem %q, want the reason why nothing is written", w.Problem())
			}
		}
		if err := os.Chmod(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(partial, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		apply(t, db, 3, "C")
		time.Sleep(time.Minute)
		if n := count(); n != 2 || w.Problem() != "" {
			t.Errorf("%d backups, want 2; problem %q", n, w.Problem())
		}
		if _, err := os.Stat(partial); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("an interrupted backup is left: %v", err)
		}
		cancel()
		<-ended
	})

	files, err := backup.List(dir)
	if err != nil {
		t.Fatal(err)
	}
	h, err := backup.Read(t.Context(), files[0].Path, restored.Replicated)
	if err != nil || h.Node != "n-1" || files[0].Node != "n-1" || h.Cluster != "abcdefgh" || !h.Time.Equal(files[0].Time) {
		t.Errorf("read %+v, %v", h, err)
	}
	if info, err := os.Stat(files[0].Path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v; want mode 0600", info.Mode(), err)
	}
	if state, err := restored.Replicated.ClusterState(t.Context()); err != nil || state.Index != 3 || len(state.Settings) < 2 {
		t.Errorf("restored %+v, %v", state, err)
	}
}

func TestBackupFromBeforeAnUpgradeIsKeptUntilTheNext(t *testing.T) {
	const day = 24 * time.Hour
	db, dir := open(t), t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		w := backup.New(backup.Config{Dir: dir, Node: "n1", Every: day, Now: time.Now}, db.Replicated,
			func() (string, int64) { return "abcdefgh", 1 }, slog.New(slog.DiscardHandler))
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- w.Run(ctx) }()
		upgrade := func() {
			synctest.Wait()
			if err := w.WriteBeforeUpgrade(ctx); err != nil {
				t.Error(err)
			}
		}
		check := func(want string) {
			t.Helper()
			synctest.Wait()
			got, _ := filepath.Glob(filepath.Join(dir, "*upgrade*"))
			if len(got) != 1 || filepath.Base(got[0]) != want {
				t.Errorf("backups %q, want %s", got, want)
			}
		}
		upgrade()
		for i := range uint64(70) {
			apply(t, db, i+1, "A")
			time.Sleep(day)
			synctest.Wait()
		}
		check("n1+before-upgrade-20000101T000000Z.backup.gz")
		if files, err := backup.List(dir); err != nil || len(files) != 60+1 {
			t.Errorf("%d backups, %v; want one more than the regular ones", len(files), err)
		}
		upgrade()
		check("n1+before-upgrade-20000311T000000Z.backup.gz")
		cancel()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Errorf("the writer has ended with %v", err)
		}
	})
}

// writeBackup writes a backup of a node's database, as if it were the given time.
func writeBackup(t *testing.T, dir, node, cluster string, at time.Time, db *storage.DB) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := backup.New(backup.Config{Dir: dir, Node: node, Every: time.Minute, Now: func() time.Time { return at }}, db.Replicated,
			func() (string, int64) { return cluster, 1 }, slog.New(slog.DiscardHandler))
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- w.Run(ctx) }()
		synctest.Wait()
		cancel()
		<-ended
	})
}

func TestNodeThatWasDownDoesNotHaveTheLatestBackup(t *testing.T) {
	dir, at := t.TempDir(), time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	old, current, other := open(t), open(t), open(t)
	apply(t, old, 1, "A")
	apply(t, current, 9, "A")
	apply(t, other, 1, "A")
	check := func(want string) {
		t.Helper()
		if files, err := backup.List(dir); err != nil || len(files) == 0 || files[0].Node != want {
			t.Errorf("backups %+v, %v; want that of %s first", files, err, want)
		}
	}
	writeBackup(t, dir, "current", "abcdefgh", at, current)
	writeBackup(t, dir, "old", "abcdefgh", at.Add(time.Hour), old)
	check("current")
	if err := old.Replicated.StartGeneration(t.Context(), 2); err != nil {
		t.Fatal(err)
	}
	writeBackup(t, dir, "recovered", "abcdexyz", at.Add(2*time.Hour), old)
	writeBackup(t, dir, "current", "abcdefgh", at.Add(3*time.Hour), current)
	check("recovered")
	// The indexes of different clusters cannot be compared.
	writeBackup(t, dir, "other", "zyxwvuts", at.Add(4*time.Hour), other)
	check("other")
}

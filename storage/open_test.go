package storage_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/sqlite"
	"hedgehog/storage/storagetest"
)

func TestOpenCreatesFilesOnlyTheOwnerCanAccess(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a", "b")
	path := filepath.Join(dir, "hedgehog.db")
	db := storagetest.Open(t, path)
	storagetest.Write(t, db, market.Batch{Trades: storagetest.Events(1)})
	for name, want := range map[string]os.FileMode{
		dir: 0o700, path: 0o600, path + "-wal": 0o600, path + "-shm": 0o600, path + ".lock": 0o600,
	} {
		info, err := os.Stat(name)
		if err != nil {
			t.Error(err)
		} else if got := info.Mode().Perm(); got != want {
			t.Errorf("%s has mode %o, want %o", name, got, want)
		}
	}
}

func TestOpenRemovesPermissionsOfOthers(t *testing.T) {
	path := filepath.Join(t.TempDir(), "hedgehog.db")
	if err := os.WriteFile(path, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	storagetest.Open(t, path)
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	if got := info.Mode().Perm(); got != 0o600 {
		t.Errorf("mode %o, want 600", got)
	}
}

func TestDataSurvivesReopening(t *testing.T) {
	path := filepath.Join(t.TempDir(), "with space, a ?, a # and 100%41", "hedgehog.db")
	db, err := storage.Open(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	storagetest.Write(t, db, market.Batch{Trades: storagetest.Events(7)})
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(path + "-wal"); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("Close has not removed the log: %v", err)
	}
	db = storagetest.Open(t, path)
	if id, ok, err := db.Market.LastTradeID(t.Context(), "A"); err != nil || !ok || id != 7 {
		t.Errorf("last trade %d, %v, %v; want 7", id, ok, err)
	}
	if db.File.Version() < 1 {
		t.Errorf("version %d, want 1 or more", db.File.Version())
	}
}

func TestOpenFailsWhileDatabaseIsOpen(t *testing.T) {
	path := filepath.Join(t.TempDir(), "hedgehog.db")
	db, err := storage.Open(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := storage.Open(t.Context(), path); !errors.Is(err, sqlite.ErrLocked) {
		t.Errorf("second open: %v, want ErrLocked", err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	storagetest.Open(t, path)
}

func TestOpenErrors(t *testing.T) {
	tests := []struct {
		name    string
		prepare func(t *testing.T, path string)
		want    error
	}{
		{"a newer release's schema", addMigration, sqlite.ErrNewerVersion},
		{"no database", func(t *testing.T, path string) {
			mustWriteFile(t, path, strings.Repeat("this is not a database. ", 1000))
		}, sqlite.ErrCorrupt},
		{"a damaged database", damage, sqlite.ErrCorrupt},
		{"a directory in its place", func(t *testing.T, path string) {
			if err := os.Mkdir(path, 0o700); err != nil {
				t.Fatal(err)
			}
		}, sqlite.ErrNotWritable},
		{"a directory that can't be written", func(t *testing.T, path string) {
			if os.Geteuid() == 0 {
				t.Skip("root may write everywhere")
			}
			if err := os.Chmod(filepath.Dir(path), 0o500); err != nil {
				t.Fatal(err)
			}
		}, sqlite.ErrNotWritable},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "hedgehog.db")
			tt.prepare(t, path)
			_, err := storage.Open(t.Context(), path)
			if !errors.Is(err, tt.want) {
				t.Fatalf("open: %v, want %v", err, tt.want)
			}
			if text := err.Error(); strings.Contains(text, "\n") || !strings.Contains(text, path) {
				t.Errorf("got %q, want one line with the path", text)
			}
		})
	}
}

func TestOpenBelowAFileIsNotWritable(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	mustWriteFile(t, file, "")
	if _, err := storage.Open(t.Context(), filepath.Join(file, "hedgehog.db")); !errors.Is(err, sqlite.ErrNotWritable) {
		t.Errorf("open: %v, want ErrNotWritable", err)
	}
}

func TestFailedOpenReleasesTheLock(t *testing.T) {
	path := filepath.Join(t.TempDir(), "hedgehog.db")
	mustWriteFile(t, path, strings.Repeat("x", 4096))
	if _, err := storage.Open(t.Context(), path); err == nil {
		t.Fatal("opened a file that is no database")
	}
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	storagetest.Open(t, path)
}

func mustWriteFile(t *testing.T, path, content string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

// makeDB creates a valid database at path and closes it.
func makeDB(t *testing.T, path string) {
	t.Helper()
	db, err := storage.Open(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
}

func addMigration(t *testing.T, path string) {
	makeDB(t, path)
	storagetest.Exec(t, path, "INSERT INTO goose_db_version (version_id, is_applied) VALUES (9999, 1)")
}

// damage creates a database at path and overwrites a part after its header.
func damage(t *testing.T, path string) {
	makeDB(t, path)
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.WriteAt([]byte(strings.Repeat("damage! ", 1000)), 100); err != nil {
		t.Fatal(err)
	}
}

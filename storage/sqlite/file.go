package sqlite

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"
)

// File is an open database file. Its queries run on the connections for reading of their Lane. It is safe for
// concurrent use. Close must not be called before all other methods have returned.
type File struct {
	Querier
	path    string
	lock    *fileLock // nil when opened by OpenReadOnly
	version int64     // of the schema
	writer  *pool     // one connection; nil when opened by OpenReadOnly
	reader  *readers
	writes  writeStats

	deferred    deferredWrites
	lockedSince atomic.Pointer[time.Time] // see LockedFor
}

// Open opens the database at path for reading and writing. It creates the database if there
// is none, calls convert unless that is nil, and applies the missing migrations. It returns ErrLocked
// if another process has the database open, ErrNewerVersion, ErrNotWritable or ErrCorrupt.
func Open(ctx context.Context, path string, convert func(*File) error) (*File, error) {
	return openWith(path, func(f *File) error { return f.open(ctx, convert) })
}

// OpenReadOnly opens an existing database for queries only. Other processes may have it open,
// even for writing; each query sees what was committed before it. Methods that write return
// ErrReadOnly.
//
// It returns fs.ErrNotExist if there is no database, ErrOlderVersion if Open has to migrate
// it first, ErrNewerVersion, ErrCorrupt, or ErrNotWritable, because SQLite writes to a file
// beside the database even to read.
func OpenReadOnly(ctx context.Context, path string) (*File, error) {
	return openWith(path, func(f *File) error { return f.openToRead(ctx) })
}

// openWith returns the database at path after calling open. If open fails, it closes what
// is open already.
func openWith(path string, open func(*File) error) (*File, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, fmt.Errorf("open database: %w", err)
	}
	f := &File{path: path, deferred: deferredWrites{begun: make(chan struct{}, 1)}}
	if f.reader, err = newReaders(path, f.deferred.await); err == nil {
		f.Querier = f.reader
		err = open(f)
	}
	if err != nil {
		// Report why open failed. An error of Close would add nothing.
		_ = f.Close()
		return nil, fmt.Errorf("open database %s: %w", path, Classify(err))
	}
	return f, nil
}

func (f *File) open(ctx context.Context, convert func(*File) error) (err error) {
	if err := prepareFiles(f.path); err != nil {
		return err
	}
	if f.lock, err = lockFile(f.path + ".lock"); err != nil {
		return err
	}
	if err := f.openWriter(); err != nil {
		return err
	}
	if convert != nil {
		if err := convert(f); err != nil {
			return err
		}
	}
	if err := f.MigrateTo(ctx, math.MaxInt64); err != nil {
		return err
	}
	// The journals of savepoints would go to temporary files. Migrations need such files, to sort large tables.
	c, err := f.writer.acquire(ctx)
	if err != nil {
		return err
	}
	defer f.writer.release(c)
	_, err = c.conn.ExecContext(ctx, "PRAGMA temp_store = MEMORY; PRAGMA busy_timeout = 0") // retryWhileLocked waits instead
	return err
}

func (f *File) openWriter() (err error) {
	f.writer, err = newPool(f.path, 1, "journal_mode(WAL)", "journal_size_limit(67108864)")
	return err
}

func (f *File) openToRead(ctx context.Context) (err error) {
	if _, err := os.Stat(f.path); err != nil {
		return err // SQLite would create the file
	}
	var initialized bool
	if err := f.reader.Row(ctx, "SELECT EXISTS (SELECT 1 FROM sqlite_schema)").Scan(&initialized); err != nil {
		return err
	}
	if !initialized {
		return fmt.Errorf("%w: it is empty", ErrOlderVersion)
	}
	f.version, err = currentVersion(ctx, f.reader[Own].db)
	return err
}

// Close closes the connections, checkpoints the write-ahead log into the database file and
// releases the lock.
func (f *File) Close() error {
	var errs []error
	if f.reader != nil {
		errs = append(errs, f.reader.close())
	}
	if f.writer != nil { // last, because SQLite checkpoints when the last connection closes
		errs = append(errs, f.writer.close())
	}
	if f.lock != nil {
		errs = append(errs, f.lock.release())
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("close database %s: %w", f.path, err)
	}
	return nil
}

// Path returns the absolute path of the file.
func (f *File) Path() string { return f.path }

// Version returns the schema version, which is the number of the latest migration.
func (f *File) Version() int64 { return f.version }

// Sync flushes the database to disk. Everything that was written before the call then
// survives a loss of power. Other writers wait while it runs.
func (f *File) Sync(ctx context.Context) error {
	if err := f.commitWrite(ctx, SyncFull); err != nil {
		return fmt.Errorf("sync: %w", err)
	}
	return nil
}

// CheckWritable returns an error if the database cannot be written. It changes no data.
func (f *File) CheckWritable(ctx context.Context) error {
	if err := f.commitWrite(ctx, SyncNormal); err != nil {
		return fmt.Errorf("probe: %w", err)
	}
	return nil
}

// commitWrite commits a transaction that writes to the file but changes no data.
func (f *File) commitWrite(ctx context.Context, d Synchronous) error {
	return f.Update(ctx, d, func(tx Tx) error {
		// SQLite writes nothing for a transaction without changes, so change the user
		// version, which nothing else uses.
		var number int32
		if err := tx.Row(ctx, "PRAGMA user_version").Scan(&number); err != nil {
			return err
		}
		other := "PRAGMA user_version = 1"
		if number == 1 {
			other = "PRAGMA user_version = 2"
		}
		_, err := tx.Exec(ctx, other)
		return err
	})
}

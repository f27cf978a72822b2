package storage

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// maxReaders is the maximum number of concurrent queries; further ones wait.
const maxReaders = 4

// DB is an open database. It is safe for concurrent use. Close must not be called before
// all other methods have returned.
type DB struct {
	path    string
	lock    *fileLock // nil when opened by OpenReadOnly
	version int64     // of the schema
	writer  *pool     // one connection; nil when opened by OpenReadOnly
	reader  *pool     // up to maxReaders connections, which cannot write
	group   writeGroup
	writes  writeStats
}

// Open opens the database at path for reading and writing. It creates the database if there
// is none and migrates an older schema. It returns ErrLocked if another process has the
// database open, ErrNewerVersion, ErrNotWritable or ErrCorrupt.
func Open(ctx context.Context, path string) (*DB, error) {
	return OpenWithProgress(ctx, path, func(float64) {})
}

// OpenWithProgress is Open. If it has to convert a database, which can take minutes, it calls progress
// regularly with the fraction that is done.
func OpenWithProgress(ctx context.Context, path string, progress func(done float64)) (*DB, error) {
	return openWith(ctx, path, func(db *DB, ctx context.Context) error { return db.open(ctx, progress) })
}

// OpenReadOnly opens an existing database for queries only. Other processes may have it open,
// even for writing; each query sees what was committed before it. Methods that write return
// ErrReadOnly.
//
// It returns fs.ErrNotExist if there is no database, ErrOlderVersion if Open has to migrate
// it first, ErrNewerVersion, ErrCorrupt, or ErrNotWritable, because SQLite writes to a file
// beside the database even to read.
func OpenReadOnly(ctx context.Context, path string) (*DB, error) {
	return openWith(ctx, path, (*DB).openToRead)
}

// openWith returns the database at path after calling open. If open fails, it closes what
// is open already.
func openWith(ctx context.Context, path string, open func(*DB, context.Context) error) (*DB, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, fmt.Errorf("open database: %w", err)
	}
	db := &DB{path: path, group: writeGroup{lead: make(chan struct{}, 1)}}
	if err := open(db, ctx); err != nil {
		// Report why open failed. An error of Close would add nothing.
		_ = db.Close()
		return nil, fmt.Errorf("open database %s: %w", path, classify(err))
	}
	return db, nil
}

func (db *DB) open(ctx context.Context, progress func(done float64)) (err error) {
	if err := prepareFiles(db.path); err != nil {
		return err
	}
	if db.lock, err = lockFile(db.path + ".lock"); err != nil {
		return err
	}
	if err = db.openWriter(ctx, progress); errors.Is(err, errB596399) {
		former := db.writer
		db.writer = nil
		if err = convertB596399(ctx, former, db.path, progress); err != nil {
			return fmt.Errorf("convert from release b596399: %w", err)
		}
		err = db.openWriter(ctx, progress)
	}
	if err != nil {
		return err
	}
	db.reader, err = newReaderPool(db.path)
	return err
}

func (db *DB) openWriter(ctx context.Context, progress func(done float64)) (err error) {
	if db.writer, err = newPool(db.path, 1, "journal_mode(WAL)", "journal_size_limit(67108864)"); err != nil {
		return err
	}
	db.version, err = db.migrate(ctx, progress)
	return err
}

func (db *DB) openToRead(ctx context.Context) (err error) {
	if _, err := os.Stat(db.path); err != nil {
		return err // SQLite would create the file
	}
	if db.reader, err = newReaderPool(db.path); err != nil {
		return err
	}
	var initialized bool
	if err := db.reader.row(ctx, "SELECT EXISTS (SELECT 1 FROM sqlite_schema)").Scan(&initialized); err != nil {
		return err
	}
	if !initialized {
		return fmt.Errorf("%w: it is empty", ErrOlderVersion)
	}
	db.version, err = currentVersion(ctx, db.reader.db)
	return err
}

func newReaderPool(path string) (*pool, error) { return newPool(path, maxReaders, "query_only(1)") }

// Close closes the connections, checkpoints the write-ahead log into the database file and
// releases the lock.
func (db *DB) Close() error {
	var errs []error
	if db.reader != nil {
		errs = append(errs, db.reader.close())
	}
	if db.writer != nil { // last, because SQLite checkpoints when the last connection closes
		errs = append(errs, db.writer.close())
	}
	if db.lock != nil {
		errs = append(errs, db.lock.release())
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("close database %s: %w", db.path, err)
	}
	return nil
}

// Version returns the schema version, which is the number of the latest migration.
func (db *DB) Version() int64 { return db.version }

// synchronous is a value of SQLite's setting of that name. It determines what a committed
// transaction survives.
type synchronous string

const (
	// syncNormal transactions survive the end of the process, but not a loss of power.
	syncNormal synchronous = "NORMAL"
	// syncFull transactions are flushed to disk and survive a loss of power too.
	syncFull synchronous = "FULL"
)

// update runs do in a write transaction. It waits while another transaction is writing.
func (db *DB) update(ctx context.Context, d synchronous, do func(writeTx) error) error {
	if db.writer == nil {
		return ErrReadOnly
	}
	start := time.Now()
	db.writes.waiting.Add(1)
	c, err := db.writer.acquire(ctx)
	db.writes.waiting.Add(-1)
	if err != nil {
		return classify(err)
	}
	defer db.writer.release(c)
	acquired := time.Now()
	err = classify(db.transact(ctx, c, d, do))
	db.writes.record(ctx, acquired.Sub(start), time.Since(acquired), err)
	return err
}

func (db *DB) transact(ctx context.Context, c *connection, d synchronous, do func(writeTx) error) error {
	if err := c.setSynchronous(ctx, d); err != nil {
		return err
	}
	return c.transaction(ctx, "BEGIN IMMEDIATE", func() error { return do(writeTx{c}) })
}

// Sync flushes the database to disk. Everything that was written before the call then
// survives a loss of power. Other writers wait while it runs.
func (db *DB) Sync(ctx context.Context) error {
	if err := db.commitWrite(ctx, syncFull); err != nil {
		return fmt.Errorf("sync: %w", err)
	}
	return nil
}

// CheckWritable returns an error if the database cannot be written. It changes no data.
func (db *DB) CheckWritable(ctx context.Context) error {
	if err := db.commitWrite(ctx, syncNormal); err != nil {
		return fmt.Errorf("probe: %w", err)
	}
	return nil
}

// commitWrite commits a transaction that writes to the file but changes no data.
func (db *DB) commitWrite(ctx context.Context, d synchronous) error {
	return db.update(ctx, d, func(tx writeTx) error {
		// SQLite writes nothing for a transaction without changes, so change the user
		// version, which nothing else uses.
		var number int32
		if err := tx.row(ctx, "PRAGMA user_version").Scan(&number); err != nil {
			return err
		}
		other := "PRAGMA user_version = 1"
		if number == 1 {
			other = "PRAGMA user_version = 2"
		}
		_, err := tx.exec(ctx, other)
		return err
	})
}

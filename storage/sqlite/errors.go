package sqlite

import (
	"errors"
	"fmt"
	"io/fs"
	"syscall"

	"modernc.org/sqlite"
	sqlite3 "modernc.org/sqlite/lib"
)

// Errors that callers tell apart with errors.Is.
var (
	// ErrLocked is returned by Open when another process has the database open.
	ErrLocked = errors.New("database is in use")

	// ErrWriteLocked is returned by methods that write when another program has held SQLite's write lock for too long.
	ErrWriteLocked = errors.New("another program has locked the database")

	// ErrNewerVersion is returned when a newer release has changed the schema of the
	// database.
	ErrNewerVersion = errors.New("database is from a newer version")

	// ErrOlderVersion is returned by OpenReadOnly when the database is empty or its schema
	// has to be migrated with Open first.
	ErrOlderVersion = errors.New("database is from an older version")

	// ErrReadOnly is returned by methods that write if the database was opened by
	// OpenReadOnly.
	ErrReadOnly = errors.New("database is read-only")

	// ErrNotWritable is returned when the directory or a file of the database cannot be
	// created or written.
	ErrNotWritable = errors.New("database is not writable")

	// ErrCorrupt is returned when the file is damaged or is not a database.
	ErrCorrupt = errors.New("database is corrupt")

	// ErrFull is returned when the disk is full. The failed transaction is rolled back;
	// earlier ones are unaffected.
	ErrFull = errors.New("the disk is full")

	// ErrInvalid is returned when a value is invalid, so that trying again cannot help. The
	// transaction is rolled back.
	ErrInvalid = errors.New("invalid value")
)

// Classify wraps an error of SQLite or the file system with the sentinel that describes it,
// if there is one.
func Classify(err error) error {
	if e, ok := errors.AsType[*sqlite.Error](err); ok {
		switch e.Code() & 0xff { // the low byte is the primary result code
		case sqlite3.SQLITE_CORRUPT, sqlite3.SQLITE_NOTADB:
			return fmt.Errorf("%w: restore a backup, or move the file away to start afresh: %w", ErrCorrupt, err)
		case sqlite3.SQLITE_BUSY:
			return fmt.Errorf("%w: %w", ErrWriteLocked, err)
		case sqlite3.SQLITE_CONSTRAINT:
			return fmt.Errorf("%w: %w", ErrInvalid, err)
		case sqlite3.SQLITE_FULL:
			return fmt.Errorf("%w: make room for the database: %w", ErrFull, err)
		case sqlite3.SQLITE_READONLY, sqlite3.SQLITE_CANTOPEN, sqlite3.SQLITE_PERM:
			return fmt.Errorf("%w: check owner and mode of its directory, and that its disk has free inodes (df -i): %w", ErrNotWritable, err)
		}
		return err
	}
	for _, cause := range []error{fs.ErrPermission, fs.ErrExist, syscall.EROFS, syscall.ENOTDIR, syscall.EISDIR} {
		if errors.Is(err, cause) {
			return fmt.Errorf("%w: check owner and mode of its directory, or choose another: %w", ErrNotWritable, err)
		}
	}
	return err
}

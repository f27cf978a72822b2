package local

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/node"
	"hedgehog/storage"
	"hedgehog/storage/sqlite"
)

// databaseFile is the name of a node's database in its data directory.
const databaseFile = "hedgehog.db"

// DatabasePath returns the path of a node's database.
func DatabasePath(dataDir string) string { return filepath.Join(dataDir, databaseFile) }

// serviceDir is the data directory of the Debian package.
const serviceDir = "/var/lib/hedgehog"

// dataDirVariable is the environment variable of --data-dir.
const dataDirVariable = "HEDGEHOG_DATA_DIR"

// ErrNoDatabase is returned when the data directory has no database.
var ErrNoDatabase = errors.New("there is no database")

// DataDirFlag returns the flag for the data directory of commands that only read.
func DataDirFlag() cli.Flag {
	return dataDirFlag("read the database in `DIR`; a node may be running on it")
}

// WritableDataDirFlag returns the flag for the data directory of commands that write.
func WritableDataDirFlag() cli.Flag {
	return dataDirFlag("use the database in `DIR`; no node may be running on it")
}

// DownloadDataDirFlag returns the flag for the data directory of a download.
func DownloadDataDirFlag() cli.Flag {
	return dataDirFlag("use the database in `DIR`, through its node if one is running")
}

func dataDirFlag(usage string) cli.Flag {
	return &cli.StringFlag{Name: "data-dir", Usage: usage, Value: node.DefaultConfig().DataDir, EnvVars: []string{dataDirVariable}}
}

// OpenDatabaseToRead opens the node's database in the command's Directory for reading, even if
// a node is running on it. The error is ErrNoDatabase if there is none. The caller closes
// the database.
func OpenDatabaseToRead(c *cli.Context) (*storage.DB, error) {
	dir, err := Directory(c)
	if err != nil {
		return nil, err
	}
	if dir != c.String("data-dir") { // a node runs on it
		return storage.OpenReadOnly(c.Context, filepath.Join(dir, databaseFile))
	}
	return OpenFileToRead(c, databaseFile, noDatabase(c))
}

// OpenFileToRead is OpenDatabaseToRead for a file in --data-dir; missing is
// the error if it does not exist. A file with an older schema is migrated if no other
// process uses it.
func OpenFileToRead(c *cli.Context, file string, missing error) (*storage.DB, error) {
	path, err := inDataDir(c, file)
	if err != nil {
		return nil, err
	}
	db, err := storage.OpenReadOnly(c.Context, path)
	switch {
	case err == nil:
		// This needs a second, writable handle, which a running node refuses: it copies the imports itself.
		if awaits, _ := db.AwaitsImports(c.Context); awaits {
			if writable, err := openToWrite(c, path); err == nil {
				_ = writable.Close()
			}
		}
	case errors.Is(err, fs.ErrNotExist):
		return nil, missing
	case errors.Is(err, sqlite.ErrOlderVersion):
		migrated, openErr := openToWrite(c, path)
		if !errors.Is(openErr, sqlite.ErrLocked) && !errors.Is(openErr, sqlite.ErrNotWritable) {
			db, err = migrated, openErr
		}
	}
	return db, withDataDir(c, err)
}

// openToWrite opens a database, and shows the progress if it has to be converted.
func openToWrite(c *cli.Context, path string) (*storage.DB, error) {
	var done command.Fraction
	began, stop := time.Now(), func() {}
	defer func() { stop() }()
	show := sync.OnceFunc(func() {
		stop = command.ShowProgress(c, func() string { return "converting the database: " + command.FormatProgress(began, done.Get()) })
	})
	db, err := storage.OpenWithProgress(c.Context, path, func(fraction float64) {
		done.Set(fraction)
		show()
	})
	if err == nil {
		if err := db.ReturnImports(c.Context); err != nil {
			fmt.Fprintln(c.App.ErrWriter, "warning:", err)
		}
	}
	return db, err
}

// OpenDatabase opens the node's database in the data directory for writing. It fails if a
// node is running on it; the error is ErrNoDatabase if there is none. The caller closes
// the database.
func OpenDatabase(c *cli.Context) (*storage.DB, error) {
	if UsesNode(c) {
		return nil, fmt.Errorf("this command needs the directory of a stopped node, and cannot use %s: name the directory with --data-dir", NodeSource(c))
	}
	path, err := inDataDir(c, databaseFile)
	if err != nil {
		return nil, err
	}
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return nil, noDatabase(c)
	}
	return OpenOrCreateDatabase(c)
}

// OpenOrCreateDatabase is OpenDatabase, but creates the database if there is none.
func OpenOrCreateDatabase(c *cli.Context) (*storage.DB, error) {
	return OpenOrCreateFile(c, databaseFile)
}

// OpenOrCreateFile is OpenOrCreateDatabase for another file in the data directory.
func OpenOrCreateFile(c *cli.Context, file string) (*storage.DB, error) {
	path, err := inDataDir(c, file)
	if err != nil {
		return nil, err
	}
	db, err := openToWrite(c, path)
	return db, withDataDir(c, err)
}

func noDatabase(c *cli.Context) error {
	return fmt.Errorf("%w in %s: import trades with hedgehog data import, or choose another directory with --data-dir", ErrNoDatabase, c.String("data-dir"))
}

// inDataDir returns the path of a file in the data directory.
func inDataDir(c *cli.Context, file string) (string, error) {
	if c.String("data-dir") == "" {
		return "", command.UsageErrorf(c, "--data-dir %q: want a directory", "")
	}
	return filepath.Join(c.String("data-dir"), file), nil
}

// withDataDir adds the flag that chose the directory to an error.
func withDataDir(c *cli.Context, err error) error {
	if errors.Is(err, fs.ErrPermission) && c.String("data-dir") == serviceDir {
		return fmt.Errorf("%w: %s belongs to the service: run the command with sudo, or choose another --data-dir", fs.ErrPermission, serviceDir)
	}
	if err != nil {
		return fmt.Errorf("%w (--data-dir %s)", err, c.String("data-dir"))
	}
	return nil
}

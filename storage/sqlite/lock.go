package sqlite

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

const (
	dirMode  = 0o700
	fileMode = 0o600
)

// prepareFiles creates the directory and the database file if they do not exist, and makes
// existing files accessible to their owner only. SQLite creates its other files with the
// same mode as the database file.
func prepareFiles(path string) error {
	if err := os.MkdirAll(filepath.Dir(path), dirMode); err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, fileMode)
	if err != nil {
		return err
	}
	if err := f.Close(); err != nil {
		return err
	}
	for _, suffix := range []string{"", "-wal", "-shm"} {
		if err := os.Chmod(path+suffix, fileMode); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// fileLock is an advisory file lock. The operating system releases it when the process
// ends.
type fileLock struct{ file *os.File }

// lockFile locks the file at path, or returns ErrLocked with the process id of the lock's
// owner. The file is never removed: otherwise one process could lock the removed file and
// another a new file of the same name.
func lockFile(path string) (*fileLock, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, fileMode)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		defer f.Close()
		if errors.Is(err, syscall.EWOULDBLOCK) {
			return nil, fmt.Errorf("%w by process %s: wait for it, stop it, or take another data directory", ErrLocked, readPID(f))
		}
		return nil, fmt.Errorf("lock %s: %w", path, err)
	}
	l := &fileLock{file: f}
	if err := l.writePID(); err != nil {
		return nil, errors.Join(fmt.Errorf("write %s: %w", path, err), l.release())
	}
	return l, nil
}

// writePID writes the process id into the file, for the error message of other processes.
func (l *fileLock) writePID() error {
	if err := l.file.Truncate(0); err != nil {
		return err
	}
	_, err := fmt.Fprintln(l.file, os.Getpid())
	return err
}

// release unlocks the file explicitly: until a child process that was forked at this moment runs its program, it has a
// copy of the file, and closing ours would leave the lock to it.
func (l *fileLock) release() error {
	return errors.Join(syscall.Flock(int(l.file.Fd()), syscall.LOCK_UN), l.file.Close())
}

// readPID returns the process id that the lock's owner has written into the file.
func readPID(f *os.File) string {
	id, err := io.ReadAll(io.LimitReader(f, 20))
	if err != nil || len(id) == 0 {
		return "unknown"
	}
	return strings.TrimSpace(string(id))
}

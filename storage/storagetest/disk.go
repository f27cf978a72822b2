package storagetest

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// Disk records what SQLite has flushed of the databases in a directory.
type Disk struct {
	dir string

	changing sync.RWMutex // read-locked while SQLite changes a file

	mu    sync.Mutex
	files map[string]*file     // by path
	open  map[uintptr]openFile // by SQLite's file handle
}

// file is a file of a database.
type file struct {
	syncing sync.Mutex // held during a flush

	// Disk.mu guards the following fields.
	flushed []byte    // content that survives a loss of power
	written byteRange // parts written since the last flush
}

// NewDisk records the databases in dir and its subdirectories that are opened until the
// test ends. The test must close them before it ends. Existing content of the files counts
// as flushed. A process can have only one Disk at a time, because SQLite has a single
// default interface to the operating system.
func NewDisk(tb testing.TB, dir string) *Disk {
	tb.Helper()
	dir, err := filepath.EvalSymlinks(dir) // SQLite resolves symbolic links too
	if err != nil {
		tb.Fatal(err)
	}
	d := &Disk{dir: dir, files: make(map[string]*file), open: make(map[uintptr]openFile)}
	stop, err := d.register()
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(stop)
	return d
}

// CopyFlushed copies the database at path to the path to, as it would be after a loss of
// power now.
func (d *Disk) CopyFlushed(tb testing.TB, path, to string) {
	tb.Helper()
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, suffix := range []string{"", "-wal"} {
		f, ok := d.files[path+suffix]
		if !ok {
			continue
		}
		if err := os.WriteFile(to+suffix, f.flushed, 0o600); err != nil {
			tb.Fatal(err)
		}
	}
}

// CopyWritten copies the database at path to the path to, as it would be if the process were killed now. Writers wait meanwhile: a
// checkpoint between the reads of the two files would make the copy corrupt.
func (d *Disk) CopyWritten(tb testing.TB, path, to string) {
	tb.Helper()
	d.changing.Lock()
	defer d.changing.Unlock()
	for _, suffix := range []string{"", "-wal"} {
		content, err := os.ReadFile(path + suffix)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil {
			err = os.WriteFile(to+suffix, content, 0o600)
		}
		if err != nil {
			tb.Fatal(err)
		}
	}
}

func (d *Disk) contains(path string) bool {
	return strings.HasPrefix(path, d.dir+string(filepath.Separator))
}

// fileAt returns the file at path. Call it before the file is opened.
func (d *Disk) fileAt(path string) (*file, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if f, known := d.files[path]; known {
		return f, nil
	}
	content, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	d.files[path] = &file{flushed: content}
	return d.files[path], nil
}

// recordWrite records that a part of the file was written, or may have been.
func (d *Disk) recordWrite(handle uintptr, part byteRange) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.open[handle].file.written.extend(part)
}

// flush calls sync. If that succeeds, what was written before the call counts as flushed.
func (d *Disk) flush(handle uintptr, sync func() int32) int32 {
	d.mu.Lock()
	path, f := d.open[handle].path, d.open[handle].file
	d.mu.Unlock()
	// Wait for a concurrent flush: it may have taken over writes that this one must
	// include.
	f.syncing.Lock()
	defer f.syncing.Unlock()
	d.mu.Lock()
	part := f.written
	f.written = byteRange{}
	d.mu.Unlock()

	code := int32(ioError)
	content, size, err := part.read(path)
	if err == nil {
		code = sync()
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if code != ok {
		f.written.extend(part)
		return code
	}
	f.flushed = part.apply(f.flushed, content, size)
	return code
}

func (d *Disk) recordRemoval(path string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.files, path)
}

package storagetest

import (
	"errors"
	"fmt"
	"unsafe"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"
)

const (
	ok      = sqlite3.SQLITE_OK
	ioError = sqlite3.SQLITE_IOERR_FSYNC
)

// openFile is a file that SQLite has open.
type openFile struct {
	path     string
	file     *file
	original uintptr // the operating system's sqlite3_io_methods for the file
	patched  uintptr // copy of original that calls the Disk; to be freed
}

// Functions of SQLite's interface to the operating system that Disk wraps. See
// sqlite.org/vfs.html.
type (
	openFunc     = func(tls *libc.TLS, vfs, name, file uintptr, flags int32, flagsOut uintptr) int32
	deleteFunc   = func(tls *libc.TLS, vfs, name uintptr, syncDir int32) int32
	writeFunc    = func(tls *libc.TLS, file, from uintptr, size int32, offset int64) int32
	truncateFunc = func(tls *libc.TLS, file uintptr, size int64) int32
	syncFunc     = func(tls *libc.TLS, file uintptr, flags int32) int32
	closeFunc    = func(tls *libc.TLS, file uintptr) int32
)

// register makes the Disk SQLite's default interface to the operating system until stop is
// called.
func (d *Disk) register() (stop func(), err error) {
	tls := libc.NewTLS()
	base := sqlite3.Xsqlite3_vfs_find(tls, 0)
	if base == 0 {
		tls.Close()
		return nil, errors.New("simulate power loss: SQLite has no file system")
	}
	name, err := libc.CString(fmt.Sprintf("storagetest %p", d))
	if err != nil {
		tls.Close()
		return nil, fmt.Errorf("simulate power loss: %w", err)
	}
	real := *pointerTo[sqlite3.Tsqlite3_vfs](base)
	// SQLite keeps only the addresses of the functions. Keep references to them, so that
	// they are not garbage collected.
	var keep []any
	function := func(f any) uintptr {
		keep = append(keep, f)
		return funcPointer(f)
	}
	vfs := libc.Xcalloc(tls, 1, libc.Tsize_t(unsafe.Sizeof(real)))
	*pointerTo[sqlite3.Tsqlite3_vfs](vfs) = real
	hooks := sqlite3.Tsqlite3_io_methods{FxWrite: function(d.onWrite()), FxTruncate: function(d.onTruncate()),
		FxSync: function(d.onSync()), FxClose: function(d.onClose())}
	pointerTo[sqlite3.Tsqlite3_vfs](vfs).FzName = name
	pointerTo[sqlite3.Tsqlite3_vfs](vfs).FxOpen = function(d.onOpen(funcAt[openFunc](real.FxOpen), hooks))
	pointerTo[sqlite3.Tsqlite3_vfs](vfs).FxDelete = function(d.onDelete(funcAt[deleteFunc](real.FxDelete)))
	if code := sqlite3.Xsqlite3_vfs_register(tls, vfs, 1); code != ok {
		tls.Close()
		return nil, fmt.Errorf("simulate power loss: register: SQLite's code %d", code)
	}
	return func() {
		sqlite3.Xsqlite3_vfs_unregister(tls, vfs)
		sqlite3.Xsqlite3_vfs_register(tls, base, 1)
		libc.Xfree(tls, vfs)
		libc.Xfree(tls, name)
		tls.Close()
		clear(keep)
	}, nil
}

// onOpen returns an open function that replaces some of each file's methods with hooks.
func (d *Disk) onOpen(open openFunc, hooks sqlite3.Tsqlite3_io_methods) openFunc {
	return func(tls *libc.TLS, vfs, name, file uintptr, flags int32, flagsOut uintptr) int32 {
		path := libc.GoString(name) // empty for temporary files
		if !d.contains(path) {
			return open(tls, vfs, name, file, flags, flagsOut)
		}
		known, err := d.fileAt(path)
		if err != nil {
			return sqlite3.SQLITE_CANTOPEN
		}
		code := open(tls, vfs, name, file, flags, flagsOut)
		if code != ok {
			return code
		}
		f := pointerTo[sqlite3.Tsqlite3_file](file)
		methods := *pointerTo[sqlite3.Tsqlite3_io_methods](f.FpMethods)
		patched := libc.Xcalloc(tls, 1, libc.Tsize_t(unsafe.Sizeof(methods)))
		d.mu.Lock()
		d.open[file] = openFile{path: path, file: known, original: f.FpMethods, patched: patched}
		d.mu.Unlock()
		methods.FxWrite, methods.FxTruncate = hooks.FxWrite, hooks.FxTruncate
		methods.FxSync, methods.FxClose = hooks.FxSync, hooks.FxClose
		*pointerTo[sqlite3.Tsqlite3_io_methods](patched) = methods
		f.FpMethods = patched
		return code
	}
}

func (d *Disk) onDelete(remove deleteFunc) deleteFunc {
	return func(tls *libc.TLS, vfs, name uintptr, syncDir int32) int32 {
		d.changing.RLock()
		defer d.changing.RUnlock()
		code := remove(tls, vfs, name, syncDir)
		if code == ok {
			d.recordRemoval(libc.GoString(name))
		}
		return code
	}
}

// onWrite and onTruncate record a change after it was made. A concurrent flush may miss the
// change, as it may in a real kernel; the next flush includes it.
func (d *Disk) onWrite() writeFunc {
	return func(tls *libc.TLS, file, from uintptr, size int32, offset int64) int32 {
		d.changing.RLock()
		defer d.changing.RUnlock()
		code := funcAt[writeFunc](d.methods(file).FxWrite)(tls, file, from, size, offset)
		d.recordWrite(file, byteRange{offset, offset + int64(size)}) // after an error, a part may have been written
		return code
	}
}

func (d *Disk) onTruncate() truncateFunc {
	return func(tls *libc.TLS, file uintptr, size int64) int32 {
		d.changing.RLock()
		defer d.changing.RUnlock()
		code := funcAt[truncateFunc](d.methods(file).FxTruncate)(tls, file, size)
		d.recordWrite(file, byteRange{size, endOfFile})
		return code
	}
}

func (d *Disk) onSync() syncFunc {
	return func(tls *libc.TLS, file uintptr, flags int32) int32 {
		return d.flush(file, func() int32 {
			return funcAt[syncFunc](d.methods(file).FxSync)(tls, file, flags)
		})
	}
}

func (d *Disk) onClose() closeFunc {
	return func(tls *libc.TLS, file uintptr) int32 {
		code := funcAt[closeFunc](d.methods(file).FxClose)(tls, file)
		d.mu.Lock()
		defer d.mu.Unlock()
		libc.Xfree(tls, d.open[file].patched)
		delete(d.open, file)
		return code
	}
}

// methods returns the original methods of an open file.
func (d *Disk) methods(file uintptr) *sqlite3.Tsqlite3_io_methods {
	d.mu.Lock()
	defer d.mu.Unlock()
	return pointerTo[sqlite3.Tsqlite3_io_methods](d.open[file].original)
}

// pointerTo returns a pointer to the structure at an address in SQLite's memory.
func pointerTo[T any](address uintptr) *T { return *(**T)(unsafe.Pointer(&address)) }

// funcPointer returns a function in the form in which SQLite stores it.
func funcPointer(f any) uintptr { return (*[2]uintptr)(unsafe.Pointer(&f))[1] }

// funcAt returns the function that SQLite has stored as word.
func funcAt[F any](word uintptr) F {
	holder := struct{ word uintptr }{word}
	return *(*F)(unsafe.Pointer(&holder))
}

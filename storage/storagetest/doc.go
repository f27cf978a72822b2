// Package storagetest opens and fills databases for tests, and simulates a loss of power or a killed process.
//
// A Disk records which parts of SQLite's files have been flushed. CopyFlushed writes a copy
// of a database with only those parts, which is what remains after the power fails. The
// test continues with the copy. A Disk wraps SQLite's interface to the operating system, so
// it sees only databases that are opened after NewDisk.
//
// This is the worst case. A real kernel may have written more, in any order; SQLite itself
// guarantees that it can handle that.
package storagetest

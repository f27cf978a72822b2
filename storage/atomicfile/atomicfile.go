// Package atomicfile writes files that only their owner can read, and that are complete or absent after a crash.
//
// The content goes to a temporary file in the same directory, whose name is that of the file followed by digits. It is
// synced to the disk before it gets its name. A crash can leave it behind.
package atomicfile

import (
	"errors"
	"io"
	"os"
	"path/filepath"
)

// Write writes a file of the current user. If the file exists and replace is false, it returns fs.ErrExist.
func Write(path, text string, replace bool) error {
	publish := os.Link // fails if the file exists
	if replace {
		publish = os.Rename
	}
	return create(path, publish, func(f *os.File) error {
		_, err := f.WriteString(text)
		return err
	})
}

// WriteDurably replaces a file of a node with what write writes. It also syncs the directory, so that the new file survives
// a power failure.
func WriteDurably(path string, write func(io.Writer) error) error {
	err := create(path, os.Rename, func(f *os.File) error { return write(f) })
	if err != nil {
		return err
	}
	return Sync(filepath.Dir(path))
}

// Sync syncs a file or a directory to the disk.
func Sync(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// create has fill write a temporary file, and publish give it the name path.
func create(path string, publish func(from, to string) error, fill func(*os.File) error) error {
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+"*") // mode 0600
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(f.Name()) }() // fails after a rename
	if err := errors.Join(fill(f), f.Sync(), f.Close()); err != nil {
		return err
	}
	return publish(f.Name(), path)
}

package sqlite

import (
	"context"
	"errors"
	"fmt"
	"net/url"

	"modernc.org/sqlite"
)

// The methods in this file are for the conversion of a file that is being opened.

// pagesPerStep is the number of SQLite's pages that are copied between two reports of progress.
const pagesPerStep = 4096

// CopyTo copies the database, with what is in its write-ahead log, to a new file. It calls copied
// regularly with the number of pages so far.
func (f *File) CopyTo(ctx context.Context, path string, copied func(pages int64)) error {
	if err := prepareFiles(path); err != nil {
		return err
	}
	c, err := f.writer.acquire(ctx)
	if err != nil {
		return err
	}
	defer f.writer.release(c)
	return c.conn.Raw(func(conn any) error {
		address := url.URL{Scheme: "file", Path: path, RawQuery: "_pragma=journal_mode(OFF)"}
		backup, err := conn.(interface {
			NewBackup(string) (*sqlite.Backup, error)
		}).NewBackup(address.String())
		if err != nil {
			return err
		}
		for more := true; more && err == nil; {
			if more, err = backup.Step(pagesPerStep); err == nil {
				copied(int64(backup.PageCount() - backup.Remaining()))
				err = context.Cause(ctx)
			}
		}
		return errors.Join(err, backup.Finish())
	})
}

// Attach makes the database at path a schema of the connection for writing, and returns that
// connection's queries.
func (f *File) Attach(ctx context.Context, path, schema string) (Querier, error) {
	c, err := f.writer.acquire(ctx)
	if err != nil {
		return nil, err
	}
	defer f.writer.release(c)
	_, err = c.Exec(ctx, "ATTACH DATABASE ? AS ?", path, schema)
	return f.writer, Classify(err)
}

// Replace calls replace while the file is complete without its write-ahead log, closed, and still
// locked. Then it opens the file that has its path. No query may have run before.
func (f *File) Replace(ctx context.Context, replace func() error) error {
	var mode string
	err := f.writer.Row(ctx, "PRAGMA journal_mode = DELETE").Scan(&mode)
	if err == nil && mode != "delete" {
		err = fmt.Errorf("%w: end the commands that read it", ErrLocked)
	}
	err = errors.Join(err, f.writer.close())
	if f.writer = nil; err != nil {
		return err
	}
	if err := replace(); err != nil {
		return err
	}
	return f.openWriter()
}

package sqlite

import (
	"context"
	"errors"
	"fmt"
	"net/url"
)

// inMemory is the path of a private database without a file.
const inMemory = ":memory:"

// Part selects rows of a table. Rows follows the table's name in a query, and is empty for all.
type Part struct{ Table, Rows string }

// Fork returns a private database in memory with parts of f as they are at one moment. It takes no connection of f. It has
// only one itself, so its queries must not be nested. The caller must close it.
func (f *File) Fork(ctx context.Context, parts []Part) (*File, error) {
	p, err := newPool(inMemory, 1)
	if err != nil {
		return nil, err
	}
	fork := &File{Querier: p, writer: p, reader: new(readers), version: f.version}
	for lane := range fork.reader {
		fork.reader[lane] = p
	}
	f.deferred.await(ctx)
	if err := fork.write(ctx, func(c *connection) error { return c.copyParts(ctx, f.path, parts) }); err != nil {
		return nil, errors.Join(fmt.Errorf("fork the database: %w", err), fork.Close())
	}
	return fork, nil
}

// copyParts creates the tables of parts with their indexes, and fills them from the database at path.
func (c *connection) copyParts(ctx context.Context, path string, parts []Part) error {
	source := url.URL{Scheme: "file", Path: path, RawQuery: "mode=ro"}
	if _, err := c.conn.ExecContext(ctx, "ATTACH DATABASE ? AS source", source.String()); err != nil {
		return err
	}
	err := c.transaction(ctx, "BEGIN", func() error {
		for _, part := range parts {
			statements, err := Collect(ctx, c, ScanText,
				"SELECT sql FROM source.sqlite_schema WHERE tbl_name = ? AND sql NOT NULL ORDER BY type <> 'table'", part.Table)
			if err != nil {
				return err
			}
			for _, text := range append(statements, fmt.Sprintf("INSERT INTO main.%s SELECT * FROM source.%[1]s %s", part.Table, part.Rows)) {
				if _, err := c.conn.ExecContext(ctx, text); err != nil {
					return err
				}
			}
		}
		return nil
	})
	if err == nil {
		_, err = c.conn.ExecContext(ctx, "DETACH DATABASE source")
	}
	return err
}

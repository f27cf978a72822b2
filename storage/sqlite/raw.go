package sqlite

import (
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
)

// EachRaw is like each, but passes rows as the driver returns them, with values of type
// int64 and string. Use it for queries with millions of rows, where database/sql takes more
// time per row than SQLite. visit must not keep the row. ctx is checked only before the
// query starts.
func (c *connection) EachRaw(ctx context.Context, visit func(row []driver.Value) error, text string, args ...driver.Value) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return c.conn.Raw(func(conn any) (err error) {
		stmt, err := c.prepareRaw(conn, text)
		if err != nil {
			return err
		}
		named := make([]driver.NamedValue, len(args))
		for i, arg := range args {
			named[i] = driver.NamedValue{Ordinal: i + 1, Value: arg}
		}
		rows, err := stmt.QueryContext(context.WithoutCancel(ctx), named)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, rows.Close()) }()
		row := make([]driver.Value, len(rows.Columns()))
		for {
			if err := rows.Next(row); err == io.EOF {
				return nil
			} else if err != nil {
				return err
			}
			if err := visit(row); err != nil {
				return err
			}
		}
	})
}

// rawStmt has the methods of the driver's statements that eachRaw uses.
type rawStmt interface {
	driver.Stmt
	driver.StmtQueryContext
}

// prepareRaw returns the driver's prepared statement for text on the driver's connection
// conn.
func (c *connection) prepareRaw(conn any, text string) (rawStmt, error) {
	if stmt, ok := c.raw[text]; ok {
		return stmt, nil
	}
	prepared, err := conn.(driver.Conn).Prepare(text)
	if err != nil {
		return nil, err
	}
	stmt, ok := prepared.(rawStmt)
	if !ok {
		return nil, errors.Join(fmt.Errorf("statement %T takes no context", prepared), prepared.Close())
	}
	c.raw[text] = stmt
	return stmt, nil
}

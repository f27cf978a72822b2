package export

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"

	"hedgehog/exchange/decimal"
)

// columnKind is the type of a column. It determines which field of a cell is used.
type columnKind uint8

const (
	integer   columnKind = iota // cell.n
	timestamp                   // cell.n, in microseconds since the Unix epoch
	flag                        // cell.n, 0 or 1
	amount                      // cell.d, of up to 18 digits
	quantity                    // cell.d, of up to 38 digits
	text                        // cell.s
)

// cell is a value. The kind of its column determines which field is used.
type cell struct {
	n int64
	d decimal.Decimal
	s string
}

// column describes a column of a table.
type column struct {
	name string
	kind columnKind
	// scale is the number of decimal places of a quantity in Parquet.
	scale int
	// optional columns have no value if cell.n is 0.
	optional bool
}

// Table is a table of rows. Each write reads them again.
type Table struct {
	name    string
	columns []column
	rows    iter.Seq2[[]cell, error] // the slice is reused for the next row
}

// encoder writes rows in a format. close writes buffered data; it must not be called after
// an error.
type encoder interface {
	write(row []cell) error
	close() error
}

// Write writes the table to w and returns the number of rows. It blocks until everything is
// written, ctx is canceled (it returns the cause), reading or writing fails, or a value
// does not fit into its column. If progress is not nil, it is called after every row with
// the number of rows so far; it must return quickly.
func (t Table) Write(ctx context.Context, w io.Writer, f Format, progress func(rows int64)) (rows int64, err error) {
	out, err := f.encoder(w, t)
	if err != nil {
		return 0, fmt.Errorf("export %s: %w", t.name, err)
	}
	for row, err := range t.rows {
		if ctx.Err() != nil {
			return rows, context.Cause(ctx)
		}
		if err != nil {
			return rows, err
		}
		if err := out.write(row); err != nil {
			return rows, fmt.Errorf("export %s, row %d: %w", t.name, rows+1, err)
		}
		rows++
		if progress != nil {
			progress(rows)
		}
	}
	if err := out.close(); err != nil {
		return rows, fmt.Errorf("export %s: %w", t.name, err)
	}
	return rows, nil
}

// WriteFile is Write to a file, as ToFile writes it. If a decimal does not fit the usual type of its Parquet column, it finds the
// types that all rows need, and starts again.
func (t Table) WriteFile(ctx context.Context, path string, replace bool, f Format, progress func(rows int64)) error {
	write := func(w io.Writer) error {
		_, err := t.Write(ctx, w, f, progress)
		return err
	}
	err := ToFile(path, replace, write)
	if !errors.Is(err, errNoFit) {
		return err
	}
	if t, err = t.Widened(ctx); err != nil {
		return err
	}
	return ToFile(path, replace, write)
}

// field is a column of a table whose rows are values of type T. read returns the column's
// cell.
type field[T any] struct {
	column
	read func(*T) cell
}

// tableOf returns a Table of rows with the given columns.
func tableOf[T any](name string, rows iter.Seq2[T, error], fields ...field[T]) Table {
	t := Table{name: name}
	for _, f := range fields {
		t.columns = append(t.columns, f.column)
	}
	t.rows = func(yield func([]cell, error) bool) {
		row := make([]cell, len(fields))
		for value, err := range rows {
			if err != nil {
				yield(nil, err)
				return
			}
			for i := range fields {
				row[i] = fields[i].read(&value)
			}
			if !yield(row, nil) {
				return
			}
		}
	}
	return t
}

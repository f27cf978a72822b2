package table

import (
	"bytes"
	"context"
	"errors"
	"io"
	"iter"
	"path/filepath"
)

// Row is a row of a table.
type Row struct {
	Line  int      // line of a text file, or else number of the row; starting at 1
	Cells []string // valid until the next row
	Share float64  // part of the file that has been read, 0 to 1
}

// Rows are the rows of a table. An error ends them.
type Rows = iter.Seq2[Row, error]

// File is a file with a table. It can be read several times.
type File struct {
	// Name is the name of the file without its directory. For a zip it is that of the file in it.
	Name string

	content *io.SectionReader
	rows    Rows
	unpack  func() (*stream, error) // nil for feather and Parquet
	packed  bool                    // it is a gzip or a zip
	feather bool
	text    textFormat
}

// Open finds the format of content, which has size bytes. name selects among the files of a zip.
// Reading fails when ctx ends.
func Open(ctx context.Context, content io.ReaderAt, size int64, name string) (*File, error) {
	f := &File{Name: filepath.Base(name), content: io.NewSectionReader(cancelable{ctx, content}, 0, size)}
	magic := make([]byte, 8)
	if _, err := f.content.ReadAt(magic, 0); err != nil && err != io.EOF {
		return nil, err
	}
	switch {
	case bytes.HasPrefix(magic, []byte("ARROW1")):
		f.rows, f.feather = rowsOf(f.readFeather), true
		return f, nil
	case bytes.HasPrefix(magic, []byte("PAR1")):
		f.rows = rowsOf(f.readParquet)
		return f, nil
	case bytes.HasPrefix(magic, []byte("FEA1")):
		return nil, errors.New("it is a feather file of version 1: save it again with a current pandas")
	case bytes.HasPrefix(magic, []byte("\xd0\xcf\x11\xe0")):
		return nil, errWorkbook
	}
	if err := f.findPacking(magic); err != nil {
		return nil, err
	}
	if err := f.findTextFormat(); err != nil {
		return nil, err
	}
	return f, nil
}

var errWorkbook = errors.New("it is a spreadsheet workbook: save the sheet as CSV")

// Rows returns the rows from the first one on.
func (f *File) Rows() Rows { return f.rows }

// Separator returns the character between the cells of a text file, and 0 for other formats.
func (f *File) Separator() rune { return f.text.separator }

// cancelable is a ReaderAt that fails when ctx ends.
type cancelable struct {
	ctx context.Context
	r   io.ReaderAt
}

func (c cancelable) ReadAt(p []byte, offset int64) (int, error) {
	if c.ctx.Err() != nil {
		return 0, context.Cause(c.ctx)
	}
	return c.r.ReadAt(p, offset)
}

// rowsOf returns the rows that read passes to its argument, and then the error of read.
func rowsOf(read func(yield func(Row) bool) error) Rows {
	return func(yield func(Row, error) bool) {
		more := true
		err := read(func(row Row) bool {
			more = yield(row, nil)
			return more
		})
		if err != nil && more {
			yield(Row{}, err)
		}
	}
}

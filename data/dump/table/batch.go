package table

import (
	"iter"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
)

// Batch is successive rows of a feather file. Its numbers can be read without the detour through text. It is valid until
// the next batch.
type Batch struct {
	columns         arrow.RecordBatch
	cells           []string
	before          int // number of rows in earlier batches
	number, batches int
}

// Batches returns the rows of a feather file below the header, and nil for other formats. An error ends them.
func (f *File) Batches() iter.Seq2[*Batch, error] {
	if !f.feather {
		return nil
	}
	return func(yield func(*Batch, error) bool) {
		if err := f.readBatches(func([]string) bool { return true }, func(b *Batch) bool { return yield(b, nil) }); err != nil {
			yield(nil, err)
		}
	}
}

// Len returns the number of rows.
func (b *Batch) Len() int { return int(b.columns.NumRows()) }

// Width returns the number of columns.
func (b *Batch) Width() int { return len(b.cells) }

// Position returns Row.Line and Row.Share for the row with an index.
func (b *Batch) Position(i int) (line int, share float64) {
	return b.before + i + 1, (float64(b.number) + float64(i)/float64(b.Len())) / float64(b.batches)
}

// Row returns the row with an index.
func (b *Batch) Row(i int) (Row, error) {
	row := Row{Cells: b.cells}
	row.Line, row.Share = b.Position(i)
	return row, decoding("feather", func() error {
		for column := range b.cells {
			b.cells[column] = arrowCell(b.columns.Column(column), i)
		}
		return nil
	})
}

// Floats returns a column if it has a 64-bit float in each row, and otherwise nil.
func (b *Batch) Floats(column int) []float64 {
	if c, ok := b.complete(column).(*array.Float64); ok && len(c.Float64Values()) == b.Len() {
		return c.Float64Values()
	}
	return nil
}

// Times returns a function for the values of a column if it has a time with a zone in each row, and otherwise nil.
func (b *Batch) Times(column int) func(i int) time.Time {
	if c, ok := b.complete(column).(*array.Timestamp); ok && len(c.TimestampValues()) == b.Len() {
		if kind := c.DataType().(*arrow.TimestampType); kind.TimeZone != "" && kind.Unit >= arrow.Second && kind.Unit <= arrow.Nanosecond {
			return func(i int) time.Time { return c.Value(i).ToTime(kind.Unit) }
		}
	}
	return nil
}

// complete returns a column, or nil if it has nulls or is damaged.
func (b *Batch) complete(column int) (c arrow.Array) {
	_ = decoding("feather", func() error { // Row reports the error
		if found := b.columns.Column(column); found.NullN() == 0 {
			c = found
		}
		return nil
	})
	return c
}

package table

import (
	"fmt"
	"io"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"
)

// maxBuffer is the maximum size in bytes of a batch of a feather file, and of each unpacked
// column in it. pandas writes batches of 65,536 rows.
const maxBuffer = 256 << 20

// readFeather reads a feather file, one batch of rows at a time.
func (f *File) readFeather(yield func(Row) bool) error {
	var r *ipc.FileReader
	err := decoding("feather", func() (err error) {
		content := io.NewSectionReader(f.content, 0, f.content.Size())
		r, err = ipc.NewFileReader(content, ipc.WithAllocator(boundedAllocator{memory.NewGoAllocator()}), ipc.WithBodySizeLimit(maxBuffer))
		return err
	})
	if err != nil {
		return err
	}
	defer r.Close()
	cells := make([]string, r.Schema().NumFields())
	for i := range cells {
		cells[i] = r.Schema().Field(i).Name
	}
	if !yield(Row{Cells: cells}) {
		return nil
	}
	line := 0
	for n := range r.NumRecords() {
		var batch arrow.RecordBatch
		if err := decoding("feather", func() (err error) { batch, err = r.RecordBatch(n); return err }); err != nil {
			return err
		}
		for row := range int(batch.NumRows()) {
			err := decoding("feather", func() error {
				for i := range cells {
					cells[i] = arrowCell(batch.Column(i), row)
				}
				return nil
			})
			line++
			share := (float64(n) + float64(row)/float64(batch.NumRows())) / float64(r.NumRecords())
			if err != nil || !yield(Row{Line: line, Cells: cells, Share: share}) {
				return err
			}
		}
	}
	return nil
}

// arrowCell returns a value as text. It is empty for types that no table of market data needs.
func arrowCell(column arrow.Array, row int) string {
	if column.IsNull(row) {
		return ""
	}
	switch c := column.(type) {
	case *array.Timestamp:
		kind := c.DataType().(*arrow.TimestampType)
		return timeCell(c.Value(row).ToTime(kind.Unit), kind.TimeZone != "")
	case *array.Float64:
		return floatCell(c.Value(row), 64)
	case *array.Float32:
		return floatCell(float64(c.Value(row)), 32)
	case *array.Decimal128:
		return decimalCell(c.Value(row).BigInt(), c.DataType().(*arrow.Decimal128Type).Scale)
	case *array.Dictionary:
		return arrowCell(c.Dictionary(), c.GetValueIndex(row))
	case *array.Boolean, *array.String, *array.LargeString, *array.StringView, *array.Date32, *array.Date64:
		return c.ValueStr(row)
	}
	if arrow.IsInteger(column.DataType().ID()) {
		return column.ValueStr(row)
	}
	return ""
}

// boundedAllocator panics instead of allocating more than maxBuffer, because the file determines the sizes.
type boundedAllocator struct{ memory.Allocator }

func (a boundedAllocator) Allocate(size int) []byte { return a.Allocator.Allocate(bounded(size)) }

func (a boundedAllocator) Reallocate(size int, b []byte) []byte {
	return a.Allocator.Reallocate(bounded(size), b)
}

func bounded(size int) int {
	if size > maxBuffer {
		panic(fmt.Sprintf("a column has %d bytes in one batch, want at most %d", size, maxBuffer))
	}
	return size
}

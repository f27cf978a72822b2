package table

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"
	flatbuffers "github.com/google/flatbuffers/go"
)

// maxBuffer is the maximum size in bytes of a page of a Parquet file, of a batch of a feather file, and of
// each unpacked column in it. pandas writes batches of 65,536 rows.
const maxBuffer = 256 << 20

// maxHeld is the maximum size in bytes of what a reader holds of all columns: an unpacked batch, or a page of each.
const maxHeld = 4 * maxBuffer

func checkHeld(size uint64) error {
	if size > maxHeld {
		return fmt.Errorf("its columns need %d MB of memory, want at most %d MB: save it with only those of trades or candles", size>>20, maxHeld>>20)
	}
	return nil
}

// maxFooter is the maximum size in bytes of the footer of a feather file, which has 24 bytes for each batch.
const maxFooter = 4 << 20

// readFeather reads the rows of a feather file.
func (f *File) readFeather(yield func(Row) bool) error {
	var invalid error
	err := f.readBatches(func(names []string) bool { return yield(Row{Cells: names}) }, func(b *Batch) bool {
		for i := range b.Len() {
			var row Row
			if row, invalid = b.Row(i); invalid != nil || !yield(row) {
				return false
			}
		}
		return true
	})
	return cmp.Or(err, invalid)
}

// readBatches passes the names of a feather file's columns to header, and then each batch to yield, until one returns false.
func (f *File) readBatches(header func([]string) bool, yield func(*Batch) bool) error {
	var r *ipc.FileReader
	var batches int
	err := decoding("feather", func() (err error) {
		if err := checkFeatherSchema(f.content); err != nil {
			return err
		}
		content := io.NewSectionReader(f.content, 0, f.content.Size())
		r, err = ipc.NewFileReader(content, ipc.WithAllocator(boundedAllocator{memory.NewGoAllocator()}),
			ipc.WithBodySizeLimit(maxBuffer), ipc.WithMetadataSizeLimit(maxFooter))
		if err == nil {
			batches = r.NumRecords()
		}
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
	if !header(cells) {
		return nil
	}
	b := &Batch{cells: cells, batches: batches}
	for ; b.number < batches; b.number++ {
		if err := decoding("feather", func() (err error) { b.columns, err = r.RecordBatch(b.number); return err }); err != nil {
			return err
		}
		if b.columns.NumRows() > maxBuffer/8 {
			return fmt.Errorf("a batch has %d rows, want at most %d", b.columns.NumRows(), maxBuffer/8)
		}
		if !yield(b) {
			return nil
		}
		b.before += b.Len()
	}
	return nil
}

// flatTypes are the numbers in Arrow's Schema.fbs of the types that have a fixed number of buffers and no
// children: null, numbers, text, flags, dates and times.
var flatTypes = []byte{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 18, 19, 20}

// checkFeatherSchema returns an error or panics unless the footer describes a flat table of a sane size. The
// library allocates whatever the lengths in it ask for, and running out of memory ends the program.
func checkFeatherSchema(content *io.SectionReader) error {
	const trailer = 4 + len("ARROW1") // the size of the footer and the magic
	tail, end := make([]byte, trailer), content.Size()-int64(trailer)
	if _, err := content.ReadAt(tail, max(end, 0)); err != nil && err != io.EOF {
		return err
	}
	size := int64(binary.LittleEndian.Uint32(tail))
	if !bytes.HasSuffix(tail, []byte("ARROW1")) || size > min(end, maxFooter) {
		return errors.New("its end is missing or damaged")
	}
	data := make([]byte, size)
	if _, err := content.ReadAt(data, end-size); err != nil {
		return err
	}
	// The numbers of members in File.fbs and Schema.fbs.
	const footerSchema, schemaFields, schemaMetadata, fieldType, fieldChildren, fieldMetadata = 1, 1, 2, 2, 5, 6
	footer := tableAt(data, 0)
	schema := tableAt(data, footer.Pos+member(footer, footerSchema))
	if max(length(schema, schemaFields), length(schema, schemaMetadata)) > maxColumns {
		return fmt.Errorf("it has more than %d columns", maxColumns)
	}
	for i := range length(schema, schemaFields) {
		field := tableAt(data, schema.Vector(member(schema, schemaFields))+flatbuffers.UOffsetT(4*i))
		if !slices.Contains(flatTypes, field.GetByteSlot(4+2*fieldType, 0)) || length(field, fieldChildren) > 0 || length(field, fieldMetadata) > maxColumns {
			return fmt.Errorf("column %d has a type that is not supported: save the table without it, or as Parquet", i+1)
		}
	}
	const footerBatches, blockSize = 3, 24 // a block has the offset and the size of a batch's metadata, which its body follows
	for i := range length(footer, footerBatches) {
		block := data[int(footer.Vector(member(footer, footerBatches)))+i*blockSize:]
		if err := checkFeatherBatch(content, flatbuffers.GetInt64(block), int64(flatbuffers.GetUint32(block[8:]))); err != nil {
			return err
		}
	}
	return nil
}

// checkFeatherBatch returns an error or panics if a batch claims to unpack to more than maxHeld.
func checkFeatherBatch(content *io.SectionReader, offset, size int64) error {
	data := make([]byte, min(size, maxFooter))
	if _, err := content.ReadAt(data, offset); err != nil {
		return err
	}
	data = bytes.TrimPrefix(data, []byte("\xff\xff\xff\xff"))[4:] // after a marker and the size
	// The numbers of members in Message.fbs, and the size of a buffer's offset and length.
	const messageHeader, batchBuffers, batchCompression, bufferSize = 2, 2, 3, 16
	message := tableAt(data, 0)
	batch := tableAt(data, message.Pos+member(message, messageHeader))
	if member(batch, batchCompression) == 0 {
		return nil
	}
	var sum uint64
	for i := range length(batch, batchBuffers) {
		buffer, unpacked := data[int(batch.Vector(member(batch, batchBuffers)))+i*bufferSize:], make([]byte, 8)
		if flatbuffers.GetInt64(buffer[8:]) > 0 { // it begins with its unpacked size, or -1
			if _, err := content.ReadAt(unpacked, offset+size+flatbuffers.GetInt64(buffer)); err != nil {
				return err
			}
		}
		sum += uint64(min(max(flatbuffers.GetInt64(unpacked), 0), maxBuffer)) // boundedAllocator refuses more
	}
	return checkHeld(sum)
}

// tableAt returns the table of a flatbuffer whose position is stored at offset.
func tableAt(data []byte, offset flatbuffers.UOffsetT) *flatbuffers.Table {
	return &flatbuffers.Table{Bytes: data, Pos: offset + flatbuffers.GetUOffsetT(data[offset:])}
}

// member returns the offset of a table's member, or 0 if it has none.
func member(t *flatbuffers.Table, n int) flatbuffers.UOffsetT {
	return flatbuffers.UOffsetT(t.Offset(flatbuffers.VOffsetT(4 + 2*n)))
}

// length returns the length of a member that is a vector.
func length(t *flatbuffers.Table, n int) int {
	if member(t, n) == 0 {
		return 0
	}
	return t.VectorLen(member(t, n))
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
	case *array.Boolean, *array.String, *array.LargeString, *array.Date32, *array.Date64:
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

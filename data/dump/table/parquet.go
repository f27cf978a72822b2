package table

import (
	"io"
	"math/big"
	"strconv"
	"strings"
	"time"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"
)

// readParquet reads a Parquet file, one page of each column at a time.
func (f *File) readParquet(yield func(Row) bool) error {
	var file *parquet.File
	var cells []string
	var formats []func(parquet.Value) string
	err := decoding("Parquet", func() (err error) {
		if file, err = parquet.OpenFile(f.content, f.content.Size(), parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true)); err != nil {
			return err
		}
		for _, path := range file.Schema().Columns() {
			leaf, _ := file.Schema().Lookup(path...)
			cells, formats = append(cells, strings.Join(path, ".")), append(formats, parquetFormat(leaf.Node.Type()))
		}
		return nil
	})
	if err != nil || !yield(Row{Cells: cells}) {
		return err
	}
	line, more := 0, true
	for i, group := range file.RowGroups() {
		if err := decoding("Parquet", func() error { return checkParquetGroup(f.content, &file.Metadata().RowGroups[i]) }); err != nil {
			return err
		}
		err := eachParquetRow(group, func(row parquet.Row) bool {
			clear(cells)
			for _, v := range row {
				if i := v.Column(); i >= 0 && i < len(cells) && !v.IsNull() {
					cells[i] = formats[i](v)
				}
			}
			line++
			more = yield(Row{Line: line, Cells: cells, Share: float64(line) / float64(max(file.NumRows(), int64(line)))})
			return more
		})
		if err != nil || !more {
			return err
		}
	}
	return nil
}

// eachParquetRow calls next with the rows of a group until it returns false.
func eachParquetRow(group parquet.RowGroup, next func(parquet.Row) bool) error {
	var rows parquet.Rows
	if err := decoding("Parquet", func() error { rows = group.Rows(); return nil }); err != nil {
		return err
	}
	defer rows.Close()
	batch := make([]parquet.Row, 256)
	for ended := false; !ended; {
		n := 0
		err := decoding("Parquet", func() (err error) {
			n, err = rows.ReadRows(batch)
			if ended = err == io.EOF; ended {
				return nil
			}
			if n == 0 && err == nil {
				return io.ErrNoProgress
			}
			return err
		})
		if err != nil {
			return err
		}
		for _, row := range batch[:n] {
			if !next(row) {
				return nil
			}
		}
	}
	return nil
}

// parquetFormat returns the function that formats the values of a column.
func parquetFormat(t parquet.Type) func(parquet.Value) string {
	var logical format.LogicalTypeValue
	if l := t.LogicalType(); l != nil {
		logical = l.Value
	}
	switch l := logical.(type) {
	case *format.TimestampType:
		perSecond := int64(time.Second / l.Unit.Value.Duration())
		return func(v parquet.Value) string {
			return timeCell(time.Unix(v.Int64()/perSecond, v.Int64()%perSecond*(1e9/perSecond)), l.IsAdjustedToUTC)
		}
	case *format.DateType:
		return func(v parquet.Value) string { return time.Unix(int64(v.Int32())*86400, 0).UTC().Format(time.DateOnly) }
	case *format.DecimalType:
		return func(v parquet.Value) string { return decimalCell(unscaled(v), l.Scale) }
	}
	return func(v parquet.Value) string {
		switch v.Kind() {
		case parquet.Float:
			return floatCell(float64(v.Float()), 32)
		case parquet.Double:
			return floatCell(v.Double(), 64)
		case parquet.Int64:
			return strconv.FormatInt(v.Int64(), 10)
		default:
			return v.String()
		}
	}
}

// unscaled returns the digits of a decimal, which is an integer or bytes in two's complement.
func unscaled(v parquet.Value) *big.Int {
	switch v.Kind() {
	case parquet.Int32:
		return big.NewInt(int64(v.Int32()))
	case parquet.ByteArray, parquet.FixedLenByteArray:
		b := v.ByteArray()
		n := new(big.Int).SetBytes(b)
		if len(b) > 0 && b[0] >= 0x80 {
			n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
		}
		return n
	default:
		return big.NewInt(v.Int64())
	}
}

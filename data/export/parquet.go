package export

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/big"
	"os"
	"slices"
	"strings"

	"github.com/parquet-go/parquet-go"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

const (
	// rowsPerGroup is the number of rows in a row group, which is held in memory: about 10
	// MB of trades.
	rowsPerGroup = 1 << 18
	// dictionaryBytes is the maximum size of a dictionary, in which repeated strings are
	// stored once per row group. Columns with larger dictionaries are stored without one.
	dictionaryBytes = 1 << 20

	// places is the usual scale of decimals, and widePlaces the least one of a column that needs more.
	places, widePlaces = exchange.UnitPlaces, 18
	// amountDigits is the maximum precision of a DECIMAL that is stored as INT64.
	amountDigits   = 18
	quantityDigits = 38
	quantityBytes  = 16
)

// errNoFit is returned for a decimal that the type of its column cannot represent.
var errNoFit = errors.New("does not fit")

type parquetEncoder struct {
	columns []column
	out     *parquet.GenericWriter[any]
	row     parquet.Row
	bytes   [][quantityBytes]byte // buffers for the row's quantities, by column
}

func newParquet(w io.Writer, t Table) *parquetEncoder {
	return &parquetEncoder{
		columns: t.columns,
		out: parquet.NewGenericWriter[any](w,
			parquet.NewSchema(t.name, schemaNode(t.columns)),
			parquet.CreatedBy("hedgehog", "", ""),
			parquet.Compression(&parquet.Zstd),
			parquet.MaxRowsPerRowGroup(rowsPerGroup),
			parquet.DictionaryMaxBytes(dictionaryBytes),
		),
		row:   make(parquet.Row, len(t.columns)),
		bytes: make([][quantityBytes]byte, len(t.columns)),
	}
}

// ParquetRows returns the number of rows in a Parquet file.
func ParquetRows(path string) (int64, error) {
	f, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer func() { _ = f.Close() }()
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	file, err := parquet.OpenFile(f, info.Size(), parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true))
	if err != nil {
		return 0, fmt.Errorf("%s: %w", path, err)
	}
	return file.NumRows(), nil
}

// orderedGroup is a group whose fields have the order of the table's columns. parquet.Group
// sorts them by name.
type orderedGroup struct {
	parquet.Group
	columns []column
}

func schemaNode(columns []column) orderedGroup {
	nodes := make(parquet.Group, len(columns))
	for _, c := range columns {
		nodes[c.name] = columnNode(c)
	}
	return orderedGroup{nodes, columns}
}

// Fields returns the fields in the order of the columns.
func (o orderedGroup) Fields() []parquet.Field {
	byName := make(map[string]parquet.Field, len(o.columns))
	for _, f := range o.Group.Fields() {
		byName[f.Name()] = f
	}
	fields := make([]parquet.Field, len(o.columns))
	for i, c := range o.columns {
		fields[i] = byName[c.name]
	}
	return fields
}

func columnNode(c column) parquet.Node {
	var n parquet.Node
	switch c.kind {
	case integer:
		n = parquet.Encoded(parquet.Int(64), &parquet.DeltaBinaryPacked)
	case timestamp:
		n = parquet.Encoded(parquet.Timestamp(parquet.Microsecond), &parquet.DeltaBinaryPacked)
	case flag:
		n = parquet.Leaf(parquet.BooleanType)
	case amount:
		n = parquet.Decimal(places, amountDigits, parquet.Int64Type)
	case quantity:
		n = parquet.Decimal(c.scale, quantityDigits, parquet.FixedLenByteArrayType(quantityBytes))
	case text:
		n = parquet.Encoded(parquet.String(), &parquet.RLEDictionary)
	default:
		panic(fmt.Sprintf("export: column %s of unknown kind %d", c.name, c.kind))
	}
	if c.optional {
		n = parquet.Optional(n)
	}
	return n
}

func (e *parquetEncoder) write(row []cell) error {
	for i, c := range e.columns {
		v, err := e.value(i, row[i])
		if err != nil {
			return err
		}
		defined := 0
		if c.optional && !v.IsNull() {
			defined = 1
		}
		e.row[i] = v.Level(0, defined, i)
	}
	_, err := e.out.WriteRows([]parquet.Row{e.row})
	return err
}

func (e *parquetEncoder) close() error { return e.out.Close() }

// value converts the cell of column i. The result is valid until the next row.
func (e *parquetEncoder) value(i int, v cell) (parquet.Value, error) {
	c := e.columns[i]
	if c.optional && v.n == 0 {
		return parquet.NullValue(), nil
	}
	switch c.kind {
	case flag:
		return parquet.BooleanValue(v.n != 0), nil
	case text:
		return parquet.ByteArrayValue([]byte(v.s)), nil
	case amount:
		return amountValue(c.name, v.d)
	case quantity:
		return quantityValue(c, v.d, e.bytes[i][:])
	default:
		return parquet.Int64Value(v.n), nil
	}
}

func amountValue(name string, d decimal.Decimal) (parquet.Value, error) {
	const limit = 1_000_000_000_000_000_000 // 10^amountDigits
	u, ok := exchange.UnitsOf(d.Abs())
	if !ok || !u.Plain() || u >= limit {
		return parquet.Value{}, fmt.Errorf("%s %s %w DECIMAL(%d,%d)", name, d, errNoFit, amountDigits, places)
	}
	return parquet.Int64Value(int64(d.Sign()) * int64(u)), nil
}

// quantityValue returns a value that refers to b, into which it writes d in two's complement.
func quantityValue(c column, d decimal.Decimal, b []byte) (parquet.Value, error) {
	shifted := d.Shift(int32(c.scale))
	n := shifted.BigInt()
	if !shifted.IsInteger() || decimal.NewFromBigInt(n, 0).NumDigits() > quantityDigits {
		return parquet.Value{}, fmt.Errorf("%s %s %w DECIMAL(%d,%d)", c.name, d, errNoFit, quantityDigits, c.scale)
	}
	if n.Sign() < 0 {
		n.Add(n, new(big.Int).Lsh(big.NewInt(1), 8*quantityBytes))
	}
	return parquet.FixedLenByteArrayValue(n.FillBytes(b)), nil
}

// Widened reads all rows, and returns the table with 38 digits in the columns whose values need more than they have.
func (t Table) Widened(ctx context.Context) (Table, error) {
	before, after := make([]int, len(t.columns)), make([]int, len(t.columns)) // the most digits around the point
	for row, err := range t.rows {
		if ctx.Err() != nil {
			return t, context.Cause(ctx)
		}
		if err != nil {
			return t, err
		}
		for i, c := range t.columns {
			if c.kind == amount || c.kind == quantity {
				whole, fraction, _ := strings.Cut(row[i].d.Abs().String(), ".")
				before[i], after[i] = max(before[i], len(whole)), max(after[i], len(fraction))
			}
		}
	}
	t.columns = slices.Clone(t.columns)
	for i := range t.columns {
		switch c := &t.columns[i]; {
		case after[i] > places:
			c.kind, c.scale = quantity, min(max(after[i], min(widePlaces, quantityDigits-before[i])), quantityDigits)
		case before[i] > amountDigits-places:
			c.kind = quantity
		}
	}
	return t, nil
}

package dump_test

import (
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"hedgehog/data/dump"
)

// twinFiles returns the same random candles as feather and as CSV. Many are irregular or invalid.
func twinFiles(t *testing.T) (feather, csv string) {
	t.Helper()
	fields := []arrow.Field{{Name: "date", Type: &arrow.TimestampType{Unit: arrow.Millisecond, TimeZone: "UTC"}}}
	for _, name := range []string{"open", "high", "low", "close", "volume"} {
		fields = append(fields, arrow.Field{Name: name, Type: arrow.PrimitiveTypes.Float64, Nullable: true})
	}
	var packed, text strings.Builder
	schema := arrow.NewSchema(fields, nil)
	w, err := ipc.NewFileWriter(&packed, ipc.WithSchema(schema), ipc.WithLZ4())
	if err != nil {
		t.Fatal(err)
	}
	text.WriteString("date,open,high,low,close,volume")
	b, r, at := array.NewRecordBuilder(memory.DefaultAllocator, schema), rand.New(rand.NewPCG(1, 1)), time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC)
	odd := []float64{0, -1, math.NaN(), math.Inf(1), 0.30000000000000004, 1e-9, 1e15, 123456789.12345678, 5}
	for row := range 2000 {
		at = at.Add(time.Hour)
		start := at
		if r.IntN(10) == 0 {
			start = at.Add([]time.Duration{-time.Hour, -5 * time.Hour, time.Minute}[r.IntN(3)])
		}
		b.Field(0).(*array.TimestampBuilder).AppendTime(start)
		text.WriteString("\n" + start.Format(time.RFC3339))
		n, scale := float64(10+r.Int64N(int64(math.Pow10(1+r.IntN(15))))), math.Pow10(r.IntN(11))
		for i, v := range []float64{n / scale, (n + 2) / scale, (n - 2) / scale, (n + 1) / scale, 7 * n / scale} {
			column := b.Field(1 + i).(*array.Float64Builder)
			if text.WriteString(","); row == 700 && i == 1 {
				column.AppendNull()
				continue
			}
			if r.IntN(30) == 0 {
				v = odd[r.IntN(len(odd))]
			}
			column.Append(v)
			text.WriteString(strconv.FormatFloat(v, 'f', -1, 64))
		}
		if row%250 == 249 {
			if err := w.Write(b.NewRecordBatch()); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return packed.String(), text.String()
}

func TestFeatherGivesTheCandlesAndErrorsOfCSV(t *testing.T) {
	feather, csv := twinFiles(t)
	a, b := mustRead(t, "BTCUSDT-1h", feather, dump.Options{}), mustRead(t, "BTCUSDT-1h", csv, dump.Options{})
	valid := 0
	for {
		got, gotErr := a.NextCandle()
		want, wantErr := b.NextCandle()
		if invalid, ok := errors.AsType[*dump.LineError](wantErr); ok {
			invalid.Line-- // the header is no row of a feather file
		}
		if got != want || fmt.Sprint(gotErr) != fmt.Sprint(wantErr) {
			t.Fatalf("%v, %v; want %v, %v", got, gotErr, want, wantErr)
		}
		if errors.Is(wantErr, io.EOF) {
			break
		} else if wantErr == nil {
			valid++
		}
	}
	if valid < 1000 || a.LeftOut() != b.LeftOut() || a.Rounded() != b.Rounded() {
		t.Errorf("%d valid candles; left out %+v and rounded %d, want %+v and %d", valid, a.LeftOut(), a.Rounded(), b.LeftOut(), b.Rounded())
	}
}

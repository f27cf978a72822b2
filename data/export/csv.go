package export

import (
	"fmt"
	"io"
	"strconv"

	"hedgehog/exchange"
	"hedgehog/exchange/human"
)

// csvTime is RFC 3339 with microseconds. All times have the same length, so they sort as
// text.
const csvTime = "2006-01-02T15:04:05.000000Z"

type csvEncoder struct {
	columns []column
	out     *human.CSVWriter
	record  []string
}

func newCSV(w io.Writer, t Table) (*csvEncoder, error) {
	e := &csvEncoder{columns: t.columns, out: human.NewCSVWriter(w), record: make([]string, len(t.columns))}
	for i, c := range t.columns {
		e.record[i] = c.name
	}
	return e, e.out.Write(e.record)
}

func (e *csvEncoder) write(row []cell) error {
	for i, c := range e.columns {
		e.record[i] = csvText(c, row[i])
	}
	return e.out.Write(e.record)
}

func (e *csvEncoder) close() error { return e.out.Flush() }

func csvText(c column, v cell) string {
	if c.optional && v.n == 0 {
		return ""
	}
	switch c.kind {
	case integer:
		return strconv.FormatInt(v.n, 10)
	case timestamp:
		return exchange.Micros(v.n).Time().Format(csvTime)
	case flag:
		return strconv.FormatBool(v.n != 0)
	case amount, quantity:
		return v.d.String()
	case text:
		return v.s
	default:
		panic(fmt.Sprintf("export: column %s of unknown kind %d", c.name, c.kind))
	}
}

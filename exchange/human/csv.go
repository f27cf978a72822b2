package human

import (
	"encoding/csv"
	"io"
	"regexp"
	"strings"
)

// CSVWriter is a csv.Writer for files that people open in spreadsheets. It writes an apostrophe before a cell that they
// would take for a formula, and before one that begins with an apostrophe. Negative numbers stay as they are.
type CSVWriter struct {
	out    *csv.Writer
	record []string
}

// NewCSVWriter returns a CSVWriter that writes to w.
func NewCSVWriter(w io.Writer) *CSVWriter { return &CSVWriter{out: csv.NewWriter(w)} }

// Write writes a record to a buffer.
func (w *CSVWriter) Write(record []string) error {
	w.record = w.record[:0]
	for _, cell := range record {
		if isFormula(cell) {
			cell = "'" + cell
		}
		w.record = append(w.record, cell)
	}
	return w.out.Write(w.record)
}

// WriteAll writes the records and calls Flush.
func (w *CSVWriter) WriteAll(records [][]string) error {
	for _, record := range records {
		if err := w.Write(record); err != nil {
			return err
		}
	}
	return w.Flush()
}

// Flush writes the buffer. It also returns the error of an earlier Write.
func (w *CSVWriter) Flush() error {
	w.out.Flush()
	return w.out.Error()
}

var negativeNumber = regexp.MustCompile(`^-\d+(\.\d+)?([eE][-+]?\d+)?$`)

func isFormula(cell string) bool {
	text := strings.TrimSpace(cell) // as some spreadsheets do
	return text != "" && strings.IndexByte("=+-@'", text[0]) >= 0 && !negativeNumber.MatchString(cell)
}

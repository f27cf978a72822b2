package dump_test

import (
	"archive/zip"
	"fmt"
	"io"
	"iter"
	"os"
	"strings"
	"testing"

	"hedgehog/data/dump"
	"hedgehog/exchange"
)

// trades returns an iterator over the trades of r, up to the first error.
func trades(r *dump.Reader) iter.Seq2[exchange.TradeEvent, error] {
	return func(yield func(exchange.TradeEvent, error) bool) {
		for {
			event, err := r.NextEvent()
			if err == io.EOF || !yield(event, err) || err != nil {
				return
			}
		}
	}
}

// newReader returns a Reader of a file with the name and the text.
func newReader(tb testing.TB, file, text string, opts dump.Options) (*dump.Reader, error) {
	r, err := dump.NewReader(tb.Context(), strings.NewReader(text), int64(len(text)), file, opts)
	if err == nil {
		tb.Cleanup(func() { closeReader(tb, r) })
	}
	return r, err
}

func mustRead(tb testing.TB, file, text string, opts dump.Options) *dump.Reader {
	tb.Helper()
	r, err := newReader(tb, file, text, opts)
	if err != nil {
		tb.Fatal(err)
	}
	return r
}

// fileOf returns the name of a file of the archive.
func fileOf(name dump.Name) string {
	if name.Kind == dump.Klines {
		return fmt.Sprintf("%s-%dm.csv", name.Symbol, name.Minutes)
	}
	return name.Symbol + "-" + name.Kind.String() + ".csv"
}

func closeReader(tb testing.TB, r *dump.Reader) {
	tb.Helper()
	if err := r.Close(); err != nil {
		tb.Errorf("close: %v", err)
	}
}

// writeZip writes a zip without compression, so that tests can modify the content.
func writeZip(tb testing.TB, path string, files map[string]string) {
	tb.Helper()
	out, err := os.Create(path)
	if err != nil {
		tb.Fatal(err)
	}
	archive := zip.NewWriter(out)
	for name, text := range files {
		w, err := archive.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Store})
		if err != nil {
			tb.Fatal(err)
		}
		if _, err := io.WriteString(w, text); err != nil {
			tb.Fatal(err)
		}
	}
	if err := archive.Close(); err != nil {
		tb.Fatal(err)
	}
	if err := out.Close(); err != nil {
		tb.Fatal(err)
	}
}

// failing is a reader that always returns err.
type failing struct{ err error }

func (f failing) Read([]byte) (int, error) { return 0, f.err }

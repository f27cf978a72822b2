package table

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"sync/atomic"
)

const (
	// maxUnpacked is the maximum unpacked size of a file in bytes. A month of trades of the
	// busiest symbol is several times smaller.
	maxUnpacked = 64 << 30
	// maxRatio is the maximum ratio of unpacked to packed size. Real tables have 5 to 20, a zip
	// bomb up to 1000.
	maxRatio = 100
	// alwaysUnpacked is the size in bytes up to which maxRatio does not apply.
	alwaysUnpacked = 1 << 20
)

// ErrTooLarge is returned for a file that unpacks to more than any real table.
var ErrTooLarge = errors.New("it is too large when unpacked")

// stream is the unpacked content of a file.
type stream struct {
	io.Reader
	read  *counter
	total int64 // what read counts up to
}

// share returns the part of the stream that has been read. It can be called during a Read.
func (s *stream) share() float64 { return float64(s.read.n.Load()) / float64(max(s.total, 1)) }

func newStream(r io.Reader, size int64) *stream {
	read := &counter{r: r, limit: size}
	return &stream{read, read, size}
}

// counter counts the bytes that are read, and fails when they exceed the limit.
type counter struct {
	r     io.Reader
	limit int64
	n     atomic.Int64
}

func (c *counter) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	if c.n.Add(int64(n)) > c.limit && err == nil {
		return 0, fmt.Errorf("%w: want at most %d bytes", ErrTooLarge, c.limit)
	}
	return n, err
}

// VerifyPacking unpacks a gzip or a zip to its end, where its checksum is compared. It does not read other files. The
// arguments are those of Open.
func VerifyPacking(ctx context.Context, content io.ReaderAt, size int64, name string) error {
	f, err := Open(ctx, content, size, name)
	if err != nil || !f.packed {
		return err
	}
	s, err := f.unpack()
	if err == nil {
		_, err = io.Copy(io.Discard, s)
	}
	if err == nil || errors.Is(err, ErrTooLarge) || ctx.Err() != nil {
		return err
	}
	return fmt.Errorf("it is damaged (%w), so nothing of it is used: get the file again", err)
}

// findPacking sets f.unpack and f.packed for a file that begins with magic.
func (f *File) findPacking(magic []byte) error {
	size := f.content.Size()
	limit := min(maxUnpacked, max(alwaysUnpacked, maxRatio*size))
	whole := func() *stream { return newStream(io.NewSectionReader(f.content, 0, size), size) }
	switch {
	case bytes.HasPrefix(magic, []byte("\x1f\x8b")):
		f.unpack = func() (*stream, error) {
			s := whole()
			unpacked, err := gzip.NewReader(s.read)
			s.Reader = &counter{r: unpacked, limit: limit}
			return s, err
		}
	case bytes.HasPrefix(magic, []byte("PK\x03\x04")), strings.EqualFold(path.Ext(f.Name), ".zip"):
		entry, err := f.findInZip()
		if err != nil {
			return err
		}
		// If the size in the directory of the zip is too small, reading fails at that size.
		if entry.UncompressedSize64 > uint64(limit) {
			return fmt.Errorf("%w: %d bytes, want at most %d", ErrTooLarge, entry.UncompressedSize64, limit)
		}
		f.Name = baseOf(entry)
		f.unpack = func() (*stream, error) {
			unpacked, err := entry.Open() // holds nothing that must be closed
			return newStream(unpacked, int64(entry.UncompressedSize64)), err
		}
	default:
		f.unpack = func() (*stream, error) { return whole(), nil }
		return nil
	}
	f.packed = true
	return nil
}

// findInZip returns the only table in the zip, or else the one with the name of the zip that is
// in the fewest folders.
func (f *File) findInZip() (*zip.File, error) {
	archive, err := zip.NewReader(f.content, f.content.Size())
	if err != nil {
		return nil, err
	}
	var tables, notes []*zip.File
	for _, entry := range archive.File {
		switch extension := strings.ToLower(path.Ext(entry.Name)); {
		case entry.Name == "xl/workbook.xml", entry.Name == "content.xml":
			return nil, errWorkbook
		case strings.HasPrefix(baseOf(entry), "."): // macOS adds ._NAME for each file
		case extension == ".csv", extension == ".tsv", extension == ".json", extension == ".jsonl":
			tables = append(tables, entry)
		case extension == ".txt":
			notes = append(notes, entry)
		}
	}
	if len(tables) == 0 {
		tables = notes
	}
	switch len(tables) {
	case 0:
		return nil, errors.New("the zip has no CSV or JSON file: unpack it")
	case 1:
		return tables[0], nil
	}
	named := slices.DeleteFunc(slices.Clone(tables), func(entry *zip.File) bool { return !strings.EqualFold(stem(baseOf(entry)), stem(f.Name)) })
	if len(named) == 0 {
		return nil, fmt.Errorf("the zip has %d tables, such as %.60q and %.60q: unpack it", len(tables), tables[0].Name, tables[1].Name)
	}
	return slices.MinFunc(named, func(a, b *zip.File) int { return strings.Count(a.Name, "/") - strings.Count(b.Name, "/") }), nil
}

func baseOf(entry *zip.File) string { return path.Base(strings.ReplaceAll(entry.Name, `\`, "/")) }

// stem returns a name without its extensions, and without the " (1)" of a second download.
func stem(name string) string {
	if end := strings.IndexAny(name, ".("); end >= 0 {
		name = name[:end]
	}
	return strings.TrimSpace(name)
}

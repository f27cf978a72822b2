package dump

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"slices"
	"time"

	"hedgehog/data/dump/table"
)

// Options configure a Reader. The zero value reads every file that can be read in only one way.
type Options struct {
	// Symbol is the symbol of the rows, whatever the file's name says. If the file has a column of
	// symbols, it selects the rows that have the SameSymbol.
	Symbol string
	// Minutes is the length of the candles, one of strategy.Timeframes, whatever the file's name
	// says. If the file has a column of lengths, it selects the rows.
	Minutes int
	// Columns replace the header. They come from ParseColumns.
	Columns []string
	// Zone is the zone of times that have none; nil: UTC. A date without a time is a day in UTC.
	Zone *time.Location
	// Dates is the order of dates that end with the year; empty: the one that the file shows.
	Dates DateOrder
	// Decimal is the decimal sign, '.' or ','; 0: the one that the file shows.
	Decimal byte
	// SkipBad skips invalid lines instead of returning an error. Reader.Skipped counts
	// them. Errors of the file system or the zip are still returned.
	SkipBad bool
}

// Open returns a Reader of the file at path, as NewReader does.
func Open(ctx context.Context, path string, opts Options) (*Reader, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	stat, err := f.Stat()
	if err == nil && !stat.Mode().IsRegular() {
		err = fmt.Errorf("%s: want a file, not a directory or a pipe", path)
	}
	var r *Reader
	if err == nil {
		r, err = NewReader(ctx, f, stat.Size(), path, opts)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	r.closer = f
	return r, nil
}

// NewReader returns a Reader of content, such as an upload, which has size bytes. file is its name, which can
// have the symbol. Reading fails when ctx ends. The caller must close the Reader.
func NewReader(ctx context.Context, content io.ReaderAt, size int64, file string, opts Options) (*Reader, error) {
	r, err := newReader(ctx, content, size, file, opts)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return r, nil
}

func newReader(ctx context.Context, content io.ReaderAt, size int64, file string, opts Options) (*Reader, error) {
	f, err := table.Open(ctx, content, size, file)
	if err != nil {
		return nil, err
	}
	outer, inner := parseFileName(file), parseFileName(f.Name)
	s := &survey{file: f, named: outer.with(inner), opts: opts}
	if err := s.run(); err != nil && s.named.funding {
		return nil, errFunding
	} else if err != nil && slices.ContainsFunc(s.above, namesFundingRates) {
		return nil, errors.New(`its header suggests funding rates: put "funding" into the file's name`)
	} else if err != nil {
		return nil, cmp.Or(s.readErr, err)
	}
	if outer.symbol != "" && outer.symbol != s.named.symbol && opts.Symbol == "" && !s.has(colSymbol) {
		return nil, fmt.Errorf("its name says %s, but the file in it is %.100q: say which symbol is right with --symbol", outer.symbol, f.Name)
	}
	r := &Reader{form: s.form, opts: opts, file: file, name: s.name, futures: s.named.futures, orders: make(map[Name]sequence)}
	if f.Plain() && r.likeArchive() {
		return r, r.readLines(f)
	}
	if batches := f.Batches(); batches != nil && r.likeFreqtrade() {
		r.readBatches(batches)
		return r, nil
	}
	rows := func(yield func(table.Row, error) bool) {
		for row, err := range f.Rows() {
			if (err != nil || r.firstLine > 0 && row.Line >= r.firstLine) && !yield(row, err) {
				return
			}
		}
	}
	switch {
	case r.oldOKX():
		r.nextRow, r.stop = iter.Pull2(table.Sort(ctx, rows, func(cells []string) int64 {
			id, _ := parseWhole(r.cell(clean(cells), colID), r.sign) // the Reader reports an invalid one
			return id
		}))
	case r.newestFirst:
		r.nextRow, r.stop = iter.Pull2(table.Reverse(ctx, rows))
	default:
		r.nextRow, r.stop = iter.Pull2(rows)
	}
	return r, nil
}

// likeArchive reports whether the rows begin as trades or aggregate trades of the archive do.
func (f *form) likeArchive() bool {
	archive := &archiveLayouts[f.kind]
	return f.kind != Klines && f.at == archive.at && f.width <= archive.width+1 && f.sign == '.' && f.timestamps && !f.newestFirst
}

// readLines makes r read the lines of a plain file itself.
func (r *Reader) readLines(f *table.File) error {
	text, share, err := f.Text()
	if err != nil {
		return err
	}
	r.lineBuffer, r.textShare = newLineBuffer(text), share
	for ; r.line < r.firstLine-1; r.line++ {
		if r.pos == r.complete {
			if err := r.fill(); err != nil {
				return err
			}
		}
		r.skipLine()
	}
	return nil
}

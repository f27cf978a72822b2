package dump

import (
	"io"
	"iter"
	"time"

	"hedgehog/exchange"
)

// SmallestSection is the minimum section size, for tests with many sections.
const SmallestSection = maxLine + 64

// ArchiveReader returns a Reader of a stream of trades or aggregate trades with all columns of the archive.
func ArchiveReader(text io.Reader, name Name, opts Options) *Reader {
	f := form{layout: archiveLayouts[name.Kind], notation: notation{sign: '.', zone: time.UTC}}
	f.width++
	f.filled = f.width
	return &Reader{form: f, opts: opts, file: "X.csv", name: name, lineBuffer: newLineBuffer(text)}
}

// BatchesOf is Batches with sections of up to size bytes.
func (r *Reader) BatchesOf(size int) iter.Seq2[[]exchange.Trade, error] { return r.batches(size) }

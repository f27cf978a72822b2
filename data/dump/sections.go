package dump

import (
	"bytes"
	"io"
	"iter"
	"runtime"
	"slices"
	"sync"

	"hedgehog/exchange"
)

const (
	// sectionSize is the maximum size of a section in bytes. It is small enough for the
	// cache of a core and large enough for the cost of passing sections between
	// goroutines to be negligible.
	sectionSize = 128 << 10
	// extraSections is the number of sections in addition to the one that each core
	// parses.
	extraSections = 4
)

// Batches returns an iterator over the trades or aggregate trades of the dump in
// non-empty batches. It yields the same trades, in the same order, and the same error as
// reading them one by one, but parses a file of the archive on all cores. A batch is valid
// until the next one. An error ends the iteration.
//
// Batches must be called on a new Reader and replaces the other methods that read. Progress
// can be called between batches. The goroutines end with the loop.
func (r *Reader) Batches() iter.Seq2[[]exchange.Trade, error] { return r.batches(sectionSize) }

// batches is Batches with sections of up to size bytes, which must be more than maxLine.
func (r *Reader) batches(size int) iter.Seq2[[]exchange.Trade, error] {
	return func(yield func([]exchange.Trade, error) bool) {
		if r.nextRow != nil {
			r.rowBatches(yield)
			return
		}
		s := r.startSectionReader(runtime.GOMAXPROCS(0), size)
		defer s.stop()
		for sec := range s.ordered {
			<-sec.parsed
			trades, err := r.merge(sec)
			if len(trades) > 0 && !yield(trades, nil) {
				return
			}
			if err != nil {
				yield(nil, err)
				return
			}
			s.free <- sec
		}
	}
}

// rowBatches is Batches for a file that is not like those of the archive.
func (r *Reader) rowBatches(yield func([]exchange.Trade, error) bool) {
	trades := make([]exchange.Trade, 4096)
	for {
		n, err := r.readEither(trades)
		if n > 0 && !yield(trades[:n], nil) || err == io.EOF {
			return
		}
		if err != nil {
			yield(nil, err)
			return
		}
	}
}

// section is a part of the dump that consists of complete lines.
type section struct {
	buf      []byte
	complete int   // length of the complete lines in buf
	err      error // read error; the section then has no lines

	// The results of parseSection, available after a receive from parsed.
	parsed      chan struct{}
	trades      []exchange.Trade
	needsReread bool // it contains a line that only the Reader of the whole file can judge
}

// sectionReader cuts a dump into sections and parses them concurrently. Each section goes
// through the channels free, unparsed and ordered, and back to free.
type sectionReader struct {
	free       chan *section // can be reused
	unparsed   chan *section // waiting for a core
	ordered    chan *section // all sections in the order of the file
	stopped    chan struct{} // closed by stop
	goroutines sync.WaitGroup
}

// startSectionReader starts a goroutine that reads the dump and one for each core that
// parses sections.
func (r *Reader) startSectionReader(cores, size int) *sectionReader {
	n := cores + extraSections
	s := &sectionReader{
		free: make(chan *section, n), unparsed: make(chan *section, n), ordered: make(chan *section, n),
		stopped: make(chan struct{}),
	}
	for range n {
		s.free <- &section{buf: newBuffer(size), parsed: make(chan struct{}, 1)}
	}
	// The lines after the header may be in the buffer already.
	src := lineBuffer{r: fullReader{io.MultiReader(bytes.NewReader(r.buf[r.pos:r.end]), remaining{r.r, r.err})}}
	r.lineBuffer = lineBuffer{err: io.EOF}
	s.goroutines.Go(func() { s.split(src) })
	for range cores {
		own := &Reader{form: r.form}
		s.goroutines.Go(func() {
			for sec := range s.unparsed {
				own.parseSection(sec)
				sec.parsed <- struct{}{}
			}
		})
	}
	return s
}

// stop stops the goroutines and waits for them.
func (s *sectionReader) stop() {
	close(s.stopped)
	s.goroutines.Wait()
}

// split reads the dump into sections.
func (s *sectionReader) split(src lineBuffer) {
	defer close(s.ordered)
	defer close(s.unparsed)
	for {
		var sec *section
		select {
		case <-s.stopped:
			return
		case sec = <-s.free:
		}
		if sec.err = src.fillInto(sec.buf); sec.err == io.EOF {
			return
		}
		sec.complete = src.complete
		// These sends do not block: the channels have room for all sections.
		s.unparsed <- sec
		s.ordered <- sec
		if sec.err != nil {
			return
		}
	}
}

// remaining is what is left of a reader that has returned err, which can be nil.
type remaining struct {
	r   io.Reader
	err error
}

func (r remaining) Read(p []byte) (int, error) {
	if r.err != nil {
		return 0, r.err
	}
	return r.r.Read(p)
}

// fullReader fills the buffer on every call of Read, as io.ReadFull does. A zip returns
// little data per call, which would make the sections small.
type fullReader struct{ io.Reader }

func (f fullReader) Read(p []byte) (n int, err error) {
	// io.ReadFull would not tell the end of the file from that of a truncated zip.
	for n < len(p) && err == nil {
		var more int
		more, err = f.Reader.Read(p[n:])
		n += more
	}
	return n, err
}

// parseSection parses a section without knowledge of the previous ones, as far as its lines have the form of
// the archive.
func (r *Reader) parseSection(sec *section) {
	r.lineBuffer, r.order = lineBuffer{buf: sec.buf, complete: sec.complete}, sequence{gaps: r.order.gaps[:0]}
	trades := sec.trades[:0]
	var agg exchange.AggTrade
	for ok := true; ok && r.pos < r.complete; {
		trades = append(trades, exchange.Trade{})
		if t := &trades[len(trades)-1]; r.kind == Trades {
			ok = r.parseTrade(t)
		} else {
			ok = r.parseAggTrade(&agg)
			*t = agg.Trade
		}
	}
	sec.trades, sec.needsReread = trades, r.pos < r.complete
}

// readSection reads the section line by line up to its end, or to the first error.
func (r *Reader) readSection(sec *section) error {
	r.lineBuffer = lineBuffer{buf: sec.buf, complete: sec.complete, end: sec.complete, err: io.EOF}
	sec.trades = sec.trades[:0]
	for {
		n := len(sec.trades)
		sec.trades = slices.Grow(sec.trades, 1)
		more, err := r.readEither(sec.trades[n:cap(sec.trades)])
		sec.trades = sec.trades[:n+more]
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// readEither is like ReadTrades, but also reads aggregate trades.
func (r *Reader) readEither(into []exchange.Trade) (n int, err error) {
	if r.kind != AggTrades {
		return r.ReadTrades(into)
	}
	for n < len(into) {
		agg, err := r.NextAggTrade()
		if err != nil {
			return n, err
		}
		into[n] = agg.Trade
		n++
	}
	return n, nil
}

// merge validates a section against the previous ones and returns its trades. If the
// section has an irregular line or does not continue the previous one, merge parses it
// again with the state of r, so that errors and skipped lines are the same as when
// reading line by line.
func (r *Reader) merge(sec *section) ([]exchange.Trade, error) {
	if sec.err != nil {
		return nil, r.readError(sec.err)
	}
	if sec.needsReread || !r.order.follows(sec.trades[0].ID, sec.trades[0].Time) {
		err := r.readSection(sec)
		return sec.trades, err
	}
	r.line += len(sec.trades)
	first, last := &sec.trades[0], &sec.trades[len(sec.trades)-1]
	if last.ID-first.ID == int64(len(sec.trades)-1) { // no gaps
		r.order.add(first.ID, first.Time)
		r.order.next, r.order.lastTime = last.ID+1, last.Time
		return sec.trades, nil
	}
	for i := range sec.trades {
		r.order.add(sec.trades[i].ID, sec.trades[i].Time)
	}
	return sec.trades, nil
}

package effects

import (
	"context"
	"errors"
	"reflect"
	"slices"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// maxReads limits the series of candles that a forecast reads. A note names the books that have got none.
const maxReads = 20

var (
	errNoCandles = errors.New("past prices were not ready for the preview")
	errNoHighs   = errors.New("the highs for trailing stops were not ready for the preview")
)

// read is a read of past prices for a book. It returns the function that passes them to the book, and reports success.
type read func(context.Context) (load func() bool, err error)

// loadAll performs reads side by side, as far as maxReads allows, and reports which have succeeded.
func (r *run) loadAll(ctx context.Context, reads []read) (loaded []bool) {
	loaded, reads = make([]bool, len(reads)), reads[:min(len(reads), maxReads-r.reads)]
	r.reads += len(reads)
	ctx, cancel := context.WithTimeout(exchange.WithLowPriority(ctx), readTimeout)
	defer cancel()
	loads, errs := exchange.Parallel(reads, func(do read) (func() bool, error) { return do(ctx) })
	for i, load := range loads {
		if loaded[i] = errs[i] == nil && load(); errs[i] != nil {
			r.reads = maxReads // the exchange is slow, or short of requests
		}
	}
	return loaded
}

// loadCandles gives books the candles that their strategies need.
func (r *run) loadCandles(ctx context.Context, books []*book) {
	var reads []read
	for _, b := range books {
		if !b.asks || b.err != nil || !b.running.streamed { // without its stream, a live book has old ones
			continue
		}
		for _, s := range b.unreadCandles() {
			reads = append(reads, func(ctx context.Context) (func() bool, error) {
				load, err := b.rehearsal.ReadCandles(ctx, s)
				return func() bool {
					current := load()
					if current {
						b.loaded = append(b.loaded, s)
					}
					return current
				}, err
			})
		}
	}
	r.loadAll(ctx, reads)
}

// unreadCandles returns the series that the strategy lacks, without those of which the exchange has too few.
func (b *book) unreadCandles() []strategy.Series {
	return slices.DeleteFunc(b.rehearsal.MissingCandles(), func(s strategy.Series) bool { return slices.Contains(b.loaded, s) })
}

// loadHighs gives books the highs of their positions if the next input can trail them otherwise, or their scripts read them. Their
// owners know those, but the log may not.
func (r *run) loadHighs(ctx context.Context, books []*book) {
	var reads []read
	var readers []*book
	for _, b := range books {
		was, is := &b.known.settings, &b.next.settings
		same := b.known.assigned && was.TrailingStop.Equal(is.TrailingStop) && was.TrailingFrom.Equal(is.TrailingFrom) &&
			was.ExitsApply() == is.ExitsApply() && was.Strategy == is.Strategy && reflect.DeepEqual(was.Params, is.Params)
		if b.err != nil || b.hasHighs || same && !b.rehearsal.TracksHigh() {
			continue
		}
		if known := b.rehearsal.Highs(); len(known) > 0 {
			readers = append(readers, b)
			reads = append(reads, func(ctx context.Context) (func() bool, error) { return b.rehearsal.ReadHighs(ctx, known) })
		}
	}
	for i, loaded := range r.loadAll(ctx, reads) {
		readers[i].hasHighs, readers[i].lacksHighs = loaded, !loaded
	}
}

package load

import (
	"slices"
	"sync"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
)

const (
	// tradesPerBatch is the number of trades in a batch. It is small enough for all batches
	// to stay in the processor's cache.
	tradesPerBatch = 2048
	// batchesAhead is the number of batches that are read in advance.
	batchesAhead = 4
)

// buffers is a ring of reusable buffers for batches of trades. A batch stays valid until the ring
// returns to its buffer: while one batch is processed, batchesAhead are queued, one waits to be
// queued, and one is being read.
type buffers struct {
	all  [batchesAhead + 3][]exchange.Trade
	next int
}

// take returns the next buffer.
func (s *buffers) take() []exchange.Trade {
	space := &s.all[s.next]
	s.next = (s.next + 1) % len(s.all)
	if *space == nil {
		*space = make([]exchange.Trade, tradesPerBatch)
	}
	return *space
}

// copied returns the trades of source in buffers, since source may reuse its batch.
func copied(source backtest.Trades) backtest.Trades {
	return func(yield func([]exchange.Trade, error) bool) {
		var own buffers
		for page, err := range source {
			if err != nil {
				yield(nil, err)
				return
			}
			for part := range slices.Chunk(page, tradesPerBatch) {
				space := own.take()
				if !yield(space[:copy(space, part)], nil) {
					return
				}
			}
		}
	}
}

// readAhead returns the trades of source, which it reads in a second goroutine while the
// caller processes earlier ones. The goroutine ends with the caller's loop.
func readAhead(source backtest.Trades) backtest.Trades {
	type batch struct {
		trades []exchange.Trade
		err    error
	}
	return func(yield func([]exchange.Trade, error) bool) {
		read, stop := make(chan batch, batchesAhead), make(chan struct{})
		var reader sync.WaitGroup
		reader.Go(func() {
			defer close(read)
			for trades, err := range copied(source) {
				select {
				case read <- batch{trades, err}:
				case <-stop:
					return
				}
			}
		})
		defer reader.Wait()
		defer close(stop)
		for b := range read {
			if !yield(b.trades, b.err) {
				return
			}
		}
	}
}

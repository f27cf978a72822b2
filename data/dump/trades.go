package dump

import (
	"context"
	"errors"
	"io"
	"iter"

	"hedgehog/exchange"
)

// sampleSize is the number of trades that FirstTrades reads.
const sampleSize = 1000

// FirstTrades returns the symbol of the file of trades at path, and its first thousand valid trades.
func FirstTrades(ctx context.Context, path string, opts Options) (symbol string, first []exchange.Trade, err error) {
	opts.SkipBad = true // invalid lines are reported when the whole file is read
	reader, err := Open(ctx, path, opts)
	if err != nil {
		return "", nil, err
	}
	defer func() { err = errors.Join(err, reader.Close()) }()
	for trades, err := range reader.Batches() {
		if err != nil {
			return "", nil, err
		}
		if first = append(first, trades...); len(first) >= sampleSize {
			break
		}
	}
	return reader.Name().Symbol, first[:min(len(first), sampleSize)], nil
}

// Events returns the remaining trades as NextEvent does. An error ends them.
func (r *Reader) Events() iter.Seq2[exchange.TradeEvent, error] {
	return func(yield func(exchange.TradeEvent, error) bool) {
		for {
			t, err := r.NextEvent()
			if errors.Is(err, io.EOF) || !yield(t, err) || err != nil {
				return
			}
		}
	}
}

package exchange

import (
	"context"
	"fmt"
	"iter"
)

// TradeHistory is the part of Exchange that returns past trades.
type TradeHistory interface {
	TradesFrom(ctx context.Context, symbol string, fromID int64, limit int) ([]TradeEvent, error)
}

// TradePageSize is the maximum number of trades in one response of the exchange.
const TradePageSize = 1000

// MaxStreamDelay is the longest delay of a stream. Older trades are replayed ones, and count from their arrival.
const MaxStreamDelay = Hour

// TradeRange returns an iterator over the trades of symbol with the ids first to last,
// both included. If last is zero, it continues to the most recent trade. Trades are
// requested in pages while the caller iterates. An error, from the exchange or because
// ids do not rise, is yielded once and ends the iteration.
func TradeRange(ctx context.Context, h TradeHistory, symbol string, first, last int64) iter.Seq2[*TradeEvent, error] {
	return func(yield func(*TradeEvent, error) bool) {
		for next := first; last == 0 || next <= last; {
			from := next
			if from == 0 {
				from = -1 // TradesFrom returns the most recent trades for 0
			}
			limit := int64(TradePageSize)
			if last != 0 {
				limit = min(last-next, limit-1) + 1
			}
			page, err := h.TradesFrom(ctx, symbol, from, int(limit))
			if err != nil {
				yield(nil, fmt.Errorf("trades of %s from id %d: %w", symbol, next, err))
				return
			}
			for i := range page {
				t := &page[i]
				if t.ID < next {
					yield(nil, fmt.Errorf("trades of %s from id %d: id %d is out of order", symbol, next, t.ID))
					return
				}
				if last != 0 && t.ID > last {
					return
				}
				next = t.ID + 1
				if !yield(t, nil) {
					return
				}
			}
			if len(page) == 0 || last == 0 && len(page) < TradePageSize {
				return
			}
		}
	}
}

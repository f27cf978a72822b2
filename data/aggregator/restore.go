package aggregator

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/human"
)

// restore rebuilds the open candles from the stored trades, once.
func (a *Aggregator) restore(ctx context.Context) error {
	if a.restored {
		return nil
	}
	if a.Fetch != nil {
		a.unfetched = a.Fetch(ctx)
	}
	a.candles, a.complete = Candles{}, nil
	defer func() { a.page = nil }() // only useful for the many gaps between stored trades
	from, err := a.skipStored(ctx)
	if err != nil {
		return err
	}
	last, ok, err := a.store.LastTradeBefore(ctx, a.symbol, from)
	if err != nil {
		return fmt.Errorf("stored trade before: %w", err)
	}
	if a.last = last; !ok {
		a.last = -1
	}
	for t, err := range a.store.TradesSince(ctx, a.symbol, from) {
		if err != nil {
			return fmt.Errorf("stored trades: %w", err)
		}
		if err := a.addWithMissing(ctx, &t); err != nil {
			return err
		}
	}
	a.restored = true
	return nil
}

// skipStored makes the candles of each length continue after the last stored one. It
// returns the trade time from which on trades are needed.
func (a *Aggregator) skipStored(ctx context.Context) (from exchange.Micros, err error) {
	for i, minutes := range exchange.CandleMinutes {
		c, ok, err := a.store.LastCandle(ctx, a.symbol, minutes)
		if err != nil {
			return 0, fmt.Errorf("last candle of %s: %w", human.Count(minutes, "minute"), err)
		}
		var next exchange.Micros
		if ok {
			next = c.StartTime + exchange.Minutes(minutes)
			a.candles.SkipUntil(minutes, next)
			a.storedUntil = max(a.storedUntil, next)
		}
		if i == 0 || next < from {
			from = next
		}
	}
	return from, nil
}

// fillGap adds the trades between the last one and next, which were not received, or drops the
// open candles if they are more than MaxGap.
func (a *Aggregator) fillGap(ctx context.Context, next *exchange.TradeEvent) error {
	first, last := a.last+1, next.ID-1
	if last-first >= a.MaxGap {
		a.log.Warn("open candles dropped: too many trades missing", "first_id", first, "last_id", last)
		a.addGap(next)
		a.candles.Drop()
		return nil
	}
	missing, err := a.fetchMissing(ctx, first, last)
	if err != nil {
		return err
	}
	for _, t := range missing {
		if err := a.add(ctx, t); err != nil {
			return err
		}
	}
	if a.last < last { // the exchange's records can lag behind its stream
		a.addGap(next)
	}
	if a.restored {
		// Trades before these may not be stored yet. If these were, the streamer would
		// continue after them at the next start and leave a gap.
		return nil
	}
	// Store them, or every start would fetch them again: the trades stored on a node
	// have a gap for each time that another node owned the symbol.
	if err := a.store.StoreMissed(ctx, a.symbol, missing); err != nil {
		return fmt.Errorf("store trades %d to %d: %w", first, last, err)
	}
	return nil
}

// fetchMissing returns the trades from id first to id last that the exchange has. A
// request costs the same for one trade as for a full page, so the last page is kept
// for the gaps that follow.
func (a *Aggregator) fetchMissing(ctx context.Context, first, last int64) ([]*exchange.TradeEvent, error) {
	var found []*exchange.TradeEvent
	for first <= last {
		at, has := slices.BinarySearchFunc(a.page, first, func(t *exchange.TradeEvent, id int64) int { return cmp.Compare(t.ID, id) })
		covered := at < len(a.page) && (at > 0 || has) // by the page at hand
		if !covered {
			if err := a.fetchPage(ctx, first); err != nil {
				return nil, err
			}
			at = 0
		}
		for _, t := range a.page[at:] {
			if t.ID > last {
				return found, nil
			}
			found = append(found, t)
			first = t.ID + 1
		}
		if !covered && len(a.page) < exchange.TradePageSize {
			break // the exchange has no more
		}
	}
	return found, nil
}

// fetchPage replaces the page by the one that begins with id first.
func (a *Aggregator) fetchPage(ctx context.Context, first int64) error {
	a.page = a.page[:0:0]
	for t, err := range exchange.TradeRange(ctx, a.exchange, a.symbol, first, 0) {
		if err != nil {
			return err
		}
		if a.page = append(a.page, t); len(a.page) == exchange.TradePageSize {
			break
		}
	}
	return nil
}

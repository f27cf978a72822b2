package copies

import (
	"context"
	"fmt"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/storage/market"
)

const (
	// refetchEvery is the time between two requests for trades, after a burst of refetchBurst.
	refetchEvery = 503 * time.Millisecond
	refetchBurst = 5
	// refetchWait is the first part of a round, in which it may ask the exchange. A large loss takes hours, and must not
	// hold up the copies of other symbols.
	refetchWait = 30 * time.Second
	// Trades that the exchange did not have are requested again after these times.
	readerRetry     = 10 * time.Second
	backgroundRetry = time.Hour
)

const errNotAtExchange = sourceError("they are no longer available from the exchange")

// unavailableTrades are trades that the exchange did not have.
type unavailableTrades struct {
	ids exchange.IDSet
	at  time.Time
}

// refetch requests trades from the exchange. copying is the context for requests.
func (f *tradeFetch) refetch(ctx, copying context.Context, ids exchange.IDSet) error {
	if len(ids) == 0 {
		return nil
	}
	retry := readerRetry
	if f.plan.Background {
		limited, cancel := context.WithDeadline(copying, f.plan.deadline.Add(refetchWait-roundWait))
		defer cancel()
		retry, copying = backgroundRetry, limited
	}
	f.mu.Lock()
	known := f.unavailable[f.plan.Symbol]
	f.mu.Unlock()
	if time.Since(known.at) >= retry {
		known = unavailableTrades{at: time.Now()}
	}
	for _, run := range ids.Without(known.ids) {
		run, err := f.narrow(ctx, copying, run)
		if err == nil {
			err = f.refetchRun(ctx, copying, run)
		}
		if err != nil {
			return err
		}
	}
	if ids = ids.Intersect(f.missing); len(ids) == 0 {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.unavailable[f.plan.Symbol] = unavailableTrades{known.ids.With(ids...), known.at}
	return errNotAtExchange
}

func (f *tradeFetch) refetchRun(ctx, copying context.Context, ids exchange.IDRun) error {
	from, to := f.plan.period(ids)
	for ids.First < ids.End {
		page, err := f.page(copying, ids.First, int(min(ids.End-ids.First, exchange.TradePageSize)))
		if err != nil {
			return err
		}
		var found []exchange.Trade
		for _, t := range page {
			// Trades that do not fit between their neighbors have reused ids.
			fits := t.TradeTime >= from-maxDisorder && (to == 0 || t.TradeTime <= to+maxDisorder)
			if fits && ids.First <= t.ID && t.ID < ids.End {
				found, ids.First = append(found, t.Trade()), t.ID+1
			}
		}
		if len(found) == 0 {
			return nil
		}
		blocks, err := market.PackTrades(f.plan.Symbol, found)
		if err != nil {
			return sourceError(fmt.Sprintf("the trades from the exchange were rejected: %v", err))
		}
		for block := range slices.Chunk(blocks, 1) { // one, unless the exchange has holes
			if err := f.store(ctx, "the exchange", block); err != nil {
				return err
			}
		}
	}
	return nil
}

// narrow cuts a long run down to about the wanted period. No node has its trades, so only the exchange knows their times.
func (f *tradeFetch) narrow(ctx, copying context.Context, all exchange.IDRun) (exchange.IDRun, error) {
	ids := all
	from, to := f.plan.period(all)
	if since := max(f.plan.From, f.horizon); since > from {
		around, err := f.locate(copying, ids, since)
		if err == nil && f.plan.Background && around.First > ids.First {
			err = f.expire(ctx, around.First)
		}
		if err != nil {
			return ids, err
		}
		ids.First = around.First
	}
	if f.plan.To > 0 && (to == 0 || f.plan.To < to) {
		around, err := f.locate(copying, ids, f.plan.To)
		if err != nil {
			return ids, err
		}
		ids.End = around.End
	}
	f.missing = f.missing.Without(exchange.IDSet{all}.Without(exchange.IDSet{ids}))
	return ids, nil
}

// locate returns a part of ids such that lower ids are before a time, and higher ones are not. The part is one page
// long at most, unless the exchange lacks trades.
func (f *tradeFetch) locate(ctx context.Context, ids exchange.IDRun, at exchange.Micros) (exchange.IDRun, error) {
	for low := ids.First; ids.End-low > exchange.TradePageSize; {
		middle := low + (ids.End-low)/2
		page, err := f.page(ctx, middle, 1)
		switch {
		case err != nil:
			return ids, err
		case len(page) == 0 || page[0].ID != middle:
			low = middle // exchanges drop their oldest trades
		case page[0].TradeTime < at:
			low, ids.First = middle, middle
		default:
			ids.End = middle
		}
	}
	return ids, nil
}

func (f *tradeFetch) page(ctx context.Context, first int64, limit int) ([]exchange.TradeEvent, error) {
	if err := f.checkRoom(); err != nil {
		return nil, err
	}
	if first == 0 {
		first = -1 // 0 would return the latest trades
	}
	if f.limiter.Wait(ctx) == nil {
		page, err := f.history.TradesFrom(ctx, f.plan.Symbol, first, limit)
		if err == nil {
			return page, nil
		}
		if ctx.Err() == nil {
			return nil, sourceError(fmt.Sprintf("the request to the exchange failed: %v", err))
		}
	}
	return nil, sourceError("they have not been fetched from the exchange yet")
}

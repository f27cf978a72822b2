package okx

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"net/url"
	"slices"
	"strconv"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
	"hedgehog/exchange/okx/wire"
)

// TradesFrom implements exchange.Exchange. The exchange has the trades of three months. Implausible trades are left out and logged.
func (c *Client) TradesFrom(ctx context.Context, symbol string, fromID int64, limit int) ([]exchange.TradeEvent, error) {
	if err := link.CheckPage(symbol, limit); err != nil {
		return nil, fmt.Errorf("trades: %w", err)
	}
	var trades []exchange.TradeEvent
	var err error
	if fromID == 0 {
		trades, err = c.latestTrades(ctx, symbol, limit)
	} else {
		trades, err = c.tradesFrom(ctx, symbol, max(fromID, 0), limit)
	}
	if err == nil {
		trades, err = c.link.PlausibleTrades(ctx, trades)
	}
	if err != nil {
		return nil, fmt.Errorf("trades %s from %d: %w", symbol, fromID, err)
	}
	return trades, nil
}

func (c *Client) latestTrades(ctx context.Context, symbol string, limit int) ([]exchange.TradeEvent, error) {
	var trades []exchange.TradeEvent
	for before := int64(0); len(trades) < limit; before = trades[0].ID {
		page, err := c.tradesBefore(ctx, symbol, before)
		if err != nil {
			return nil, err
		}
		if trades = append(page, trades...); len(page) < pageSize || trades[0].ID == 0 {
			break
		}
	}
	return trades[max(0, len(trades)-limit):], nil
}

// tradesFrom reads pages until one is empty, or two in a row are short. One short page can be due to a gap in the ids, and in a busy
// market none is ever empty. The more full pages it has read, the more it requests at once, but none that would wait for the rate limit:
// it may lie beyond the newest trade.
func (c *Client) tradesFrom(ctx context.Context, symbol string, next int64, limit int) ([]exchange.TradeEvent, error) {
	var trades []exchange.TradeEvent
	for short := 0; short < 2 && len(trades) < limit && next < math.MaxInt64-int64(limit)-pageSize; {
		ends, room := []int64{next + pageSize}, c.limits.room(getTrades, lowPriorityPercent)
		for short == 0 && len(ends)*pageSize < min(3*len(trades), limit-len(trades), room*pageSize) {
			ends = append(ends, ends[len(ends)-1]+pageSize)
		}
		pages, errs := exchange.Parallel(ends, func(end int64) ([]exchange.TradeEvent, error) { return c.tradesBefore(ctx, symbol, end) })
		if err := cmp.Or(errs...); err != nil {
			return nil, err
		}
		for i, page := range pages {
			if page = slices.DeleteFunc(page, func(t exchange.TradeEvent) bool { return t.ID < next }); len(page) == 0 {
				return trades, nil
			}
			if trades, next = append(trades, page...), page[len(page)-1].ID+1; next != ends[i] {
				short++
				break // the following pages do not begin at next
			}
			short = 0
		}
	}
	return trades[:min(limit, len(trades))], nil
}

// tradesBefore returns a page of the latest trades with ids below before, or of all if that is 0. It is sorted by id.
func (c *Client) tradesBefore(ctx context.Context, symbol string, before int64) ([]exchange.TradeEvent, error) {
	if exchange.IsPerpetual(symbol) { // its contract size must be known
		if _, err := c.swap(ctx, symbol); err != nil {
			return nil, err
		}
	}
	params := url.Values{"instId": {c.knownID(symbol)}, "limit": {strconv.Itoa(pageSize)}}
	if before != 0 {
		params.Set("after", formatID(before))
	}
	below := cmp.Or(before, math.MaxInt64)
	trades, err := fetch(ctx, c, getTrades, params, func(w wire.Trade) (exchange.TradeEvent, error) {
		t, err := c.parseAnyTrade(w)
		if err == nil && (t.Symbol != symbol || t.ID >= below) {
			err = fmt.Errorf("trade %d of %s: want one of %s with an id below %d", t.ID, t.Symbol, symbol, below)
		}
		t.Source, below = exchange.Backfill, t.ID
		return t, err
	})
	slices.Reverse(trades)
	return trades, err
}

func parseTrade(w wire.Trade) (exchange.TradeEvent, error) {
	var p parser
	t := exchange.TradeEvent{
		Symbol: p.name("instId", w.InstID), ID: p.number("tradeId", w.TradeID, 0), Price: p.units("px", w.Price), Quantity: p.size("sz", w.Size),
		TradeTime: p.time("ts", w.Time), BuyerIsMaker: p.side(w.Side) == exchange.Sell,
	}
	return t, p.err
}

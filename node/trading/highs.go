package trading

import (
	"context"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// highsEvery is the shortest time between two reads of missed highs.
const highsEvery = 15 * exchange.Second

// missedHighs tracks the search for highs that the book has not seen: before its start, and while the stream missed trades.
type missedHighs struct {
	wanted, reading bool
	asked           exchange.Micros // when the latest read began
	covered         exchange.Micros // when the latest successful one began
	unread          trader.Blocker  // see noteRead

	// found waits for a price from foundAt or later. Beside a new high, an older price would look like a fall.
	found   []trader.High
	foundAt exchange.Micros
}

// followHighs passes missed highs to the book, and reads them when that is due.
func (t *Trader) followHighs() {
	h := &t.highs
	t.book.AwaitHighs(h.wanted || h.reading || len(h.found) > 0)
	if len(h.found) > 0 && t.book.NeedsHighsLater() {
		h.found, h.wanted, h.covered = nil, true, 0
	}
	if len(h.found) > 0 && t.book.RaiseHighs(t.options.Now(), h.foundAt, h.found) {
		h.found = nil
		t.perform()
	}
	if !h.wanted || h.reading || len(h.found) > 0 || t.options.Now()-h.asked < highsEvery {
		return
	}
	h.wanted = false
	known := append(t.book.Highs(), t.book.TrailHighs()...)
	if len(known) == 0 {
		h.wanted = t.book.Undecided() || t.book.NeedsHighsLater()
		t.noteRead(&h.unread, nil)
		return
	}
	now, symbol := t.options.Now(), t.book.Market().Symbol.Name
	for i := range known {
		known[i].Time = max(known[i].Time, exchange.CandleStart(h.covered-highsEvery, 1))
	}
	h.reading, h.asked = true, now
	t.call(func(ctx context.Context) func() {
		// A sale can depend on this read, so it must not wait behind the history that a node fetches at its start.
		found, err := readHighs(exchange.WithRegular(ctx), t.exchange, symbol, known, now)
		return func() {
			h.reading, h.found, h.foundAt = false, found, t.options.Now()
			t.noteRead(&h.unread, err)
			if err == nil {
				h.covered = now
			} else if ctx.Err() == nil {
				h.wanted = true
				t.logger.Warn("highs for trailing stops not read, trying again", "error", err)
			}
		}
	})
}

// readHighs returns prices that a symbol has reached since the times of the known highs. With an error, it returns those
// that it has found so far.
func readHighs(ctx context.Context, ex Exchange, symbol string, known []trader.High, now exchange.Micros) (found []trader.High, err error) {
	since, needsTrades, short := now, false, known[0].Short // a short position is the only one in its book
	for _, k := range known {
		since = min(since, k.Time)
	}
	for _, minutes := range []int{1, 15, 1440} {
		length := exchange.Minutes(minutes)
		count := int((now-since)/length) + 2
		candles, err := ex.Candles(ctx, symbol, minutes, min(count, exchange.CandlePageSize))
		if err != nil {
			return found, err
		}
		for _, c := range candles {
			best := c.High
			if short {
				best = c.Low
			}
			if c.Volume.Sign() > 0 {
				found = append(found, trader.High{Time: c.StartTime, Price: best, Short: short, Minutes: minutes})
			}
			// Only trades tell whether the high of a position's first candle came after the purchase.
			needsTrades = needsTrades || minutes == 1 && beginsBelow(known, c.StartTime, best)
		}
		if count <= exchange.CandlePageSize {
			break
		}
	}
	if !needsTrades {
		return found, nil
	}
	trades, err := ex.TradesFrom(ctx, symbol, 0, exchange.TradePageSize)
	for i := range trades {
		found = append(found, trader.High{Time: trades[i].TradeTime - 1, Price: trades[i].Price.Decimal(), Short: short}) // one at the time of a fill may precede it
	}
	return found, err
}

// beginsBelow reports whether a known high is below a price (above it, for a short position), and counts from within a minute.
func beginsBelow(known []trader.High, minute exchange.Micros, price decimal.Decimal) bool {
	return slices.ContainsFunc(known, func(k trader.High) bool {
		return minute < k.Time && k.Time < minute+exchange.Minute && strategy.Terms{Short: k.Short}.Better(price, k.Price)
	})
}

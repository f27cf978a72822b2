package aggregator

import (
	"cmp"
	"context"
	"slices"

	"hedgehog/exchange"
)

// gap is a range of candles of one length that lack trades. The zero value is none. The
// Aggregator publishes them as they are, and later stores those of the exchange.
type gap struct {
	first, last exchange.Micros // start times
	due         exchange.Micros // when to ask the exchange for them
	// early is set if it is also asked as soon as the last one ends, because much of that may be on another node.
	early bool
}

// recordsDelay is how long after the end of a candle the exchange is asked for it. Its
// records can lag behind by seconds.
const recordsDelay = exchange.Minute

// A former owner of the symbol may not have replaced its last candles yet, and those after them may be lost with its disk. So
// the first gap begins takeoverMargin before the end of the stored candles, unless these are older than maxTakeover.
const takeoverMargin, maxTakeover = 5 * exchange.Minute, 12 * exchange.Hour

// addGap records that trades before t are missing, and not only in the candle that contains t
// if there is an open one.
func (a *Aggregator) addGap(t *exchange.TradeEvent) {
	since := t.TradeTime
	if a.storedUntil != 0 && since-a.storedUntil < maxTakeover {
		since = min(since, a.storedUntil-takeoverMargin)
	}
	a.storedUntil = 0
	for i, minutes := range exchange.CandleMinutes {
		g := &a.gaps[i]
		g.last = exchange.CandleStart(t.TradeTime, minutes)
		g.early = a.unfetched
		g.first = cmp.Or(g.first, exchange.CandleStart(since, minutes))
		if open := &a.candles.open[i]; open.trades > 0 {
			g.first = min(g.first, open.start)
		}
		g.due = max(g.first+exchange.Minutes(minutes), t.TradeTime) + recordsDelay
	}
}

// replaceCandles stores the exchange's candles of the gaps, as far as they have ended before now.
func (a *Aggregator) replaceCandles(ctx context.Context, now exchange.Micros) error {
	for i, minutes := range exchange.CandleMinutes {
		g := &a.gaps[i]
		early := g.early && now >= g.last+exchange.Minutes(minutes)
		if g.first == 0 || now < g.due && !early {
			continue
		}
		g.early = g.early && !early
		g.due = now + recordsDelay                                    // after an error
		count := min((now-g.first)/exchange.Minutes(minutes)+2, 1000) // with the current one
		candles, err := a.exchange.Candles(exchange.WithHistory(ctx), a.symbol, minutes, int(count))
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err != nil {
			a.log.Warn("stored candles lack trades, trying again", "minutes", minutes, "first", g.first.Time(), "last", g.last.Time(), "error", err)
			continue
		}
		end := min(g.last+1, exchange.CandleStart(now, minutes))
		candles = slices.DeleteFunc(candles, func(c exchange.Candle) bool { return c.StartTime < g.first || c.StartTime >= end || c.Trades == 0 })
		if err := a.store.StoreCandles(ctx, a.symbol, candles); err != nil {
			return err
		}
		g.first, g.due = max(g.first, exchange.CandleStart(now-recordsDelay, minutes)), g.last+exchange.Minutes(minutes)+recordsDelay
		if g.first > g.last {
			*g = gap{}
		}
	}
	return nil
}

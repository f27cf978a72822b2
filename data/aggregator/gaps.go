package aggregator

import (
	"context"
	"slices"

	"hedgehog/exchange"
)

// gap is a range of candles of one length that lack trades. The zero value is none. The
// Aggregator publishes them as they are, and later stores those of the exchange.
type gap struct {
	first, last exchange.Micros // start times
	due         exchange.Micros // when to ask the exchange for them
}

// recordsDelay is how long after the end of a candle the exchange is asked for it. Its
// records can lag behind by seconds.
const recordsDelay = exchange.Minute

// addGap records that trades before t are missing, and not only in the candle that contains t
// if there is an open one.
func (a *Aggregator) addGap(t *exchange.TradeEvent) {
	for i, minutes := range exchange.CandleMinutes {
		g := &a.gaps[i]
		g.last = exchange.CandleStart(t.TradeTime, minutes)
		g.due = g.last + exchange.Minutes(minutes) + recordsDelay
		if open := &a.candles.open[i]; g.first == 0 && open.trades > 0 {
			g.first = open.start
		} else if g.first == 0 {
			g.first = g.last
		}
	}
}

// replaceCandles stores the exchange's candles of the gaps that have ended before now.
func (a *Aggregator) replaceCandles(ctx context.Context, now exchange.Micros) error {
	for i, minutes := range exchange.CandleMinutes {
		g := &a.gaps[i]
		if g.first == 0 || now < g.due {
			continue
		}
		g.due = now + recordsDelay                                    // after an error
		count := min((now-g.first)/exchange.Minutes(minutes)+2, 1000) // with the current one
		candles, err := a.exchange.Candles(exchange.WithLowPriority(ctx), a.symbol, minutes, int(count))
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err != nil {
			a.log.Warn("stored candles lack trades, trying again", "minutes", minutes, "first", g.first.Time(), "last", g.last.Time(), "error", err)
			continue
		}
		candles = slices.DeleteFunc(candles, func(c exchange.Candle) bool { return c.StartTime < g.first || c.StartTime > g.last || c.Trades == 0 })
		if err := a.store.StoreCandles(ctx, a.symbol, candles); err != nil {
			return err
		}
		*g = gap{}
	}
	return nil
}

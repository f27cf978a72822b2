package aggregator_test

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hedgehog/data/aggregator"
	"hedgehog/data/bus"
	"hedgehog/exchange"
	"hedgehog/storage"
)

func TestPublishedCandlesMatchTheTradesOfADay(t *testing.T) {
	trades := tradesOfADay()
	candles := candlesOf(aggregate(t, database{openDB(t).Market}, history(nil), discardLog(), symbol, trades))
	for _, minutes := range exchange.CandleMinutes {
		wantCandles(t, ofLength(candles, minutes), plainCandles(trades, int64(minutes)))
	}
}

func TestCrashesDoNotChangeStoredCandles(t *testing.T) {
	db := openDB(t)
	runs := 0
	rapid.Check(t, func(rt *rapid.T) {
		runs++
		symbol := fmt.Sprintf("S%d", runs) // so that runs do not share rows
		trades := drawTrades(rt, symbol)
		// Leave out some trades, which only the exchange has. Always publish the first trade
		// of a day: after a crash, a gap before it would not be noticed.
		var published []*exchange.TradeEvent
		for i, trade := range trades {
			sameDay := i > 0 && trade.TradeTime/day == trades[i-1].TradeTime/day
			if !sameDay || i == len(trades)-1 || rapid.IntRange(0, 9).Draw(rt, "missing") > 0 {
				published = append(published, trade)
			}
		}
		restart := func() []bus.Event { return resume(rt, db, symbol, trades, published) }
		for range rapid.IntRange(0, 2).Draw(rt, "crashes") {
			events := restart()
			if rapid.Bool().Draw(rt, "candles first") {
				candlesFirst(events)
			}
			store(rt, db, events[:rapid.IntRange(0, len(events)).Draw(rt, "stored events")])
		}
		store(rt, db, restart())
		for _, minutes := range exchange.CandleMinutes {
			wantCandles(rt, storedCandles(rt, db, symbol, minutes), plainCandles(trades, int64(minutes)))
		}
	})
}

func TestEarlyCrashAndLaterGapsLoseNoCandles(t *testing.T) {
	const pauses = `1us 7h 30s 30s 21m 26h 20us 4s 30h 1s 30m 11us 30us 0us 1h 5h 28s 1us 15s 6h 0s 24s 6s 23h 0s 30h 1m 10m 9s 30s
		3s 28s 2us 1us 5m 15h 19h 1h 23h 28us 0h 2h 3h 24us 23s 7h 0m 4h 10us 13s 0m 11s 2us 1m 14h 28s 5s 1h 1m`
	missing := []int64{14, 15, 16, 18, 30, 33, 40, 46, 47, 50, 51} // only the exchange has these trades
	var trades, published []*exchange.TradeEvent
	at := midnight
	for i, text := range strings.Fields(pauses) {
		pause, err := time.ParseDuration(text)
		if err != nil {
			t.Fatal(err)
		}
		at += exchange.Micros(pause.Microseconds())
		next := trade(int64(i+1), at, strconv.Itoa(1+i*37%101))
		trades = append(trades, next)
		if !slices.Contains(missing, next.ID) {
			published = append(published, next)
		}
	}
	db := openDB(t)
	store(t, db, resume(t, db, symbol, trades, published)[:7]) // the crash loses the other events
	store(t, db, resume(t, db, symbol, trades, published))
	for _, minutes := range exchange.CandleMinutes {
		wantCandles(t, storedCandles(t, db, symbol, minutes), plainCandles(trades, int64(minutes)))
	}
}

// resume runs a new Aggregator on the published trades that are not stored yet, and returns the events on the bus.
func resume(tb failer, db *storage.DB, symbol string, trades, published []*exchange.TradeEvent) []bus.Event {
	tb.Helper()
	last, _, err := db.Market.LastTradeID(context.Background(), symbol)
	if err != nil {
		tb.Fatalf("last stored trade: %v", err)
	}
	next := slices.IndexFunc(published, func(t *exchange.TradeEvent) bool { return t.ID > last })
	if next < 0 {
		next = len(published)
	}
	type start struct {
		minutes int
		at      exchange.Micros
	}
	known := make(map[start]bool)
	for _, minutes := range exchange.CandleMinutes {
		for _, c := range storedCandles(tb, db, symbol, minutes) {
			known[start{minutes, c.StartTime}] = true
		}
	}
	events := aggregate(tb, database{db.Market}, history(trades), discardLog(), symbol, published[next:])
	for _, c := range candlesOf(events) {
		if known[start{c.Minutes, c.StartTime}] {
			tb.Fatalf("published again: %v", *c)
		}
	}
	return events
}

// candlesFirst moves each candle before the trade that completed it. A collector receives
// them in this order if the trade is delivered to the aggregator first.
func candlesFirst(events []bus.Event) {
	for i := 1; i < len(events); i++ {
		_, isCandle := events[i].(*exchange.Candle)
		if _, afterTrade := events[i-1].(*exchange.TradeEvent); isCandle && afterTrade {
			events[i-1], events[i] = events[i], events[i-1]
		}
	}
}

func TestGapIsFilledFromTheExchange(t *testing.T) {
	trades := []*exchange.TradeEvent{
		trade(10, midnight, "10"), trade(11, midnight+second, "9.5"), trade(12, midnight+2*second, "11"),
		trade(13, midnight+minute, "10"), trade(14, midnight+2*minute, "10"),
	}
	for _, c := range []struct {
		name      string
		stored    []int // indices of trades
		published []int // likewise, after the start
	}{
		{"between published trades", nil, []int{0, 2, 4}},
		{"between stored and published trades", []int{0, 1}, []int{3, 4}},
		{"between stored trades", []int{0, 3}, []int{4}},
	} {
		t.Run(c.name, func(t *testing.T) {
			db := openDB(t)
			for _, i := range c.stored {
				store(t, db, []bus.Event{trades[i]})
			}
			var published []*exchange.TradeEvent
			for _, i := range c.published {
				published = append(published, trades[i])
			}
			candles := candlesOf(aggregate(t, database{db.Market}, history(trades), discardLog(), symbol, published))
			wantCandles(t, ofLength(candles, 1), plainCandles(trades, 1))
		})
	}
}

// After a restart the Aggregator adds the trades since the last stored candles. The first
// of these trades may be missing too.
func TestGapAfterLastStoredCandleIsFilled(t *testing.T) {
	trades := []*exchange.TradeEvent{
		trade(10, midnight-second, "10"), trade(11, midnight, "9"), trade(12, midnight+second, "12"),
		trade(13, midnight+2*second, "11"), trade(14, midnight+minute, "10"),
	}
	first := aggregate(t, database{openDB(t).Market}, history(trades), discardLog(), symbol, trades[:2])
	if n := len(candlesOf(first)); n != len(exchange.CandleMinutes) {
		t.Fatalf("%d candles end at midnight, want one of each length", n)
	}
	for name, stored := range map[string][]*exchange.TradeEvent{"later trades stored": {trades[0], trades[3]}, "no later trade stored": {trades[0]}} {
		t.Run(name, func(t *testing.T) {
			db := openDB(t)
			for _, c := range candlesOf(first) {
				store(t, db, []bus.Event{c})
			}
			for _, s := range stored {
				store(t, db, []bus.Event{s})
			}
			candles := candlesOf(aggregate(t, database{db.Market}, history(trades), discardLog(), symbol, trades[4:]))
			wantCandles(t, ofLength(candles, 1), plainCandles(trades[1:], 1))
		})
	}
}

// counting is a history that counts requests.
type counting struct {
	history
	requests int
}

func (c *counting) Candles(context.Context, string, int, int) ([]exchange.Candle, error) {
	return nil, nil
}

func (c *counting) TradesFrom(ctx context.Context, symbol string, fromID int64, limit int) ([]exchange.TradeEvent, error) {
	c.requests++
	return c.history.TradesFrom(ctx, symbol, fromID, limit)
}

// When a symbol moves between nodes, the trades stored on each have many gaps. Each gap
// used to cost a request at every start, which used up the exchange's rate limit.
func TestManyGapsTakeFewRequestsAndOnlyOnce(t *testing.T) {
	var trades []*exchange.TradeEvent
	var stored []bus.Event
	for id := int64(1); id <= 2500; id++ {
		trades = append(trades, trade(id, midnight+exchange.Micros(id)*second/10, "10"))
		if id%10 < 5 {
			stored = append(stored, trades[id-1])
		}
	}
	db := openDB(t)
	store(t, db, stored)
	ex := &counting{history: trades}
	for start, want := range []int{3, 0} {
		ex.requests = 0
		candles := candlesOf(aggregate(t, database{db.Market}, ex, discardLog(), symbol, []*exchange.TradeEvent{trade(2501, midnight+5*minute, "10")}))
		wantCandles(t, ofLength(candles, 1), plainCandles(append(trades[:len(trades):len(trades)], trade(2501, midnight+5*minute, "10")), 1))
		if ex.requests != want {
			t.Errorf("start %d took %d requests, want %d", start+1, ex.requests, want)
		}
	}
}

func TestLargeGapDropsOpenCandles(t *testing.T) {
	log := new(bytes.Buffer)
	logTo := slog.New(slog.NewTextHandler(log, nil))
	for _, missing := range []int64{aggregator.DefaultMaxGap, aggregator.DefaultMaxGap + 1} {
		t.Run(fmt.Sprintf("%d trades", missing), func(t *testing.T) {
			before := []*exchange.TradeEvent{trade(1, midnight, "10"), trade(2, midnight+minute, "12"), trade(3, midnight+minute, "12")}
			id := 3 + missing + 1
			after := []*exchange.TradeEvent{
				trade(id, midnight+10*minute, "20"), trade(id+1, midnight+10*minute, "21"), trade(id+2, midnight+11*minute, "22"), trade(id+3, midnight+day, "23"),
			}
			all := slices.Clone(before)
			for id := int64(4); id < 4+missing; id++ {
				all = append(all, trade(id, midnight+2*minute, "15"))
			}
			all = append(all, after...)
			dropped := missing > aggregator.DefaultMaxGap
			log.Reset()

			// In one run, and with a restart after the gap.
			db := openDB(t)
			events := aggregate(t, database{db.Market}, history(all), logTo, symbol, append(slices.Clone(before), after...))
			for _, minutes := range exchange.CandleMinutes {
				want := plainCandles(all, int64(minutes))
				if dropped {
					want = plainCandles(after, int64(minutes))
					if minutes == 1 { // the first one was complete before the gap
						want = append(plainCandles(before, 1), want...)
					}
				}
				wantCandles(t, ofLength(candlesOf(events), minutes), want)
			}
			if said := strings.Contains(log.String(), "open candles dropped"); said != dropped {
				t.Errorf("logged that candles were dropped: %t, want %t", said, dropped)
			}
			completing := slices.IndexFunc(events, func(e bus.Event) bool { return e == bus.Event(after[3]) })
			db = openDB(t)
			store(t, db, events[:completing])
			resumed := aggregate(t, database{db.Market}, history(all), discardLog(), symbol, after[3:])
			if got, want := candlesOf(resumed), candlesOf(events[completing:]); !slices.EqualFunc(got, want, func(a, b *exchange.Candle) bool { return sameCandle(*a, *b) }) {
				t.Errorf("candles after a restart\n got %v\nwant %v", got, want)
			}
		})
	}
}

func TestCandlesThatLackTradesAreReplaced(t *testing.T) {
	trades := []*exchange.TradeEvent{
		trade(1, midnight, "10"), trade(2, midnight+80*minute, "15"), trade(3, midnight+90*minute, "9"), trade(4, midnight+90*minute+1, "11"),
		trade(5, midnight+91*minute, "12"), trade(6, midnight+92*minute, "13"), trade(7, midnight+day, "14"), trade(8, midnight+day+2*minute, "16"),
	}
	for _, c := range []struct {
		name       string
		seen, lags []*exchange.TradeEvent // by the node; by the exchange's records of trades
		first      int                    // index of the first trade whose candles are complete
	}{
		{"after a takeover", trades[3:], trades, 2},
		{"after trades that the exchange does not return", slices.Concat(trades[:1], trades[3:]), trades[:2], 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			db := openDB(t)
			ex := &lagging{history: trades, trades: c.lags}
			store(t, db, aggregate(t, database{db.Market}, ex, discardLog(), symbol, c.seen))
			for _, minutes := range exchange.CandleMinutes {
				want := plainCandles(trades, int64(minutes))
				first := exchange.CandleStart(trades[c.first].TradeTime, minutes)
				want = slices.DeleteFunc(want, func(k exchange.Candle) bool { return k.StartTime < first })
				wantCandles(t, storedCandles(t, db, symbol, minutes), want)
			}
		})
	}
}

// lagging is an exchange whose records of trades lag behind its candles. The first request for
// candles fails.
type lagging struct {
	history
	trades history
	failed bool
}

func (l *lagging) Candles(ctx context.Context, symbol string, minutes, limit int) ([]exchange.Candle, error) {
	if !l.failed {
		l.failed = true
		return nil, exchange.ErrUnavailable
	}
	return l.history.Candles(ctx, symbol, minutes, limit)
}

func (l *lagging) TradesFrom(ctx context.Context, symbol string, fromID int64, limit int) ([]exchange.TradeEvent, error) {
	return l.trades.TradesFrom(ctx, symbol, fromID, limit)
}

func TestRestartKeepsLateTradeInCandle(t *testing.T) {
	trades := []*exchange.TradeEvent{
		trade(1, midnight, "10"), trade(2, midnight+minute, "11"), trade(3, midnight+minute-1, "12"), trade(4, midnight+2*minute, "13"),
	}
	db := openDB(t)
	store(t, db, aggregate(t, database{db.Market}, history(nil), discardLog(), symbol, trades[:3]))
	candles := candlesOf(aggregate(t, database{db.Market}, history(nil), discardLog(), symbol, trades[3:]))
	if len(candles) != 1 || candles[0].Trades != 2 {
		t.Errorf("candles after a restart: %v, want one with the late trade too", candles)
	}
}

func TestReplayedTradesAreIgnored(t *testing.T) {
	live := []*exchange.TradeEvent{trade(1, midnight, "10"), trade(2, midnight+minute, "11"), trade(3, midnight+2*minute, "12")}
	mixed := slices.Clone(live)
	for i, at := range []exchange.Micros{midnight, midnight + day, midnight + 2*day} {
		replayed := trade(int64(i)+2, at, "99")
		replayed.Source = exchange.Replay
		mixed = slices.Insert(mixed, 2*i, replayed)
	}
	candles := candlesOf(aggregate(t, database{openDB(t).Market}, history(nil), discardLog(), symbol, mixed))
	wantCandles(t, ofLength(candles, 1), plainCandles(live, 1))
	if len(candles) != 2 {
		t.Errorf("%d candles, want 2", len(candles))
	}
}

// Without collected trades, the former owner has left a candle that lacks trades, and its later ones are lost.
func TestNewOwnerReplacesTheLastCandlesOfTheFormerOne(t *testing.T) {
	var trades []*exchange.TradeEvent
	for i := range exchange.Micros(20) {
		trades = append(trades, trade(int64(i), midnight-4*minute+i*minute/2, "10"))
	}
	db := openDB(t)
	store(t, db, []bus.Event{&plainCandles(trades[1:], 1)[0]})
	store(t, db, aggregate(t, database{db.Market}, history(trades), discardLog(), symbol, trades[11:]))
	for _, minutes := range []int{1, 15, 1440} {
		wantCandles(t, storedCandles(t, db, symbol, minutes), plainCandles(trades, int64(minutes)))
	}
}

package aggregator_test

import (
	"context"
	"errors"
	"iter"
	"log/slog"
	"slices"
	"testing"

	"hedgehog/data/aggregator"
	"hedgehog/data/bus"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/storagetest"
)

const (
	symbol = "XRPETH"
	second = exchange.Micros(1_000_000)
	minute = 60 * second
	day    = 1440 * minute
	// midnight is a time at which a candle of every length starts: 11 October 2019.
	midnight = exchange.Micros(1570752000) * second
)

func amount(s string) decimal.Decimal { return decimal.RequireFromString(s) }

func trade(id int64, at exchange.Micros, price string) *exchange.TradeEvent {
	return &exchange.TradeEvent{Symbol: symbol, ID: id, Price: exchange.MustParseUnits(price), Quantity: 2e8, TradeTime: at}
}

// plainCandles computes the complete candles of a length in the simplest way: it groups
// the trades by start time and leaves out the last group.
func plainCandles(trades []*exchange.TradeEvent, minutes int64) []exchange.Candle {
	var candles []exchange.Candle
	for i := 0; i < len(trades); {
		length := 60 * minutes
		start := int64(trades[i].TradeTime) / 1_000_000 / length * length * 1_000_000
		c := exchange.Candle{Symbol: trades[i].Symbol, Minutes: int(minutes), StartTime: exchange.Micros(start), Open: trades[i].Price.Decimal()}
		var prices, quantities []decimal.Decimal
		for ; i < len(trades) && int64(trades[i].TradeTime) < start+length*1_000_000; i++ {
			prices, quantities = append(prices, trades[i].Price.Decimal()), append(quantities, trades[i].Quantity.Decimal())
		}
		c.High, c.Low = decimal.Highest(prices...), decimal.Lowest(prices...)
		c.Close, c.Volume, c.Trades = prices[len(prices)-1], decimal.Sum(decimal.Zero, quantities...), int64(len(prices))
		candles = append(candles, c)
	}
	return candles[:max(0, len(candles)-1)]
}

func sameCandle(a, b exchange.Candle) bool {
	return a.Symbol == b.Symbol && a.Minutes == b.Minutes && a.StartTime == b.StartTime && a.Trades == b.Trades &&
		a.Open.Equal(b.Open) && a.High.Equal(b.High) && a.Low.Equal(b.Low) && a.Close.Equal(b.Close) && a.Volume.Equal(b.Volume)
}

// failer is a testing.TB or a *rapid.T.
type failer interface {
	Helper()
	Fatalf(format string, args ...any)
}

func wantCandles(tb failer, got, want []exchange.Candle) {
	tb.Helper()
	if !slices.EqualFunc(got, want, sameCandle) {
		tb.Fatalf("candles\n got %v\nwant %v", got, want)
	}
}

// ofLength returns the candles of a length.
func ofLength(candles []*exchange.Candle, minutes int) []exchange.Candle {
	var chosen []exchange.Candle
	for _, c := range candles {
		if c.Minutes == minutes {
			chosen = append(chosen, *c)
		}
	}
	return chosen
}

// tradesOfADay returns the generated trades of the day that begins at midnight.
func tradesOfADay() (trades []*exchange.TradeEvent) {
	for _, t := range exchangetest.Trades(exchangetest.FirstDay) {
		event := t.Event("XRPETH")
		event.Source = exchange.Live
		trades = append(trades, &event)
	}
	return trades
}

// history implements exchange.TradeHistory with trades in order of id.
type history []*exchange.TradeEvent

func (h history) TradesFrom(_ context.Context, _ string, fromID int64, limit int) ([]exchange.TradeEvent, error) {
	var page []exchange.TradeEvent
	for _, t := range h {
		if t.ID >= fromID && len(page) < limit {
			page = append(page, *t)
		}
	}
	return page, nil
}

// Candles returns all candles, also those without a trade after them.
func (h history) Candles(_ context.Context, _ string, minutes, _ int) ([]exchange.Candle, error) {
	if len(h) == 0 {
		return nil, nil
	}
	last := *h[len(h)-1]
	last.TradeTime += 2 * day
	return plainCandles(append(h[:len(h):len(h)], &last), int64(minutes)), nil
}

// database implements aggregator.Store with a real database.
type database struct{ *market.DB }

func (d database) StoreCandles(ctx context.Context, _ string, candles []exchange.Candle) error {
	var b market.Batch
	for i := range candles {
		b.Candles = append(b.Candles, &candles[i])
	}
	_, err := d.Write(ctx, b)
	return err
}

func (d database) TradesSince(ctx context.Context, symbol string, from exchange.Micros) iter.Seq2[exchange.TradeEvent, error] {
	return d.Trades(ctx, symbol, market.TradeRange{From: from})
}

func (d database) StoreMissed(ctx context.Context, _ string, trades []*exchange.TradeEvent) error {
	_, err := d.Write(ctx, market.Batch{Trades: trades})
	return err
}

func openDB(tb testing.TB) *storage.DB {
	tb.Helper()
	return storagetest.New(tb)
}

// store writes the events as a collector does.
func store(tb failer, db *storage.DB, events []bus.Event) {
	tb.Helper()
	var b market.Batch
	for _, e := range events {
		switch e := e.(type) {
		case *exchange.TradeEvent:
			b.Trades = append(b.Trades, e)
		case *exchange.Candle:
			b.Candles = append(b.Candles, e)
		}
	}
	if _, err := db.Market.Write(context.Background(), b); err != nil {
		tb.Fatalf("store: %v", err)
	}
}

// storedCandles returns the stored candles of a length.
func storedCandles(tb failer, db *storage.DB, symbol string, minutes int) []exchange.Candle {
	tb.Helper()
	candles, err := db.Market.Candles(context.Background(), symbol, minutes, market.CandleRange{})
	if err != nil {
		tb.Fatalf("stored candles: %v", err)
	}
	return candles
}

// aggregate publishes the trades one by one for a new Aggregator. It returns all trades
// and candles published on the bus, in order.
func aggregate(tb failer, s aggregator.Store, ex aggregator.Exchange, log *slog.Logger, symbol string, trades []*exchange.TradeEvent) []bus.Event {
	tb.Helper()
	b := bus.New()
	// Lossy, so that Settle does not wait for it, with room for everything.
	seen := b.Subscribe(bus.Options{Name: "test", Capacity: 50_000, Lossy: true}, bus.TradeEvents(symbol), bus.OHLC(symbol))
	defer seen.Close()
	sub := b.Subscribe(bus.Options{Name: "aggregator"}, bus.TradeEvents(symbol))
	defer sub.Close()
	stopped := errors.New("stopped")
	ctx, stop := context.WithCancelCause(context.Background())
	ended := make(chan error, 1)
	go func() {
		ended <- aggregator.New(symbol, s, ex, b, sub, log).Run(ctx)
		sub.Close() // so that publishing does not block after a failed run
	}()
	// When this replayed trade has been ignored, the Aggregator has restored its candles.
	ignored := &exchange.TradeEvent{Symbol: symbol, ID: 1 << 40, Price: 1e8, Quantity: 1e8, Source: exchange.Replay}
	for _, t := range append([]*exchange.TradeEvent{ignored}, trades...) {
		if err := errors.Join(b.Publish(ctx, bus.TradeEvents(symbol), t), b.WaitIdle(ctx, bus.TradeEvents(symbol))); err != nil {
			tb.Fatalf("trade %d: %v", t.ID, err)
		}
	}
	stop(stopped)
	if err := <-ended; !errors.Is(err, stopped) {
		tb.Fatalf("run: %v, want the cause", err)
	}
	var events []bus.Event
	for seen.Waiting() > 0 {
		m, err := seen.Next(context.Background())
		if err != nil {
			tb.Fatalf("events: %v", err)
		}
		if m.Event != bus.Event(ignored) {
			events = append(events, m.Event)
		}
	}
	return events
}

// candlesOf returns the candles among the events.
func candlesOf(events []bus.Event) []*exchange.Candle {
	var candles []*exchange.Candle
	for _, e := range events {
		if c, ok := e.(*exchange.Candle); ok {
			candles = append(candles, c)
		}
	}
	return candles
}

func discardLog() *slog.Logger { return slog.New(slog.DiscardHandler) }

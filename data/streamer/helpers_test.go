package streamer_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"slices"
	"testing"

	"hedgehog/data/bus"
	"hedgehog/data/streamer"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

const symbol = "XRPETH"

func amount(s string) decimal.Decimal { return decimal.RequireFromString(s) }

// newEngine returns a simulated exchange with the named symbols, in memory.
func newEngine(tb testing.TB, names ...string) *sim.Engine {
	tb.Helper()
	var symbols []exchange.Symbol
	for _, name := range names {
		symbols = append(symbols, exchange.Symbol{Name: name, Status: "TRADING", BaseAsset: "XRP", QuoteAsset: "ETH",
			BaseAssetPrecision: 8, QuoteAssetPrecision: 8})
	}
	engine, err := sim.New(sim.DefaultConfig(exchange.ExchangeInfo{Symbols: symbols})) // no limits on requests
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		if err := engine.Close(); err != nil {
			tb.Error(err)
		}
	})
	return engine
}

func trade(id int64) exchange.TradeEvent {
	return exchange.TradeEvent{Symbol: symbol, ID: id, Price: exchange.MustParseUnits("0.00141342"), Quantity: 23e8,
		TradeTime: exchange.Micros(id) * 1_000_000}
}

// makeTrades makes the trades from id first to id last at the exchange.
func makeTrades(tb testing.TB, engine *sim.Engine, first, last int64) {
	tb.Helper()
	for id := first; id <= last; id++ {
		if err := engine.Trade(trade(id)); err != nil {
			tb.Fatal(err)
		}
	}
}

func local(engine *sim.Engine) *sim.Client {
	return sim.NewClient(engine, "test", "hedgehog/test (streamer)")
}

// scripted is an exchange whose trade stream is a function of the test: script calls the
// sink as an exchange client would.
type scripted struct {
	*sim.Client
	script    func(ctx context.Context, sink exchange.TradeSink) error
	tradesErr error // returned by TradesFrom if not nil
}

func (s *scripted) StreamTrades(ctx context.Context, _ string, sink exchange.TradeSink) error {
	return s.script(ctx, stepSink{sink})
}

// stepSink waits after each call until the history has processed it.
type stepSink struct{ exchange.TradeSink }

func (s stepSink) Connected(ctx context.Context) error {
	return s.step(ctx, s.TradeSink.Connected(ctx))
}

func (s stepSink) Trade(ctx context.Context, t *exchange.TradeEvent) error {
	return s.step(ctx, s.TradeSink.Trade(ctx, t))
}

func (s stepSink) step(ctx context.Context, err error) error {
	if err == nil {
		streamer.WaitHistory(ctx, s.TradeSink)
		err = context.Cause(ctx)
	}
	return err
}

// errStreamEnded ends the history of a stream that has ended.
var errStreamEnded = errors.New("stream ended")

// run runs the stream and its history until one of them ends, and returns its error.
func run(ctx context.Context, s *streamer.Streamer) (err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	var history error
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		history = s.RunHistory(ctx)
		cancel(history)
	}()
	defer func() { // also when the script panics
		cancel(errStreamEnded)
		<-ended
		if err == nil && !errors.Is(history, errStreamEnded) {
			err = history
		}
	}()
	return s.Run(ctx)
}

func (s *scripted) TradesFrom(ctx context.Context, symbol string, fromID int64, limit int) ([]exchange.TradeEvent, error) {
	if s.tradesErr != nil {
		return nil, s.tradesErr
	}
	return s.Client.TradesFrom(ctx, symbol, fromID, limit)
}

// send calls the sink for each trade.
func send(ctx context.Context, sink exchange.TradeSink, ids ...int64) error {
	for _, id := range ids {
		t := trade(id)
		if err := sink.Trade(ctx, &t); err != nil {
			return err
		}
	}
	return nil
}

// subscribe subscribes to the topic, with a queue large enough for any test.
func subscribe(tb testing.TB, b *bus.Bus, topic bus.Topic) *bus.Subscription {
	tb.Helper()
	s := b.Subscribe(bus.Options{Name: "test", Capacity: 10_000}, topic)
	tb.Cleanup(s.Close)
	return s
}

// queued returns the events in the subscription's queue.
func queued[E bus.Event](tb testing.TB, s *bus.Subscription) []E {
	tb.Helper()
	var events []E
	for s.Waiting() > 0 {
		m, err := s.Next(tb.Context())
		if err != nil {
			tb.Fatal(err)
		}
		events = append(events, m.Event.(E))
	}
	return events
}

// queuedIDs returns the ids of the trades in the queue.
func queuedIDs(tb testing.TB, s *bus.Subscription) []int64 {
	tb.Helper()
	var ids []int64
	for _, t := range queued[*exchange.TradeEvent](tb, s) {
		ids = append(ids, t.ID)
	}
	return ids
}

func wantIDs(tb testing.TB, got, want []int64) {
	tb.Helper()
	if !slices.Equal(got, want) {
		tb.Errorf("published %v, want %v", got, want)
	}
}

// idRange returns the ids from first to last.
func idRange(first, last int64) []int64 {
	var ids []int64
	for id := first; id <= last; id++ {
		ids = append(ids, id)
	}
	return ids
}

func discardLog() *slog.Logger { return slog.New(slog.DiscardHandler) }

// logTo returns a logger that writes text without times.
func logTo(to *bytes.Buffer) *slog.Logger {
	return slog.New(slog.NewTextHandler(to, &slog.HandlerOptions{
		ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
			if a.Key == slog.TimeKey {
				return slog.Attr{}
			}
			return a
		},
	}))
}

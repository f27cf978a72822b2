package streamer_test

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"pgregory.net/rapid"

	"hedgehog/data/bus"
	"hedgehog/data/streamer"
	"hedgehog/exchange"
	"hedgehog/exchange/sim"
)

// errScriptEnd ends a script.
var errScriptEnd = errors.New("end of script")

// stored returns a Config.Resume for a stream that must continue after the trade id.
func stored(id int64) func(context.Context) (int64, bool, error) {
	return func(context.Context) (int64, bool, error) { return id, true, nil }
}

func TestStreamFetchesMissingTrades(t *testing.T) {
	for _, c := range []struct {
		name   string
		config streamer.Config
		has    [][2]int64 // first and last ids of the trades that the exchange has
		script func(ctx context.Context, sink exchange.TradeSink) error
		want   []int64
		stats  streamer.Stats
		logged string
	}{
		{
			name: "nothing stored: starts with the next trade", has: [][2]int64{{1, 10}},
			config: streamer.Config{Resume: func(context.Context) (int64, bool, error) { return 0, false, nil }},
			script: func(ctx context.Context, sink exchange.TradeSink) error {
				return errors.Join(sink.Connected(ctx), send(ctx, sink, 7, 8))
			},
			want: []int64{7, 8}, stats: streamer.Stats{LastID: 8, Published: 2, Connections: 1},
		},
		{
			name: "continues after the last stored trade", has: [][2]int64{{1, 10}},
			config: streamer.Config{Resume: stored(4)},
			script: func(ctx context.Context, sink exchange.TradeSink) error {
				return errors.Join(sink.Connected(ctx), send(ctx, sink, 9, 10, 11))
			},
			want: idRange(5, 11), stats: streamer.Stats{LastID: 11, Published: 7, Backfilled: 6, Gaps: 1, Connections: 1},
			logged: `msg="trades backfilled" symbol=XRPETH first_id=5 last_id=10`,
		},
		{
			name: "fetches trades missed between two connections", has: [][2]int64{{1, 2500}},
			script: func(ctx context.Context, sink exchange.TradeSink) error {
				return errors.Join(sink.Connected(ctx), send(ctx, sink, 3, 4), sink.Connected(ctx), send(ctx, sink, 2501))
			},
			want: idRange(3, 2501), stats: streamer.Stats{LastID: 2501, Published: 2499, Backfilled: 2496, Gaps: 1, Connections: 2},
			logged: `msg="trades backfilled" symbol=XRPETH first_id=5 last_id=2500`,
		},
		{
			name: "fills a gap within the stream", has: [][2]int64{{1, 20}},
			script: func(ctx context.Context, sink exchange.TradeSink) error {
				return errors.Join(sink.Connected(ctx), send(ctx, sink, 3, 9))
			},
			want: idRange(3, 9), stats: streamer.Stats{LastID: 9, Published: 7, Backfilled: 5, Gaps: 1, Connections: 1},
			logged: `msg="trades backfilled" symbol=XRPETH first_id=4 last_id=8`,
		},
		{
			name: "drops repeated trades", has: [][2]int64{{1, 5}},
			script: func(ctx context.Context, sink exchange.TradeSink) error {
				return errors.Join(sink.Connected(ctx), send(ctx, sink, 1, 1, 2, 1, 2, 3))
			},
			want: []int64{1, 2, 3}, stats: streamer.Stats{LastID: 3, Published: 3, Connections: 1},
		},
		{
			name: "counts missed trades that the exchange no longer has", has: [][2]int64{{8, 10}},
			config: streamer.Config{Resume: stored(3)},
			script: func(ctx context.Context, sink exchange.TradeSink) error {
				return errors.Join(sink.Connected(ctx), send(ctx, sink, 11))
			},
			want: idRange(8, 11), stats: streamer.Stats{LastID: 11, Published: 4, Backfilled: 3, Missing: 4, Gaps: 1, Connections: 1},
			logged: `level=WARN msg="trades missing" symbol=XRPETH first_id=4 last_id=7`,
		},
		{
			name: "counts trades of a gap that the exchange does not have", has: [][2]int64{{1, 2}, {4, 5}, {8, 9}},
			script: func(ctx context.Context, sink exchange.TradeSink) error {
				return errors.Join(sink.Connected(ctx), send(ctx, sink, 1, 8))
			},
			want: []int64{1, 2, 4, 5, 8}, stats: streamer.Stats{LastID: 8, Published: 5, Backfilled: 3, Missing: 3, Gaps: 1, Connections: 1},
			logged: `level=WARN msg="trades missing" symbol=XRPETH first_id=6 last_id=7`,
		},
		{
			name: "fetches the newest of too many missed trades", has: [][2]int64{{1, 5000}},
			config: streamer.Config{Resume: stored(10), MaxBackfill: 20},
			script: func(ctx context.Context, sink exchange.TradeSink) error {
				return errors.Join(sink.Connected(ctx), send(ctx, sink, 5001))
			},
			want: idRange(4981, 5001), stats: streamer.Stats{LastID: 5001, Published: 21, Backfilled: 20, Missing: 4970, Gaps: 1, Connections: 1},
			logged: `level=WARN msg="trades missing" symbol=XRPETH first_id=11 last_id=4980`,
		},
		{
			name: "fetches the newest trades of a large gap", has: [][2]int64{{1, 5000}},
			config: streamer.Config{MaxBackfill: 20},
			script: func(ctx context.Context, sink exchange.TradeSink) error {
				return errors.Join(sink.Connected(ctx), send(ctx, sink, 1, 101))
			},
			want: append([]int64{1}, idRange(81, 101)...), stats: streamer.Stats{LastID: 101, Published: 22, Backfilled: 20, Missing: 79, Gaps: 1, Connections: 1},
			logged: `level=WARN msg="trades missing" symbol=XRPETH first_id=2 last_id=80`,
		},
		{
			name: "fetches exactly MaxBackfill trades", has: [][2]int64{{1, 30}},
			config: streamer.Config{Resume: stored(10), MaxBackfill: 20},
			script: func(ctx context.Context, sink exchange.TradeSink) error { return sink.Connected(ctx) },
			want:   idRange(11, 30), stats: streamer.Stats{LastID: 30, Published: 20, Backfilled: 20, Gaps: 1, Connections: 1},
			logged: `msg="trades backfilled" symbol=XRPETH first_id=11 last_id=30`,
		},
		{
			name:   "exchange without trades",
			config: streamer.Config{Resume: stored(10), MaxBackfill: 20},
			script: func(ctx context.Context, sink exchange.TradeSink) error {
				return errors.Join(sink.Connected(ctx), send(ctx, sink, 11))
			},
			want: []int64{11}, stats: streamer.Stats{LastID: 11, Published: 1, Connections: 1},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			engine := newEngine(t, symbol)
			for _, ids := range c.has {
				makeTrades(t, engine, ids[0], ids[1])
			}
			b := bus.New()
			seen := subscribe(t, b, bus.TradeHistory(symbol))
			var logged bytes.Buffer
			c.config.Symbol = symbol
			s := streamer.New(c.config, &scripted{Client: local(engine), script: c.script}, b, logTo(&logged))
			if err := run(t.Context(), s); err != nil {
				t.Fatal(err)
			}
			wantIDs(t, queuedIDs(t, seen), c.want)
			if s.Stats() != c.stats {
				t.Errorf("stats %+v, want %+v", s.Stats(), c.stats)
			}
			if !strings.Contains(logged.String(), c.logged) {
				t.Errorf("log\n%swant a line with %s", logged.String(), c.logged)
			}
			if warned := strings.Contains(logged.String(), "level=WARN"); warned != (c.stats.Missing > 0) {
				t.Errorf("log\n%swant a warning only when trades are missing", logged.String())
			}
		})
	}
}

func TestFetchedTradesHaveSourceBackfill(t *testing.T) {
	engine := newEngine(t, symbol)
	makeTrades(t, engine, 1, 3)
	b := bus.New()
	seen := subscribe(t, b, bus.TradeHistory(symbol))
	ex := &scripted{Client: local(engine), script: func(ctx context.Context, sink exchange.TradeSink) error {
		return errors.Join(sink.Connected(ctx), send(ctx, sink, 4))
	}}
	if err := run(t.Context(), streamer.New(streamer.Config{Symbol: symbol, Resume: stored(1)}, ex, b, discardLog())); err != nil {
		t.Fatal(err)
	}
	var sources []exchange.Source
	for _, trade := range queued[*exchange.TradeEvent](t, seen) {
		sources = append(sources, trade.Source)
	}
	if want := []exchange.Source{exchange.Backfill, exchange.Backfill, exchange.Live}; !slices.Equal(sources, want) {
		t.Errorf("sources %v, want %v", sources, want)
	}
}

func TestEachStreamedTradeIsAnnouncedAtOnce(t *testing.T) {
	engine := newEngine(t, symbol)
	makeTrades(t, engine, 1, 10)
	b := bus.New()
	seen := subscribe(t, b, bus.TradeHistory(symbol))
	ex := &scripted{Client: local(engine), script: func(ctx context.Context, sink exchange.TradeSink) error {
		return errors.Join(sink.Connected(ctx), send(ctx, sink, 4, 9))
	}}
	var arrived []int64
	config := streamer.Config{Symbol: symbol, OnTrade: func(e *exchange.TradeEvent) {
		arrived = append(arrived, e.ID)
		if n := seen.Waiting(); e.ID == 9 && n != 1 {
			t.Errorf("%d trades were published when trade 9 arrived, want the one before it", n)
		}
	}}
	if err := run(t.Context(), streamer.New(config, ex, b, discardLog())); err != nil {
		t.Fatal(err)
	}
	if want := []int64{4, 9}; !slices.Equal(arrived, want) {
		t.Errorf("arrived %v, want %v", arrived, want)
	}
}

func TestRandomStreamsLoseAndRepeatNoTrade(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		engine := newEngine(t, symbol)
		b := bus.New()
		seen := subscribe(t, b, bus.TradeHistory(symbol))
		config := streamer.Config{Symbol: symbol}
		last := rapid.Int64Range(1, 5).Draw(rt, "trades before the start") // id of the newest trade
		makeTrades(t, engine, 1, last)
		first := last + 1
		if rapid.Bool().Draw(rt, "resume") {
			resumed := rapid.Int64Range(1, last).Draw(rt, "last stored trade")
			config.Resume, first = stored(resumed), resumed+1
		}
		ex := &scripted{Client: local(engine)}
		// Each Run plays one script: several connections, some of which end with a
		// failing request.
		ex.script = func(ctx context.Context, sink exchange.TradeSink) error {
			for {
				if err := sink.Connected(ctx); err != nil {
					return err
				}
				for range rapid.IntRange(0, 8).Draw(rt, "trades on the connection") {
					last++
					makeTrades(t, engine, last, last)
					switch rapid.SampledFrom([]string{"arrives", "arrives twice", "is lost", "arrives after an old one"}).Draw(rt, "the trade") {
					case "arrives twice":
						if err := send(ctx, sink, last); err != nil {
							return err
						}
					case "is lost":
						// The first trade cannot be missed: nothing before it shows a gap.
						if last > first {
							continue
						}
					case "arrives after an old one":
						if last > first {
							if err := send(ctx, sink, rapid.Int64Range(first, last-1).Draw(rt, "old")); err != nil {
								return err
							}
						}
					}
					if err := send(ctx, sink, last); err != nil {
						return err
					}
				}
				away := rapid.Int64Range(0, 3).Draw(rt, "trades without a connection")
				if last >= first { // before the first trade there is no gap to notice
					makeTrades(t, engine, last+1, last+away)
					last += away
				}
				if rapid.Bool().Draw(rt, "end of script") {
					return errScriptEnd
				}
			}
		}
		s := streamer.New(config, ex, b, discardLog())
		for range rapid.IntRange(1, 3).Draw(rt, "runs") {
			ex.tradesErr = nil
			if rapid.Bool().Draw(rt, "requests fail") {
				ex.tradesErr = exchange.ErrUnavailable
			}
			if err := run(t.Context(), s); !errors.Is(err, errScriptEnd) && !errors.Is(err, ex.tradesErr) {
				rt.Fatalf("run: %v", err)
			}
		}
		ex.tradesErr, ex.script = nil, func(ctx context.Context, sink exchange.TradeSink) error { return sink.Connected(ctx) }
		if err := run(t.Context(), s); err != nil {
			rt.Fatalf("last run: %v", err)
		}
		if got, want := queuedIDs(t, seen), idRange(first, last); !slices.Equal(got, want) {
			rt.Fatalf("published %v, want %v", got, want)
		}
	})
}

func TestNextRunContinuesAfterFailedRequest(t *testing.T) {
	engine := newEngine(t, symbol)
	makeTrades(t, engine, 1, 5)
	b := bus.New()
	seen := subscribe(t, b, bus.TradeHistory(symbol))
	ex := &scripted{Client: local(engine), tradesErr: exchange.ErrUnavailable}
	ex.script = func(ctx context.Context, sink exchange.TradeSink) error {
		if err := sink.Connected(ctx); err != nil {
			return err
		}
		return send(ctx, sink, 1, 4)
	}
	s := streamer.New(streamer.Config{Symbol: symbol}, ex, b, discardLog())
	err := run(t.Context(), s)
	if !errors.Is(err, exchange.ErrUnavailable) || !strings.Contains(err.Error(), "newest trade of XRPETH") {
		t.Errorf("run: %v, want the request and the reason", err)
	}
	wantIDs(t, queuedIDs(t, seen), []int64{1})
	ex.tradesErr = nil
	if err := run(t.Context(), s); err != nil {
		t.Fatal(err)
	}
	wantIDs(t, queuedIDs(t, seen), idRange(2, 5))
}

func TestRunFailsWhenResumeFails(t *testing.T) {
	engine := newEngine(t, symbol)
	makeTrades(t, engine, 1, 5)
	b := bus.New()
	seen := subscribe(t, b, bus.TradeHistory(symbol))
	full := errors.New("disk is full")
	answers := []error{full, nil}
	config := streamer.Config{Symbol: symbol, Resume: func(context.Context) (int64, bool, error) {
		err := answers[0]
		answers = answers[1:]
		return 3, err == nil, err
	}}
	ex := &scripted{Client: local(engine), script: func(ctx context.Context, sink exchange.TradeSink) error { return sink.Connected(ctx) }}
	s := streamer.New(config, ex, b, discardLog())
	if err := run(t.Context(), s); !errors.Is(err, full) {
		t.Errorf("run: %v, want %v", err, full)
	}
	for range 2 { // the second run continues after the published trades without calling Resume
		if err := run(t.Context(), s); err != nil {
			t.Fatal(err)
		}
	}
	wantIDs(t, queuedIDs(t, seen), []int64{4, 5})
}

func TestNextRunPublishesTradeThatWasBlocked(t *testing.T) {
	engine := newEngine(t, symbol)
	makeTrades(t, engine, 1, 3)
	b := bus.New()
	seen := b.Subscribe(bus.Options{Name: "slow", Capacity: 2}, bus.TradeHistory(symbol))
	defer seen.Close()
	stopped := errors.New("lease lost")
	ctx, cancel := context.WithCancelCause(t.Context())
	ex := &scripted{Client: local(engine)}
	ex.script = func(ctx context.Context, sink exchange.TradeSink) error {
		if err := sink.Connected(ctx); err != nil {
			return err
		}
		if err := send(ctx, sink, 1, 2); err != nil {
			return err
		}
		cancel(stopped)
		return send(ctx, sink, 3)
	}
	s := streamer.New(streamer.Config{Symbol: symbol}, ex, b, discardLog())
	if err := run(ctx, s); !errors.Is(err, stopped) {
		t.Errorf("run: %v, want the cause %v", err, stopped)
	}
	wantIDs(t, queuedIDs(t, seen), []int64{1, 2})
	ex.script = func(ctx context.Context, sink exchange.TradeSink) error { return sink.Connected(ctx) }
	if err := run(t.Context(), s); err != nil {
		t.Fatal(err)
	}
	wantIDs(t, queuedIDs(t, seen), []int64{3})
}

func TestLiveTradesDoNotWaitForMissedOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		engine, b := newEngine(t, symbol), bus.New()
		makeTrades(t, engine, 1, 9)
		live := subscribe(t, b, bus.TradeEvents(symbol))
		ordered := subscribe(t, b, bus.TradeHistory(symbol))
		ex := &slowHistory{Client: local(engine), answer: make(chan struct{})}
		s := streamer.New(streamer.Config{Symbol: symbol, Resume: stored(5)}, ex, b, discardLog())
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- run(ctx, s) }()
		synctest.Wait()
		makeTrades(t, engine, 10, 12)
		synctest.Wait()
		wantIDs(t, queuedIDs(t, live), idRange(10, 12))
		wantIDs(t, queuedIDs(t, ordered), nil)
		close(ex.answer)
		synctest.Wait()
		wantIDs(t, queuedIDs(t, live), nil)
		wantIDs(t, queuedIDs(t, ordered), idRange(6, 12))
		stop()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Errorf("run: %v", err)
		}
	})
}

// slowHistory is a simulated exchange that returns past trades only once answer is closed.
type slowHistory struct {
	*sim.Client
	answer chan struct{}
}

func (s *slowHistory) TradesFrom(ctx context.Context, symbol string, fromID int64, limit int) ([]exchange.TradeEvent, error) {
	if fromID != 0 && !exchange.Regular(ctx) {
		return nil, errors.New("missed trades are requested with the priority of orders")
	}
	select {
	case <-s.answer:
		return s.Client.TradesFrom(ctx, symbol, fromID, limit)
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

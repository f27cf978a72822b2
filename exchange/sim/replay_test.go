package sim_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
)

// errEnough is returned by a sink to end its stream.
var errEnough = errors.New("enough")

// collecting is a sink that records trade ids, up to limit of them.
type collecting struct {
	limit     int // 0: no limit
	ids       []int64
	connected int
}

func (c *collecting) Connected(context.Context) error { c.connected++; return nil }

func (c *collecting) Trade(_ context.Context, t *exchange.TradeEvent) error {
	c.ids = append(c.ids, t.ID)
	if len(c.ids) == c.limit {
		return errEnough
	}
	return nil
}

func ethConfig(tb testing.TB) sim.Config {
	tb.Helper()
	cfg := sim.DefaultConfig(sim.InfoFor([]exchange.Symbol{mustSymbol(tb, "XRPETH")}))
	cfg.Now = newClock().Now
	return cfg
}

func mustReplay(tb testing.TB, e *sim.Engine, cfg sim.ReplayConfig) *sim.Replay {
	tb.Helper()
	r, err := sim.NewReplay(cfg, e, slog.New(slog.DiscardHandler))
	if err != nil {
		tb.Fatal(err)
	}
	return r
}

// start runs the function in a goroutine and returns a channel for its error.
func start(run func() error) <-chan error {
	ended := make(chan error, 1)
	go func() { ended <- run() }()
	return ended
}

// tradesAt returns trades with ids from 1 at the given seconds.
func tradesAt(seconds ...int) iter.Seq2[exchange.TradeEvent, error] {
	return func(yield func(exchange.TradeEvent, error) bool) {
		for i, s := range seconds {
			t := exchange.Trade{ID: int64(i + 1), Price: 140_000, Quantity: 23e8, Time: exchange.Micros(1570752000+s) * 1e6, BuyerIsMaker: true}
			if !yield(t.Event("XRPETH"), nil) {
				return
			}
		}
	}
}

func TestReplayOfADayIsComplete(t *testing.T) {
	e := mustOpen(t, ethConfig(t))
	replay := mustReplay(t, e, sim.DefaultReplay("XRPETH"))
	ended := start(func() error { return replay.Run(t.Context(), exchangetest.FirstDay.Events()) })
	sink := &collecting{limit: exchangetest.FirstDayTrades}
	if err := sim.NewClient(e, alice, "test").StreamTrades(t.Context(), "XRPETH", sink); !errors.Is(err, errEnough) {
		t.Fatal(err)
	}
	if err := <-ended; err != nil {
		t.Fatal(err)
	}
	for i, id := range sink.ids {
		if want := int64(exchangetest.FirstID + i); id != want {
			t.Fatalf("trade %d after %d trades, want %d", id, i, want)
		}
	}
	if sink.connected != 1 {
		t.Errorf("connected %d times, want once", sink.connected)
	}
}

func TestReplayAtFullSpeedWaitsForListeners(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := mustOpen(t, ethConfig(t))
		replay := mustReplay(t, e, sim.DefaultReplay("XRPETH"))
		ended := start(func() error { return replay.Run(t.Context(), tradesAt(make([]int, 40)...)) })
		synctest.Wait()
		if n := e.Counts().Trades; n != 0 {
			t.Fatalf("%d trades made before there was a listener", n)
		}

		// A listener whose client receives nothing stops the replay after a few trades.
		release := make(chan struct{})
		slow := &recorder{onTrade: func(*exchange.TradeEvent) {}, waiting: waiting{func(ctx context.Context) error {
			select {
			case <-release:
			case <-ctx.Done():
			}
			return ctx.Err()
		}}}
		cancel, err := e.SubscribeTrades("XRPETH", slow)
		if err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if n := e.Counts().Trades; n != 8 {
			t.Fatalf("%d trades made while the client received nothing, want 8", n)
		}

		// Without a listener the replay pauses.
		cancel()
		close(release)
		synctest.Wait()
		if n := e.Counts().Trades; n != 8 {
			t.Fatalf("%d trades made without a listener, want 8", n)
		}
		sink := &collecting{limit: 32}
		if err := sim.NewClient(e, alice, "test").StreamTrades(t.Context(), "XRPETH", sink); !errors.Is(err, errEnough) {
			t.Fatal(err)
		}
		if err := <-ended; err != nil {
			t.Fatal(err)
		}
		if sink.ids[0] != 9 || sink.ids[31] != 40 {
			t.Errorf("the second listener got %d to %d, want 9 to 40", sink.ids[0], sink.ids[31])
		}
	})
}

func TestReplayInLockstepWaitsAfterEachTrade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := mustOpen(t, ethConfig(t))
		cfg := sim.DefaultReplay("XRPETH")
		cfg.Lockstep = true
		release := make(chan struct{})
		slow := &recorder{onTrade: func(*exchange.TradeEvent) {}, waiting: waiting{func(context.Context) error { <-release; return nil }}}
		cancel, err := e.SubscribeTrades("XRPETH", slow)
		if err != nil {
			t.Fatal(err)
		}
		defer cancel()
		ended := start(func() error { return mustReplay(t, e, cfg).Run(t.Context(), tradesAt(0, 0, 0)) })
		for received := range int64(3) {
			synctest.Wait()
			if n := e.Counts().Trades; n != received+1 {
				t.Fatalf("%d trades made while %d were received", n, received)
			}
			release <- struct{}{}
		}
		close(release) // the replay waits once more at its end
		if err := <-ended; err != nil {
			t.Fatal(err)
		}
	})
}

func TestReplayThatStartsAtOnceNeedsNoListener(t *testing.T) {
	e := mustOpen(t, ethConfig(t))
	cfg := sim.DefaultReplay("XRPETH")
	cfg.Start = sim.StartNow
	if err := mustReplay(t, e, cfg).Run(t.Context(), tradesAt(make([]int, 40)...)); err != nil {
		t.Fatal(err)
	}
	if n := e.Counts().Trades; n != 40 {
		t.Errorf("%d trades made, want 40", n)
	}
}

func TestReplayWithSpeedKeepsPace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		engine := ethConfig(t)
		engine.Now = time.Now
		e := mustOpen(t, engine)
		cfg := sim.DefaultReplay("XRPETH")
		cfg.Speed = 10
		replay := mustReplay(t, e, cfg)
		ended := start(func() error { return replay.Run(t.Context(), tradesAt(0, 10, 10, 40)) })
		started := time.Now()
		var after []time.Duration
		third := make(chan struct{})
		cancel, err := e.SubscribeTrades("XRPETH", &recorder{onTrade: func(trade *exchange.TradeEvent) {
			after = append(after, time.Since(started))
			if trade.ID == 3 {
				close(third)
			}
		}})
		if err != nil {
			t.Fatal(err)
		}
		<-third
		cancel() // the replay continues without listeners
		if err := <-ended; err != nil {
			t.Fatal(err)
		}
		if took := time.Since(started); took != 4*time.Second {
			t.Errorf("40 seconds at ten times the speed took %s, want 4s", took)
		}
		want := []time.Duration{0, time.Second, time.Second}
		if fmt.Sprint(after) != fmt.Sprint(want) {
			t.Errorf("trades made after %v, want %v", after, want)
		}
	})
}

func TestReplayOfImminentTradesDoesNotRunAheadOfTheClock(t *testing.T) {
	for lead, want := range map[time.Duration]time.Duration{300 * time.Millisecond: 300 * time.Millisecond, time.Hour: 0} {
		synctest.Test(t, func(t *testing.T) {
			engine := ethConfig(t)
			engine.Now = time.Now
			cfg := sim.DefaultReplay("XRPETH")
			cfg.Start, cfg.Speed = sim.StartNow, 1
			started := time.Now()
			trades := func(yield func(exchange.TradeEvent, error) bool) {
				for trade, err := range tradesAt(0, 0) {
					if trade.ID > 1 && time.Since(started) > 0 {
						t.Errorf("the market has had no price for %s", time.Since(started))
					}
					trade.TradeTime = exchange.MicrosOf(started.Add(lead))
					yield(trade, err)
				}
			}
			if err := mustReplay(t, mustOpen(t, engine), cfg).Run(t.Context(), trades); err != nil {
				t.Fatal(err)
			}
			if took := time.Since(started); took != want {
				t.Errorf("the second trade that is %s ahead was made after %s, want %s", lead, took, want)
			}
		})
	}
}

func TestReplayKeepsOrRebasesTimes(t *testing.T) {
	for _, times := range []sim.Times{sim.KeepTimes, sim.RebaseTimes} {
		t.Run(string(times), func(t *testing.T) {
			e := mustOpen(t, ethConfig(t))
			cfg := sim.DefaultReplay("XRPETH")
			cfg.Start, cfg.Times = sim.StartNow, times
			if err := mustReplay(t, e, cfg).Run(t.Context(), tradesAt(0, 60)); err != nil {
				t.Fatal(err)
			}
			first := exchange.MicrosOfMillis(1570752000000)
			if times == sim.RebaseTimes {
				first = exchange.MicrosOf(e.Now())
			}
			trades, err := e.Trades("XRPETH", 0, 2)
			if err != nil {
				t.Fatal(err)
			}
			if trades[0].TradeTime != first || trades[1].TradeTime != first+60_000_000 {
				t.Errorf("trade times %d and %d, want %d and a minute later", trades[0].TradeTime, trades[1].TradeTime, first)
			}
		})
	}
}

func TestReplayContinuesAfterRestart(t *testing.T) {
	cfg := ethConfig(t)
	cfg.DataDir = filepath.Join(t.TempDir(), "data")
	trades := tradesAt(make([]int, 40)...)
	e := mustOpen(t, cfg)
	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)
	ended := start(func() error { return mustReplay(t, e, sim.DefaultReplay("XRPETH")).Run(ctx, trades) })
	if err := sim.NewClient(e, alice, "test").StreamTrades(ctx, "XRPETH", &collecting{limit: 20}); !errors.Is(err, errEnough) {
		t.Fatal(err)
	}
	cancel(errEnough)
	if err := <-ended; !errors.Is(err, errEnough) {
		t.Fatalf("run: %v, want the cause", err)
	}
	made := e.Counts().Trades

	killed := cfg
	killed.DataDir = copyDir(t, cfg.DataDir)
	again := mustOpen(t, killed)
	replay := sim.DefaultReplay("XRPETH")
	replay.Start = sim.StartNow
	if err := mustReplay(t, again, replay).Run(t.Context(), trades); err != nil {
		t.Fatal(err)
	}
	if n := again.Counts().Trades; n != 40-made {
		t.Errorf("%d trades made after the restart and %d before, want 40 in total", n, made)
	}
}

func TestReplayLogsItsTrades(t *testing.T) {
	var log bytes.Buffer
	cfg := sim.DefaultReplay("XRPETH")
	cfg.Start = sim.StartNow
	replay, err := sim.NewReplay(cfg, mustOpen(t, ethConfig(t)), slog.New(slog.NewTextHandler(&log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	if err := replay.Run(t.Context(), tradesAt(0, 1, 2)); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"replay ended", "symbol=XRPETH", "trades=3", "first_id=1", "last_id=3"} {
		if !strings.Contains(log.String(), want) {
			t.Errorf("the log does not contain %q:\n%s", want, &log)
		}
	}
}

func TestErrorOfTheTradesEndsReplay(t *testing.T) {
	e := mustOpen(t, ethConfig(t))
	cfg := sim.DefaultReplay("XRPETH")
	cfg.Start = sim.StartNow
	err := mustReplay(t, e, cfg).Run(t.Context(), func(yield func(exchange.TradeEvent, error) bool) {
		for trade, err := range tradesAt(0, 1, 2) {
			if trade.ID == 2 {
				err = errEnough
			}
			if !yield(trade, err) {
				return
			}
		}
	})
	if !errors.Is(err, errEnough) || e.Counts().Trades != 1 {
		t.Errorf("error %v after %d trades, want that of the second trade after one", err, e.Counts().Trades)
	}
}

func TestInvalidReplayConfigIsRefused(t *testing.T) {
	e := mustOpen(t, ethConfig(t))
	cases := map[string]func(*sim.ReplayConfig){
		"Symbol":         func(c *sim.ReplayConfig) { c.Symbol = "xrp/eth" },
		"Speed":          func(c *sim.ReplayConfig) { c.Speed = -1 },
		"Lockstep":       func(c *sim.ReplayConfig) { c.Lockstep, c.Speed = true, 1 },
		"Times":          func(c *sim.ReplayConfig) { c.Times = "" },
		"Start":          func(c *sim.ReplayConfig) { c.Start = "later" },
		"unknown symbol": func(c *sim.ReplayConfig) { c.Symbol = "XRPUSDT" },
	}
	for name, spoil := range cases {
		t.Run(name, func(t *testing.T) {
			cfg := sim.DefaultReplay("XRPETH")
			spoil(&cfg)
			if _, err := sim.NewReplay(cfg, e, slog.New(slog.DiscardHandler)); err == nil || !strings.Contains(err.Error(), name) {
				t.Errorf("error %v, want one that contains %s", err, name)
			}
		})
	}
}

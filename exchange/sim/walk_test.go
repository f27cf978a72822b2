package sim_test

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

// walk runs a random walk for d of virtual time, on an Engine with the given config, and
// returns the trades of its first symbol.
func walk(t *testing.T, cfg sim.WalkConfig, engine sim.Config, d time.Duration) []exchange.TradeEvent {
	t.Helper()
	return walkAfter(t, 0, cfg, engine, d)
}

// walkAfter is walk at a later time.
func walkAfter(t *testing.T, later time.Duration, cfg sim.WalkConfig, engine sim.Config, d time.Duration) (trades []exchange.TradeEvent) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		engine.Now = func() time.Time { return time.Now().Add(later) }
		e := mustOpen(t, engine)
		w, err := sim.NewWalk(cfg, e)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), d)
		defer cancel()
		if err := w.Run(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatal(err)
		}
		if trades, err = e.Trades(cfg.Symbols[0], 0, 1<<20); err != nil {
			t.Fatal(err)
		}
	})
	return trades
}

func walkConfig(tb testing.TB, names ...string) sim.Config {
	tb.Helper()
	var symbols []exchange.Symbol
	for _, name := range names {
		symbols = append(symbols, mustSymbol(tb, name))
	}
	return sim.DefaultConfig(sim.InfoFor(symbols))
}

func TestSameSeedGivesSameWalk(t *testing.T) {
	describe := func(seed uint64) string {
		cfg := sim.DefaultWalk([]string{symbol, "ETHUSDT"})
		cfg.Seed = seed
		var text strings.Builder
		for _, trade := range walk(t, cfg, walkConfig(t, cfg.Symbols...), 20*time.Second) {
			fmt.Fprintln(&text, trade.ID, trade.Price, trade.Quantity, trade.BuyerIsMaker)
		}
		return text.String()
	}
	first := describe(1)
	if n := strings.Count(first, "\n"); n < 95 || n > 100 {
		t.Errorf("%d trades in 20 seconds at 5 a second", n)
	}
	if describe(1) != first {
		t.Error("the same seed gave other trades")
	}
	if describe(2) == first {
		t.Error("another seed gave the same trades")
	}
}

func TestWalkUsesTickAndStepOfSymbol(t *testing.T) {
	for _, name := range []string{symbol, "BTCUSDT", "XRPETH", "ETHBTC", "SHIBUSDT"} {
		t.Run(name, func(t *testing.T) {
			cfg := sim.DefaultWalk([]string{name})
			cfg.PerSecond = 100
			rules := mustSymbol(t, name)
			prices := make(map[string]bool)
			for i, trade := range walk(t, cfg, walkConfig(t, name), time.Minute) {
				price, quantity := trade.Price.Decimal(), trade.Quantity.Decimal()
				if trade.ID != int64(i+1) || !rules.FloorPrice(price).Equal(price) || !rules.FloorQuantity(quantity).Equal(quantity) {
					t.Fatalf("trade %+v", trade)
				}
				prices[trade.Price.String()] = true
			}
			if len(prices) < 20 {
				t.Errorf("only %d different prices in a minute", len(prices))
			}
		})
	}
}

func TestWalkContinuesAfterRestart(t *testing.T) {
	cfg := sim.DefaultWalk([]string{symbol})
	engine := walkConfig(t, symbol)
	engine.DataDir = filepath.Join(t.TempDir(), "data")
	before := walk(t, cfg, engine, 20*time.Second)
	after := walkAfter(t, 20*time.Second, cfg, engine, 20*time.Second)[len(before):]
	last, first := before[len(before)-1], after[0]
	if first.ID != last.ID+1 {
		t.Errorf("trade %d after the restart, want %d", first.ID, last.ID+1)
	}
	if max(first.Price, last.Price)-min(first.Price, last.Price) > last.Price/100 {
		t.Errorf("price %s after the restart, %s before", first.Price, last.Price)
	}
}

func TestWalkFollowsResetAndHalt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		config := walkConfig(t, symbol)
		config.Now = time.Now
		e := mustOpen(t, config)
		w, err := sim.NewWalk(sim.DefaultWalk([]string{symbol}), e)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- w.Run(ctx) }()
		time.Sleep(10*time.Second + time.Millisecond)
		if err := e.Reset(); err != nil {
			t.Fatal(err)
		}
		for _, status := range []string{"TRADING", "HALT"} {
			halted := mustSymbol(t, symbol)
			halted.Status = status
			if err := e.SetSymbol(halted); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
			trades, err := e.Trades(symbol, 0, 0)
			if err != nil || len(trades) != 5 || trades[0].ID != 1 {
				t.Errorf("%s: trades %v, %v; want the ids 1 to 5", status, trades, err)
			}
		}
		if err := e.Delist(symbol); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		cancel()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Errorf("the walk has ended with %v", err)
		}
	})
}

// Someone who tries out a trader with default settings should see a position bought and sold
// within two minutes, whatever the seed.
func TestWalkLetsTraderClosePositions(t *testing.T) {
	const seeds = 20
	cycles, without := 0, 0
	for seed := range uint64(seeds) {
		cfg := sim.DefaultWalk([]string{symbol})
		cfg.Seed = seed
		n := tradeCycles(mustSymbol(t, symbol), walk(t, cfg, walkConfig(t, symbol), 2*time.Minute))
		cycles += n
		if n == 0 {
			without++
		}
	}
	t.Logf("%d cycles in %d walks, %d walks without one", cycles, seeds, without)
	if without > seeds/10 {
		t.Errorf("%d of %d walks had no cycle in two minutes", without, seeds)
	}
}

// tradeCycles counts how often a position is bought 0.05 % below the price and then sold with a
// profit of 0.2 % after fees.
func tradeCycles(rules exchange.Symbol, trades []exchange.TradeEvent) int {
	one, fee, profit := decimal.New(1, 0), dec("0.001"), dec("0.002")
	var buy, sell decimal.Decimal
	holds, cycles := false, 0
	for _, trade := range trades {
		price := trade.Price.Decimal()
		switch {
		case buy.IsZero():
			buy = rules.FloorPrice(price.Mul(one.Sub(dec("0.0005"))))
			sell = rules.FloorPrice(buy.Mul(one.Add(fee)).Mul(one.Add(profit)).Mul(one.Add(fee)))
		case !holds:
			holds = price.LessThan(buy)
		case price.GreaterThan(sell):
			cycles++
			buy, holds = decimal.Zero, false
		}
	}
	return cycles
}

func TestInvalidWalkConfigIsRefused(t *testing.T) {
	e := mustOpen(t, testConfig(t))
	cases := map[string]struct {
		cfg  sim.WalkConfig
		want string
	}{
		"no symbols":     {sim.DefaultWalk(nil), "Symbols"},
		"twice":          {sim.DefaultWalk([]string{symbol, symbol}), "twice"},
		"no pace":        {sim.WalkConfig{Symbols: []string{symbol}}, "PerSecond"},
		"unknown symbol": {sim.DefaultWalk([]string{"ETHUSDT"}), "ETHUSDT"},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			if _, err := sim.NewWalk(c.cfg, e); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("error %v, want one that contains %s", err, c.want)
			}
		})
	}
}

package trading_test

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster/lease"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/trading"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
	"hedgehog/strategy/trader"
)

func TestNearestOrderTakesItsPlaceFirstAndNoneWaitsForAResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var prices []decimal.Decimal // guarded by the turns
		f := start(t, func(f *fixture) {
			f.client.delay = 500 * time.Millisecond
			f.client.queued = func(ctx context.Context, o exchange.OrderRequest) {
				time.Sleep(time.Duration(o.Price.Shift(6).IntPart())) // the farthest order arrives first
				defer exchange.AwaitTurn(ctx)()
				if o.Side == exchange.Buy && o.Type == exchange.Limit {
					prices = append(prices, o.Price)
				}
			}
		})
		_ = f.stop()
		f.definition = &dca.Definition
		settings := strategy.DefaultSettings(dca.Definition.Name)
		settings.Status = strategy.On
		f.run(settings, strategy.BookState{})
		defer func() { _ = f.stop() }()
		f.trade("0.5")
		time.Sleep(100 * time.Millisecond)
		synctest.Wait()
		if len(prices) != 5 || !slices.IsSortedFunc(prices, func(a, b decimal.Decimal) int { return b.Cmp(a) }) {
			t.Errorf("safety orders at %v, want five with the nearest first", prices)
		}
	})
}

func TestGapInTheLeaseDoesNotDoubleTheDelayOfEarlierRefusals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var attempts []time.Time
		answers := append(slices.Repeat([]error{exchange.ErrOrderRejected}, 5), lease.ErrNoLease, nil)
		f := start(t, func(f *fixture) {
			f.client.guard = func() error {
				attempts = append(attempts, time.Now())
				return answers[len(attempts)-1]
			}
		})
		defer func() { _ = f.stop() }()
		for range 90 {
			f.trade("0.5")
			time.Sleep(time.Second)
		}
		synctest.Wait()
		if len(attempts) != 7 || attempts[6].Sub(attempts[5]) > 3*time.Second {
			t.Errorf("orders at %v, want seven, and the last one within three seconds of the one without a lease", attempts)
		}
	})
}

func TestOrderWithoutAResponseBecomesUnknownUntilItsRefusalArrives(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := start(t, func(f *fixture) {
			f.client.queued = func(context.Context, exchange.OrderRequest) { time.Sleep(8 * time.Second) } // then its deadline has passed
		})
		defer func() { _ = f.stop() }()
		f.trade("0.5")
		states := func() (states []strategy.OrderState) {
			synctest.Wait()
			for _, p := range f.trader.Status().Positions {
				for _, o := range p.Orders {
					states = append(states, o.State)
				}
			}
			return states
		}
		time.Sleep(2500 * time.Millisecond)
		if got := states(); !slices.Equal(got, []strategy.OrderState{strategy.Unknown}) {
			t.Errorf("without a response the orders are %v, want one unknown", got)
		}
		time.Sleep(5500 * time.Millisecond)
		if got := states(); slices.Contains(got, strategy.Unknown) {
			t.Errorf("after the refusal the orders are %v", got)
		}
	})
}

func TestRefusalThatArrivesAfterTheTraderHasEndedReachesItsSuccessor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var key trading.OrderKey
		var refused time.Time
		f := start(t, func(f *fixture) {
			f.client.queued = func(_ context.Context, o exchange.OrderRequest) {
				key, refused = trading.OrderKey{ClientID: o.ClientID, SendBy: o.Deadline}, time.Now().Add(8*time.Second)
				time.Sleep(8 * time.Second)
			}
		})
		f.trade("0.5")
		began := time.Now()
		_ = f.stop()
		if took := time.Since(began); took > 2*time.Second || f.unsent.Has(key) {
			t.Errorf("the trader has ended after %s, and the order counts as unsent: %t", took, f.unsent.Has(key))
		}
		if asked := time.Now(); f.unsent.Await(t.Context(), key) || time.Since(asked) > time.Second/2 {
			t.Errorf("long before the refusal, the order counts as unsent, or the answer takes too long: %s", time.Since(asked))
		}
		time.Sleep(time.Until(refused) - 100*time.Millisecond)
		if !f.unsent.Await(t.Context(), key) || time.Since(refused) > 10*time.Millisecond {
			t.Error("a question just before the refusal is not answered with it")
		}
		time.Sleep(8 * time.Second)
		if !f.unsent.Has(key) {
			t.Error("the refusal was dropped")
		}
	})
}

func TestLostOrdersAreQueriedAFewAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var queries atomic.Int64
		f := start(t, func(f *fixture) {
			f.client.queried = func() {
				queries.Add(1)
				time.Sleep(250 * time.Millisecond)
			}
		})
		_ = f.stop()
		now, lost := exchange.MicrosOf(time.Now()), make([]*strategy.Position, 10)
		for i := range lost {
			o := strategy.Order{State: strategy.Missing, Attempt: 1, SendBy: now - 2*exchange.Minute}
			o.Symbol, o.Side = "XRPUSDT", exchange.Buy
			o.ClientID = fmt.Sprintf("%s-%d-0-b0-1", trader.Prefix("abcde", 1, o.Symbol, "naive"), i)
			lost[i] = &strategy.Position{Symbol: o.Symbol, Book: "naive", Number: int64(i), End: now, Orders: []strategy.Order{o}}
		}
		settings := strategy.DefaultSettings("naive")
		settings.Status = strategy.On
		f.run(settings, strategy.BookState{}, lost...)
		defer func() { _ = f.stop() }()
		first := queries.Load()
		time.Sleep(time.Second)
		if first != 4 || queries.Load() != 10 {
			t.Errorf("%d queries at once and %d after a second, want 4 and 10", first, queries.Load())
		}
	})
}

func TestShutdownWaitsForAnOverdueResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := start(t, func(f *fixture) {
			f.client.queued = func(context.Context, exchange.OrderRequest) { time.Sleep(5 * time.Second) }
		})
		defer func() { _ = f.stop() }()
		f.trade("0.5")
		began := time.Now()
		if err := f.trader.Leave(t.Context(), false); err != nil || time.Since(began) < 5*time.Second {
			t.Errorf("the trader may leave after %s, before the refusal; %v", time.Since(began), err)
		}
	})
}

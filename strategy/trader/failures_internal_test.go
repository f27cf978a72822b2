package trader

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

func TestDelaysDoubleUntilTheyAreReset(t *testing.T) {
	s, buy := newBackoff(), Operation{0, Buying}
	var now exchange.Micros
	for _, seconds := range []exchange.Micros{1, 2, 4, 8, 16, 32, 32} {
		s.fail(buy, now)
		if got := s.nextEnd() - now; got != seconds*exchange.Second {
			t.Fatalf("delay of %d µs, want %d s", got, seconds)
		}
		if !s.waits(buy, now) || s.waits(Operation{0, Selling}, now) || s.waits(Operation{1, Buying}, now) {
			t.Fatalf("delays %v, want only the buy orders of lot 0 to wait", s.failures)
		}
		now = s.nextEnd()
		if s.expire(now); s.scheduled(buy) || s.nextEnd() != Never {
			t.Fatalf("delays %v at %d, want none", s.failures, now)
		}
	}
	s.reset(buy)
	if s.fail(buy, now); s.nextEnd() != now+firstDelay {
		t.Errorf("delay of %d µs, want the first one again", s.nextEnd()-now)
	}
}

func TestOrdersWithoutAFillDoNotDelayASale(t *testing.T) {
	s := newBackoff()
	for range maxUnfilled {
		if s.scheduled(Operation{AllLots, Selling}) {
			t.Fatal("throttled too early")
		}
		s.countUnfilled(exchange.Sell, exchange.Minute)
	}
	price := decimal.New(1, 0)
	for _, tt := range []struct {
		name   string
		target strategy.TargetOrder
		want   bool
	}{
		{"limit order", strategy.TargetOrder{Side: exchange.Sell, Price: price}, true},
		{"market order", strategy.TargetOrder{Side: exchange.Sell}, false},
		{"take-profit", strategy.TargetOrder{Side: exchange.Sell, Price: price, Leg: strategy.ProfitLeg}, false},
		{"other side", strategy.TargetOrder{Side: exchange.Buy, Price: price}, false},
	} {
		if got := s.targetWaits(&tt.target, exchange.Minute); got != tt.want || s.targetWaits(&tt.target, 2*exchange.Minute) {
			t.Errorf("%s: waits %t, want %t, and at most for a minute", tt.name, got, tt.want)
		}
	}
}

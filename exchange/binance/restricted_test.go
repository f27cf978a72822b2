package binance_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
)

const restrictedAnswer = `{"code":0,"msg":"Service unavailable from a restricted location according to 'b. Eligibility' in https://example.com/terms."}`

func restricted(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
	status(http.StatusUnavailableForLegalReasons, restrictedAnswer)(w)
}

func TestOrderFromARestrictedLocationIsRefused(t *testing.T) {
	withSimulated(t, nil, func(ctx context.Context, t *testing.T, s *simulated) {
		s.inject(http.MethodPost, ordersPath, restricted)
		for _, id := range []string{"refused", "not-sent"} {
			_, err := s.client.PlaceOrder(ctx, limitOrder(id))
			if !errors.Is(err, exchange.ErrRestrictedLocation) || errors.Is(err, exchange.ErrUnknownOutcome) ||
				!strings.Contains(err.Error(), "'b. Eligibility'") {
				t.Errorf("%s: error %v, want ErrRestrictedLocation with the exchange's words", id, err)
			}
		}
		if n := s.requests(http.MethodPost, ordersPath); n != 1 {
			t.Errorf("%d requests, want no more after the first was refused", n)
		}
		time.Sleep(time.Hour)
		if _, err := s.client.PlaceOrder(context.WithoutCancel(ctx), limitOrder("later")); err != nil {
			t.Errorf("an hour later: %v", err)
		}
	})
}

func TestStreamsDoNotReconnectDuringThePauseForARestrictedLocation(t *testing.T) {
	withSimulated(t, nil, func(ctx context.Context, t *testing.T, s *simulated) {
		const path = "/ws-api/v3"
		s.inject(http.MethodGet, path, restricted)
		ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
		ended := make(chan error, 1)
		go func() { ended <- s.client.StreamOrders(ctx, &transcript{}) }()
		time.Sleep(1900 * time.Millisecond)
		if n := s.requests(http.MethodGet, path); n != 1 {
			t.Errorf("%d connections within the pause, want 1", n)
		}
		time.Sleep(time.Second)
		synctest.Wait()
		if n := s.requests(http.MethodGet, path); n != 2 {
			t.Errorf("%d connections after the pause, want 2", n)
		}
		cancel()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
}

func TestOneRefusalOfTheLocationStoppedRequestsForAnHour(t *testing.T) {
	withSimulated(t, nil, func(ctx context.Context, t *testing.T, s *simulated) {
		ctx = context.WithoutCancel(ctx)
		// pause returns how long no request is sent after a refusal.
		pause := func() time.Duration {
			s.inject(http.MethodGet, ordersPath, restricted)
			_ = s.client.Ping(ctx)
			start := time.Now()
			for errors.Is(s.client.Ping(ctx), exchange.ErrRestrictedLocation) {
				time.Sleep(time.Second)
			}
			return time.Since(start).Truncate(time.Second)
		}
		for _, want := range []time.Duration{2, 4, 8, 16, 32, 64, 128, 256, 300, 300} {
			if got := pause(); got != want*time.Second {
				t.Fatalf("a pause of %s, want %s", got, want*time.Second)
			}
		}
		time.Sleep(2 * time.Minute)
		if got := pause(); got != 2*time.Second {
			t.Errorf("after two minutes without a refusal: a pause of %s, want 2s", got)
		}
	})
}

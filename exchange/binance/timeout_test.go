package binance_test

import (
	"context"
	"errors"
	"net/http"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim/line"
)

func TestLostReadIsRetriedSoon(t *testing.T) {
	configure := func(with *setup) { with.client.RecvWindow = 500 * time.Millisecond }
	for _, path := range []string{"/api/v3/exchangeInfo", "/api/v3/time", "/api/v3/openOrders", "/api/v3/historicalTrades"} {
		t.Run(path, func(t *testing.T) {
			withSimulated(t, configure, func(ctx context.Context, t *testing.T, s *simulated) {
				began := time.Now()
				s.inject(http.MethodGet, path, func(_ http.ResponseWriter, r *http.Request, _ http.Handler) { <-r.Context().Done() })
				_, info := s.client.ExchangeInfo(ctx)
				_, trades := s.client.TradesFrom(ctx, symbol, 1, 10)
				_, open := s.client.OpenOrders(ctx, symbol)
				_, placed := s.client.PlaceOrder(ctx, limitOrder("held"))
				if err := errors.Join(info, trades, open, placed); err != nil {
					t.Error(err)
				}
				if took := time.Since(began); took < 2*time.Second || took > 2500*time.Millisecond {
					t.Errorf("the calls took %s, want two receive windows, a second and a pause", took)
				}
			})
		})
	}
}

func TestStartedResponseMayTakeLonger(t *testing.T) {
	configure := func(with *setup) { with.client.RecvWindow = 500 * time.Millisecond }
	withSimulated(t, configure, func(ctx context.Context, t *testing.T, s *simulated) {
		const path = "/api/v3/exchangeInfo"
		s.inject(http.MethodGet, path, func(w http.ResponseWriter, r *http.Request, front http.Handler) {
			w.WriteHeader(http.StatusOK)
			if err := http.NewResponseController(w).Flush(); err != nil {
				t.Error(err)
			}
			time.Sleep(10 * time.Second)
			front.ServeHTTP(w, r)
		})
		if _, err := s.client.ExchangeInfo(ctx); err != nil {
			t.Error(err)
		}
		if n := s.requests(http.MethodGet, path); n != 1 {
			t.Errorf("%d requests, want 1", n)
		}
	})
}

// withSlowLine is withSimulated with a delay in both directions.
func withSlowLine(t *testing.T, eachWay time.Duration, test func(ctx context.Context, t *testing.T, s *simulated, l *line.Line)) {
	withLine(t, line.Config{}, func(ctx context.Context, t *testing.T, s *simulated, l *line.Line) {
		l.Slow(eachWay, line.Up, line.Down)
		test(ctx, t, s, l)
	})
}

func TestReadsWorkWhenOrdersAreTooLate(t *testing.T) {
	for _, eachWay := range []time.Duration{550 * time.Millisecond, 1100 * time.Millisecond, 2900 * time.Millisecond} {
		withSlowLine(t, eachWay, func(ctx context.Context, t *testing.T, s *simulated, _ *line.Line) {
			if _, err := s.client.PlaceOrder(ctx, limitOrder("late")); err == nil {
				t.Errorf("%s each way: the order was placed", eachWay)
			}
			if open, err := s.client.OpenOrders(ctx, symbol); err != nil || len(open) > 0 {
				t.Errorf("%s each way: open orders %v, %v; want none", eachWay, open, err)
			}
		})
	}
}

func TestNoStopIsCancelledWhilePingsAreLate(t *testing.T) {
	withSlowLine(t, 550*time.Millisecond, func(ctx context.Context, t *testing.T, s *simulated, l *line.Line) {
		if err := s.client.Ping(ctx); !errors.Is(err, exchange.ErrTooSlow) {
			t.Fatalf("ping: %v, want ErrTooSlow", err)
		}
		l.Slow(0, line.Up, line.Down)
		sends := func(kind exchange.OrderType) bool {
			before := s.requests(http.MethodDelete, ordersPath)
			_, _ = s.client.CancelOrder(ctx, exchange.OrderRef{Symbol: symbol, ID: 1, Type: kind})
			return s.requests(http.MethodDelete, ordersPath) > before
		}
		if sends(exchange.StopLoss) || sends(exchange.LimitMaker) || !sends(exchange.Limit) {
			t.Error("want only the cancellation of a plain limit order to be sent")
		}
		s.setClock(2 * time.Second) // a wrong clock is no delay
		if err := s.client.Ping(ctx); err != nil || !sends(exchange.StopLoss) {
			t.Errorf("ping: %v; want it to succeed, and stops to be cancelled again", err)
		}
	})
}

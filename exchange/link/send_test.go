package link_test

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
)

func TestLateRefusalDoesNotWaitForAMeasurementOfTheClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := link.New(exchange.Config{RecvWindow: time.Second, ClockRefresh: time.Second}, link.Protocol{
			MayHaveExecuted: func(error) bool { return false },
			SampleClock: func(context.Context) (exchange.ClockSample, error) {
				sent := time.Now()
				time.Sleep(100 * time.Millisecond)
				return exchange.ClockSample{Sent: sent, Server: sent, Received: time.Now()}, nil
			},
		}, slog.New(slog.DiscardHandler))
		var refused time.Time
		_, err := l.Send(t.Context(), "/order", 0, func() (link.Response, error) {
			clock, _ := l.Clock.Current(t.Context())
			stamp, _ := l.Window(t.Context(), clock, "", 0)
			sent := time.Now()
			if refused.IsZero() {
				time.Sleep(4 * time.Second)
				refused = time.Now()
			}
			return link.Response{Status: http.StatusBadRequest, Stamp: stamp, Sent: sent, Received: time.Now()}, exchange.ErrStaleTimestamp
		})
		if !errors.Is(err, exchange.ErrStaleTimestamp) || time.Since(refused) > 0 {
			t.Errorf("got %v %s after the refusal, want it at once", err, time.Since(refused))
		}
	})
}

func TestRejectedTimestampIsReportedByTheDeadlineAndTheClockIsStillCorrected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var ahead atomic.Int64
		l := link.New(exchange.Config{RecvWindow: time.Second, ClockRefresh: time.Hour}, link.Protocol{
			MayHaveExecuted: func(error) bool { return false },
			SampleClock: func(ctx context.Context) (exchange.ClockSample, error) {
				sent := time.Now()
				err := exchange.Sleep(ctx, time.Second)
				server := sent.Add(500*time.Millisecond + time.Duration(ahead.Load()))
				return exchange.ClockSample{Sent: sent, Server: server, Received: time.Now()}, err
			},
		}, slog.New(slog.DiscardHandler))
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { _ = l.Run(ctx) })
		defer running.Wait()
		defer cancel()
		time.Sleep(10 * time.Second)

		ahead.Store(int64(time.Minute))
		began := time.Now()
		deadline := exchange.MicrosOf(began.Add(2 * time.Second))
		_, err := l.Send(ctx, "/order", deadline, func() (link.Response, error) {
			stamp, err := l.Window(ctx, l.Clock.Last(), "", deadline)
			if err != nil {
				return link.Response{}, err
			}
			return link.Response{Status: http.StatusBadRequest, Stamp: stamp, Sent: began, Received: began}, exchange.ErrStaleTimestamp
		})
		if took := time.Since(began); took != 2*time.Second {
			t.Errorf("Send took %s, want 2s", took)
		}
		if !errors.Is(err, exchange.ErrStaleTimestamp) || errors.Is(err, exchange.ErrMissedDeadline) {
			t.Errorf("got %v, want the exchange's rejection", err)
		}
		time.Sleep(4 * time.Second)
		if got := time.Until(l.Clock.Now()); got != time.Minute {
			t.Errorf("the estimated lead of the exchange's clock is %s, want 1m", got)
		}
	})
}

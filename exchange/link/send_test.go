package link_test

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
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
		_, err := l.Send(t.Context(), "/order", func() (link.Response, error) {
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

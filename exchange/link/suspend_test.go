package link_test

import (
	"context"
	"log/slog"
	"testing"
	"time"
	"unsafe"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
)

// afterSuspend advances only the wall clock reading of t, for which package time has no function.
func afterSuspend(t time.Time, d time.Duration) time.Time {
	type readings struct {
		_         uint64
		monotonic time.Duration
	}
	t = t.Add(d)
	(*readings)(unsafe.Pointer(&t)).monotonic -= d
	return t
}

func TestTradesArePlausibleAfterASuspend(t *testing.T) {
	before := time.Now()
	now := before
	config := exchange.Config{ClockRefresh: time.Minute, MaxLead: time.Minute, Now: func() time.Time { return now }}
	l := link.New(config, link.Protocol{SampleClock: func(context.Context) (exchange.ClockSample, error) {
		return exchange.ClockSample{Sent: now, Received: now, Server: now.Round(0)}, nil
	}}, slog.New(slog.DiscardHandler))
	if _, err := l.Clock.Current(t.Context()); err != nil {
		t.Fatal(err)
	}
	now = afterSuspend(before, time.Hour)
	if now.Sub(before) != 0 || now.Unix()-before.Unix() != 3600 {
		t.Fatalf("%s is not an hour's suspend after %s", now, before)
	}
	if err := l.CheckTime(t.Context(), exchange.MicrosOf(now)); err != nil {
		t.Error(err)
	}
}

package systemd_test

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"hedgehog/node/process/systemd"
)

// listen opens a socket for notifications, as systemd does for a service. next returns the
// next notification.
func listen(t *testing.T, watchdog time.Duration) (next func() string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "notify")
	socket, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { socket.Close() })
	t.Setenv("NOTIFY_SOCKET", path)
	t.Setenv("WATCHDOG_USEC", strconv.FormatInt(watchdog.Microseconds(), 10))
	return func() string {
		t.Helper()
		if err := socket.SetReadDeadline(time.Now().Add(30 * time.Second)); err != nil {
			t.Fatal(err)
		}
		buffer := make([]byte, 100)
		n, err := socket.Read(buffer)
		if err != nil {
			t.Fatalf("no notification: %v", err)
		}
		return string(buffer[:n])
	}
}

func TestWatchdogIsResetOnlyWhileTheCheckSucceeds(t *testing.T) {
	next := listen(t, 20*time.Millisecond)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	const failures = 3
	var checks atomic.Int64
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		systemd.Run(ctx, func(context.Context) error {
			if checks.Add(1) <= failures {
				return errors.New("disk full")
			}
			return nil
		}, func() bool { return false }, slog.New(slog.DiscardHandler))
	}()
	if got := next(); got != "READY=1" {
		t.Errorf("first notification %q, want READY=1", got)
	}
	if got := next(); got != "WATCHDOG=1" || checks.Load() <= failures {
		t.Errorf("notification %q after %d checks, want WATCHDOG=1 after more than %d", got, checks.Load(), failures)
	}
	stop()
	<-ended
	last := next()
	for last == "WATCHDOG=1" {
		last = next()
	}
	if last != "STOPPING=1" {
		t.Errorf("last notification %q, want STOPPING=1", last)
	}
}

func TestNothingIsCheckedWithoutAWatchdog(t *testing.T) {
	next := listen(t, 0)
	t.Setenv("WATCHDOG_USEC", "")
	ctx, stop := context.WithCancel(t.Context())
	stop()
	systemd.Run(ctx, func(context.Context) error {
		t.Error("checked without a watchdog")
		return nil
	}, func() bool { return false }, slog.New(slog.DiscardHandler))
	if first, second := next(), next(); first != "READY=1" || second != "STOPPING=1" {
		t.Errorf("notifications %q and %q, want READY=1 and STOPPING=1", first, second)
	}
}

func TestRestartWithinTheProcessIsNoStop(t *testing.T) {
	next := listen(t, 0)
	t.Setenv("WATCHDOG_USEC", "")
	ctx, stop := context.WithCancel(t.Context())
	stop()
	for _, restarts := range []bool{true, false} {
		systemd.Run(ctx, nil, func() bool { return restarts }, slog.New(slog.DiscardHandler))
	}
	if got := next() + " " + next() + " " + next(); got != "READY=1 READY=1 STOPPING=1" {
		t.Errorf("notifications %q, want a stop only at the end", got)
	}
}

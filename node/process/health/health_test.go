package health_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster"
	"hedgehog/data/collector"
	"hedgehog/exchange"
	"hedgehog/node/process/health"
	"hedgehog/storage/sqlite"
)

var errRefused = errors.New("refused")

// timeline returns the health in each of the first 16 seconds: . for healthy, ? for suspected, and F for a fault. The probe
// runs every second, and gets the time since the start.
func timeline(t *testing.T, try func(ctx context.Context, at time.Duration) error) (states string) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		m := health.New(health.Config{Now: time.Now, Changed: func() {}, Probes: []health.Probe{{
			Kind: cluster.FaultExchange, Every: time.Second, Timeout: 2 * time.Second,
			Try: func(ctx context.Context) error { return try(ctx, time.Since(start)) },
		}}}, slog.New(slog.DiscardHandler))
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { _ = m.Run(ctx) })
		defer running.Wait()
		defer stop()
		time.Sleep(time.Second / 2)
		for range 16 {
			switch h := m.Health(); {
			case len(h.Faults) > 0:
				states += "F"
			case len(h.Suspected) > 0:
				states += "?"
			default:
				states += "."
			}
			time.Sleep(time.Second)
		}
	})
	return states
}

func TestFaultCountsAfterFiveSecondsAndEndsWithASuccess(t *testing.T) {
	for _, tt := range []struct {
		name    string
		results string // of the probe, by second: . succeeds, x fails, - has no result, s is silent, h hangs for 9 s
		want    string
	}{
		{"short failures", ".xxxxx.xxxxx....", ".?????.?????...."},
		{"refused", ".xxxxxxxx.......", ".?????FFF......."},
		{"silent", ".sssssssss......", "...???FFFF......"},
		{"hanging", ".h..............", "....???FFF......"},
		{"no result", ".-xxxxxx----....", "..?????FFFFF...."},
	} {
		got := timeline(t, func(ctx context.Context, at time.Duration) error {
			switch tt.results[min(int(at/time.Second), len(tt.results)-1)] {
			case 'x':
				return errRefused
			case '-':
				return health.ErrNoResult
			case 's':
				<-ctx.Done()
				return ctx.Err()
			case 'h':
				time.Sleep(9 * time.Second)
			}
			return nil
		})
		if got != tt.want {
			t.Errorf("%s: %s, want %s", tt.name, got, tt.want)
		}
	}
}

// symbolStore fails with the error of a batch's symbol.
type symbolStore map[string]error

func (s symbolStore) Write(_ context.Context, b collector.Batch) error { return s[b.Trades[0].Symbol] }

func TestFailedWriteIsRetriedUntilItSucceeds(t *testing.T) {
	var writes health.Writes
	failures := symbolStore{"DAMAGED": sqlite.ErrCorrupt, "INVALID": fmt.Errorf("write: %w", sqlite.ErrInvalid)}
	batch := collector.Batch{Trades: make([]*exchange.TradeEvent, 1)} // a collector reuses it
	for symbol := range strings.FieldsSeq("INVALID DAMAGED INTACT") {
		batch.Trades[0] = &exchange.TradeEvent{Symbol: symbol}
		if err := writes.Watch(failures).Write(t.Context(), batch); !errors.Is(err, failures[symbol]) {
			t.Errorf("write %s: %v", symbol, err)
		}
	}
	for range 2 {
		if err := writes.Retry(t.Context()); !errors.Is(err, sqlite.ErrCorrupt) {
			t.Errorf("retry: %v, want the damage", err)
		}
	}
	clear(failures)
	if err := writes.Retry(t.Context()); err != nil {
		t.Errorf("retry after the repair: %v", err)
	}
}

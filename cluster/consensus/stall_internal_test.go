package consensus

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestDiskIsStalledOnlyWhileItsWritesKeepBeingSlow(t *testing.T) {
	const fast, slow, long = time.Millisecond, 400 * time.Millisecond, time.Minute
	const idle = -2 * time.Second // no write
	repeat := func(n int, writes ...time.Duration) (all []time.Duration) {
		for range n {
			all = append(all, writes...)
		}
		return all
	}
	for name, test := range map[string]struct {
		writes []time.Duration
		want   bool
	}{
		"a paused process":            {[]time.Duration{long}, false},
		"a slow write now and then":   {repeat(100, slow, idle, fast), false},
		"all writes are slow":         {repeat(8, slow), true},
		"they are slow and rare":      {repeat(8, slow, idle), true},
		"bursts between stalls":       {repeat(8, slow, fast, fast, fast, fast), true},
		"one fast write after others": {append(repeat(20, slow), idle, fast), true},
		"a disk that has got better":  {append(repeat(100, long), repeat(3, idle, fast)...), false},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWriteTimer(Config{Timing: LANTiming()}, LANTiming().Heartbeat/2)
			for _, took := range test.writes {
				if took == idle {
					time.Sleep(-idle)
					continue
				}
				end := w.start()
				if time.Sleep(took); took == long && !w.isStalled() {
					t.Errorf("%s: a write that hangs is not noticed", name)
				}
				end()
			}
			if got := w.isStalled(); got != test.want {
				t.Errorf("%s: stalled %t, want %t", name, got, test.want)
			}
		})
	}
}

func TestCatchingUpOnASlowProcessorIsNoStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const perCommand = 100 * time.Millisecond
		var computed time.Duration
		w := newStateTimer(Config{Timing: LANTiming(), ComputeTime: func() time.Duration { return computed }})
		for range 10 {
			end := w.start()
			for range 64 {
				time.Sleep(perCommand)
				if w.isStalled() {
					t.Fatalf("stalled after %s of computing", computed)
				}
				computed += perCommand
			}
			end()
		}
		defer w.start()()
		time.Sleep(3 * time.Second)
		if !w.isStalled() {
			t.Error("a write that hangs afterwards is not noticed")
		}
	})
}

package consensus

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestDiskIsStalledOnlyWhileItsWritesKeepBeingSlow(t *testing.T) {
	const fast, slow, long = time.Millisecond, 400 * time.Millisecond, time.Minute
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
		"a paused process":           {[]time.Duration{long}, false},
		"every other write is slow":  {repeat(100, slow, fast), false},
		"all writes are slow":        {repeat(8, slow), true},
		"one fast write among them":  {append(repeat(20, slow), fast), true},
		"a disk that has got better": {append(repeat(100, long), fast, fast, fast), false},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWriteTimer(Config{Timing: LANTiming()}, LANTiming().Heartbeat/2)
			for _, took := range test.writes {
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

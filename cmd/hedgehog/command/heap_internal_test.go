package command

import "testing"

func TestGarbageGrowsOnlyWithWhatHasPointers(t *testing.T) {
	const mib = 1 << 20
	for _, tt := range []struct {
		name          string
		live, scanned uint64
		percent       int
	}{
		{"before the first collection", 0, 0, 550},
		{"a backtest", 8 * mib, 6 * mib, 275},
		{"indicators", 220 * mib, 6 * mib, 10},
		{"trades", 4000 * mib, 6 * mib, 1},
		{"a million trials", 1500 * mib, 1600 * mib, 100},
	} {
		if got := percentFor(tt.live, tt.scanned); got != tt.percent {
			t.Errorf("%s: %d %%, want %d", tt.name, got, tt.percent)
		}
	}
}

package ta_test

import (
	"slices"
	"testing"
)

// In a steady trend, each candle closes at the end of its range, so k and d rest at 0 or 100 and must not cross.
func TestStochasticsAreExactAtTheirBounds(t *testing.T) {
	for want, step := range map[float64]float64{0: 0.99, 100: 1.01} {
		m := randomCandles(1)
		for i := 300; i < 340; i++ {
			before := m["close"][i-1]
			m["close"][i], m["high"][i], m["low"][i] = before*step, max(before, before*step), min(before, before*step)
		}
		m["real"] = m["close"]
		for _, name := range []string{"stoch", "stochf", "stochrsi"} {
			for _, values := range m.call(t, name) {
				if got := values[320:340]; slices.Min(got) != want || slices.Max(got) != want {
					t.Errorf("%s is between %v and %v, want exactly %v", name, slices.Min(got), slices.Max(got), want)
				}
			}
		}
	}
}

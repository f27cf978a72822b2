package script

import (
	"slices"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// shownCandles is a copy of the candles of a script's latest decision. The child gets only the new ones, so that its indicators
// continue. But a node that has missed trades loads the earlier ones again, and they can then have other prices.
type shownCandles []strategy.Candles

// replace stores the candles of the next decision, and reports whether any of the earlier ones has changed.
func (s *shownCandles) replace(all []strategy.Candles, series []strategy.Series) (changed bool) {
	if len(*s) != len(all) {
		*s = make(shownCandles, len(all))
	}
	for i, c := range all {
		old := &(*s)[i]
		added := int(min(max(c.Time-old.Time, 0)/exchange.Minutes(series[i].Minutes), exchange.Micros(len(c.Close))))
		update := func(before, now []float64) []float64 {
			n := min(len(before), len(now)-added)
			changed = changed || !slices.Equal(latest(before, n), latest(now[:len(now)-added], n))
			return append(before[:0], now...)
		}
		old.Open, old.High, old.Low = update(old.Open, c.Open), update(old.High, c.High), update(old.Low, c.Low)
		old.Close, old.Volume, old.Time = update(old.Close, c.Close), update(old.Volume, c.Volume), c.Time
	}
	return changed
}

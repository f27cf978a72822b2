package ta

import (
	"math"

	"github.com/markcheno/go-talib"
)

// Stoch returns the slow stochastic oscillator.
func Stoch(high, low, closes []float64, period, kPeriod int, kKind talib.MaType, dPeriod int, dKind talib.MaType) (k, d []float64) {
	return exactAtBounds(talib.Stoch(high, low, closes, period, kPeriod, kKind, dPeriod, dKind))
}

// FastStoch returns the fast stochastic oscillator.
func FastStoch(high, low, closes []float64, period, dPeriod int, dKind talib.MaType) (k, d []float64) {
	return exactAtBounds(talib.StochF(high, low, closes, period, dPeriod, dKind))
}

// FastStochRSI returns the fast stochastic oscillator of the RSI.
func FastStochRSI(values []float64, rsiPeriod, period, dPeriod int, dKind talib.MaType) (k, d []float64) {
	return exactAtBounds(talib.StochRsi(values, rsiPeriod, period, dPeriod, dKind))
}

// exactAtBounds removes rounding errors at 0 and 100, where both lines often rest and would otherwise cross each other.
func exactAtBounds(k, d []float64) (_, _ []float64) {
	const noise = 1e-10
	for _, line := range [...][]float64{k, d} {
		for i, v := range line {
			if math.Abs(v) < noise {
				line[i] = 0
			} else if math.Abs(v-100) < noise {
				line[i] = 100
			}
		}
	}
	return k, d
}

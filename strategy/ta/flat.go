package ta

import "github.com/markcheno/go-talib"

// The library's running sums keep the rounding errors of values that have left the period. While a price stands still or the
// volume is 0, these errors would be signals.

// SMA returns the simple moving average.
func SMA(values []float64, period int) []float64 {
	return exactIfFlat(talib.Sma(values, period), values, period, 1)
}

// WMA returns the weighted moving average.
func WMA(values []float64, period int) []float64 {
	return exactIfFlat(talib.Wma(values, period), values, period, 1)
}

// MA returns a moving average of any kind.
func MA(values []float64, period int, kind talib.MaType) []float64 {
	results := talib.Ma(values, period, kind)
	if kind == talib.SMA || kind == talib.WMA || kind == talib.TRIMA {
		return exactIfFlat(results, values, period, 1)
	}
	return results
}

// Trima returns the triangular moving average.
func Trima(values []float64, period int) []float64 {
	return exactIfFlat(talib.Trima(values, period), values, period, 1)
}

// Slope returns the slope of the line that fits each period best.
func Slope(values []float64, period int) []float64 {
	return exactIfFlat(talib.LinearRegSlope(values, period), values, period, 0)
}

// Sum returns the sum of each period.
func Sum(values []float64, period int) []float64 {
	return exactIfFlat(talib.Sum(values, period), values, period, float64(period))
}

// Var returns the variance of each period.
func Var(values []float64, period int) []float64 {
	return exactIfFlat(talib.Var(values, period), values, period, 0)
}

// CCI returns the commodity channel index. For a flat period, the library divides one rounding error by another.
func CCI(high, low, closes []float64, period int) []float64 {
	return exactIfFlat(talib.Cci(high, low, closes, period), talib.TypPrice(high, low, closes), period, 0)
}

// exactIfFlat sets the result for each period of equal values to that value times a factor.
func exactIfFlat(results, values []float64, period int, factor float64) []float64 {
	for end := period - 1; end < len(values); {
		v, first := values[end], end
		for first > end+1-period && values[first-1] == v {
			first--
		}
		if first > end+1-period {
			end = first + period - 1 // no earlier period can be flat
			continue
		}
		results[end] = v * factor
		for end++; end < len(values) && values[end] == v; end++ {
			results[end] = v * factor
		}
	}
	return results
}

// Package ta has the indicators that go-talib lacks, and corrects those that are wrong for some prices or volumes.
//
// The library takes any number below a fixed limit for 0, although the variance of a cheap coin is far below it. Where the
// library is right, the functions here return the same bits, so that orders do not change. Like those of the library, they
// return a result for each value, with zeros before the first one that is defined, and can panic if there are too few.
package ta

import (
	"math"
	"slices"

	"github.com/markcheno/go-talib"
)

// smallPrice is the price below which Enlarge changes prices.
const smallPrice = 0.001

// Enlarge returns columns of small prices multiplied by a power of two, which is exact, so that they begin at about 100.
// It returns other columns as they are.
//
// It is for oscillators that divide averages of changes, such as the RSI. These averages shrink while the price stands
// still, and those of small prices would soon count as 0.
func Enlarge(columns ...[]float64) [][]float64 {
	if len(columns[0]) == 0 {
		return columns
	}
	first := math.Abs(columns[0][0]) // later values must not change earlier results
	if first == 0 || first >= smallPrice {
		return columns
	}
	_, exponent := math.Frexp(first)
	factor := math.Ldexp(128, -exponent)
	enlarged := make([][]float64, len(columns))
	for at, values := range columns {
		enlarged[at] = make([]float64, len(values))
		for i, v := range values {
			enlarged[at][i] = v * factor
		}
	}
	return enlarged
}

// StdDev returns the standard deviation of each period, multiplied by times.
func StdDev(values []float64, period int, times float64) []float64 {
	results := talib.StdDev(values, period, times)
	for i := period - 1; i < len(results); i++ {
		if results[i] == 0 {
			x := values[i+1-period : i+1]
			results[i] = math.Sqrt(covariance(x, x)) * times
		}
	}
	return exactIfFlat(results, values, period, 0)
}

// BBands returns Bollinger bands, which are up and down standard deviations away from a moving average.
func BBands(values []float64, period int, up, down float64, average talib.MaType) (upper, middle, lower []float64) {
	upper, middle, lower = StdDev(values, period, 1), MA(values, period, average), make([]float64, len(values))
	for i, deviation := range upper {
		upper[i], lower[i] = middle[i]+deviation*up, middle[i]-deviation*down
	}
	return upper, middle, lower
}

// Correl returns the correlation of each period. It is 0 if one of the series stands still.
func Correl(first, second []float64, period int) []float64 {
	results := talib.Correl(first, second, period)
	for i := period - 1; i < len(results); i++ {
		if results[i] != 0 {
			continue
		}
		x, y := first[i+1-period:i+1], second[i+1-period:i+1]
		if variances := covariance(x, x) * covariance(y, y); variances > 0 {
			results[i] = covariance(x, y) / math.Sqrt(variances)
		}
	}
	return results
}

// covariance is exactly 0 if all of x or all of y are equal, since it sums up the distances from the first values.
func covariance(x, y []float64) float64 {
	var sumX, sumY, sumXY float64
	for i := range x {
		dx, dy := x[i]-x[0], y[i]-y[0]
		sumX, sumY, sumXY = sumX+dx, sumY+dy, sumXY+dx*dy
	}
	n := float64(len(x))
	return (sumXY - sumX*sumY/n) / n
}

// MFI returns the money flow index. It is 0 for a period without any flow. The library returns 0 if less than one unit of
// the quote asset has flowed, and if that is so in the first period, it returns all results one candle early.
func MFI(high, low, closes, volume []float64, period int) []float64 {
	results, flows := make([]float64, len(closes)), make([]float64, len(closes)) // flows are negative when the price falls
	var in, out, previous float64
	lastFlow := 0
	for i := range closes {
		if i > period {
			in, out = in-max(flows[i-period], 0), out-max(-flows[i-period], 0)
		}
		price := (high[i] + low[i] + closes[i]) / 3
		if i > 0 && price != previous && volume[i] != 0 {
			flows[i], lastFlow = math.Copysign(price*volume[i], price-previous), i
		}
		in, out, previous = in+max(flows[i], 0), out+max(-flows[i], 0), price
		if i >= period && i-lastFlow < period && in+out > 0 {
			results[i] = 100 * (in / (in + out))
		}
	}
	return results
}

// NATR returns the average true range as a percentage of the close. For a period of 1, the library returns the range itself.
func NATR(high, low, closes []float64, period int) []float64 {
	results := talib.Natr(high, low, closes, period)
	if period == 1 {
		for i := range results {
			results[i] *= 100 / closes[i]
		}
	}
	return results
}

// HtDcPhase returns the phase of the dominant cycle. The library returns each result 63 candles early.
func HtDcPhase(values []float64) []float64 {
	const lookback = 63
	return slices.Concat(make([]float64, lookback), talib.HtDcPhase(values))[:len(values)]
}

// LastEma fills to with the last results of talib.Ema. It needs at least period + len(to) values.
func LastEma(to, values []float64, period int) {
	average, weight, earlier := 0.0, 2/float64(period+1), len(values)-len(to)
	for _, v := range values[:period] {
		average += v
	}
	average /= float64(period)
	for _, v := range values[period:earlier] {
		average = (v-average)*weight + average
	}
	for i, v := range values[earlier:] {
		average = (v-average)*weight + average
		to[i] = average
	}
}

// LastSMA fills to with exactly the last results of SMA. They must all be defined.
func LastSMA(to, values []float64, period int) {
	sum, earlier := 0.0, len(values)-len(to)
	for _, v := range values[:period-1] {
		sum += v
	}
	for i, v := range values[period-1 : earlier] {
		sum = sum + v - values[i]
	}
	for i, v := range values[earlier:] {
		x := values[earlier+i+1-period:][:period]
		to[i] = v
		if slices.ContainsFunc(x, func(other float64) bool { return other != v }) {
			to[i] = (sum + v) / float64(period)
		}
		sum = sum + v - x[0]
	}
}

// LastBBands computes exactly the last results of BBands with a simple average, without an allocation. They must all be defined.
func LastBBands(upper, middle, lower, values []float64, period int, up, down float64) {
	var sum, squares float64
	for _, v := range values[:period-1] {
		sum, squares = sum+v, squares+v*v
	}
	earlier := len(values) - len(middle)
	for i, v := range values[period-1 : earlier] {
		sum, squares = sum+v-values[i], squares+v*v-values[i]*values[i]
	}
	for i, v := range values[earlier:] {
		x := values[earlier+i+1-period:][:period]
		sum, squares = sum+v, squares+v*v
		mean, deviation := sum/float64(period), 0.0
		switch variance := squares/float64(period) - mean*mean; {
		case !slices.ContainsFunc(x, func(other float64) bool { return other != v }):
			mean = v
		case variance < 1e-14: // the library returns 0; see StdDev
			deviation = math.Sqrt(covariance(x, x))
		default:
			deviation = math.Sqrt(variance)
		}
		upper[i], middle[i], lower[i] = mean+deviation*up, mean, mean-deviation*down
		sum, squares = sum-x[0], squares-x[0]*x[0]
	}
}

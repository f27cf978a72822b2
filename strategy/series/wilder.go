package series

import "math"

// These indicators use Wilder's smoothing. They have the bits of the library's, but need no allocation and no branch that depends
// on a price. Each fills to with its last results, and needs a period of 2 or more, and more than period + len(to) values.

// lastRSI computes the relative strength index.
func lastRSI(to, values []float64, period int) {
	var gain, loss float64
	for i, v := range values[1 : period+1] {
		up, down := moves(v - values[i])
		gain, loss = gain+up, loss+down
	}
	n, earlier := float64(period), len(values)-len(to)
	gain, loss = gain/n, loss/n
	for i := period + 1; i < len(values); i++ {
		up, down := moves(values[i] - values[i-1])
		gain, loss = (gain*(n-1)+up)/n, (loss*(n-1)+down)/n
		if i < earlier {
			continue
		}
		if to[i-earlier] = 100 * (gain / (gain + loss)); gain+loss < 1e-14 {
			to[i-earlier] = 0
		}
	}
}

// moves returns the size of a change as a rise or as a fall. The other one is 0.
func moves(change float64) (up, down float64) {
	falls, size := uint64(int64(math.Float64bits(change))>>63), math.Float64bits(math.Abs(change))
	return math.Float64frombits(size &^ falls), math.Float64frombits(size & falls)
}

// lastATR computes the average true range.
func lastATR(to, high, low, closes []float64, period int) {
	trueRange := func(i int) float64 {
		return max(high[i]-low[i], math.Abs(closes[i-1]-high[i]), math.Abs(closes[i-1]-low[i]))
	}
	average, n, earlier := 0.0, float64(period), len(closes)-len(to)
	for i := 1; i <= period; i++ {
		average += trueRange(i)
	}
	average /= n
	for i := period + 1; i < len(closes); i++ {
		if average = (average*(n-1) + trueRange(i)) / n; i >= earlier {
			to[i-earlier] = average
		}
	}
}

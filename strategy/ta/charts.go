package ta

import (
	"math"
	"slices"

	"github.com/markcheno/go-talib"
)

// These are the indicators of charting programs that TA-Lib does not have. A product that is added to something is converted to
// float64, so that no processor fuses the two operations.

// Supertrend returns a line that follows the price at a distance of some average true ranges: below it and only upwards while the
// trend is up, and above it and only downwards otherwise. The trend is down at first, and turns when a candle closes beyond the line.
func Supertrend(high, low, closes []float64, period int, times float64) []float64 {
	line, atr := make([]float64, len(closes)), talib.Atr(high, low, closes, period)
	upper, lower, up := math.Inf(1), math.Inf(-1), false
	for i := period; i < len(closes); i++ {
		middle, distance := float64((high[i]+low[i])/2), float64(times*atr[i])
		if middle+distance < upper || closes[i-1] > upper {
			upper = middle + distance
		}
		if middle-distance > lower || closes[i-1] < lower {
			lower = middle - distance
		}
		up = up && closes[i] >= lower || !up && i > period && closes[i] > upper
		if line[i] = upper; up {
			line[i] = lower
		}
	}
	return line
}

// VWAP returns the average of the typical prices of a session so far, weighted by volume, or the typical price while there is no
// volume. A session begins when its number changes. The results for the first one are NaN, since its beginning is not known.
func VWAP(high, low, closes, volume, session []float64) []float64 {
	results := talib.TypPrice(high, low, closes)
	amount, quantity := math.NaN(), math.NaN()
	for i, price := range results {
		if i > 0 && session[i] != session[i-1] {
			amount, quantity = 0, 0
		}
		if amount, quantity = amount+float64(price*volume[i]), quantity+volume[i]; quantity != 0 {
			results[i] = amount / quantity
		}
	}
	return results
}

// HeikinAshi returns smoothed candles. Each closes at the mean of its four prices, and opens in the middle of the body before it.
func HeikinAshi(open, high, low, closes []float64) (o, h, l, c []float64) {
	o, h, l, c = slices.Clone(open), slices.Clone(high), slices.Clone(low), talib.AvgPrice(open, high, low, closes)
	for i := range c {
		if o[i] = (open[0] + closes[0]) / 2; i > 0 {
			o[i] = (o[i-1] + c[i-1]) / 2
		}
		h[i], l[i] = max(high[i], o[i], c[i]), min(low[i], o[i], c[i])
	}
	return o, h, l, c
}

// Donchian returns the highest high and the lowest low of each period, and their mean.
func Donchian(high, low []float64, period int) (upper, middle, lower []float64) {
	upper, lower = slices.Clone(high), slices.Clone(low)
	if period > 1 { // the library returns zeros for a period of 1
		upper, lower = talib.Max(high, period), talib.Min(low, period)
	}
	return upper, talib.MedPrice(upper, lower), lower
}

// Keltner returns an exponential average of the close, and bands that are some average true ranges away from it.
func Keltner(high, low, closes []float64, period int, times float64, atrPeriod int) (upper, middle, lower []float64) {
	upper, middle, lower = make([]float64, len(closes)), talib.Ema(closes, period), make([]float64, len(closes))
	atr := talib.Atr(high, low, closes, atrPeriod)
	for i := max(period-1, atrPeriod); i < len(closes); i++ {
		distance := float64(times * atr[i])
		upper[i], lower[i] = middle[i]+distance, middle[i]-distance
	}
	return upper, middle, lower
}

// Ichimoku returns the conversion line, the base line and the two spans of the cloud. The spans are those that a chart draws at
// each candle, which were computed displacement candles earlier. There is no lagging span, which would be a later close.
func Ichimoku(high, low []float64, conversionPeriod, basePeriod, spanPeriod, displacement int) (conversion, base, spanA, spanB []float64) {
	_, conversion, _ = Donchian(high, low, conversionPeriod)
	_, base, _ = Donchian(high, low, basePeriod)
	_, spanB, _ = Donchian(high, low, spanPeriod)
	spanA = talib.MedPrice(conversion, base)
	clear(spanA[:max(conversionPeriod, basePeriod)-1])
	return conversion, base, delay(spanA, displacement)[:len(high)], delay(spanB, displacement)[:len(high)]
}

// delay returns values after n zeros.
func delay(values []float64, n int) []float64 { return slices.Concat(make([]float64, n), values) }

// HMA returns Hull's moving average. Half of the period and its square root are rounded down.
func HMA(values []float64, period int) []float64 {
	half, whole := WMA(values, max(period/2, 1)), WMA(values, period)
	for i := range half {
		half[i] += half[i] - whole[i]
	}
	return delay(WMA(half[period-1:], int(math.Sqrt(float64(period)))), period-1)
}

// StochRSI returns the stochastic RSI as TradingView defines it: k is an average of the RSI's place in its recent range, and d
// an average of k. While the RSI stands still, its place stays as it was.
func StochRSI(values []float64, rsiPeriod, period, kPeriod, dPeriod int) (k, d []float64) {
	const noise = 1e-9 // more than the rounding errors of an RSI
	rsi := talib.Rsi(values, rsiPeriod)[rsiPeriod:]
	highest, _, lowest := Donchian(rsi, rsi, period)
	places, place := make([]float64, 0, len(rsi)), 50.0
	for i := period - 1; i < len(rsi); i++ {
		if highest[i]-lowest[i] > noise {
			place = 100 * ((rsi[i] - lowest[i]) / (highest[i] - lowest[i]))
		}
		places = append(places, place)
	}
	k = means(places, kPeriod)
	d = means(k, dPeriod)
	return delay(k, len(values)-len(k)), delay(d, len(values)-len(d))
}

// means returns the mean of each whole period. With the library's running sum, lines that rest at 0 or 100 would cross each
// other by rounding errors.
func means(values []float64, period int) []float64 {
	results := make([]float64, len(values)+1-period)
	for i := range results {
		for _, v := range values[i : i+period] {
			results[i] += v
		}
		results[i] /= float64(period)
	}
	return results
}

// DMI returns the directional indicators and the ADX, which is smoothed over a period of its own.
func DMI(high, low, closes []float64, period, adxPeriod int) (plus, minus, adx []float64) {
	plus, minus, adx = talib.PlusDI(high, low, closes, period), talib.MinusDI(high, low, closes, period), make([]float64, len(closes))
	average, dx := 0.0, 0.0
	for i := period; i < len(closes); i++ {
		if period == 1 { // the library returns fractions
			plus[i], minus[i] = float64(100*plus[i]), float64(100*minus[i])
		}
		if sum := plus[i] + minus[i]; sum > 0 {
			dx = 100 * math.Abs(plus[i]-minus[i]) / sum
		}
		count := min(i-period+1, adxPeriod) // Wilder's average begins as a plain one
		if average += (dx - average) / float64(count); count == adxPeriod {
			adx[i] = average
		}
	}
	return plus, minus, adx
}

// PivotHigh returns each value that is at least as high as the left values before it, and higher than the right ones after it. The
// result is at the last of these, when it becomes known. The other results are NaN.
func PivotHigh(values []float64, left, right int) []float64 { return pivots(values, left, right, 1) }

// PivotLow is like PivotHigh for the lowest values.
func PivotLow(values []float64, left, right int) []float64 { return pivots(values, left, right, -1) }

func pivots(values []float64, left, right int, sign float64) []float64 {
	results := make([]float64, len(values))
	for i := left; i+right < len(values); i++ {
		peak := sign * values[i]
		results[i+right] = values[i]
		if slices.ContainsFunc(values[i+1:i+1+right], func(v float64) bool { return sign*v >= peak }) ||
			slices.ContainsFunc(values[i-left:i], func(v float64) bool { return sign*v > peak }) {
			results[i+right] = math.NaN()
		}
	}
	return results
}

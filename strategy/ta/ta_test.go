package ta_test

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"hedgehog/strategy/ta"
)

// covariance returns the covariance of the latest n values of two lines.
func covariance(x, y line, n int) line {
	meanX, meanY := x.sma(n), y.sma(n)
	return func(i int) (sum float64) {
		for at := i + 1 - n; at <= i; at++ {
			sum += (x(at) - meanX(i)) * (y(at) - meanY(i))
		}
		return sum / float64(n)
	}
}

// corrections returns the definitions of the indicators that the library gets wrong for small prices or volumes.
func corrections(m ohlcv, n int) map[string][]line {
	o, h, l, c, v := lineOf(m["open"]), lineOf(m["high"]), lineOf(m["low"]), lineOf(m["close"]), lineOf(m["volume"])
	variance, varianceOfOpen, together := covariance(c, c, n), covariance(o, o, n), covariance(c, o, n)
	deviation := func(i int) float64 { return math.Sqrt(variance(i)) }
	atr := line(func(i int) float64 { return max(h(i), c(i-1)) - min(l(i), c(i-1)) }).wilder(n)
	typical := func(i int) float64 { return (h(i) + l(i) + c(i)) / 3 }
	flow := func(direction float64) line {
		return line(func(i int) float64 {
			if change := direction * (typical(i) - typical(i-1)); change <= 0 || math.IsNaN(change) {
				return 0 * change
			}
			return typical(i) * v(i)
		}).sma(n)
	}
	in, out := flow(1), flow(-1)
	return map[string][]line{
		"stddev": {func(i int) float64 { return 1.5 * deviation(i) }},
		"bbands": {c.sma(n).plus(1.5, deviation), c.sma(n), c.sma(n).plus(-3, deviation)},
		"correl": {func(i int) float64 { return together(i) / deviation(i) / math.Sqrt(varianceOfOpen(i)) }},
		"mfi":    {func(i int) float64 { return 100 * in(i) / (in(i) + out(i)) }},
		"natr":   {func(i int) float64 { return 100 * atr(i) / c(i) }},
	}
}

func TestCorrectedIndicatorsAgreeWithTheirDefinitions(t *testing.T) {
	for _, price := range []float64{1e-9, 1e-5, 1, 90_000} {
		for _, n := range []float64{1, 5, 30} {
			m := randomCandles(uint64(n)).times(price, 1e-3)
			numbers := map[string][]float64{"stddev": {n, 1.5}, "bbands": {n, 1.5, 3}, "correl": {n}, "mfi": {n}, "natr": {n}}
			for name, lines := range corrections(m, int(n)) {
				if n == 1 && name != "natr" { // one value has no deviation, and may have no flow
					continue
				}
				want := make([][]float64, len(lines))
				for r, l := range lines {
					for i := range m["close"] {
						want[r] = append(want[r], l(i))
					}
				}
				checkScaled(t, fmt.Sprint(name, numbers[name], " at a price of ", price), m.call(t, name, numbers[name]...), want, 1)
			}
		}
	}
}

func TestEnlargeMultipliesSmallPricesByAPowerOfTwo(t *testing.T) {
	for _, price := range []float64{1e-12, 3e-7, 0.00099} {
		given := [][]float64{{price, 3 * price, 5}, {price / 7}}
		got := ta.Enlarge(given...)
		factor := got[0][0] / price
		if fraction, _ := math.Frexp(factor); fraction != 0.5 || got[0][0] < 64 || got[0][0] >= 128 || given[0][0] != price {
			t.Errorf("%v becomes %v, want a power of two times it from 64 to 128", price, got[0][0])
		}
		if got[0][1] != 3*price*factor || got[0][2] != 5*factor || got[1][0] != price/7*factor {
			t.Errorf("%v becomes %v, want one factor", given, got)
		}
	}
	for _, values := range [][]float64{nil, {0, 1e-9}, {0.001, 1e-9}, {-5, 1e-9}} {
		if got := ta.Enlarge(values)[0]; !slices.Equal(got, values) {
			t.Errorf("%v becomes %v", values, got)
		}
	}
}

func TestVWAPWithoutVolumeIsTheTypicalPrice(t *testing.T) {
	prices := []float64{9, 2, 4, 8, 5}
	got := ta.VWAP(prices, prices, prices, []float64{1, 0, 1, 3, 0}, []float64{0, 1, 1, 1, 2})
	if want := "[NaN 2 4 7 5]"; fmt.Sprint(got) != want {
		t.Errorf("%v, want %s", got, want)
	}
}

func TestStochRSIRestsWhileThePriceStandsStill(t *testing.T) {
	k, d := ta.StochRSI(randomCandles(1).standingStill(100, 200)["close"], 14, 14, 3, 3)
	for i := 130; i < 200; i++ {
		if k[i] != k[129] || d[i] != d[129] {
			t.Fatalf("k and d are %v and %v at candle %d, and were %v and %v", k[i], d[i], i, k[129], d[129])
		}
	}
}

package ta_test

import (
	"fmt"
	"math"
	"slices"
	"testing"
)

// line is an indicator as its definition has it: a value for a candle, or NaN.
type line func(i int) float64

func lineOf(values []float64) line {
	return func(i int) float64 {
		if i < 0 {
			return math.NaN()
		}
		return values[i]
	}
}

// recursive returns the line whose values follow from the previous one, which is NaN at first.
func recursive(next func(i int, previous float64) float64) line {
	values, previous := make([]float64, 400), math.NaN()
	for i := range values {
		previous = next(i, previous)
		values[i] = previous
	}
	return lineOf(values)
}

// over returns the line that f makes of the latest n values of x, oldest first.
func (x line) over(n int, f func([]float64) float64) line {
	return recursive(func(i int, _ float64) float64 {
		var values []float64
		for at := i + 1 - n; at <= i; at++ {
			values = append(values, x(at))
		}
		return f(values)
	})
}

func weighted(weight func(at int) float64) func([]float64) float64 {
	return func(values []float64) float64 {
		var sum, weights float64
		for at, v := range values {
			sum, weights = sum+v*weight(at), weights+weight(at)
		}
		return sum / weights
	}
}

func (x line) sma(n int) line { return x.over(n, weighted(func(int) float64 { return 1 })) }
func (x line) wma(n int) line {
	return x.over(n, weighted(func(at int) float64 { return float64(at + 1) }))
}
func (x line) highest(n int) line { return x.over(n, slices.Max) }
func (x line) lowest(n int) line  { return x.over(n, slices.Min) }
func (x line) shift(n int) line   { return func(i int) float64 { return x(i - n) } }
func (x line) mean(y line) line   { return func(i int) float64 { return (x(i) + y(i)) / 2 } }

func (x line) plus(times float64, y line) line {
	return func(i int) float64 { return x(i) + times*y(i) }
}

// smoothed returns an exponential average that begins with the simple one.
func (x line) smoothed(n int, share float64) line {
	first := x.sma(n)
	return recursive(func(i int, previous float64) float64 {
		if math.IsNaN(previous) {
			return first(i)
		}
		return share*x(i) + (1-share)*previous
	})
}

func (x line) wilder(n int) line { return x.smoothed(n, 1/float64(n)) }

// definitions returns the indicators that TA-Lib does not have, by their calls.
func definitions(m ohlcv, n int) map[string][]line {
	o, h, l, c, v := lineOf(m["open"]), lineOf(m["high"]), lineOf(m["low"]), lineOf(m["close"]), lineOf(m["volume"])
	atr := line(func(i int) float64 { return max(h(i), c(i-1)) - min(l(i), c(i-1)) }).wilder(n)
	middle := func(n int) line { return h.highest(n).mean(l.lowest(n)) }
	ema := c.smoothed(20, 2.0/21)

	haClose := o.mean(c).mean(h.mean(l))
	haOpen := recursive(func(i int, previous float64) float64 {
		if i == 0 {
			return o.mean(c)(0)
		}
		return (previous + haClose(i-1)) / 2
	})

	gain := line(func(i int) float64 { return max(c(i)-c(i-1), 0) }).wilder(14)
	loss := line(func(i int) float64 { return max(c(i-1)-c(i), 0) }).wilder(14)
	rsi := line(func(i int) float64 { return 100 - 100/(1+gain(i)/loss(i)) })
	top, bottom := rsi.highest(n+5), rsi.lowest(n+5)
	k := line(func(i int) float64 { return 100 * (rsi(i) - bottom(i)) / (top(i) - bottom(i)) }).sma(3)

	band := func(side float64) line {
		return recursive(func(i int, previous float64) float64 {
			if basic := h.mean(l).plus(side*1.5, atr)(i); math.IsNaN(previous) || side*basic < side*previous || side*c(i-1) > side*previous {
				return basic
			}
			return previous
		})
	}
	upper, lower := band(1), band(-1)
	supertrend := recursive(func(i int, previous float64) float64 {
		if previous == upper(i-1) && c(i) > upper(i) || previous == lower(i-1) && c(i) >= lower(i) {
			return lower(i)
		}
		return upper(i)
	})

	vwap := func(i int) float64 {
		if i < 48 {
			return math.NaN()
		}
		var amount, quantity float64
		for at := i - i%48; at <= i; at++ {
			amount, quantity = amount+v(at)*(h(at)+l(at)+c(at))/3, quantity+v(at)
		}
		return amount / quantity
	}
	half := c.wma(max(n/2, 1))
	return map[string][]line{
		"supertrend": {supertrend},
		"vwap":       {vwap},
		"heikinashi": {haOpen, func(i int) float64 { return max(h(i), haOpen(i), haClose(i)) },
			func(i int) float64 { return min(l(i), haOpen(i), haClose(i)) }, haClose},
		"donchian":    {h.highest(n), middle(n), l.lowest(n)},
		"keltner":     {ema.plus(2.5, atr), ema, ema.plus(-2.5, atr)},
		"ichimoku":    {middle(n), middle(26), middle(n).mean(middle(26)).shift(20), middle(22).shift(20)},
		"hma":         {half.plus(1, half).plus(-1, c.wma(n)).wma(int(math.Sqrt(float64(n))))},
		"stochrsi_tv": {k, k.sma(4)},
	}
}

func TestIndicatorsAgreeWithTheirDefinitions(t *testing.T) {
	for _, n := range []float64{1, 2, 9, 15, 40} {
		m := randomCandles(uint64(n))
		numbers := map[string][]float64{"supertrend": {n, 1.5}, "donchian": {n}, "keltner": {20, 2.5, n}, "ichimoku": {n, 26, 22, 20}, "hma": {n}, "stochrsi_tv": {14, n + 5, 3, 4}}
		for name, lines := range definitions(m, int(n)) {
			want := make([][]float64, len(lines))
			for i := range m["close"] {
				undefined := slices.ContainsFunc(lines, func(l line) bool { return math.IsNaN(l(i)) }) // all results begin together
				for r, l := range lines {
					if want[r] = append(want[r], l(i)); undefined {
						want[r][i] = math.NaN()
					}
				}
			}
			checkScaled(t, fmt.Sprint(name, numbers[name]), m.call(t, name, numbers[name]...), want, 1)
		}
	}
}

func TestDMIAgreesWithItsDefinition(t *testing.T) {
	m := randomCandles(1)
	h, l, c := lineOf(m["high"]), lineOf(m["low"]), lineOf(m["close"])
	atr := line(func(i int) float64 { return max(h(i), c(i-1)) - min(l(i), c(i-1)) }).wilder(9)
	directional := func(move, opposite line) line {
		average := line(func(i int) float64 {
			if move(i) <= max(opposite(i), 0) {
				return 0
			}
			return move(i)
		}).wilder(9)
		return func(i int) float64 { return 100 * average(i) / atr(i) }
	}
	up, down := h.plus(-1, h.shift(1)), l.shift(1).plus(-1, l)
	plus, minus := directional(up, down), directional(down, up)
	adx := line(func(i int) float64 { return 100 * math.Abs(plus(i)-minus(i)) / (plus(i) + minus(i)) }).wilder(5)
	got := m.call(t, "dmi", 9, 5)
	for r, want := range []line{plus, minus, adx} {
		for i := 200; i < 400; i++ { // TA-Lib's averages begin differently
			if !(math.Abs(got[r][i]-want(i)) < 1e-6) {
				t.Fatalf("result %d has %v for candle %d, want %v", r, got[r][i], i, want(i))
			}
		}
	}
	checkScaled(t, "adx", m.call(t, "dmi")[2:], m.call(t, "adx"), 1)
}

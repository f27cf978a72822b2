package script_test

import (
	"fmt"
	"math"
	"strconv"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
	"hedgehog/strategy/strategytest"
)

// In 2033, the numbers of minutes are so large that sums of their squares do not fit into a float.
func TestIndicatorsOfTheCandlesNumberArePrecise(t *testing.T) {
	const latest, period = 33_333_333, 20
	price := func(n int) float64 { return 100 + float64(n%1000)/50 + math.Sin(float64(n)) }
	var mean, squares, products float64
	for k := range period {
		mean += price(latest-k) / period
	}
	for k := range period {
		d := price(latest-k) - mean
		squares, products = squares+d*d, products+d*((period-1)/2.0-float64(k))
	}
	const variance = (period*period - 1) / 12.0
	for formula, want := range map[string]float64{
		"N":                                 latest,
		"ta.correl(close, N, 20)":           products / math.Sqrt(squares*variance*period),
		"ta.var(N, 20)":                     variance,
		"ta.stddev(0.1 * N + 1, 20)":        math.Sqrt(variance) / 10,
		"ta.bbands(N, 20)[0] - N":           2*math.Sqrt(variance) - 9.5,
		"ta.linearreg_slope(N, 20)":         1,
		"ta.var(ta.sma(N, 3), 20)":          variance,
		"N - ta.ema(N, 5) + ta.mom(N, 100)": 102,
	} {
		for _, source := range []string{"N = bar_index\nx = %s\ndef decide(m): print(x[-1])", "def decide(m):\n  N = bar_index\n  print((%s)[-1])",
			"def decide(m):\n  N, close = m.bar_index, m.close\n  print((%s)[-1])"} {
			for _, history := range []int{200, 933} {
				var printed string
				source := "timeframe = 1\n" + fmt.Sprintf(source, formula)
				d, err := script.Local(t.Context(), strategy.Script{Name: "x", Source: source}, func(text string) { printed = text })
				if err != nil {
					t.Fatal(err)
				}
				in := input(history, exchange.Minutes(latest+1))
				for at := range history {
					in.Candles[0].Close[at] = price(latest + 1 - history + at)
				}
				strategytest.Decide(t, strategytest.New(t, d, strategytest.Market("0.52")), in)
				if got, _ := strconv.ParseFloat(printed, 64); !(math.Abs(got-want) < 1e-7) {
					t.Errorf("%s\nwith %d candles: %s, want %v", source, history, printed, want)
				}
			}
		}
	}
}

package series_test

import (
	"strings"
	"testing"

	"hedgehog/strategy/series"
)

func TestLookbacksFollowFromThePeriods(t *testing.T) {
	for _, n := range []int{2, 9, 200} {
		for name, want := range map[string]int{
			"sma": n - 1, "ema": n - 1, "wma": n - 1, "max": n - 1, "donchian": n - 1, "dema": 2 * (n - 1), "tema": 3 * (n - 1),
			"rsi": n, "mom": n, "roc": n, "atr": n, "adx": 2*n - 1, "ln": 0,
		} {
			if got := series.Functions()[name].Variant(series.Numbers{float64(n)}); got.Lookback != want || got.Fails != want {
				t.Errorf("%s with a period of %d: %+v, want a lookback of %d", name, n, got, want)
			}
		}
	}
}

func TestCheckWantsWholePeriodsAndKnownAverages(t *testing.T) {
	const period, deviations, average = 1, 2, 4 // parameters of bbands
	for _, test := range []struct {
		param   int
		numbers []float64
		valid   bool
	}{
		{period, []float64{1, 1000}, true},
		{period, []float64{0, -5, 2.5, 1001, nan}, false},
		{deviations, []float64{-1, 0, 2.5}, true},
		{average, []float64{0, 8}, true},
		{average, []float64{-1, 0.5, 9}, false},
	} {
		for _, number := range test.numbers {
			if err := series.Functions()["bbands"].Check(test.param, number); (err == nil) != test.valid {
				t.Errorf("%v as parameter %d: error %v", number, test.param, err)
			}
		}
	}
}

func TestTooFewValuesAreAnErrorAndNoPanic(t *testing.T) {
	_, err := series.Functions()["ema"].Compute([][]float64{{1, 2, 3}}, series.Numbers{30})
	if err == nil || !strings.Contains(err.Error(), "ta.ema cannot compute 3 values") {
		t.Errorf("error %v", err)
	}
}

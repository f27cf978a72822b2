package script_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
	"hedgehog/strategy/series"
)

func TestTrialsThatRunAtOnceLoadTheirGraphsOnce(t *testing.T) {
	var loaded []string
	source := "timeframe = 1\nwarmup = param('n', 5, low = 1, high = 9)\nprint(warmup)\nentry = close > open\nexit = False\n"
	d, err := script.Local(t.Context(), strategy.Script{Name: "x", Source: source}, func(text string) { loaded = append(loaded, text) })
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range []int{2, 3, 2, 3, 4, 2} {
		if got := d.Series(strategy.Params{"n": decimal.New(int64(n), 0)}); len(got) != 1 || got[0].Count != n {
			t.Errorf("series %v for n = %d", got, n)
		}
	}
	if want := []string{"5", "2", "3", "4"}; !slices.Equal(loaded, want) {
		t.Errorf("the top level has run for %q, want %q", loaded, want)
	}
}

func TestAmountIsTheShortestTextOfANumber(t *testing.T) {
	r, numbers := rand.New(rand.NewPCG(1, 1)), []float64{0, 1, 100, -2.5, 0.1, 5e-324, 1e18, math.Nextafter(1e18, 0), 1e300}
	for range 2000 {
		numbers = append(numbers, r.NormFloat64()*math.Pow10(r.IntN(42)-21))
	}
	for _, f := range numbers {
		want := decimal.RequireFromString(strconv.FormatFloat(f, 'f', -1, 64)).Truncate(2 * exchange.UnitPlaces)
		if got := series.Amount(f); !got.Equal(want) || got.Exponent() != want.Exponent() {
			t.Errorf("%g is %s with the exponent %d, want %s with %d", f, got, got.Exponent(), want, want.Exponent())
		}
	}
}

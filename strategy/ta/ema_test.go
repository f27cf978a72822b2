package ta_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/markcheno/go-talib"

	"hedgehog/strategy/ta"
)

func TestLastEmaEqualsTheLibrary(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 200 {
		period, got := 1+random.IntN(200), make([]float64, 1+random.IntN(120))
		values := make([]float64, period+len(got)+random.IntN(3)*random.IntN(300))
		for i := range values {
			values[i] = 100 + random.NormFloat64()
		}
		ta.LastEma(got, values, period)
		if want := talib.Ema(values, period)[len(values)-len(got):]; !slices.Equal(got, want) {
			t.Fatalf("period %d over %d values: got %v, want %v", period, len(values), got, want)
		}
	}
}

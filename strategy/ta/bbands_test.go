package ta_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/markcheno/go-talib"

	"hedgehog/strategy/ta"
)

func TestLastBBandsEqualsBBands(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 500 {
		period, n, scale := 2+random.IntN(50), 1+random.IntN(120), math.Pow10(random.IntN(16)-11)
		values := make([]float64, period-1+n+random.IntN(3)*random.IntN(400))
		moves := []float64{1, 0.05}[random.IntN(2)] // the chance of a new price
		for i := range values {
			if values[i] = scale * (100 + random.NormFloat64()); i > 0 && random.Float64() > moves {
				values[i] = values[i-1]
			}
		}
		got := [3][]float64{make([]float64, n), make([]float64, n), make([]float64, n)}
		ta.LastBBands(got[0], got[1], got[2], values, period, 2.1, 1.3)
		upper, middle, lower := ta.BBands(values, period, 2.1, 1.3, talib.SMA)
		for band, want := range [][]float64{upper, middle, lower} {
			if want = want[len(want)-n:]; !slices.Equal(got[band], want) {
				t.Fatalf("band %d, period %d over %d values: got %v, want %v", band, period, len(values), got[band], want)
			}
		}
	}
}

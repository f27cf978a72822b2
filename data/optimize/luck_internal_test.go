package optimize

import (
	"math/rand/v2"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// The best of 50 variants without merit must nearly always be recognized as luck. A variant with merit must
// not be mistaken for luck.
func TestLuck(t *testing.T) {
	const studies, variants = 400, 50
	for name, tt := range map[string]struct {
		merit    float64 // expected Sharpe ratio of the first variant; that of the others is 0
		low, top float64 // expected fraction of the studies whose best result is considered significant
	}{"no merit": {0, 0, 0.07}, "merit": {0.6, 0.9, 1}} {
		t.Run(name, func(t *testing.T) {
			random := rand.New(rand.NewPCG(1, 2))
			significant := 0
			for range studies {
				trials := make([]Trial, variants)
				var best Returns
				for i := range trials {
					changes := make([]float64, periods)
					for at := range changes {
						changes[at] = random.NormFloat64()
						if i == 0 {
							changes[at] += tt.merit
						}
					}
					r := returnsOf(changes)
					if trials[i].In.Returns = r; r.Sharpe > best.Sharpe {
						best = r
					}
				}
				if *luck(best, trials) < 0.05 {
					significant++
				}
			}
			if share := float64(significant) / studies; share < tt.low || share > tt.top {
				t.Errorf("%.3f of the studies have a significant result, want %g to %g", share, tt.low, tt.top)
			}
		})
	}
	if luck(Returns{}, make([]Trial, 3)) != nil {
		t.Error("luck returns a probability for a variant that has not traded, want nil")
	}
}

// The account holds 10 units during the second half, in which the price rises from 50 to 100.
func TestAccountIsValuedAtTheEndOfEachPeriod(t *testing.T) {
	trades := NewTrades(1 << 20)
	for i := range 101 {
		if err := trades.Add([]exchange.Trade{{ID: int64(i) + 1, Time: exchange.Micros(i + 1), Price: exchange.Units(i) * 1e8, Quantity: 1}}); err != nil {
			t.Fatal(err)
		}
	}
	a := account{marks: marksOf(trades, 1, 101), base: "XRP"}
	fill := exchange.Fill{Side: exchange.Buy, Price: decimal.New(50, 0), Quantity: decimal.New(11, 0), Commission: decimal.New(1, 0), CommissionAsset: "XRP", Time: 51}
	if err := a.fill(fill); err != nil {
		t.Fatal(err)
	}
	a.advance(101)
	var sum float64
	for i, change := range a.changes {
		sum += change
		if want := map[bool]float64{true: 10}[i > 50]; change != want && i != 50 {
			t.Errorf("period %d: the value changes by %g, want %g", i, change, want)
		}
	}
	if want := 10*99.0 - 11*50; len(a.changes) != periods || sum != want {
		t.Errorf("%d periods with a sum of %g, want %d and %g", len(a.changes), sum, periods, want)
	}
}

package backtest_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"hedgehog/data/backtest"
)

// alternating returns a backtest that closes n positions at random prices, and ends with one that has lost a fifth.
func alternating(t *testing.T, n int) (backtest.Config, backtest.Trades) {
	random, prices := rand.New(rand.NewPCG(3, 4)), []string{"1"}
	for range n {
		prices = append(prices, "1", fmt.Sprintf("%.4f", 1.003+0.02*random.NormFloat64()))
	}
	trades := minuteTrades(t, append(prices, "1", "0.8")...)
	trades[len(trades)-1].Time = trades[len(trades)-2].Time + 1
	c := configOf(t, once, everyMinute)
	c.Resample, c.KeepPositions, c.LargeAccount = true, n, true
	return c, backtest.Memory(trades)
}

// The separate computation has other random numbers, more runs, and no groups.
func TestResampledRangesAreThoseOfAPlainBootstrap(t *testing.T) {
	for _, n := range []int{30, 1500} {
		c, trades := alternating(t, n)
		got := mustRun(t, c, trades)
		if got.Cycles != n || len(got.Open) != 1 || got.Resampled == nil {
			t.Fatalf("%d closed and %d open positions, resampled %v", got.Cycles, len(got.Open), got.Resampled)
		}
		profits := []float64{got.Open[0].Profit.InexactFloat64()}
		for _, p := range got.Positions {
			profits = append(profits, p.Profit.InexactFloat64())
		}
		const runs = 4000
		random := rand.New(rand.NewPCG(5, 6))
		var shares, drawdowns []float64
		for range runs {
			equity, peak, drawdown := 1000.0, 1000.0, 0.0
			for range profits {
				equity += profits[random.IntN(len(profits))]
				peak = max(peak, equity)
				drawdown = max(drawdown, (peak-equity)/peak)
			}
			shares, drawdowns = append(shares, (equity-1000)/1000), append(drawdowns, drawdown)
		}
		check := func(name string, got backtest.Range, all []float64) {
			slices.Sort(all)
			low, high := all[runs*5/100], all[runs*95/100]
			if max(math.Abs(got.Low.InexactFloat64()-low), math.Abs(got.High.InexactFloat64()-high)) > (high-low)/12 {
				t.Errorf("%d positions: %s from %s to %s, want about %.4f to %.4f", n, name, got.Low, got.High, low, high)
			}
		}
		check("profit", got.Resampled.ProfitShare, shares)
		check("drawdown", got.Resampled.MaxDrawdownShare, drawdowns)
	}
}

func TestResamplingIsRepeatableAndNeedsThirtyPositions(t *testing.T) {
	c, trades := alternating(t, 30)
	alone := mustRun(t, c, trades).Resampled
	if all := mustRunPortfolio(t, "0", backtest.Task{Config: c, Trades: trades}); alone == nil || !reflect.DeepEqual(all.Resampled, alone) {
		t.Errorf("resampled %v, and as a portfolio %v", alone, all.Resampled)
	}
	c.Resample = false
	if got := mustRun(t, c, trades).Resampled; got != nil {
		t.Errorf("resampled %v without being asked", got)
	}
	c, trades = alternating(t, 29)
	if got := mustRun(t, c, trades).Resampled; got != nil {
		t.Errorf("29 positions are resampled: %v", got)
	}
}

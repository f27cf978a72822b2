package backtest_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/strategy"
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

// The separate computation has other random numbers and more runs.
func TestResampledRangesAreThoseOfAPlainBootstrap(t *testing.T) {
	for _, n := range []int{30, 1500} {
		c, trades := alternating(t, n)
		got := mustRun(t, c, trades)
		if got.Cycles != n || len(got.Open) != 1 || got.Resampled == nil {
			t.Fatalf("%d closed and %d open positions, resampled %v", got.Cycles, len(got.Open), got.Resampled)
		}
		changes, before := []float64{}, 1000.0
		for _, p := range got.Curve {
			changes, before = append(changes, p.Equity.InexactFloat64()-before), p.Equity.InexactFloat64()
		}
		length := int(math.Ceil(float64(len(changes)) / 30))
		const runs = 4000
		random := rand.New(rand.NewPCG(5, 6))
		var shares, drawdowns []float64
		for range runs {
			equity, peak, drawdown := 1000.0, 1000.0, 0.0
			for i, at := 0, 0; i < len(changes); i, at = i+1, at+1 {
				if i%length == 0 {
					at = random.IntN(len(changes))
				}
				equity += changes[at%len(changes)]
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

// Every position wins in the end.
func TestResamplingLackedTheFallsOfOpenPositions(t *testing.T) {
	var prices []string
	for i := range 40 {
		prices = append(prices, "1", "1", fmt.Sprintf("0.%d", 99-i%20), "1.01", "1.01")
	}
	c := configOf(t, func(in *strategy.Input) (strategy.Plan, error) {
		last := lastClose(in)
		return signalPlan(in, d("1000"), last == 1 && in.Price.Equal(d("1")), last > 1), nil
	}, everyMinute)
	c.Resample = true
	got := mustRun(t, c, backtest.Memory(minuteTrades(t, prices...)))
	if got.Won != got.Cycles || got.Resampled == nil {
		t.Fatalf("%d of %d positions won, resampled %v", got.Won, got.Cycles, got.Resampled)
	}
	profit, drawdown := got.Resampled.ProfitShare, got.Resampled.MaxDrawdownShare
	if profit.Low.GreaterThan(got.ProfitShare) || profit.High.LessThan(got.ProfitShare) || drawdown.Low.LessThan(d("0.1")) || drawdown.High.LessThan(got.MaxDrawdownShare) {
		t.Errorf("profit %s and drawdown %s, resampled %v", got.ProfitShare, got.MaxDrawdownShare, got.Resampled)
	}
}

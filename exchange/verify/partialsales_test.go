package verify_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/fault"
	"hedgehog/exchange/verify"
)

// asksPartialSales reports whether all other questions have their result.
func (f *venue) asksPartialSales() bool { return strings.Contains(f.soFar(), "question 18") }

// lastPartialProfit returns what the sale before the last one has realized, by the exchange's fills.
func (f *venue) lastPartialProfit() decimal.Decimal {
	profits := sim.Realized(f.engine.Fills(account, f.symbol, sim.FillQuery{}))
	return profits[len(profits)-2]
}

// realAccount.check compares each run's positions and fees with the stated bounds.
func TestPartialSaleShowsWhoBearsItsLoss(t *testing.T) {
	second := func(string) time.Duration { return time.Second }
	for _, protocol := range futuresProtocols {
		for name, c := range map[string]struct {
			move   func() func(int64) int64
			faults fault.Set
		}{
			"falling": {move: func() func(int64) int64 { return steady(-1) }},
			"rising":  {move: func() func(int64) int64 { return steady(1) }},
			"quiet":   {move: func() func(int64) int64 { return quiet(1) }},
			"lively":  {move: func() func(int64) int64 { return lively(1) }},
			"slow reads": {
				move:   func() func(int64) int64 { return quiet(1) },
				faults: fault.Set{AttachLate: second, Hide: second, PositionLag: 3 * time.Second},
			},
		} {
			for _, want := range []exchange.PartialSaleCheck{exchange.PartialSalesPassed, exchange.PartialSalesDifferent} {
				t.Run(fmt.Sprint(protocol, "/", name, "/", want), func(t *testing.T) {
					t.Parallel()
					synctest.Test(t, func(t *testing.T) {
						faults := c.faults
						faults.LossesFromMargin = want == exchange.PartialSalesDifferent
						a := serveBitcoinAt(t, protocol, 125, faults, c.move())
						report := a.check(t)
						othersPass := len(a.failed) == 0 && verify.SafetyOrderResult(a.results) == exchange.SafetyOrdersPassed
						if got := verify.PartialSaleResult(a.results); got != want || !othersPass {
							t.Errorf("%s, want %s and all other checks passed:\n%s", got, want, report)
						}
						if profit := a.lastPartialProfit(); !profit.IsNegative() {
							t.Errorf("the partial sale has realized %s, want a loss", profit)
						}
					})
				})
			}
		}
	}
}

func TestPartialSaleWithoutALossHasNoAnswer(t *testing.T) {
	for _, protocol := range futuresProtocols {
		for name, favor := range map[string]int64{"still": 0, "always in favor": 1} {
			t.Run(protocol+"/"+name, func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					var served atomic.Pointer[realAccount]
					a := serveBitcoinAt(t, protocol, 125, fault.Set{LossesFromMargin: true}, func(int64) int64 {
						a := served.Load()
						if a == nil || !a.asksPartialSales() {
							return 1
						}
						return favor * int64(a.engine.Position(account, a.symbol).Size.Sign())
					})
					served.Store(a)
					report := a.check(t)
					keepsDeals := verify.SafetyOrderResult(a.results) == exchange.SafetyOrdersPassed
					if got := verify.PartialSaleResult(a.results); got != exchange.PartialSalesIncomplete || !keepsDeals {
						t.Errorf("%s, want incomplete, and the safety orders passed:\n%s", got, report)
					}
				})
			})
		}
	}
}

// Such a sale would pass at any exchange.
func TestPartialSaleAfterARecoveryIsRepeatedUpToTheLimitOfPositions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var recovers atomic.Bool
		a := serveBitcoin(t, 125, fault.Set{LossesFromMargin: true}, func(int64) int64 {
			if recovers.Swap(false) {
				return 5000
			}
			return -20
		})
		a.disturb(func(r *http.Request, send sendFunc) (*http.Response, error) {
			isWhole := a.engine.Position(account, a.symbol).Size.Equal(decimal.New(2, -3))
			if a.asksPartialSales() && isWhole && r.URL.Query().Get("quantity") == "0.001" {
				recovers.Store(true)
				time.Sleep(400 * time.Millisecond) // until the next trade
			}
			return send(r)
		})
		report := a.check(t)
		if got := verify.PartialSaleResult(a.results); got != exchange.PartialSalesIncomplete || a.positions != verify.MaxPositions {
			t.Errorf("%s after %d positions, want incomplete at the limit:\n%s", got, a.positions, report)
		}
	})
}

func TestFundingDuringThePartialSaleIsNoDifference(t *testing.T) {
	for before := 2 * time.Second; before <= 8*time.Second; before += 2 * time.Second {
		synctest.Test(t, func(t *testing.T) {
			funding := time.Now().Add(8 * time.Hour)
			time.Sleep(time.Until(funding) - 6*time.Minute)
			a := serveBitcoin(t, 125, fault.Set{}, steady(-5))
			a.onResult = func(r verify.Result) {
				if strings.HasPrefix(r.Check, "question 18") {
					time.Sleep(time.Until(funding) - before)
				}
			}
			report := a.check(t)
			paid := a.engine.Position(account, a.symbol).Billed.Funding != 0
			if got := verify.PartialSaleResult(a.results); got != exchange.PartialSalesPassed || !paid {
				t.Errorf("%s before funding, which was paid: %t:\n%s", before, paid, report)
			}
		})
	}
}

package integration_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
)

// These tests have the situations in which users of other bots have reported that a grid on a perpetual failed.

// A restarted grid repeats an order that the wallet cannot pay, forever.
func TestRestartedFuturesGridDoesNotRepeatAnUnaffordableOrder(t *testing.T) {
	const other = "CAAUSDT.P"
	forGridPair(t, firstPair, problemCase{others: []string{other}}, func(r *futuresGridRun) {
		r.startGrid()
		r.kill("n1")
		r.hold(95.9, 2*time.Second)
		// The user's own position takes all but half a USDT.
		price := decimal.RequireFromString(r.price.Load().(string))
		free := r.exchange.engine.Free("hedgehog", "USDT").Sub(decimal.New(5, -1))
		quantity := free.Div(price.Mul(decimal.New(10011, -4))).Floor()
		r.must(r.exchange.engine.TradeByHand("hedgehog", other, "web1", quantity, 1))
		r.start("n1")
		time.Sleep(2 * time.Minute)
		steps{rejectedAtMost(3), whySays("(?i)balance|money")}.run(r.problemRun)
		r.awaitLots(5)
		r.must(r.exchange.engine.TradeByHand("hedgehog", other, "web2", quantity.Neg(), 1))
		r.awaitLots(7)
		r.wantFills("+5 at 99.0, +2 at 95.9")
	})
}

// The exchange refuses a reduce-only sale while a stop is open.
func TestFuturesGridSellsALotAlthoughItsSaleIsRefused(t *testing.T) {
	forFuturesGrids(t, problemCase{}, func(r *futuresGridRun) {
		r.startGrid()
		r.server().ChangeFaults(func(f *binanceserver.Faults) { f.ExitsBlocked = true })
		r.hold(97.9, 30*time.Second)
		if d := r.deal(); r.lots(d.size) != 6 || d.uncovered().IsPositive() {
			r.t.Fatalf("the exchange has %v, want six lots with a stop", d)
		}
		r.contracts.allowExitWithoutStop()
		r.move(100.1)
		r.until("the lot is sold", 30*time.Second, func() bool { return r.deal().exit.Event == sim.JournalFill })
		r.until("the rest has a stop", 2*time.Second, func() bool { return r.deal().uncovered().IsZero() })
		noFaults(r.problemRun)
		r.awaitLots(5)
		r.wantFills("+5 at 99.0, +1 at 97.9, -1 at 100.1")
		r.finish()
	})
}

// After a partial sale, the stop still has the former quantity, and the exchange does not execute it.
func TestStopOfAFuturesGridFollowsEachSale(t *testing.T) {
	forFuturesGrids(t, problemCase{}, func(r *futuresGridRun) {
		r.server().ChangeFaults(func(f *binanceserver.Faults) { f.OversizedStopsFail = true })
		r.startGrid()
		for _, level := range []float64{102.1, 95.9, 98.1, 104.1} {
			r.visit(level)
			r.until("the stop has the position's quantity", 5*time.Second, func() bool {
				d := r.deal()
				quantity, price := d.resting(exchange.StopLoss)
				return quantity.Equal(d.size) && price == r.priceOf(86)
			})
		}
		r.kill("n1")
		r.hold(85.9, 2*time.Second)
		r.wantFills("+5 at 99.0, -1 at 102.0, +3 at 95.9, -1 at 98.0, -1 at 100.0, -2 at 104.1, -3 at 85.9")
	})
}

// A bot learns of a fill late, and buys the next level meanwhile.
func TestLateReportOfAFillBuysNoFurtherLot(t *testing.T) {
	forGridPair(t, secondPair, problemCase{}, func(r *futuresGridRun) {
		r.startGrid()
		ofPurchase := func(d time.Duration) func(string) time.Duration {
			return func(clientID string) time.Duration {
				if strings.Contains(unescaped(clientID), "-b1-") {
					return d
				}
				return 0
			}
		}
		streamFails(r.problemRun)
		r.server().ChangeFaults(func(f *binanceserver.Faults) {
			f.AcceptLate, f.Hide = ofPurchase(5*time.Second), ofPurchase(80*time.Second)
			f.QueryLag = 80 * time.Second
		})
		r.hold(97.9, 90*time.Second)
		if d := r.deal(); d.uncovered().IsPositive() {
			r.t.Errorf("%s have no stop", d.uncovered())
		}
		steps{noFaults, routeBecomes(routeOpen)}.run(r.problemRun)
		r.awaitLots(6)
		r.visit(95.9)
		r.wantFills("+5 at 99.0, +1 at 97.9, +1 at 95.9")
		r.finish()
	})
}

// A grid trades with a higher leverage than its user has allowed.
func TestFuturesGridKeepsToTheLeverageLimit(t *testing.T) {
	forGridPair(t, firstPair, problemCase{}, func(r *futuresGridRun) {
		limit := func(leverage int) { userSends("PUT /limits", fmt.Sprintf(`{"leverage":%d}`, leverage))(r.problemRun) }
		limit(2)
		wantTexts(r.t, string(r.request("POST /symbols/start", r.startRequest(86, future), http.StatusBadRequest)), "leverage")
		limit(3)
		r.startGrid()
		limit(2)
		r.hold(95.9, 20*time.Second)
		whySays("leverage")(r.problemRun)
		r.visit(102.1)
		limit(3)
		r.visit(89)
		r.wantFills("+5 at 99.0, -1 at 102.0, +6 at 89.0")
		for _, e := range r.contracts.of(sim.JournalOrder) {
			if !e.ReduceOnly && e.Leverage != ladderLeverage {
				r.t.Errorf("%s has the leverage %d", e.ClientOrderID, e.Leverage)
			}
		}
		if used := futuresWallet.Sub(r.exchange.engine.Free("hedgehog", "USDT")); used.GreaterThan(decimal.New(futuresGridBudget, 0)) {
			r.t.Errorf("all lots have taken %s from the wallet, which is more than the budget", used)
		}
	})
}

package integration_test

import (
	"math"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/node"
)

// These tests have the situations in which users of other bots have reported that additions to a perpetual failed.

// A bot learns of a fill late, takes the addition for lost, and sends it again.
func TestLateReportOfAFillRepeatsNoAddition(t *testing.T) {
	withLadders(t, "", func(r *ladderRun) {
		ofAddition := func(d time.Duration) func(string) time.Duration {
			return func(clientID string) time.Duration {
				if strings.Contains(unescaped(clientID), "-b1-") {
					return d
				}
				return 0
			}
		}
		streamFails(r.problemRun)
		r.server().ChangeFaults(func(f *binanceserver.Faults) {
			f.AcceptLate, f.Hide = ofAddition(5*time.Second), ofAddition(150*time.Second)
			f.QueryLag = 150 * time.Second
		})
		r.hold(98.9, 3*time.Minute)
		if d := r.deal(); d.uncovered().IsPositive() {
			r.t.Errorf("%s have no stop", d.uncovered())
		}
		steps{noFaults, routeBecomes(routeOpen)}.run(r.problemRun)
		r.awaitDeal(2)
		r.wantEntries(100, 98.9)
		r.finish()
	})
}

// A position is near the most that a bot may hold. The bot adds, finds the position too large, reduces it, and adds again.
func TestDealAtItsBudgetNeitherAddsNorReduces(t *testing.T) {
	withLadders(t, "", func(r *ladderRun) {
		r.add(98.9, 97.4, 95, 91.5, 86.5)
		length := r.contracts.length()
		for range 5 {
			r.hold(85, 5*time.Second)
			r.hold(88, 5*time.Second)
		}
		d := r.deal()
		margin := d.size.InexactFloat64() * d.average() / ladderLeverage
		if more := r.contracts.length() - length; more > 0 || margin > ladderBudget || margin < 0.99*ladderBudget {
			r.t.Errorf("the journal has %d further entries, and the margin is %.2f; want none, and nearly the budget", more, margin)
		}
	})
}

// Each order is within OKX's margin tier, but their sum is not.
func TestAdditionBeyondTheLastTierIsNotSent(t *testing.T) {
	limitTier := func(r *problemRun, _ *node.Config) {
		rules := orFail(r.exchange.engine.Symbol(future))(r.t)
		rules.Filters.MaxQuantity = decimal.New(600, 0) // the entries have about 211, 213 and 325
		r.must(r.exchange.engine.SetSymbol(rules))
	}
	for _, v := range []ladderVariant{{okx: true}, {okx: true, short: true}} {
		t.Run(v.strategy(), func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := v.open(t, problemCase{configure: limitTier}, "")
				r.add(98.9)
				r.move(97.4)
				steps{alertArrives("WARNING: order refused XRPUSDT.P"), whySays("no position of this size"), rejectedAtMost(0)}.run(r.problemRun)
				r.awaitDeal(2)
				r.finish()
			})
		})
	}
}

// A bot sets the leverage before each entry, and OKX refuses that while a stop is open.
func TestAdditionSetsNoLeverage(t *testing.T) {
	withLadders(t, "", func(r *ladderRun) {
		requests := &r.faults["n1"].route.leverages
		first := requests.Load()
		r.add(98.9)
		r.kill("n1") // its successor knows nothing of the symbol's settings
		r.start("n1")
		r.add(97.4)
		isCounted := first > 0 || r.okx != nil // the simulated OKX begins with this leverage
		if !isCounted || requests.Load() != first {
			r.t.Errorf("the leverage was set %d times for the first entry, and %d times for additions", first, requests.Load()-first)
		}
	})
}

// After an addition, the stop-loss still counts from the first entry.
func TestStopLossOfADealCountsFromItsAveragePrice(t *testing.T) {
	withLadders(t, `,"stop_loss":"0.04","pause":"1h"`, func(r *ladderRun) {
		r.add(98.9, 97.4)
		d := r.deal()
		_, stop := d.resting(exchange.StopLoss)
		if want := d.average() * (1 - r.sign*0.04); math.Abs(stop-want) > 0.0001 {
			r.t.Errorf("the stop is at %v, want %.5f", stop, want)
		}
		r.hold(95.5, 15*time.Second) // 4.5 % from the first entry
		r.awaitDeal(3)
	})
}

// After an addition, the liquidation price is still that of the first entry.
func TestLiquidationPriceFollowsAnAddition(t *testing.T) {
	withLadders(t, "", func(r *ladderRun) {
		const maintenance = 0.02
		r.add(98.9, 97.4)
		want := r.deal().average() * (1 - r.sign/ladderLeverage) / (1 - r.sign*maintenance)
		for _, wait := range []time.Duration{0, time.Minute} { // before and after the next reading of the account
			time.Sleep(wait)
			if shown := r.openPositions()[0].LiquidationPrice.InexactFloat64(); math.Abs(shown-want) > 0.0002 {
				r.t.Errorf("after %v, the liquidation price is shown as %v, want %.5f", wait, shown, want)
			}
		}
	})
}

// Additions have other sizes at the exchange than in a backtest. wantEntries has the formula with which backtests are compared.
func TestAdditionsHaveTheirPlannedSizes(t *testing.T) {
	withLadders(t, "", func(r *ladderRun) {
		r.add(98.9, 97.4, 95, 91.5, 86.5)
		r.wantEntries(100, 98.9, 97.4, 95, 91.5, 86.5)
	})
}

// A bot waits for its resting safety order, and sends no exit meanwhile.
func TestAwaitedSafetyOrderDelaysNoExit(t *testing.T) {
	withLadders(t, `,"take_profit_table":"0s=0.005","pause":"1h"`, func(r *ladderRun) {
		r.add(98.9)
		r.move(100.1) // short of the deal's own sale
		r.until("the take-profit has closed the position", 5*time.Second, func() bool { return r.deal().size.IsZero() })
		r.finish()
	})
}

// The exchange refuses a reduce-only sale while a stop is open.
func TestDealEndsAtItsTargetAlthoughItsSaleIsRefused(t *testing.T) {
	withLadders(t, "", func(r *ladderRun) {
		r.server().ChangeFaults(func(f *binanceserver.Faults) { f.ExitsBlocked = true })
		r.hold(98.9, time.Minute)
		d := r.deal()
		if len(d.entries) != 2 || d.uncovered().IsPositive() {
			r.t.Fatalf("the exchange has %v, want two entries with a stop", d)
		}
		r.contracts.allowExitWithoutStop()
		r.move(101)
		r.until("the deal has ended", 30*time.Second, func() bool { return r.deal().exit.Event == sim.JournalFill })
		if exit := r.deal().exit; !exit.Quantity.Equal(d.size) {
			r.t.Errorf("the exit has closed %s of %s", exit.Quantity, d.size)
		}
		noFaults(r.problemRun)
		r.finish()
	})
}

// The exit that a position has not needed stays, and closes the next one. The journal's checks refuse an entry beside it.
func TestExitsOfADealDoNotMeetTheNextOne(t *testing.T) {
	withLadders(t, `,"pause":"0s"`, func(r *ladderRun) {
		r.server().ChangeFaults(func(f *binanceserver.Faults) { f.LimitExits = sim.LimitExitsStay })
		r.add(98.9)
		r.move(101) // the sale leaves the stop
		r.awaitDeal(1)
		r.add(99.5)
		r.move(80) // the stop leaves the sale
		r.awaitDeal(1)
		r.wantEntriesOf(0.91*ladderBudget, 80) // the stop has lost 43
		r.finish()
	})
}

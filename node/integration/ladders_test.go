package integration_test

import (
	"fmt"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
)

// additionMoments is the number of an addition's entries in the journal, until one stop and one sale rest again: the order and
// its fill, its stop, the stop and the sale for everything, and the cancellations of the three former orders.
const additionMoments = 8

// atEachMoment runs a test for each variant and each moment of an addition. Moment 0 precedes its first order.
func atEachMoment(t *testing.T, test func(t *testing.T, v ladderVariant, moment int)) {
	if testing.Short() {
		t.Skip("starts a cluster for each moment")
	}
	forLadders(t, func(t *testing.T, v ladderVariant) {
		for moment := range additionMoments + 1 {
			t.Run(fmt.Sprint(moment), func(t *testing.T) { inVirtualTime(t, func(t *testing.T) { test(t, v, moment) }) })
		}
	})
}

// killDuringAddition moves the price to a level, and kills a node at a moment of the addition there.
func (r *ladderRun) killDuringAddition(node string, level float64, moment int) {
	r.t.Helper()
	time.Sleep(2 * time.Second)
	length := r.contracts.length()
	r.move(level)
	r.awaitMoment(length, moment)
	r.kill(node)
}

func TestStopsCloseEveryContractIfTheOnlyNodeDiesDuringAnAddition(t *testing.T) {
	atEachMoment(t, func(t *testing.T, v ladderVariant, moment int) {
		r := v.open(t, problemCase{}, `,"pause":"1h"`)
		r.killDuringAddition("n1", 98.9, moment)
		time.Sleep(2 * time.Second)
		held := r.deal()
		if held.uncovered().IsPositive() {
			t.Errorf("%s have no stop: the exchange has %v", held.uncovered(), held)
		}
		r.hold(78, 5*time.Second) // beyond the margin stop and all safety orders, but short of the liquidation
		if d := r.deal(); !d.size.IsZero() || len(d.entries) != len(held.entries) || d.exit.Type != exchange.StopLoss {
			t.Fatalf("after the crash, the exchange has %v, and the last exit is a %s order", d, d.exit.Type)
		}
		r.start("n1")
		r.until("the node has cancelled the other orders", 2*time.Minute, func() bool { return len(r.deal().open) == 0 })
		time.Sleep(10 * time.Second)
		if d := r.deal(); !d.size.IsZero() {
			t.Errorf("the pause after the stop has not begun: the exchange has %v", d)
		}
		r.finish()
	})
}

func TestThreeNodesContinueADealThroughAKill(t *testing.T) {
	atEachMoment(t, func(t *testing.T, v ladderVariant, moment int) {
		r := v.open(t, problemCase{nodes: 3, configure: onLAN}, "")
		userSends("POST /cluster/pin", `{"symbols":["XRPUSDT.P"],"node":"n2"}`)(r.problemRun)
		time.Sleep(10 * time.Second)
		r.killDuringAddition("n2", 98.9, moment)
		r.awaitDeal(2)
		r.add(97.4)
		r.wantEntries(100, 98.9, 97.4)
		r.move(101)
		r.awaitDeal(1)
		if exit := r.deal().exit; exit.Type != exchange.Limit {
			t.Errorf("a %s order has ended the deal, want its sale", exit.Type)
		}
		r.finish()
	})
}

func TestSaleOfADealOutlivesTheOnlyNode(t *testing.T) {
	withLadders(t, "", func(r *ladderRun) {
		r.add(98.9, 97.4)
		time.Sleep(time.Minute)
		r.wantNoWarning()
		r.kill("n1")
		before := r.deal()
		for _, level := range []float64{94, 101, 90, 80, 70} { // the third safety order, the target, and a crash
			r.hold(level, 3*time.Second)
		}
		r.wantEntries(100, 98.9, 97.4)
		d := r.deal()
		gain := r.sign * (d.exit.Price.InexactFloat64()/d.average() - 1)
		if !d.size.IsZero() || d.exit.Type != exchange.Limit || gain < 0.011 || gain > 0.0113 { // 1 %, both fees and a tick
			r.t.Fatalf("the exchange has %v, after a %s order with a gain of %.4f", d, d.exit.Type, gain)
		}
		r.start("n1")
		r.awaitDeal(1)
		for id := range r.deal().open {
			if _, former := before.open[id]; former {
				r.t.Errorf("%s has stayed for the next deal", id)
			}
		}
		r.finish()
	})
}

func TestPositionIsClosedAlthoughItsSaleBlocksTheStop(t *testing.T) {
	withLadders(t, `,"pause":"0s"`, func(r *ladderRun) {
		r.server().ChangeFaults(func(f *binanceserver.Faults) { f.LimitExits = sim.LimitExitsBlock })
		wantExit := func(failedStops int, bound time.Duration) {
			held := r.deal()
			r.until("the node has closed the position", bound, func() bool { return r.deal().exit.OrderID != held.exit.OrderID })
			exit, failed := r.deal().exit, r.contracts.of(sim.JournalExpire)
			if exit.Type != exchange.Market || !exit.Quantity.Equal(held.size) || len(failed) != failedStops {
				r.t.Fatalf("a %s order has closed %s of %s, after %d failed stops", exit.Type, exit.Quantity, held.size, len(failed))
			}
			r.awaitDeal(1)
		}
		r.add(98.9)
		r.move(80)
		wantExit(1, 5*time.Second)
		r.kill("n1")
		r.hold(map[float64]float64{1: 64, -1: 56}[r.sign], 5*time.Second) // a loss of 20 % in both directions
		r.start("n1")
		wantExit(2, 30*time.Second)
		r.finish()
	})
}

// The time counts from when the node learns of the cause, as in TestRoundTripsFromASignalToAProtectedPosition.
func TestAdditionTakesNoMoreRoundTripsThanAFirstEntry(t *testing.T) {
	withLadders(t, "", func(r *ladderRun) {
		most := 3.5
		if r.okx != nil {
			most = 2.5
		}
		for i, level := range []float64{98.9, 97.4} {
			time.Sleep(time.Minute)
			r.move(level)
			passed := r.awaitTrade()
			r.awaitDeal(2 + i)
			took := r.deal().entries[1+i].Time.Time().Sub(passed.Time()) - ladderDistance/2
			trips := float64(took) / float64(ladderDistance)
			r.t.Logf("%.1f round trips", trips)
			if trips > most*1.1+0.05 { // with the line's jitter
				r.t.Errorf("safety order %d has taken %.1f round trips, want at most %.1f", 1+i, trips, most)
			}
		}
	})
}

func TestTaxExportOfDealsEqualsTheJournal(t *testing.T) {
	withLadders(t, "", func(r *ladderRun) {
		fund := func(rate string) {
			due := exchange.FundingRate{Time: exchange.MicrosOf(time.Now().Truncate(time.Second)), Rate: decimal.RequireFromString(rate)}
			price := decimal.RequireFromString(r.price.Load().(string))
			orFail(r.exchange.engine.Fund("hedgehog", future, sim.Funding{FundingRate: due}, price))(r.t)
			time.Sleep(time.Minute)
		}
		r.add(98.9)
		hourBegins(r.problemRun)
		fund("0.001")
		r.add(97.4)
		r.move(101)
		r.awaitDeal(1)
		r.add(99.5)
		hourBegins(r.problemRun)
		fund("-0.002")
		r.hold(79, 2*time.Minute)
		if d := r.deal(); !d.size.IsZero() || len(r.contracts.of(sim.JournalFunding)) < 2 {
			r.t.Fatalf("the exchange has %v, want two deals that have ended after their funding", d)
		}
		r.finish()
		r.wantFigures("the export's sum", r.exchange.engine.Free("hedgehog", "USDT").Sub(futuresWallet).String(), r.checkTaxExport(0, 0))
	})
}

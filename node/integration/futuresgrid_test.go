package integration_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/strategy/trader"
)

// The check reads the account before the books. Here, the grid trades in between, and is back at the same size for the next reading.
func TestGridThatTradesDuringEachReadingRaisesNoAlert(t *testing.T) {
	forGridPair(t, firstPair, problemCase{}, func(r *futuresGridRun) {
		r.startGrid()
		routeBecomes(routeSlowAccount)(r.problemRun)
		swing := func() {
			for range 6 {
				r.hold(97.9, 3*time.Second)
				r.hold(100.1, 2*time.Second)
			}
		}
		swing()
		time.Sleep(time.Second) // for another phase between the fills and the readings
		swing()
		r.wantNoWarning()
		if len(r.fills()) < 20 {
			r.t.Errorf("fills %q, want a round trip every five seconds", r.fills())
		}
		r.awaitLots(5)
		userTrades(fmt.Sprint(300 * r.sign))(r.problemRun)
		swing()
		if !r.received(differs + ": XRPUSDT.P: the position at the exchange is larger") {
			r.t.Errorf("alerts %q, want one about the user's contracts", r.inbox)
		}
	})
}

func TestThreeNodesContinueAFuturesGridThroughKills(t *testing.T) {
	// play kills the symbol's owner twice, each time at a moment after the price has moved to a level.
	play := func(levels [2]float64, moments, lots [2]int, fills string) func(*futuresGridRun) {
		return func(r *futuresGridRun) {
			r.startGrid()
			for i, owner := range []string{"n2", "n3"} {
				userSends("POST /cluster/pin", `{"symbols":["XRPUSDT.P"],"node":"`+owner+`"}`)(r.problemRun)
				r.until(owner+" has the symbol", time.Minute, func() bool {
					time.Sleep(time.Second)
					return r.owners()[r.perpetual()] == owner
				})
				time.Sleep(3 * time.Second)
				r.killDuringAddition(owner, levels[i], moments[i])
				r.awaitLots(lots[i])
				r.start(owner)
			}
			r.visit(91.9, 94.1)
			r.wantFills(fills)
			r.finish()
		}
	}
	three := problemCase{nodes: 3, configure: onLAN}
	forGridPair(t, firstPair, three, play([2]float64{97.9, 93.9}, [2]int{0, 3}, [2]int{6, 8},
		"+5 at 99.0, +1 at 97.9, +2 at 93.9, +1 at 91.9, -1 at 94.0"))
	forGridPair(t, secondPair, three, play([2]float64{95.9, 98.1}, [2]int{1, 1}, [2]int{7, 6},
		"+5 at 99.0, +2 at 95.9, -1 at 98.0, +3 at 91.9, -1 at 94.0"))
}

// The resting sale fills first, so the stop is larger than the position.
func TestStopClosesAFuturesGridWhoseOnlyNodeIsDead(t *testing.T) {
	forFuturesGrids(t, problemCase{}, func(r *futuresGridRun) {
		r.startGrid()
		r.visit(95.9)
		r.kill("n1")
		for _, level := range []float64{91, 98.1, 104, 89, 85.9, 99, 112, 80, 99} {
			r.hold(level, 2*time.Second)
		}
		const fills = "+5 at 99.0, +2 at 95.9, -1 at 98.0, -6 at 85.9"
		r.wantFills(fills)
		r.start("n1")
		r.wantEnded()
		r.wantFills(fills)
		r.finish()
	})
}

// The stop closes the position first, so the sale may still rest when the price returns.
func TestNoOrderOpensAPositionIfTheOnlyNodeDiesDuringAGridsPurchase(t *testing.T) {
	play := func(moment int) func(*futuresGridRun) {
		return func(r *futuresGridRun) {
			r.server().ChangeFaults(func(f *binanceserver.Faults) { f.LimitExits = sim.LimitExitsStay })
			r.startGrid()
			r.killDuringAddition("n1", 95.9, moment)
			time.Sleep(2 * time.Second)
			held := r.deal()
			for _, level := range []float64{85.9, 112, 80, 99} {
				r.hold(level, 2*time.Second)
				if d := r.deal(); !d.size.IsZero() || len(d.entries) != len(held.entries) || d.exit.Type != exchange.StopLoss {
					r.t.Fatalf("at %v, the exchange has %v, and the last exit is a %s order", level, d, d.exit.Type)
				}
			}
			r.start("n1")
			r.wantEnded()
			r.finish()
		}
	}
	forGridPair(t, firstPair, problemCase{}, play(1))
	forGridPair(t, secondPair, problemCase{}, play(4))
}

func TestFuturesGridEndsAfterARestoreIfThePriceHadPassedItsStopPrice(t *testing.T) {
	play := func(lost func(*futuresGridRun)) func(*futuresGridRun) {
		return func(r *futuresGridRun) {
			r.startGrid()
			var fills []string
			backupLacks(func(*problemRun) {
				lost(r)
				fills = r.fills()
			})(r.problemRun)
			userResumes(r.problemRun)
			r.wantEnded()
			r.wantFills(strings.Join(fills, ", "))
			r.finish()
		}
	}
	forGridPair(t, firstPair, problemCase{configure: withBackups}, play(func(r *futuresGridRun) {
		r.visit(95.9)
		r.hold(85, 5*time.Second)
		r.hold(97, 5*time.Second)
	}))
	forGridPair(t, secondPair, problemCase{configure: withBackups}, play(func(r *futuresGridRun) {
		r.hold(111, 10*time.Second) // without a position, no fill shows the stop price
		r.kill("n1")
		r.hold(85, 5*time.Second)
		r.hold(97, 20*time.Minute) // nor do the latest trades
	}))
}

func TestFuturesGridContinuesAfterARestore(t *testing.T) {
	play := func(lostFills string, lost func(*futuresGridRun)) func(*futuresGridRun) {
		return func(r *futuresGridRun) {
			r.startGrid()
			backupLacks(func(*problemRun) { lost(r) })(r.problemRun)
			userResumes(r.problemRun)
			time.Sleep(trader.RecoverAfter + 20*time.Second)
			r.wantRealized()
			r.visit(98.1, 95.9, 91.9, 94.1)
			r.wantFills("+5 at 99.0, " + lostFills + ", -1 at 98.0, +1 at 95.9, +2 at 91.9, -1 at 94.0")
			r.finish()
		}
	}
	backups := problemCase{configure: withBackups}
	forGridPair(t, firstPair, backups, play("+2 at 95.9, -1 at 98.0, +2 at 93.9, -1 at 96.0", func(r *futuresGridRun) {
		r.visit(95.9, 98.1, 93.9, 96.1)
	}))
	forGridPair(t, secondPair, backups, play("-1 at 102.0, -4 at 115.0, +8 at 93.9, -1 at 96.0", func(r *futuresGridRun) {
		r.hold(115, 10*time.Second) // the position ends where the other direction has its stop price
		r.visit(93.9, 96.1)
	}))
}

func TestFiguresOfAFuturesGridEqualTheJournalAcrossAReopening(t *testing.T) {
	forGridPair(t, secondPair, problemCase{}, func(r *futuresGridRun) {
		fund := func(rate string) {
			hourBegins(r.problemRun)
			due := exchange.FundingRate{Time: exchange.MicrosOf(time.Now().Truncate(time.Second)), Rate: decimal.RequireFromString(rate)}
			price := decimal.RequireFromString(r.price.Load().(string))
			orFail(r.exchange.engine.Fund("hedgehog", future, sim.Funding{FundingRate: due}, price))(r.t)
		}
		r.startGrid()
		r.visit(95.9, 93.7, 96.1, 91.9, 94.1) // these sales are below the average price
		fund("-0.002")
		r.wantRealized()
		for reopened := false; !reopened; {
			r.move(106.1)
			r.until("the grid has sold all but two lots, or reopened with one", time.Minute, func() bool {
				time.Sleep(time.Second)
				reopened = r.hasLots(future, 1)
				return reopened || r.hasLots(future, 2)
			})
			if !reopened {
				r.visit(103.9, 101.9, 99.9, 97.9, 95.9, 93.9, 91.9, 89.9)
			}
		}
		r.visit(93.9, 96.1)
		fund("0.003")
		r.wantRealized()
		r.wantNoWarning()
		r.finish()
		figuresAreTheJournals(r.problemRun)
		r.wantFigures("positions", "2", len(orFail(r.nodes["n1"].Positions(r.t.Context(), r.perpetual(), true))(r.t)))
	})
}

// wantRealized compares the profit of an open position with the journal's cash flows and its average price.
func (r *futuresGridRun) wantRealized() {
	r.t.Helper()
	time.Sleep(65 * time.Second) // until the bills are read
	var total, held, average decimal.Decimal
	for _, e := range r.contracts.of(sim.JournalFill) {
		total = total.Sub(signedBy(e.Side, e.Quantity).Mul(e.Price)).Sub(e.Commission)
		if !e.ReduceOnly {
			average = average.Mul(held).Add(e.Price.Mul(e.Quantity)).Div(e.Position.Abs())
		}
		held = e.Position.Abs()
	}
	if got, _ := r.openPositions()[0].FillPrices(); !got.Round(6).Equal(average.Round(6)) {
		r.t.Errorf("the average price is %s, want %s", got, average)
	}
	for _, e := range r.contracts.of(sim.JournalFunding) {
		total = total.Add(e.Funding)
	}
	size, _ := r.contracts.state(future)
	total = total.Add(decimal.RequireFromString(size).Mul(decimal.RequireFromString(r.price.Load().(string))))
	book := orFail(r.nodes["n1"].Profit(r.t.Context(), ""))(r.t)[0]
	if got := book.Realized.Add(*book.Unrealized); !got.Round(6).Equal(total.Round(6)) {
		r.t.Errorf("the profit is %s realized and %s unrealized, want a sum of %s", book.Realized, book.Unrealized, total)
	}
	r.checkTaxExport(0, 0)
}

// Until the late trades have caught up with a jump, each purchase finds that the price has moved.
func TestFuturesGridWhoseTradesAreLateRaisesNoAlertAfterAJump(t *testing.T) {
	forGridPair(t, secondPair, problemCase{}, func(r *futuresGridRun) {
		r.startGrid()
		r.trades.delay(3 * time.Second)
		r.hold(97.9, 3*time.Second)
		r.hold(93.9, 3*time.Second)
		r.visit(89.9)
		time.Sleep(20 * time.Second)
		r.wantNoWarning()
	})
}

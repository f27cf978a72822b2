package integration_test

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// awaitForgetting lets so much time pass that the exchange forgets the orders that have ended without fills.
func (r *ladderRun) awaitForgetting() {
	if r.okx != nil {
		time.Sleep(2*time.Hour + time.Minute)
	} else {
		time.Sleep(3*24*time.Hour + time.Minute)
	}
}

func TestOrderThatIsEndedAndForgottenDuringAnOutageRaisesNoAlarm(t *testing.T) {
	for name, c := range map[string]struct {
		outage    func(*ladderRun)
		forgotten exchange.OrderType
		exit      strategy.ExitReason
		alert     string
	}{
		"the stop ends the sale": {
			outage:    func(r *ladderRun) { r.hold(78, 5*time.Second) },
			forgotten: exchange.Limit, exit: strategy.ExitStopLoss, alert: "STOP-LOSS",
		},
		"the stop fails after the sale": {
			outage: func(r *ladderRun) {
				r.hold(101, 5*time.Second)
				r.hold(78, 5*time.Second)
			},
			forgotten: exchange.StopLoss,
		},
		"the user closes the position": {
			outage: func(r *ladderRun) {
				r.must(r.server().TradeByHand("hedgehog", future, r.deal().size.Mul(decimal.NewFromFloat(-r.sign))))
			},
			forgotten: exchange.Limit, exit: strategy.ExitExchange,
		},
	} {
		t.Run(name, func(t *testing.T) {
			withLadders(t, `,"pause":"1000h"`, func(r *ladderRun) {
				r.add(98.9)
				time.Sleep(10 * time.Second)
				r.kill("n1")
				c.outage(r)
				ended := r.contracts.of(sim.JournalExpire)
				if !r.deal().size.IsZero() || len(ended) != 1 || ended[0].Type != c.forgotten {
					r.t.Fatalf("the exchange has %v, and has ended %+v; want only a %s order", r.deal(), ended, c.forgotten)
				}
				r.awaitForgetting()
				r.start("n1")
				r.until("the first deal has ended", 20*time.Second, func() bool {
					time.Sleep(time.Second)
					return r.firstDeal().End != 0
				})
				if exit := r.firstDeal().Exit; exit != c.exit {
					r.t.Errorf("the deal has ended by %q, want %q", exit, c.exit)
				}
				if c.alert != "" {
					r.await(c.alert, time.Now().Add(15*time.Second))
				}
				time.Sleep(3 * time.Minute)
				r.wantCriticalOnly("CRITICAL: node down")
				r.finish()
			})
		})
	}
}

func TestDealIsClosedAtOnceIfTheUsersPartHasEndedItsSaleDuringAnOutage(t *testing.T) {
	withLadders(t, `,"pause":"1000h"`, func(r *ladderRun) {
		time.Sleep(10 * time.Second)
		r.kill("n1")
		r.must(r.server().TradeByHand("hedgehog", future, decimal.NewFromFloat(-50*r.sign)))
		r.awaitForgetting()
		r.start("n1")
		r.until("the rest is closed", 20*time.Second, func() bool { return r.deal().size.IsZero() })
		time.Sleep(3 * time.Minute)
		r.wantCriticalOnly("CRITICAL: node down")
		r.finish()
	})
}

// From moment 4 on, the node may have cancelled the former sale or stop without having stored their end.
func TestAdditionIsCompletedAlthoughTheCancelledOrdersAreForgotten(t *testing.T) {
	forLadders(t, func(t *testing.T, v ladderVariant) {
		for moment := 4; moment <= additionMoments; moment++ {
			t.Run(fmt.Sprint(moment), func(t *testing.T) {
				if testing.Short() && !v.okx {
					t.Skip("simulates three days for each moment")
				}
				inVirtualTime(t, func(t *testing.T) {
					r := v.open(t, problemCase{}, "")
					r.killDuringAddition("n1", 98.9, moment)
					r.awaitForgetting()
					r.start("n1")
					r.until("one stop and one sale rest", 20*time.Second, func() bool { return r.deal().rests() })
					time.Sleep(3 * time.Minute)
					r.wantCriticalOnly("CRITICAL: node down")
					r.wantEntries(100, 98.9)
					r.finish()
				})
			})
		}
	})
}

// Binance forgets the former stop and sale as soon as they are cancelled.
func TestDealContinuesWithOrdersThatAreForgottenAsTheyEnd(t *testing.T) {
	withLadders(t, `,"pause":"1000h"`, func(r *ladderRun) {
		for _, level := range []float64{98.9, 78} {
			time.Sleep(10 * time.Second)
			r.kill("n1")
			r.awaitForgetting()
			r.start("n1")
			time.Sleep(time.Minute)
			r.hold(level, 15*time.Second)
			if d := r.deal(); len(d.entries) != 2 || len(d.open) > 0 && !d.rests() {
				r.t.Fatalf("at %v, the exchange has %v", level, d)
			}
		}
		if p := r.firstDeal(); p.End == 0 || p.Exit != strategy.ExitStopLoss {
			r.t.Errorf("the deal has the exit %q and the end %v, want that its stop has ended it", p.Exit, p.End)
		}
		time.Sleep(3 * time.Minute)
		r.wantCriticalOnly("CRITICAL: node down")
		r.finish()
	})
}

func (r *ladderRun) firstDeal() *api.Position {
	all := orFail(r.nodes["n1"].Positions(r.t.Context(), r.perpetual(), true))(r.t)
	return slices.MinFunc(all, func(a, b *api.Position) int { return cmp.Compare(a.Number, b.Number) })
}

package integration_test

import (
	"slices"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
)

// atBothSpotMarkets runs a test in which dca has bought XRP at 0.5, with a stop-loss of 15 %.
func atBothSpotMarkets(t *testing.T, test func(r *problemRun)) {
	for symbol, okx := range map[string]bool{"XRPUSDT": false, "XRP-USDT": true} {
		t.Run(symbol, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startProblemRun(t, problemCase{okx: okx, configure: withBackups})
				time.Sleep(5 * time.Second)
				userSends("POST /symbols/start", `{"symbols":["`+symbol+`"],"trading":{"strategy":"dca","budget":"500","stop_loss":"0.15"}}`)(r)
				time.Sleep(15 * time.Second)
				test(r)
			})
		})
	}
}

func TestSaleThatWaitsForTheRestoreRaisesNoCriticalAlert(t *testing.T) {
	for name, lost := range map[string]steps{"no later order": nil, "later orders": {priceMoves("0.4873"), timePasses(15 * time.Second)}} {
		t.Run(name, func(t *testing.T) {
			atBothSpotMarkets(t, func(r *problemRun) {
				steps{backupLacks(lost...), timePasses(5 * time.Second), userCloses, timePasses(3 * time.Minute)}.run(r)
				r.wantCriticalOnly("CRITICAL: halted")
				left, open := r.exchange.engine.Free("hedgehog", "XRP"), r.exchange.engine.OpenOrders("hedgehog", "XRPUSDT")
				if left.GreaterThan(decimal.New(1, 0)) || len(open) > 0 {
					r.t.Errorf("%s XRP and the orders %+v are left", left, open)
				}
			})
		})
	}
}

func TestStopFollowsASafetyOrderThatFillsDuringARestore(t *testing.T) {
	atBothSpotMarkets(t, func(r *problemRun) {
		stopPrice := func() decimal.Decimal {
			isNoStop := func(o sim.Order) bool { return o.Type != exchange.StopLoss && o.Type != exchange.StopLossLimit }
			stops := slices.DeleteFunc(r.exchange.engine.OpenOrders("hedgehog", "XRPUSDT"), isNoStop)
			if len(stops) != 1 {
				r.t.Fatalf("stop orders %+v, want one", stops)
			}
			return stops[0].StopPrice
		}
		crash := steps{routeBecomes(routeRefused), nodeStops("n1"), routeBecomes(routeOpen)} // the buy orders stay
		backupLacks(priceMoves("0.4925"), timePasses(15*time.Second), crash.run)(r)
		before := stopPrice()
		steps{priceMoves("0.4873"), timePasses(3 * time.Minute), noAlert("WARNING: lost stop")}.run(r)
		if after := stopPrice(); !after.LessThan(before) {
			r.t.Errorf("the stop has moved from %s to %s, want it to follow the average price", before, after)
		}
	})
}

func TestRestoreWithPlayMoneyDoesNotWait(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{okx: true, configure: func(r *problemRun, c *node.Config) {
			withBackups(r, c)
			c.Exchange = c.Exchange[len("okx+"):]
			onPaperOKX(c)
		}})
		time.Sleep(5 * time.Second)
		userSends("POST /symbols/start", `{"symbols":["XRP-USDT"],"trading":{"strategy":"dca","budget":"500"}}`)(r)
		time.Sleep(15 * time.Second)
		buying := func() []*api.Position { return orFail(r.nodes["n1"].Buying(t.Context()))(t) }
		if len(buying()) != 1 {
			t.Fatal("the deal has no safety orders")
		}
		steps{backupLacks(), timePasses(15 * time.Second)}.run(r)
		if left := buying(); len(left) > 0 {
			t.Errorf("the restore's halt has not cancelled the buy orders of %+v", left[0])
		}
		userCloses(r)
		time.Sleep(5 * time.Second)
		if open := orFail(r.nodes["n1"].Positions(t.Context(), "", false))(t); len(open) > 0 {
			t.Errorf("%+v is not sold", open[0])
		}
		r.wantCriticalOnly("CRITICAL: halted")
	})
}

func TestUnassignedSymbolIsAProblemOnlyWithAStrategyOrAPosition(t *testing.T) {
	const unassign = `{"symbols":["LTCUSDT"],"unassign":true}`
	for name, c := range map[string]struct {
		buys        bool
		status      string
		wantProblem string
	}{
		"running strategy":  {false, "on", "No node runs LTCUSDT"},
		"stopped, position": {true, "stopping", "No node runs LTCUSDT"},
		"stopped and empty": {false, "stopping", ""},
	} {
		t.Run(name, func(t *testing.T) {
			withRestorable(t, func(r *restorable) {
				r.call("PATCH /symbols/LTCUSDT", `{"book":"manual","trading":{"strategy":"manual","status":"on"}}`, nil)
				if c.buys {
					r.buy(`"spend":"500"`)
				}
				r.call("PATCH /symbols/LTCUSDT", `{"book":"manual","trading":{"status":"`+c.status+`"}}`, nil)
				r.price("100")
				r.call("POST /cluster/assign", unassign, nil)
				time.Sleep(time.Minute)
				r.wantProblem(api.IssueUnassigned, api.Critical, c.wantProblem)
			})
		})
	}
}

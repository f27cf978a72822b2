package integration_test

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// withPaperDeals runs a test for dca and dca-short on paper. against moves the price from 0.5 by a fraction against the position.
func withPaperDeals(t *testing.T, test func(r *problemRun, name string, against func(float64))) {
	for name, sign := range map[string]float64{"dca": 1, "dca-short": -1} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				passFullHour()
				r := startProblemRun(t, problemCase{perpetuals: true, others: []string{"ADAUSDT.P"}, history: 3 * time.Minute})
				test(r, name, func(by float64) {
					r.price.Store(fmt.Sprintf("%.4f", 0.5*(1-sign*by)))
					time.Sleep(15 * time.Second)
				})
			})
		})
	}
}

// hasMargin returns a test for a position's margin, which fees and the step size make a little smaller.
func hasMargin(want float64) func(*api.Position) bool {
	return func(p *api.Position) bool {
		margin := p.Margin().InexactFloat64()
		return want-1 < margin && margin <= want && isProtected(p)
	}
}

func hasLimitSale(p *api.Position) bool {
	return slices.ContainsFunc(p.Orders, func(o strategy.Order) bool { return o.Type == exchange.Limit && o.Live() })
}

func TestPaperDealTakesFundsAndOutlivesItsNode(t *testing.T) {
	withPaperDeals(t, func(r *problemRun, name string, against func(float64)) {
		change := func(fields string) {
			userSends("POST /positions/deal", fmt.Sprintf(`{"symbol":%q,"book":%q,"number":0,%s}`, perpetual, name, fields))(r)
		}
		userSends("POST /symbols/start", fmt.Sprintf(`{"symbols":[%q],"trading":{"strategy":%q,"budget":"300","leverage":2,`+
			`"params":{"safety_orders":"1","deviation":"0.02"}}}`, perpetual, name))(r)
		r.awaitPerpetual("open", hasMargin(150))
		r.awaitWhy(perpetual, `a price (below 0\.49|above 0\.51) to send safety order 1`)
		against(0.022)
		r.awaitPerpetual("add its safety order", hasMargin(300))

		userSends("PATCH /symbols/"+perpetual, `{"trading":{"budget":"400","params":{"safety_orders":"2"}}}`)(r)
		against(0.06)
		r.awaitPerpetual("add no leg twice, and none of the new settings", hasMargin(300))
		change(`"spend":"100"`)
		r.awaitPerpetual("add the funds", hasMargin(400))

		change(`"params":{"trail":"0.002"}`)
		r.awaitPerpetual("cancel its sale", func(p *api.Position) bool { return !hasLimitSale(p) && isProtected(p) })
		change(`"params":{"trail":"0"}`)
		value := r.awaitPerpetual("place its sale again", hasLimitSale).Notional.InexactFloat64()

		r.stop("n1")
		against(-0.01)
		against(0.06)
		time.Sleep(3 * time.Minute)
		r.start("n1")
		time.Sleep(time.Minute)
		all := orFail(r.nodes["n1"].Positions(r.t.Context(), perpetual, true))(r.t)
		at := slices.IndexFunc(all, func(p *api.Position) bool { return p.End != 0 })
		if at < 0 || len(all) != 2 {
			r.t.Fatalf("%d positions, want one that its sale has closed, and the next", len(all))
		}
		if share := all[at].Profit().InexactFloat64() / value; all[at].Exit != "" || math.Abs(share-0.0101) > 0.00015 { // and up to a tick
			r.t.Errorf("the exit is %q with a profit of %.5f of the value, want the sale with 1 %%", all[at].Exit, share)
		}
		r.wantCriticalOnly()
	})
}

func TestPaperBasketOfDealsKeepsItsSlots(t *testing.T) {
	withPaperDeals(t, func(r *problemRun, name string, against func(float64)) {
		wantOne := func(margin float64) {
			r.t.Helper()
			open := orFail(r.nodes["n1"].Positions(r.t.Context(), "", false))(r.t)
			if len(open) != 1 || !hasMargin(margin)(open[0]) || open[0].Short != (name == "dca-short") {
				r.t.Fatalf("%d open positions, want one with a margin of %g: %+v", len(open), margin, open)
			}
		}
		userSends("POST /baskets/deals/start", fmt.Sprintf(`{"symbols":["XRP.P","ADA.P"],"hold":1,"trading":{"strategy":%q,"budget":"300",`+
			`"leverage":2,"params":{"safety_orders":"2","volume_scale":"1"}}}`, name))(r)
		against(0)
		wantOne(100)
		against(0.03)
		wantOne(300)
		against(-0.02)
		wantOne(100)
		r.wantCriticalOnly()
	})
}

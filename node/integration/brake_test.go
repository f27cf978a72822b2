package integration_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
)

// signalsFlap sends n pairs of signals that open and close the position of the portfolio core.
func signalsFlap(symbol, side string, n int) step {
	return func(r *problemRun) {
		for range n {
			for _, position := range []string{side, "flat"} {
				body := fmt.Sprintf(`{"symbol":%q,"position":%q,"time":%q}`, symbol, position, time.Now().Format(time.RFC3339))
				userSends("POST /baskets/core/signals", body)(r)
				time.Sleep(3 * time.Second)
			}
		}
	}
}

// wantPurchases compares the number of the exchange's purchases of XRPUSDT.
func wantPurchases(want int) step {
	return func(r *problemRun) {
		r.t.Helper()
		got := 0
		for _, f := range r.exchange.engine.Fills("hedgehog", "XRPUSDT", sim.FillQuery{Limit: 1000}) {
			if f.Side == exchange.Buy {
				got++
			}
		}
		if got != want {
			r.t.Fatalf("%d purchases, want %d", got, want)
		}
	}
}

func symbolMovesTo(node string) step {
	return func(r *problemRun) {
		userSends("POST /cluster/assign", `{"symbols":["XRPUSDT"],"node":"`+node+`"}`)(r)
		time.Sleep(30 * time.Second)
	}
}

func TestBrakeOutlastsFailoversAndRestarts(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{nodes: 3})
		flap := func(n int) step { return signalsFlap("XRPUSDT", "long", n) }
		limitsOfRelease010 := userSends("PUT /limits", `{"positions":0,"orders_per_minute":0,"distance":"0.5","price_age":"5m"}`)
		steps{withPortfolio.run, limitsOfRelease010, symbolMovesTo("n2"), flap(12), symbolMovesTo("n3"), flap(10), wantPurchases(20)}.run(r)
		r.await("CRITICAL: brake XRPUSDT:", time.Now().Add(time.Minute))

		r.stopAll()
		clear(r.nodes)
		steps{nodeStarts("n1"), nodeStarts("n2"), nodeStarts("n3")}.run(r)
		time.Sleep(time.Minute)
		steps{flap(2), wantPurchases(20)}.run(r)
		r.awaitWhy("XRPUSDT", `\[limit].*The brake has blocked the entries of core in XRPUSDT, after 20 losing round trips.*hedgehog resume`)
		steps{userResumes, flap(3), wantPurchases(23)}.run(r)
	})
}

func TestBrakeStopsAFlappingPerpetual(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{futures: true})
		steps{userSends("PUT /limits", `{"brake":3}`), userSends("POST /baskets/core/start", `{"symbols":["XRPUSDT.P"],"trading":{"budget":"100"}}`),
			signalsFlap("XRPUSDT.P", "short", 6)}.run(r)
		r.awaitWhy("XRPUSDT.P", `\[limit].*after 3 losing round trips`)
	})
}

func TestBrakedSymbolIsNotReady(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{})
		steps{userSends("PUT /limits", `{"brake":4}`), withPortfolio.run, signalsFlap("XRPUSDT", "long", 4)}.run(r)
		if m := r.nodes["n1"].waitForBasket(t, api.MemberBlocked).Members[0]; !strings.Contains(m.Reason, "brake") {
			t.Errorf("member %+v, want its reason to name the brake", m)
		}
		userResumes(r)
		r.nodes["n1"].waitForBasket(t, api.MemberReady)
	})
}

func TestBrakeBlocksOnlyThePurchasesOfItsBook(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{})
		sell := userSends("POST /orders", `{"symbol":"XRPUSDT","side":"SELL","quantity":"40"}`)
		bid := userSends("POST /orders", `{"symbol":"XRPUSDT","side":"BUY","quantity":"100","price":"0.4"}`)
		steps{userSends("PUT /limits", `{"brake":2}`), bid, userBuys, sell, userBuys, sell, sell, userSellsAll}.run(r)
		if open := r.exchange.engine.OpenOrders("hedgehog", "XRPUSDT"); len(open) > 0 {
			t.Errorf("open orders %+v, want the bid cancelled", open)
		}
		answer := r.request("POST /orders", `{"symbol":"XRPUSDT","side":"BUY","quantity":"101"}`, http.StatusConflict)
		if !strings.Contains(string(answer), "brake: ") {
			t.Errorf("answer %s, want it to name the brake", answer)
		}
		steps{withPortfolio.run, userGoesLong, wantPurchases(3), userSends("PUT /limits", `{"brake":0}`), userBuys, wantPurchases(4)}.run(r)
	})
}

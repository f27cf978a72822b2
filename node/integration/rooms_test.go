package integration_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

// addHolder adds a script that spends its budget at once.
var addHolder = userSends("POST /strategies", `{"name":"hold","source":"timeframe, warmup = '1m', 1\nentry, exit = close > 0, False"}`)

func TestForecastOfAPurchaseFollowsTheFreeBalance(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{})
		own := exchange.OrderRequest{Symbol: "XRPUSDT", ClientID: "user", Side: exchange.Buy, Type: exchange.Limit}
		own.Price, own.Quantity = decimal.New(4, -1), decimal.New(1000, 0)
		_, err := r.exchange.engine.Place(sim.PlaceRequest{Account: "hedgehog", Order: own})
		r.must(err)
		steps{addHolder, userSets("first", `"strategy":"hold","status":"on","budget":"99000"`), timePasses(3 * time.Minute)}.run(r)
		forecasts := func(want string) {
			const start = `{"symbols":["XRPUSDT"],"book":"second","trading":{"strategy":"hold","budget":"900"},"dry_run":true}`
			if got := string(r.request("POST /symbols/start", start, http.StatusOK)); !strings.Contains(got, want) {
				t.Errorf("the forecast lacks %q: %s", want, got)
			}
		}
		forecasts("buys 1200 XRP")
		time.Sleep(3 * time.Second)
		_, err = r.exchange.engine.CancelAll(sim.CancelRequest{Account: "hedgehog", Ref: exchange.OrderRef{Symbol: "XRPUSDT"}})
		r.must(err)
		forecasts("buys 1800 XRP")
	})
}

func TestStoppingAStrategyLetAnotherBuyUnderAnOverbookedLimit(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const holds = `"strategy":"hold","status":"on","budget":"500"`
		r := startProblemRun(t, problemCase{})
		spends := func(want int64, given ...step) {
			append(steps(given), timePasses(3*time.Minute)).run(r)
			if got := 100_000 - r.exchange.engine.Free("hedgehog", "USDT").Round(0).IntPart(); got != want {
				t.Fatalf("the account has spent %d, want %d", got, want)
			}
		}
		spends(500, addHolder, userSends("PUT /limits", `{"assets":{"USDT":{"budget":"700"}}}`), userSets("first", holds))
		spends(500, userSets("second", holds))
		spends(500, userSets("first", `"status":"stopping"`))
		spends(700, userBuys, userSets("second", `"budget":"200"`)) // the budgets fit now, and a manual position has none
	})
}

func TestAdviceCompletesAPortfoliosCutPurchase(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{})
		own := exchange.OrderRequest{Symbol: "XRPUSDT", ClientID: "user", Side: exchange.Buy, Type: exchange.Limit}
		own.Price, own.Quantity = decimal.New(4, -1), decimal.New(249_500, 0) // leaves 200
		_, err := r.exchange.engine.Place(sim.PlaceRequest{Account: "hedgehog", Order: own})
		r.must(err)
		steps{userSends("POST /baskets/p/start", `{"weights":{"XRPUSDT":"1"},"trading":{"budget":"500"}}`), timePasses(time.Minute)}.run(r)
		const advice = "run 'hedgehog portfolio start p' with its --weights"
		if got := string(r.request("GET /overview", "", http.StatusOK)); !strings.Contains(got, advice) {
			t.Errorf("the overview lacks %q: %s", advice, got)
		}
		_, err = r.exchange.engine.CancelAll(sim.CancelRequest{Account: "hedgehog", Ref: exchange.OrderRef{Symbol: "XRPUSDT"}})
		r.must(err)
		steps{userSends("POST /baskets/p/start", `{"weights":{"XRPUSDT":"1"}}`), timePasses(time.Minute)}.run(r)
		if got := 100_000 - r.exchange.engine.Free("hedgehog", "USDT").Round(0).IntPart(); got != 500 {
			t.Errorf("the account has spent %d, want 500", got)
		}
	})
}

func TestSignalBlamedTheExchangeForALimit(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{})
		steps{
			userSends("POST /baskets/p/start", `{"weights":{"XRPUSDT":"0.5"},"trading":{"budget":"100"}}`), timePasses(time.Minute),
			userBuys, timePasses(time.Minute), userSends("PUT /limits", `{"assets":{"USDT":{"budget":"100"}}}`),
			userSends("POST /baskets/p/start", `{"weights":{"XRPUSDT":"1"}}`), timePasses(time.Minute),
		}.run(r)
		got := string(r.request("GET /baskets/p/signals", "", http.StatusOK))
		if !strings.Contains(got, "XRPUSDT: a risk limit had too little room") || strings.Contains(got, "too small for the exchange") {
			t.Errorf("the signals do not name the limit alone: %s", got)
		}
	})
}

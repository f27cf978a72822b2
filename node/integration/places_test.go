package integration_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

// orderJournal sums up the exchange's journal.
type orderJournal struct {
	open               map[string]sim.JournalEntry
	rejected           []sim.JournalEntry
	purchases, cancels int // filled buy orders, and cancelled ones
}

func (r *problemRun) readOrders() orderJournal {
	j := orderJournal{open: make(map[string]sim.JournalEntry)}
	for line := range strings.Lines(readText(r.t, r.journal)) {
		var e sim.JournalEntry
		r.must(json.Unmarshal([]byte(line), &e))
		switch {
		case e.Code != 0:
			j.rejected = append(j.rejected, e)
		case e.Status.Done():
			delete(j.open, e.ClientOrderID)
		case e.Event == sim.JournalOrder:
			j.open[e.ClientOrderID] = e
		}
		if e.Side == exchange.Buy && e.Status == exchange.Canceled {
			j.cancels++
		}
		if e.Side == exchange.Buy && e.Status == exchange.Filled && e.Event == sim.JournalFill {
			j.purchases++
		}
	}
	return j
}

// count returns the numbers of the open orders of each kind, and the lowest price of a purchase.
func (j orderJournal) count() (buys, sales, stops int, lowest decimal.Decimal) {
	for _, e := range j.open {
		switch {
		case e.Type.HasStopPrice():
			stops++
		case e.Side == exchange.Sell:
			sales++
		default:
			buys++
			if lowest.IsZero() || e.Price.LessThan(lowest) {
				lowest = e.Price
			}
		}
	}
	return buys, sales, stops, lowest
}

// wideGrid has a level every 0.02 from 0.2 on. At a price of 0.5, the exchange accepts purchases from 0.25 on.
const wideGrid = `{"streaming":true,"book":"grid","trading":{"status":"on","budget":"1000",
	"params":{"lower":"0.2","upper":"0.6","levels":"20"}}}`

func TestLevelsBeyondThePriceBandWaitQuietly(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{})
		wantLowest := func(want string) {
			t.Helper()
			if _, _, _, lowest := r.readOrders().count(); lowest.String() != want {
				t.Fatalf("the lowest buy order is at %s, want %s", lowest, want)
			}
		}
		if answer := string(r.request("PATCH /symbols/XRPUSDT", wideGrid, http.StatusOK)); !strings.Contains(answer, "holds back 4 buy orders") {
			t.Errorf("the start answers %s, want a note on the far levels", answer)
		}
		time.Sleep(2 * time.Minute)
		wantLowest("0.28")
		r.awaitWhy("XRPUSDT", `^[^[].*a price below 0\.4727 to place its buy order at 0\.26`)
		steps{priceMoves("0.472"), timePasses(3 * time.Second)}.run(r)
		wantLowest("0.26")
		if rejected := r.readOrders().rejected; len(rejected) > 0 {
			t.Errorf("the exchange has rejected %+v", rejected)
		}
		steps{priceMoves("0.35"), timePasses(7 * time.Minute), noAlert("WARNING"), noAlert("CRITICAL")}.run(r) // the average price lags
		wantLowest("0.2")
	})
}

func TestStandingWarningHidesNoOtherRefusal(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{})
		steps{
			userSends("PUT /limits", `{"distance":"0.3"}`), userSends("PATCH /symbols/XRPUSDT", wideGrid),
			alertArrives("WARNING: order refused XRPUSDT"),
		}.run(r)
		r.inbox = nil
		steps{timePasses(2 * time.Minute), noAlert("WARNING")}.run(r)
		steps{
			userSends("PUT /limits", `{"distance":"0.3","assets":{"USDT":{"reserve":"1000000000"}}}`), priceMoves("0.53"),
			alertArrives("WARNING: order refused XRPUSDT"), noAlert("Solved"),
		}.run(r)
		if text := strings.Join(r.inbox, "\n"); !strings.Contains(text, "reserve") {
			t.Errorf("alerts %q, want the reserve as the cause", text)
		}
	})
}

func TestExitsHaveAPlaceAmongTheOrdersOfASymbol(t *testing.T) {
	grid := func(book string, levels int) string {
		return fmt.Sprintf(`{"streaming":true,"book":%q,"trading":{"strategy":"grid","status":"on","budget":"1000","stop_price":"0.405",
			"params":{"lower":"0.349","upper":"0.499","levels":"%d"}}}`, book, levels)
	}
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{})
		userSends("PATCH /symbols/XRPUSDT", grid("one", 100))(r)
		answer := string(r.request("PATCH /symbols/XRPUSDT", grid("two", 100), http.StatusBadRequest))
		if !strings.Contains(answer, "levels=90") {
			t.Fatalf("the second start answers %s, want advice", answer)
		}
		steps{userSends("PATCH /symbols/XRPUSDT", grid("two", 90)), timePasses(70 * time.Second), noAlert("WARNING")}.run(r)
		if buys, _, _, _ := r.readOrders().count(); buys != 190 {
			t.Fatalf("%d buy orders, want 190", buys)
		}
		const basket = `{"symbols":["XRPUSDT"],"hold":1,"trading":{"strategy":"dca","budget":"1000"}}`
		r.wantAnswer("POST /baskets/deals/start", basket, http.StatusBadRequest, "only 190 fit")
		r.wantAnswer("POST /orders", `{"symbol":"XRPUSDT","side":"BUY","quantity":"101"}`, http.StatusConflict, "kept for sales and stops")
		for i := range 20 {
			steps{foreignOrder(fmt.Sprint("own", i), exchange.Buy, "0.3"), timePasses(time.Second)}.run(r)
		}
		if j := r.readOrders(); j.cancels != 20 {
			t.Errorf("%d cancellations, want one for each of the user's 20 orders", j.cancels)
		}
		steps{priceMoves("0.485"), timePasses(100 * time.Second), alertArrives("WARNING: order refused XRPUSDT")}.run(r)
		j := r.readOrders()
		buys, sales, stops, _ := j.count()
		if j.purchases == 0 || sales != j.purchases || stops != 5 {
			t.Errorf("%d sales and %d stops for %d purchases, want a sale for each and 5 stops", sales, stops, j.purchases)
		}
		if buys+sales != 190 {
			t.Errorf("%d limit orders, want 190", buys+sales)
		}
		for _, e := range j.rejected {
			if e.Type == exchange.Limit || e.Type == exchange.Market { // the books compete for the five stop orders
				t.Errorf("the exchange has rejected %+v", e)
			}
		}
	})
}

func TestFarSaleIsPlacedAfterItsStrategyWasStopped(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{})
		userSends("PATCH /symbols/XRPUSDT", `{"streaming":true,"book":"dca","trading":{"status":"on","budget":"1000",
			"params":{"profit_target":"1"}}}`)(r)
		r.awaitWhy("XRPUSDT", `a price above 0\.52\d+ to place its sell order at 1\.00`)
		steps{userSets("dca", `"status":"stopping"`), timePasses(time.Minute), priceMoves("0.52"), timePasses(5 * time.Minute)}.run(r)
		if _, sales, _, _ := r.readOrders().count(); sales != 0 {
			t.Fatalf("%d sales while the price is far", sales)
		}
		steps{priceMoves("0.53"), timePasses(3 * time.Second), noAlert("WARNING"), noAlert("CRITICAL")}.run(r)
		j := r.readOrders()
		if _, sales, _, _ := j.count(); sales != 1 || len(j.rejected) > 0 {
			t.Errorf("%d sales and the rejections %+v, want one and none", sales, j.rejected)
		}
	})
}

func TestBasketSaysWhatThePriceBandHoldsBack(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{})
		r.wantAnswer("POST /baskets/deals/start", `{"symbols":["XRPUSDT"],"hold":1,"trading":{"strategy":"dca","budget":"1000",
			"params":{"profit_target":"1","safety_orders":"4","deviation":"0.15","step_scale":"1","volume_scale":"1"}}}`,
			http.StatusOK, "holds back 2 buy orders", "holds back sell orders")
	})
}

package integration_test

import (
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

// A tight account has 1,000 USDT for dca on XRPUSDT and for a script on CAAUSDT, which has to wait for 500 of them.
const (
	waitingSymbol = "CAAUSDT"
	dcaWithStop   = `"strategy":"dca","status":"on","budget":"1000","stop_loss":"0.2"`
)

var scriptWaits = userSends("POST /symbols/start", `{"symbols":["`+waitingSymbol+`"],"trading":{"strategy":"hold","budget":"500"}}`)

// accountKeeps1000 locks all but 1,000 USDT in an order of the user.
func accountKeeps1000(r *problemRun) {
	own := exchange.OrderRequest{Symbol: "CABUSDT", ClientID: "user", Side: exchange.Buy, Type: exchange.Limit}
	own.Price, own.Quantity = decimal.New(4, -1), decimal.New(247_500, 0)
	_, err := r.exchange.engine.Place(sim.PlaceRequest{Account: "hedgehog", Order: own})
	r.must(err)
}

// wantMoneyIn checks the number of dca's buy orders at the exchange, and whether the script has bought.
func wantMoneyIn(safetyOrders int, scriptHasBought bool) step {
	return func(r *problemRun) {
		r.t.Helper()
		buys := 0
		for _, o := range r.exchange.engine.OpenOrders("hedgehog", "XRPUSDT") {
			if o.Side == exchange.Buy {
				buys++
			}
		}
		bought := r.exchange.engine.Free("hedgehog", "CAA")
		if buys != safetyOrders || bought.IsPositive() != scriptHasBought {
			r.t.Fatalf("dca has %d safety orders, want %d; the script has bought %s CAA", buys, safetyOrders, bought)
		}
	}
}

// dcaCannotBuy keeps dca from placing its orders, as a slow start or a missing price would.
var dcaCannotBuy, dcaCanBuy = marketBecomes("BREAK"), marketBecomes("TRADING")

var safetyOrdersAreDropped = userSends("POST /positions/deal", `{"symbol":"XRPUSDT","book":"dca","number":0,"params":{"safety_orders":"0"}}`)

// The price falls during the restart, so the safety orders fill as they return.
func TestEarmarkOutlastedThePurchasesThatItHadPaid(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{others: []string{waitingSymbol}})
		steps{
			userSends("PUT /limits", `{"assets":{"USDT":{"budget":"1510"}}}`), userSets("dca", dcaWithStop), timePasses(10 * time.Second),
			nodeStops("n1"), priceMoves("0.455"), nodeStarts("n1"), timePasses(10 * time.Second), buysByHandFor500,
		}.run(r)
	})
}

func TestEarmarkExceededALowerBudget(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{others: []string{waitingSymbol}})
		steps{
			userSends("PUT /limits", `{"assets":{"USDT":{"budget":"1010"}}}`),
			userSets("naive", `"status":"on","budget":"1000","stop_loss":"0.2","params":{"chunks":"1"}`), timePasses(10 * time.Second),
			nodeStops("n1"), dcaCannotBuy, nodeStarts("n1"), userSets("naive", `"budget":"500"`), dcaCanBuy, timePasses(10 * time.Second),
			buysByHandFor500,
		}.run(r)
	})
}

// buysByHandFor500 fails unless the limits allow that purchase.
func buysByHandFor500(r *problemRun) {
	userSends("POST /orders", `{"symbol":"`+waitingSymbol+`","side":"BUY","spend":"500","request_id":"1"}`)(r)
	timePasses(time.Second)(r)
	if bought := r.exchange.engine.Free("hedgehog", "CAA"); !bought.IsPositive() {
		r.t.Error("the purchase was not made")
	}
}

func TestShutdownGaveAwayTheMoneyOfSafetyOrders(t *testing.T) {
	parallelIfThreads(t)
	limitIs1000 := userSends("PUT /limits", `{"assets":{"USDT":{"budget":"1000"}}}`)
	restart := steps{nodeStops("n1"), wantMoneyIn(0, false), dcaCannotBuy, nodeStarts("n1"), timePasses(40 * time.Second)}
	returns := steps{wantMoneyIn(0, false), dcaCanBuy, timePasses(2 * time.Minute), wantMoneyIn(5, false)}
	for name, test := range map[string]struct {
		nodes    int
		scarcity step
		then     []steps
	}{
		"the account is short": {1, accountKeeps1000, []steps{restart, returns}},
		"a limit is short":     {1, limitIs1000, []steps{restart, returns}},
		"two restarts":         {1, accountKeeps1000, []steps{restart, restart, returns}},
		"the script has another node": {3, accountKeeps1000, []steps{
			{nodeStops("n3"), timePasses(10 * time.Second)}, restart, returns,
		}},
		"orders that do not return": {1, accountKeeps1000, []steps{
			restart, {safetyOrdersAreDropped, dcaCanBuy, timePasses(3 * time.Minute), wantMoneyIn(0, true)},
		}},
		"a stop frees the money": {1, accountKeeps1000, []steps{
			restart, {userSets("dca", `"status":"stopping"`), timePasses(time.Minute), wantMoneyIn(0, true)},
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startProblemRun(t, problemCase{nodes: test.nodes, others: []string{waitingSymbol, "CABUSDT"}, history: 3 * time.Minute})
				steps{test.scarcity, addHolder, userSets("dca", dcaWithStop), timePasses(10 * time.Second), scriptWaits}.run(r)
				if test.nodes > 1 {
					steps{
						userSends("POST /cluster/assign", `{"symbols":["XRPUSDT"],"node":"n1"}`),
						userSends("POST /cluster/assign", `{"symbols":["`+waitingSymbol+`"],"node":"n2"}`),
					}.run(r)
				}
				steps{timePasses(time.Minute), wantMoneyIn(5, false)}.run(r)
				for _, s := range test.then {
					s.run(r)
				}
			})
		})
	}
}

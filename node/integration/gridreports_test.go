package integration_test

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
)

// These tests have the situations in which users of other bots have reported that their grids failed. One more is
// TestGridOfAHundredLevelsIsCompleteSoon, whose orders could exceed the rate limits.

// withGrid runs a test in both protocols, 15 seconds after the start of a grid with lines at 90, 92 and so on up to 110. The price is 99.
// params are further parameters, each after a comma.
func withGrid(t *testing.T, params string, test func(*tightRun)) {
	for _, okx := range []bool{false, true} {
		v := setup{okx: okx, nodes: 1, distance: tightDistance}
		t.Run(v.String(), func(t *testing.T) { inVirtualTime(t, func(t *testing.T) { test(startGridRun(t, v, params)) }) })
	}
}

func startGridRun(t *testing.T, v setup, params string) *tightRun {
	r := startTightRun(t, v, 5000, map[string]string{"SOL": "99"})
	r.trade("SOL", "grid", `"budget":"1000","pause":"0s","stop_price":"85","take_profit_price":"130",
		"params":{"lower":"90","upper":"110","levels":"10","buy_above":"true"`+params+`}`)
	r.hold("SOL", "99", 15)
	return r
}

// limitPrices returns the prices of the limit orders in SOL that are open at the exchange, in ascending order.
func (r *tightRun) limitPrices(side exchange.Side) (prices []float64) {
	for _, o := range r.exchange.engine.OpenOrders("hedgehog", "SOLUSDT") {
		if o.Side == side && o.Price.IsPositive() {
			prices = append(prices, o.Price.InexactFloat64())
		}
	}
	slices.Sort(prices)
	return prices
}

// wantGrid ends the test unless the exchange has these limit orders, each within a tick.
func (r *tightRun) wantGrid(when string, bids, offers []float64) {
	r.t.Helper()
	isNear := func(a, b float64) bool { return math.Abs(a-b) < 0.011 }
	buys, sells := r.limitPrices(exchange.Buy), r.limitPrices(exchange.Sell)
	r.expect(slices.EqualFunc(buys, bids, isNear) && slices.EqualFunc(sells, offers, isNear),
		fmt.Sprintf("%s, it bids %v and offers %v; want %v and %v", when, buys, sells, bids, offers))
}

// everyTwo returns every other price from the lowest to the highest.
func everyTwo(lowest, highest float64) (prices []float64) {
	for price := lowest; price <= highest; price += 2 {
		prices = append(prices, price)
	}
	return prices
}

// ordersPlaced returns the number of all orders in SOL that the exchange has accepted.
func (r *tightRun) ordersPlaced() int {
	r.t.Helper()
	orders, err := r.account().AllOrders(r.t.Context(), "SOLUSDT", 0, 1000)
	if err != nil {
		r.t.Fatal(err)
	}
	return len(orders)
}

func (r *tightRun) restartAndWait(price string) {
	r.shutDown()
	r.restart()
	r.hold("SOL", price, 30)
}

func TestGridLevelStayedEmptyAfterARefusedOrder(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startGridRun(t, setup{nodes: 1, distance: tightDistance}, "")
		r.exchange.server.ChangeFaults(func(f *binanceserver.Faults) { f.OrdersRefusedUntil = time.Now().Add(20 * time.Second) })
		r.hold("SOL", "102.5", 15)
		r.wantGrid("while orders are refused", everyTwo(90, 98), everyTwo(104, 110))
		r.hold("SOL", "102.5", 45)
		r.wantGrid("afterwards", everyTwo(90, 100), everyTwo(104, 110))
	})
}

func TestGridOrdersVanishedAfterTenMinutes(t *testing.T) {
	withGrid(t, `,"trail_up":"true"`, func(r *tightRun) {
		placed := r.ordersPlaced()
		r.hold("SOL", "99", 11*60)
		r.wantGrid("after eleven minutes", everyTwo(90, 98), everyTwo(102, 110))
		r.expect(r.ordersPlaced() == placed, "orders were replaced without a reason")
	})
}

func TestGridMadeItsFirstPurchaseAtAWrongPriceAndSize(t *testing.T) {
	withGrid(t, "", func(r *tightRun) {
		fills := r.fills("SOL")
		r.expect(len(fills) == 5, "five levels are above the price")
		for _, f := range fills {
			value := valueOfFill(f)
			r.expect(f.Side == exchange.Buy && f.Price.InexactFloat64() <= 99*1.005, "a level was not bought near the price")
			r.expect(99 < value && value <= 100, "a level was not bought for a tenth of the budget")
		}
	})
}

// The user's own coins would let a second sale succeed.
func TestGridRepeatedItsClosingSale(t *testing.T) {
	withGrid(t, "", func(r *tightRun) {
		own := exchange.OrderRequest{Symbol: "SOLUSDT", ClientID: "own", Side: exchange.Buy, Type: exchange.Market, Quantity: decimal.New(20, 0)}
		if _, err := r.exchange.engine.Place(sim.PlaceRequest{Account: "hedgehog", Order: own}); err != nil {
			r.t.Fatal(err)
		}
		r.hold("SOL", "84", 1) // the nodes shut down amid the sales
		r.restartAndWait("84")
		r.hold("SOL", "84", 90)
		left := r.exchange.engine.Free("hedgehog", "SOL").InexactFloat64()
		r.expect(19.98 <= left && left < 20.05, fmt.Sprintf("%v SOL are left, want the user's 19.98", left))
		r.wantGrid("after the end", nil, nil)
	})
}

func TestGridStalledWithinItsRange(t *testing.T) {
	withGrid(t, "", func(r *tightRun) {
		for swing := range 6 {
			r.hold("SOL", "95", 15)
			r.wantGrid("after a fall", everyTwo(90, 94), everyTwo(98, 110))
			if swing == 2 {
				r.restartAndWait("95")
			}
			r.hold("SOL", "105", 15)
			r.wantGrid("after a rise", everyTwo(90, 102), everyTwo(106, 110))
		}
	})
}

func TestGridPlacedOneOrderOnEachSideInsteadOfFive(t *testing.T) {
	withGrid(t, `,"spacing":"geometric"`, func(r *tightRun) {
		var lines []float64
		for i := range 11 {
			lines = append(lines, 90*math.Pow(110.0/90, float64(i)/10))
		}
		r.wantGrid("after the start", lines[:5], lines[6:])
	})
}

// TestGridTradesACoinWithTwelvePlacesThroughAFailover has prices that rounding could turn into 0.
func TestGridShowedOrdersAtAPriceOfZeroAndStopped(t *testing.T) {
	withGrid(t, `,"trail_up":"true"`, func(r *tightRun) {
		r.hold("SOL", "115", 15)
		r.wantGrid("after the range has risen", everyTwo(94, 112), nil)
		r.hold("SOL", "111", 15)
		r.wantGrid("after a purchase in the new range", everyTwo(94, 110), []float64{114})
		orders, err := r.first().Orders(r.t.Context(), r.symbol("SOL"), true, 100)
		var shown []float64
		for _, o := range orders {
			if !o.Type.HasStopPrice() {
				shown = append(shown, o.Price.InexactFloat64())
			}
		}
		slices.Sort(shown)
		r.expect(err == nil && slices.Equal(shown, append(everyTwo(94, 110), 114)), fmt.Sprintf("the node shows orders at %v, %v", shown, err))
	})
}

func TestGridBoughtTwiceAfterOneFill(t *testing.T) {
	withGrid(t, "", func(r *tightRun) {
		r.hold("SOL", "97.5", 1)
		r.restartAndWait("97.5")
		r.expect(len(r.fills("SOL")) == 6, "want the five first purchases and one at 98")
		r.wantGrid("after a restart", everyTwo(90, 96), everyTwo(100, 110))
	})
}

func TestGridWithFewerLevelsLoopedAtItsStop(t *testing.T) {
	withGrid(t, "", func(r *tightRun) {
		r.hold("SOL", "93", 15)
		r.send("PATCH /symbols/"+r.symbol("SOL"), `{"trading":{"params":{"levels":"4"}}}`)
		r.hold("SOL", "93", 15)
		r.hold("SOL", "84", 15)
		placed := r.ordersPlaced()
		r.hold("SOL", "99", 30)
		r.restartAndWait("99")
		r.expect(r.ordersPlaced() == placed, "orders were placed after the end")
		r.wantGrid("after the end", nil, nil)
		r.expect(r.exchange.engine.Free("hedgehog", "SOL").InexactFloat64() < 0.07, "coins are left")
	})
}

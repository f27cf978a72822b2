package integration_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

// moveBound is the time in which the user hears of an order that they have moved.
const moveBound = 20 * time.Second

// move is the first open order of a side and some types, which the user cancels on the exchange's web site.
type move struct {
	side   exchange.Side
	types  []exchange.OrderType
	factor string // of the price of the order that they place instead
}

// apply returns the user's order.
func (m move) apply(r *problemRun, pause time.Duration) exchange.OrderRef {
	engine := r.exchange.engine
	open := engine.OpenOrders("hedgehog", "")
	at := slices.IndexFunc(open, func(o sim.Order) bool { return o.Side == m.side && slices.Contains(m.types, o.Type) })
	if at < 0 {
		r.t.Fatalf("no order of the types %v is among %q", m.types, r.restingOrders())
	}
	o, factor := open[at], decimal.RequireFromString(m.factor)
	_, err := engine.Cancel(sim.CancelRequest{Account: "hedgehog", Ref: exchange.OrderRef{Symbol: o.Symbol, ID: o.ID}})
	r.must(err)
	time.Sleep(pause)
	own := exchange.OrderRequest{
		Symbol: o.Symbol, ClientID: fmt.Sprint("web", o.ID), Side: o.Side, Type: o.Type, ReduceOnly: o.ReduceOnly,
		Quantity: o.OriginalQuantity, Price: o.Price.Mul(factor).Truncate(4), StopPrice: o.StopPrice.Mul(factor).Truncate(4),
	}
	if own.Price.IsPositive() { // the order of an OCO has another type
		own.Type, own.StopPrice = exchange.Limit, decimal.Zero
	}
	anyStep := new(exchange.Filters) // OKX has a finer one than the engine
	_, err = engine.Place(sim.PlaceRequest{Account: "hedgehog", Order: own, UserAgent: "browser", Filters: anyStep})
	r.must(err)
	return exchange.OrderRef{Symbol: own.Symbol, ClientID: own.ClientID}
}

func TestAnOrderThatTheUserCancelsAndPlacesAnewIsNamed(t *testing.T) {
	const both, lost = "Hedgehog has placed its order again, so both rest", "the position has lost its stop order"
	stopsDCA := [2]string{"PATCH /symbols/SYMBOL", `{"book":"dca","trading":{"strategy":"dca","status":"on","budget":"200",
		"stop_loss":"0.15","params":{"safety_orders":"1","deviation":"0.05","profit_target":"0.2"}}}`}
	bid, offer := move{exchange.Buy, limitTypes, "0.95"}, move{exchange.Sell, limitTypes, "1.05"}
	stop := move{exchange.Sell, stopTypes, "0.95"}
	for _, okx := range []bool{false, true} {
		sold, displaced := lost, 1
		if okx { // its stop orders lock no coins
			sold, displaced = "yours can keep Hedgehog's stop or sale from selling", 0
		}
		for name, c := range map[string]struct {
			problemCase
			move
			more         int // orders at the exchange afterwards
			what, advice string
		}{
			"safety order":     {onSpot(okx, runsDCA), bid, 1, both, "position set --set"},
			"sale with a stop": {onSpot(okx, stopsDCA), offer, 1 - 2*displaced, sold, "position set"},
			"stop":             {onSpot(okx, buysCoins, setsStop), stop, 1 - displaced, sold, "position set"},
			"manual purchase":  {onSpot(okx, bids), bid, 0, "What it buys belongs to no position", "order cancel"},
			"perpetual's stop": {problemCase{okx: okx, futures: true, history: 3 * time.Minute, given: steps{strategyGoesLong}},
				stop, 1, both, "position set"},
		} {
			for _, unseen := range []bool{false, true} {
				t.Run(fmt.Sprintf("%s/OKX %t/unseen %t", name, okx, unseen), func(t *testing.T) {
					inVirtualTime(t, func(t *testing.T) {
						r := startMoveRun(t, c.problemCase)
						defer r.received("") // logs the alerts
						asked := len(r.restingOrders())
						if unseen {
							r.stop("n1")
						}
						own := c.apply(r, 0)
						if unseen {
							time.Sleep(10 * time.Minute)
							r.start("n1")
						}
						time.Sleep(moveBound)
						if got := r.restingOrders(); len(got) != asked+c.more {
							t.Errorf("the exchange has %q, want %d orders", got, asked+c.more)
						}
						for _, words := range []string{c.what, c.advice} {
							if r.warningsOfEdits(words) == 0 {
								t.Errorf("no alert says %q", words)
							}
						}
						_, err := r.exchange.engine.Cancel(sim.CancelRequest{Account: "hedgehog", Ref: own})
						r.must(err)
						time.Sleep(time.Minute)
						if status := r.request("GET /status", "", 200); strings.Contains(string(status), "placed your own") {
							t.Errorf("after the advice, the status has %s", status)
						}
					})
				})
			}
		}
	}
}

// warningsOfEdits counts those that have the words.
func (r *problemRun) warningsOfEdits(words string) (n int) {
	r.received("")
	for _, line := range r.inbox {
		if strings.HasPrefix(line, "WARNING: order edited XRP") && strings.Contains(line, words) {
			n++
		}
	}
	return n
}

func startMoveRun(t *testing.T, p problemCase) *problemRun {
	passFullHour()
	r := startProblemRun(t, p)
	p.given.run(r)
	time.Sleep(15 * time.Second)
	return r
}

func TestEachMovedOrderHasItsAlertAndNoOtherOrder(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startMoveRun(t, onSpot(false, runsDCA))
		defer r.received("")
		bid := move{exchange.Buy, limitTypes, "0.95"}
		late := bid.apply(r, 6*time.Minute)
		time.Sleep(moveBound)
		if r.warningsOfEdits("") > 0 {
			t.Error("an order that follows six minutes later counts as a replacement")
		}
		_, err := r.exchange.engine.Cancel(sim.CancelRequest{Account: "hedgehog", Ref: late})
		r.must(err)
		bid.apply(r, 30*time.Second)
		time.Sleep(2 * time.Minute)
		move{exchange.Sell, limitTypes, "1.05"}.apply(r, 0)
		time.Sleep(moveBound)
		for _, words := range []string{"placed your own: buy", "placed your own: sell"} {
			if n := r.warningsOfEdits(words); n != 1 {
				t.Errorf("%d alerts say %q, want 1", n, words)
			}
		}
	})
}

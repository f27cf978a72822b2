package integration_test

import (
	"fmt"
	"net"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// inSpotProtocols runs a test with one symbol and the real limits of each exchange. slots is how many stop orders a symbol may have.
func inSpotProtocols(t *testing.T, test func(r *crashRun, slots int)) {
	for protocol, slots := range map[string]int{"binance-limits": 5, "okx": 100} {
		t.Run(protocol, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := newCrashRun(t, protocol, crashLoad{symbols: 1})
				r.startNode("n1", true)
				t.Cleanup(r.cluster.stopAll)
				r.cluster.waitForNodes(1)
				r.testNode = r.cluster.nodes["n1"]
				test(r, slots)
			})
		})
	}
}

// takeStopSlots places four stop orders of the user, so that a trailing stop alone gets no order, and only a node can sell. They
// would buy for 20 at a price that the market must not reach.
func (m *testExchange) takeStopSlots(t *testing.T, symbol string, price int64) {
	t.Helper()
	for i := range 4 {
		stop := exchange.OrderRequest{Symbol: symbol, ClientID: fmt.Sprint("slot", i), Side: exchange.Buy, Type: exchange.StopLoss,
			StopPrice: decimal.New(price, 0), Quantity: decimal.New(20, 0).Div(decimal.New(price, 0))}
		noBand := new(exchange.Filters)
		if _, err := m.engine.Place(sim.PlaceRequest{Account: "hedgehog", Order: stop, Filters: noBand}); err != nil {
			t.Fatal(err)
		}
	}
}

// lonePurchase has the parameters of a deal whose safety order and sale are far away.
const lonePurchase = `"params":{"safety_orders":"1","deviation":"0.3","profit_target":"0.5"}`

func isOpenStop(o sim.JournalEntry) bool { return isOpen(o) && o.Type == exchange.StopLoss }

// isStopAbove selects the open stop orders above a price.
func isStopAbove(price int64) orderKind {
	return func(o sim.JournalEntry) bool { return isOpenStop(o) && o.StopPrice.GreaterThan(decimal.New(price, 0)) }
}

func TestExchangeSellsAtTheTrailingStopWhileNoNodeRuns(t *testing.T) {
	inSpotProtocols(t, func(r *crashRun, _ int) {
		r.send("POST /symbols/start", `{"symbols":ALL,"trading":{"strategy":"dca","budget":"1000","trailing_stop":"0.03",`+lonePurchase+`}}`)
		r.untilAll(isBought)
		r.price.Store(110)
		time.Sleep(45 * time.Second)
		r.cut.Store(true) // so the node does nothing in its shutdown
		for conn := range r.conns.Range {
			_ = conn.(net.Conn).Close()
		}
		r.cluster.stop("n1")
		for _, price := range []int64{107, 106, 90} {
			r.price.Store(price)
			time.Sleep(2 * time.Second)
		}
		soldAtTheTrail := func(o sim.JournalEntry) bool {
			return o.Status == exchange.Filled && o.StopPrice.Equal(decimal.New(1067, -1))
		}
		r.mu.Lock()
		left := r.held[r.listed[0]]
		r.mu.Unlock()
		if sales := r.count(soldAtTheTrail); sales != 1 || left.GreaterThan(decimal.New(1, -1)) {
			r.t.Fatalf("%d stop orders have sold at 106.7, and %s coins are left; want 1 and only dust", sales, left)
		}
		r.startNode("n1", false)
		r.testNode = r.cluster.nodes["n1"]
		r.until(func() bool { return exitOf(r.positions()) != "" })
		if got := exitOf(r.positions()); got != strategy.ExitTrailingStop {
			r.t.Errorf("exit %q, want the trailing stop", got)
		}
	})
}

// positions returns the node's open and closed positions.
func (r *crashRun) positions() []*api.Position {
	positions, err := r.Positions(r.t.Context(), "", true)
	if err != nil {
		r.t.Fatal(err)
	}
	return positions
}

// exitOf returns the exit of a position that has ended, or "".
func exitOf(positions []*api.Position) strategy.ExitReason {
	for _, p := range positions {
		if p.End != 0 && p.Exit != "" {
			return p.Exit
		}
	}
	return ""
}

// lotsWithoutStop returns the numbers of the grid's positions that have no stop order.
func (r *crashRun) lotsWithoutStop() (numbers []int64) {
	isStop := func(o strategy.Order) bool { return o.Live() && o.Type.HasStopPrice() }
	for _, p := range r.positions() {
		if p.Book == "grid" && p.Held.IsPositive() && !slices.ContainsFunc(p.Orders, isStop) {
			numbers = append(numbers, p.Number)
		}
	}
	return numbers
}

func TestHundredTrailingLotsKeepToTheLimitsAndYieldToStopLosses(t *testing.T) {
	inSpotProtocols(t, func(r *crashRun, slots int) {
		t := r.t
		r.storeBook(t, "grid", `"trailing_stop":"0.2"`, r.symbols...)
		r.send("POST /symbols/start", `{"symbols":ALL,"trading":{"strategy":"grid","budget":"5000","trailing_stop":"0.2",`+
			`"params":{"lower":"130","upper":"230","levels":"100","buy_above":"true"}}}`)
		time.Sleep(2 * time.Minute)
		if lots, stops := r.count(isBought), r.count(isOpenStop); lots < 100 || stops != slots-1 {
			t.Fatalf("%d purchases and %d stop orders, want 100 and %d; problems %q", lots, stops, slots-1, r.alarms())
		}

		var placed int // since the lots have their orders
		r.mu.Lock()
		r.follow = func(e sim.JournalEntry) {
			if e.Event == sim.JournalOrder && e.Type == exchange.StopLoss {
				placed++
			}
		}
		r.mu.Unlock()
		for price := int64(101); price <= 120; price++ {
			r.price.Store(price)
			time.Sleep(6 * time.Second)
		}
		r.mu.Lock()
		if placed > 60 {
			t.Errorf("%d stop orders in two minutes, want at most one in two seconds", placed)
		}
		r.mu.Unlock()
		r.until(func() bool { return r.count(isStopAt(96)) == slots-1 })

		// The stop-losses of other strategies and of the grid's own lots are above the trailing stops.
		r.send("POST /symbols/start", `{"symbols":ALL,"trading":{"strategy":"dca","budget":"100","stop_loss":"0.05",`+lonePurchase+`}}`)
		r.send("POST /orders", `{"symbol":FIRST,"side":"BUY","quantity":"1","own_stop":"114"}`)
		time.Sleep(30 * time.Second)
		if got := r.count(isStopAbove(110)); got != 2 {
			t.Errorf("%d of 2 other strategies have their stop order", got)
		}
		for _, number := range r.lotsWithoutStop()[:3] {
			r.send("POST /positions/exits", fmt.Sprintf(`{"symbol":FIRST,"book":"grid","number":%d,"own_stop":"112"}`, number))
		}
		time.Sleep(20 * time.Second)
		if got := r.count(isStopAt(112)); got != 3 {
			t.Errorf("%d of 3 lots have the order for their own stop", got)
		}
		time.Sleep(2 * time.Minute)
		if got, want := r.count(isOpenStop), max(5, slots-1); got != want {
			t.Errorf("%d stop orders rest, want %d", got, want)
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.refused > 0 {
			t.Errorf("%d requests have exceeded a limit", r.refused)
		}
	})
}

func TestRestoreKeepsTheOrderOfATrailingStopAndItsName(t *testing.T) {
	for name, sellsEarly := range map[string]bool{"sold before the restore": true, "sold after it": false} {
		t.Run(name, func(t *testing.T) {
			withRestorable(t, func(r *restorable) {
				r.call("POST /baskets/model/start", `{"weights":{"LTC":"1"},"trading":{"budget":"1000","stop_loss":"0.1","trailing_stop":"0.05"}}`, nil)
				r.tradeBoth()
				r.backUp()
				for range 8 {
					r.price("110")
				}
				order := r.wantStop("104.5")
				r.restore()
				if !sellsEarly {
					time.Sleep(90 * time.Second)
					r.price("109")
					if r.wantStop("104.5") != order {
						r.t.Error("the stop order was replaced")
					}
					r.wantProblem("lost stop", api.Notice, "probably with its trailing stop")
				}
				r.price("104")
				r.settle()
				r.price("104")
				var positions []*api.Position
				r.call("GET /positions?all=true", "", &positions)
				if got := exitOf(positions); got != strategy.ExitTrailingStop {
					r.t.Errorf("exit %q, want the trailing stop", got)
				}
			})
		})
	}
}

package integration_test

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/checkertest"
)

// editBound is the time in which an order that the user has edited at the exchange is back.
const editBound = 2 * time.Minute

// edit is what the user changes in the first open order of some types, on the exchange's web site.
type edit struct {
	types           []exchange.OrderType
	price, quantity string // factors; empty leaves a term as it is
	clientID        string // the new one
}

var (
	stopTypes  = []exchange.OrderType{exchange.StopLoss, exchange.StopLossLimit}
	limitTypes = []exchange.OrderType{exchange.Limit, exchange.LimitMaker, exchange.TakeProfitLimit}

	lowerStop    = edit{types: stopTypes, price: "0.6"}
	smallerStop  = edit{types: stopTypes, quantity: "0.5"}
	lowerLimit   = edit{types: limitTypes, price: "0.95"}
	smallerLimit = edit{types: limitTypes, quantity: "0.5"}
)

func (e edit) apply(r *problemRun) {
	open := r.exchange.engine.OpenOrders("hedgehog", "")
	at := slices.IndexFunc(open, func(o sim.Order) bool { return slices.Contains(e.types, o.Type) })
	if at < 0 {
		r.t.Fatalf("no order of the types %v is among %q", e.types, r.restingOrders())
	}
	o := open[at]
	amend := sim.AmendRequest{
		Account: "hedgehog", Ref: exchange.OrderRef{Symbol: o.Symbol, ID: o.ID}, ClientID: e.clientID, UserAgent: "browser",
		Filters: new(exchange.Filters), // OKX has a finer step than the engine
	}
	if e.price != "" {
		factor := decimal.RequireFromString(e.price)
		amend.Price = o.Price.Mul(factor).Truncate(4)
		amend.StopPrice = o.StopPrice.Mul(factor).Truncate(4)
	}
	if e.quantity != "" {
		amend.Quantity = o.OriginalQuantity.Mul(decimal.RequireFromString(e.quantity)).Truncate(0)
	}
	_, err := r.exchange.engine.Amend(amend)
	r.must(err)
}

// restingOrders returns the sorted terms of the orders that are open according to the journal.
func (r *problemRun) restingOrders() []string {
	file, err := os.Open(r.journal)
	r.must(err)
	defer func() { _ = file.Close() }()
	entries, err := checkertest.ReadJournal(file)
	r.must(err)
	open := make(map[int64]string)
	for _, e := range entries {
		switch {
		case e.Status.Done():
			delete(open, e.OrderID)
		case e.Event == sim.JournalOrder, e.Event == sim.JournalAmend:
			open[e.OrderID] = fmt.Sprintf("%s %s %s at %s, stop %s", e.Side, e.Type, e.Quantity, e.Price, e.StopPrice)
		}
	}
	return slices.Sorted(maps.Values(open))
}

// editedRun lets the user edit an order, and calls check when the node has had its time. asked has the orders before the edit.
func editedRun(t *testing.T, p problemCase, e edit, unseen bool, check func(r *problemRun, asked []string)) {
	inVirtualTime(t, func(t *testing.T) {
		passFullHour()
		r := startProblemRun(t, p)
		defer r.received("") // logs the alerts
		p.given.run(r)
		time.Sleep(15 * time.Second)
		asked := r.restingOrders()
		if unseen {
			r.stop("n1")
		}
		e.apply(r)
		if slices.Equal(r.restingOrders(), asked) {
			t.Fatalf("the edit has not changed %q", asked)
		}
		if unseen {
			time.Sleep(time.Minute)
			r.start("n1")
		}
		time.Sleep(editBound)
		check(r, asked)
	})
}

func wantAskedOrders(r *problemRun, asked []string) {
	if got := r.restingOrders(); !slices.Equal(got, asked) {
		r.t.Errorf("the exchange has %q, want %q", got, asked)
	}
	if !r.received("WARNING: order edited XRP") {
		r.t.Error("no warning names the edit")
	}
	r.wantCriticalOnly()
}

// onSpot returns a case in which the user sends requests, each a route and a body, about the symbol that they call SYMBOL.
func onSpot(okx bool, requests ...[2]string) problemCase {
	p, symbol := problemCase{okx: okx}, "XRPUSDT"
	if okx {
		symbol = "XRP-USDT"
		p.given = steps{userSends("PATCH /symbols/XRP-USDT", `{"streaming":true}`), timePasses(5 * time.Second)}
	}
	for _, r := range requests {
		p.given = append(p.given, userSends(strings.ReplaceAll(r[0], "SYMBOL", symbol), strings.ReplaceAll(r[1], "SYMBOL", symbol)))
	}
	return p
}

var (
	buysCoins = [2]string{"POST /orders", `{"symbol":"SYMBOL","side":"BUY","quantity":"101"}`}
	bids      = [2]string{"POST /orders", `{"symbol":"SYMBOL","side":"BUY","quantity":"101","price":"0.45"}`}
	offers    = [2]string{"POST /orders", `{"symbol":"SYMBOL","side":"SELL","price":"0.6"}`}
	setsStop  = [2]string{"PATCH /symbols/SYMBOL", `{"book":"manual","trading":{"stop_loss":"0.05"}}`}
	setsBoth  = [2]string{"PATCH /symbols/SYMBOL", `{"book":"manual","trading":{"stop_loss":"0.05","take_profit":"0.2"}}`}
	runsDCA   = [2]string{"PATCH /symbols/SYMBOL", `{"book":"dca","trading":{"strategy":"dca","status":"on","budget":"200",
		"params":{"safety_orders":"1","deviation":"0.2","profit_target":"0.2"}}}`}
)

func TestAnOrderThatTheUserEditsAtTheExchangeReturnsWithAWarning(t *testing.T) {
	parallelIfThreads(t)
	type editCase struct {
		problemCase
		edits []edit
	}
	perpetual := problemCase{okx: true, futures: true, history: 3 * time.Minute, given: steps{strategyGoesLong}}
	ofStops, ofLimits := []edit{lowerStop, smallerStop}, []edit{lowerLimit, smallerLimit}
	for name, c := range map[string]editCase{
		"OKX stop":             {onSpot(true, buysCoins, setsStop), ofStops},
		"OKX OCO":              {onSpot(true, buysCoins, setsBoth), append(ofStops, lowerLimit)},
		"OKX perpetual's stop": {perpetual, ofStops},
		"OKX manual purchase":  {onSpot(true, bids), ofLimits},
		"OKX manual sale":      {onSpot(true, buysCoins, offers), ofLimits},
		"OKX strategy's limit": {onSpot(true, runsDCA), ofLimits},

		"Binance stop":             {onSpot(false, buysCoins, setsStop), ofStops[1:]},
		"Binance OCO":              {onSpot(false, buysCoins, setsBoth), ofStops[1:]},
		"Binance manual purchase":  {onSpot(false, bids), ofLimits[1:]},
		"Binance strategy's limit": {onSpot(false, runsDCA), ofLimits[1:]},
	} {
		for _, e := range c.edits {
			for _, unseen := range []bool{false, true} {
				title := fmt.Sprintf("%s/%s price %s quantity %s/unseen %t", name, e.types[0], e.price, e.quantity, unseen)
				t.Run(title, func(t *testing.T) { editedRun(t, c.problemCase, e, unseen, wantAskedOrders) })
			}
		}
	}
}

// Binance gives an amended order a random client id, unless the user asks for the former one.
func TestAnEditedStopWithAnotherClientIDReturns(t *testing.T) {
	renamed := smallerStop
	renamed.clientID = "PFaq6hIHxqFENGfdtn4J6Q"
	for name, exits := range map[string][2]string{"stop": setsStop, "OCO": setsBoth} {
		for _, unseen := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/unseen %t", name, unseen), func(t *testing.T) {
				editedRun(t, onSpot(false, buysCoins, exits), renamed, unseen, func(r *problemRun, asked []string) {
					if got := r.restingOrders(); !slices.Equal(got, asked) {
						r.t.Errorf("the exchange has %q instead of %q", got, asked)
					}
					if listed, err := r.nodes["n1"].Orders(r.t.Context(), "XRPUSDT", true, 10); err != nil || len(listed) != len(asked) {
						r.t.Errorf("the node lists the open orders %+v, %v; want %q", listed, err, asked)
					}
					if !r.received("WARNING: order edited XRPUSDT") {
						r.t.Error("no warning names the edit")
					}
				})
			})
		}
	}
}

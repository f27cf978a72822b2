package exchangetest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
	"hedgehog/exchange/registry"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/protocol"
)

// change is a call that changes orders or settings. Orders are named by their client order ids; see venue.requests.
type change struct {
	name    string
	before  []string // placed earlier
	cancels string
	places  string
	// byID says that the cancellation has the exchange's id. Otherwise it has only the client order id.
	byID bool
	// needs reports whether a client has the call; nil: all have it.
	needs func(exchange.Traits) bool
}

func spot(t exchange.Traits) bool       { return !t.OnlyPerpetuals }
func perpetuals(t exchange.Traits) bool { return t.OnlyPerpetuals }
func replaces(t exchange.Traits) bool   { return t.Replaces }

var changes = []change{
	{name: "market entry", places: "entry"}, // for a perpetual, it also sets the margin and the leverage
	{name: "entry with another leverage", before: []string{"entry", "close"}, places: "levered", needs: perpetuals},
	{name: "limit entry", places: "limit"},
	{name: "stop", before: []string{"entry"}, places: "stop"},
	{name: "OCO", before: []string{"entry"}, places: "pair", needs: spot},
	{name: "market exit", before: []string{"entry"}, places: "exit"},
	{name: "cancel a limit order", before: []string{"limit"}, cancels: "limit"},
	{name: "cancel a limit order by id", before: []string{"limit"}, cancels: "limit", byID: true},
	{name: "cancel a stop", before: []string{"entry", "stop"}, cancels: "stop"},
	{name: "cancel a stop by id", before: []string{"entry", "stop"}, cancels: "stop", byID: true},
	{name: "cancel an OCO", before: []string{"entry", "pair"}, cancels: "pair", needs: spot},
	{name: "replace a stop by an exit", before: []string{"entry", "stop"}, cancels: "stop", byID: true, places: "exit", needs: replaces},
	{name: "replace an OCO by a stop", before: []string{"entry", "pair"}, cancels: "pair", byID: true, places: "stop", needs: replaces},
}

// TestEveryRequestOfEveryChangeFailsInEachWay tests what exchange.Exchange promises, by the orders in the engine:
//
//   - The reported outcome is true, and no order is placed twice.
//   - Each request that changes something was allowed by the guard, and has no effect after the allowed window.
//   - The symbol's next owner finds the order by its client order id.
func TestEveryRequestOfEveryChangeFailsInEachWay(t *testing.T) {
	// A new client sends other requests than the one that has placed the earlier orders, and more of them.
	clients := []string{"same client", "new client"}
	if testing.Short() {
		clients = clients[:1]
	}
	forEachProtocol(t, func(t *testing.T, p protocol.Protocol) {
		entry, err := registry.Find(p.URL(address))
		must(t, err)
		for _, c := range changes {
			if c.needs != nil && !c.needs(entry.Traits()) {
				continue
			}
			for _, client := range clients {
				run := func(f fault, request string) (requests []string) {
					t.Run(fmt.Sprintf("%s/%s/%s %s", c.name, client, f.name, request), func(t *testing.T) {
						synctest.Test(t, func(t *testing.T) { requests = try(t, p, c, client == "same client", f, request) })
					})
					return requests
				}
				run(noLease, "")
				for _, request := range run(noFault, "") {
					for _, f := range faults {
						run(f, request)
					}
				}
			}
		}
	})
}

// requests returns the orders with a client order id: one, or two for an OCO. The market's price is 10.
func (v *venue) requests(id string) []exchange.OrderRequest {
	o := exchange.OrderRequest{Symbol: v.symbol.Name, ClientID: id, Side: exchange.Sell, Type: exchange.Market, Quantity: dec("10")}
	switch id {
	case "":
		return nil
	case "entry", "levered":
		o.Side, o.Quantity = exchange.Buy, dec("20")
	case "close":
		o.Quantity = dec("20")
	case "limit":
		o.Side, o.Type, o.Price = exchange.Buy, exchange.Limit, dec("9.7")
	case "stop", "pair":
		o.Type, o.StopPrice = exchange.StopLoss, dec("9.7")
	}
	if v.symbol.Perpetual() {
		o.ReduceOnly, o.Leverage = o.Side == exchange.Sell, map[string]int{"entry": 2, "limit": 2, "levered": 3}[id]
	}
	if id != "pair" {
		return []exchange.OrderRequest{o}
	}
	target := o
	target.ClientID, target.Type, target.Price, target.StopPrice = "target", exchange.LimitMaker, dec("10.3"), dec("0")
	return []exchange.OrderRequest{target, o}
}

// call places orders, cancels one, or does both.
func call(ctx context.Context, client exchange.Client, cancel exchange.OrderRef, place []exchange.OrderRequest) (
	updates []exchange.OrderUpdate, err error) {
	updates = make([]exchange.OrderUpdate, max(len(place), 1))
	switch {
	case len(place) == 0:
		updates[0].Order, err = client.CancelOrder(ctx, cancel)
	case cancel.Symbol != "":
		updates[0], err = client.ReplaceOrder(ctx, cancel, place[0])
	case len(place) == 1:
		updates[0], err = client.PlaceOrder(ctx, place[0])
	default:
		updates[0], updates[1], err = client.PlaceOCO(ctx, exchange.OCORequest{ClientID: "list", Above: place[0], Below: place[1]})
	}
	return updates, err
}

// try makes a change while one of its requests fails, and judges it. It returns the names of all requests of the change.
func try(t *testing.T, p protocol.Protocol, c change, sameClient bool, f fault, request string) []string {
	l := openLine(t, p)
	client := l.newClient()
	_, err := client.ExchangeInfo(t.Context())
	must(t, err)
	var cancel exchange.OrderRef
	for _, id := range c.before {
		placed, err := call(t.Context(), client, exchange.OrderRef{}, l.requests(id))
		must(t, err)
		if id == c.cancels {
			cancel = exchange.OrderRef{Symbol: l.symbol.Name, ClientID: id}
			if c.byID {
				cancel.ID = placed[len(placed)-1].ID
			}
		}
	}
	if !sameClient {
		client = l.newClient()
	}
	time.Sleep(time.Second) // until the guard's windows have ended

	a := attempt{venue: l.venue, fault: f, cancel: cancel, place: l.requests(c.places), before: l.orders()}
	a.updates, a.err = call(l.fail(request, f), client, cancel, a.place)
	time.Sleep(time.Minute) // until delayed requests have arrived
	requests := l.repair()
	if request != "" && !slices.Contains(requests, request) {
		t.Errorf("the request was not sent, only %q", requests)
	}
	a.after = l.orders()
	a.judgeOrders()
	a.judgeOutcome()
	a.judgeNextOwner()
	a.judgeRepetition()
	return requests
}

// orders returns all orders in the engine, oldest first.
func (v *venue) orders() []sim.Order {
	return v.engine.AllOrders(account, v.listed, sim.OrderQuery{Limit: 100})
}

func describe(orders []sim.Order) string {
	var all []string
	for _, o := range orders {
		all = append(all, fmt.Sprint(o.ClientID, " ", o.Status))
	}
	return fmt.Sprintf("%q", all)
}

// attempt is a change with its result, and the engine's orders before and after it.
type attempt struct {
	*venue
	fault  fault
	cancel exchange.OrderRef
	place  []exchange.OrderRequest

	updates       []exchange.OrderUpdate
	err           error
	before, after []sim.Order
}

func (a attempt) placed() []sim.Order { return a.after[len(a.before):] }
func (a attempt) cancelled() bool     { return describe(a.after[:len(a.before)]) != describe(a.before) }
func (a attempt) happened() bool      { return len(a.placed()) > 0 || len(a.place) == 0 && a.cancelled() }

// judgeOrders checks that the exchange has what was requested, or nothing of it.
func (a attempt) judgeOrders() {
	t, placed, cancels := a.t, len(a.placed()), a.cancel.Symbol != ""
	switch {
	case placed != 0 && placed != len(a.place):
		t.Fatalf("%d orders were requested, and the exchange has %s", len(a.place), describe(a.after))
	case a.cancelled() && !cancels, placed > 0 && cancels && !a.cancelled():
		t.Errorf("the orders %s have become %s", describe(a.before), describe(a.after))
	case placed > 0 && a.place[0].Leverage != 0:
		if leverage, isolated := a.settings(a.server, a.listed); leverage != a.place[0].Leverage || !isolated {
			t.Errorf("the entry was placed with the leverage %d, isolated: %t", leverage, isolated)
		}
	}
}

// judgeOutcome checks what the call has returned.
func (a attempt) judgeOutcome() {
	t, unknown := a.t, errors.Is(a.err, exchange.ErrUnknownOutcome)
	switch {
	case a.err == nil && !a.happened():
		t.Errorf("no error, but the exchange has %s", describe(a.after))
	case a.err != nil && !unknown && a.happened():
		t.Errorf("the error %q says that nothing happened, but the exchange has %s", a.err, describe(a.after))
	case unknown && errors.Is(a.err, exchange.ErrUnavailable), unknown && errors.Is(a.err, exchange.ErrOrderRejected):
		t.Errorf("the error %q says both that something may have happened and that nothing has", a.err)
	case unknown && a.fault.known && len(a.place) > 0, unknown && a.fault.findable && a.happened():
		t.Errorf("the client has not found out the outcome: %v", a.err)
	case a.fault.hit == nil && !errors.Is(a.err, a.fault.err):
		t.Errorf("error %v, want %v", a.err, a.fault.err)
	}
}

// judgeNextOwner checks that a new client finds what the exchange has, and that this is what the call has returned.
func (a attempt) judgeNextOwner() {
	t, ctx, next := a.t, a.t.Context(), a.newClient()
	requests := a.place
	if len(requests) == 0 {
		all := a.requests(a.cancel.ClientID)
		requests = all[len(all)-1:]
	}
	for i, o := range requests {
		found, err := next.Order(ctx, exchange.OrderRef{Symbol: o.Symbol, ClientID: o.ClientID})
		if len(a.place) > 0 && !a.happened() {
			if !errors.Is(err, exchange.ErrUnknownOrder) {
				t.Errorf("the next owner gets the error %v for an order that does not exist", err)
			}
			return
		}
		there := a.after[len(a.after)-1] // both orders of an OCO have the same status
		if err != nil || found.Status != there.Status || !link.SameTerms(found, o) {
			t.Errorf("the next owner finds %+v, %v, but the exchange has %s", found, err, describe(a.after))
		}
		// An exchange can answer before it executes an order, so the call may return an earlier state.
		u := a.updates[i]
		early := u.Status == exchange.New && len(a.place) > 0
		if a.err == nil && (u.ID != found.ID || u.ClientID != o.ClientID ||
			!early && (u.Status != there.Status || !u.QuoteQuantity.Equal(there.QuoteQuantity))) {
			t.Errorf("the call has returned %+v, but the exchange has %+v", u, found)
		}
	}
}

// judgeRepetition checks that the next owner can repeat the call: it then has its effect exactly once. That does not hold for an order
// that has ended, whose client order id can be used again.
func (a attempt) judgeRepetition() {
	t, cancels := a.t, a.cancel.Symbol != ""
	if !cancels && a.happened() && a.placed()[0].Status.Done() {
		return
	}
	var want error // besides nil
	switch {
	case !a.happened():
	case len(a.place) == 0:
		want = exchange.ErrUnknownOrder
	case cancels, a.place[0].Leverage != 0: // a replacement needs the former order, and an entry a flat symbol
		want = exchange.ErrOrderRejected
	}
	next := a.newClient()
	updates, err := call(t.Context(), next, a.cancel, a.place)
	a.after = a.orders()
	a.judgeOrders()
	if !a.happened() || err != nil && !errors.Is(err, want) {
		t.Errorf("a repetition returns %v, and the exchange has %s", err, describe(a.after))
	}
	if err == nil && len(a.place) > 0 {
		found, err := next.Order(t.Context(), exchange.OrderRef{Symbol: a.symbol.Name, ClientID: a.place[0].ClientID})
		if err != nil || found.ID != updates[0].ID {
			t.Errorf("a repetition returns %+v, but a query %+v, %v", updates[0], found, err)
		}
	}
}

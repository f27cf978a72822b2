package simulation_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/node/checkertest"
)

// rulesOf returns a symbol with the name and the filters that it has at the exchange of the run.
func rulesOf(name string) (exchange.Symbol, error) {
	if onPerpetuals() {
		name += exchange.PerpetualSuffix
	}
	s, err := sim.SymbolFor(name)
	return servedProtocol().Symbol(s), err
}

// clientIDOf returns the client order id of a trader for the one that the exchange has.
func clientIDOf(id string) string {
	if atOKX() {
		return checkertest.OKXClientID(id)
	}
	return id
}

// okxFuturesOrderIn is orderIn for OKX's futures. The symbol and the client order id are those of the nodes.
func okxFuturesOrderIn(query url.Values, body []byte) sentOrder {
	var r struct {
		InstID, Side, ClOrdID, AlgoClOrdID, Sz, Px string
		ReduceOnly                                 any
		AttachAlgoOrds                             []struct{ AttachAlgoClOrdID string }
	}
	_ = json.Unmarshal(body, &r) // other requests have no order
	o := sentOrder{Side: r.Side, ClOrdID: clientIDOf(cmp.Or(r.AlgoClOrdID, r.ClOrdID)), Sz: r.Sz, limit: r.Px != ""}
	o.reduces = fmt.Sprint(r.ReduceOnly) == "true"
	for _, stop := range r.AttachAlgoOrds {
		o.attached = clientIDOf(stop.AttachAlgoClOrdID)
	}
	id := cmp.Or(r.InstID, query.Get("instId"))
	if base, _, isXPerp := strings.Cut(id, "-USD_"); isXPerp {
		id = base + "-USDC"
	}
	o.InstID = strings.TrimSuffix(id, "-SWAP") + exchange.PerpetualSuffix
	return o
}

// openOrders returns the open orders of a symbol with the client order ids of the traders.
func (v *venue) openOrders(symbol string) []sim.Order {
	orders := v.engine.OpenOrders(account, symbol)
	for i := range orders {
		orders[i].ClientID = clientIDOf(orders[i].ClientID)
	}
	return orders
}

// repetition returns a text that tells equal requests of one instant apart, such as the queries for both orders of an OCO.
// Without it their answers would arrive together, and chance would decide which caller gets the rest of a rate limit.
func (v *venue) repetition(request string) (text string) {
	v.w.mu.Lock()
	defer v.w.mu.Unlock()
	if now := v.w.now(); now != v.instant {
		v.instant, v.requests = now, v.requests[:0]
	}
	for _, earlier := range v.requests {
		if earlier == request {
			text += " again"
		}
	}
	v.requests = append(v.requests, request)
	return text
}

func (f *faultInjector) cancelLate() {
	w, percent := f.w, 10+f.random.IntN(90)
	f.serverFault(f.randomDuration(500*time.Millisecond, 6*time.Second), fmt.Sprintf("executes %d %% of the cancellations late", percent),
		func(v *binanceserver.Faults) {
			v.CancelLate = func(id string) time.Duration {
				if w.randomInt("cancels late "+id, 100) >= percent {
					return 0
				}
				lateness := w.randomDuration("how late it cancels "+id, 10*time.Millisecond, 5*time.Second)
				w.logf("exchange: cancels %s in %v", clientIDOf(id), lateness)
				w.recorder.checker.ExpectLateCancel(clientIDOf(id))
				return lateness
			}
		},
		func(v *binanceserver.Faults) { v.CancelLate = nil })
}

// forgetCanceled has cancelled orders vanish, as they do for a node that was away for hours. They return when the
// fault ends, so that the databases can be compared with the journal.
func (f *faultInjector) forgetCanceled() {
	age := f.randomDuration(time.Millisecond, time.Second)
	f.serverFault(f.randomDuration(time.Second, 6*time.Second), "forgets cancelled orders after "+age.String(),
		func(v *binanceserver.Faults) { v.ForgetCanceled = age }, func(v *binanceserver.Faults) { v.ForgetCanceled = 0 })
}

func (f *faultInjector) repeatFrames() {
	f.serverFault(f.randomDuration(time.Second, 6*time.Second), "sends each order update twice",
		func(v *binanceserver.Faults) { v.RepeatFrames = true }, func(v *binanceserver.Faults) { v.RepeatFrames = false })
}

func (f *faultInjector) upgradeExchange() {
	f.w.logf("the exchange announces the end of all streams")
	f.w.venue.okx.Upgrade()
}

package integration_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

// roundTrips are the most round trips that a step may take with 1, 8 and 100 symbols. Up to eight, some reads are made per symbol.
type roundTrips struct {
	binance, okx, futures int
	okxLimited            int // replaces okx with 100 symbols, where a rate limit requires that
}

// spotOnly stands for the round trips of a step that perpetuals do not have.
const spotOnly = -1

// roundTripSteps are a user's commands. A step whose name begins with "then" follows the one before at once, and ends when the
// exchange has the orders. Its time includes the wait for the next trade, which can be three round trips.
var roundTripSteps = []struct {
	name string
	most roundTrips
	do   func(*farRun)
}{
	{"trade start --dry-run", roundTrips{2, 2, 2, 0},
		sends("POST /symbols/start", `{"symbols":ALL,"dry_run":true,"trading":{"strategy":"trend","budget":"100"}}`)},
	{"trade start", roundTrips{2, 1, 1, 0},
		sends("POST /symbols/start", `{"symbols":ALL,"store":false,"trading":{"strategy":"trend","budget":"100","stop_loss":"0.05"}}`)},
	{"then the traders", roundTrips{2, 7, 7, 0}, func(r *farRun) { r.untilLogged("trader started", len(r.symbols)) }},
	{"trade settings --budget", roundTrips{2, 1, 2, 6}, // the traders use up the limit for candles
		sends("PATCH /symbols", `{"symbols":ALL,"change":{"trading":{"budget":"200"}}}`)},
	{"trade settings --stop-loss", roundTrips{1, 0, 1, 0}, sends("PATCH /symbols", `{"symbols":ALL,"change":{"trading":{"stop_loss":"0.1"}}}`)},
	{"trade stop", roundTrips{}, sends("PATCH /symbols", `{"symbols":ALL,"change":{"trading":{"status":"stopping"}}}`)},
	{"trade remove", roundTrips{}, sends("PATCH /symbols", `{"symbols":ALL,"change":{"book":"trend","remove_book":true}}`)},

	{"basket start --symbols", roundTrips{2, 2, spotOnly, 0},
		sends("POST /baskets/b/start", `{"symbols":ALL,"trading":{"strategy":"naive","budget":"20000"}}`)},
	{"then the limit orders", roundTrips{4, 4, spotOnly, 10}, func(r *farRun) { r.untilAll(isOpenBuy) }},
	{"basket stop", roundTrips{0, 0, spotOnly, 0}, sends("POST /baskets/b/stop", `{}`)},
	{"then the cancellations", roundTrips{1, 1, spotOnly, 0}, func(r *farRun) { r.untilNone(isOpen) }},
	{"basket stop --sell", roundTrips{0, 0, spotOnly, 0}, sends("POST /baskets/b/stop-now", `{"sell":true}`)},
	{"basket start", roundTrips{2, 2, spotOnly, 0}, sends("POST /baskets/top/start", `{"trading":{"strategy":"trend","budget":"1000"}}`)},
	{"then its members", roundTrips{2, 2, spotOnly, 21}, func(r *farRun) { r.untilLogged("members of a basket chosen", 1) }},

	{"portfolio start", roundTrips{1, 1, 2, 0}, (*farRun).startPortfolio},
	{"signal", roundTrips{}, (*farRun).signalAll},
	{"then the market orders", roundTrips{1, 2, 7, 0}, func(r *farRun) { r.untilAll(isBought) }},
	{"then the stop orders", roundTrips{1, 2, 1, 0}, func(r *farRun) { r.untilAll(isStopAt(95)) }},
	{"basket settings --stop-loss", roundTrips{}, sends("PATCH /baskets/p", `{"trading":{"stop_loss":"0.04"}}`)},
	{"then the moved stops", roundTrips{1, 3, 1, 0}, func(r *farRun) { r.untilAll(isStopAt(96)) }},
	{"basket settings --take-profit", roundTrips{0, 0, spotOnly, 0}, sends("PATCH /baskets/p", `{"trading":{"stop_loss":"0.02","take_profit":"0.1"}}`)},
	{"then the OCOs", roundTrips{2, 3, spotOnly, 0}, func(r *farRun) { r.untilAll(isStopAt(98)) }},

	{"status, positions, profit, report, basket", roundTrips{}, func(r *farRun) {
		for _, path := range []string{"status", "overview", "positions", "profit", "profit/report", "baskets"} {
			r.send("GET /"+path, "")
		}
	}},
	{"balances", roundTrips{1, 1, 2, 0}, sends("GET /balances", "")},
	{"reconcile, which reads twice", roundTrips{9, 13, 13, 0}, sends("POST /reconcile", "{}")},

	{"shutdown", roundTrips{}, func(r *farRun) { r.shutDown() }},
	{"then the node's start", roundTrips{1, 4, 1, 0}, func(r *farRun) { r.start() }},
	{"then the takeover, and moved stops", roundTrips{8, 9, 9, 50}, func(r *farRun) {
		r.send("PATCH /baskets/p", `{"trading":{"stop_loss":"0.03"}}`)
		r.untilAll(isStopAt(97))
	}},

	{"buy, with the start of its trader", roundTrips{5, 7, spotOnly, 13}, sends("POST /orders", `{"symbol":FIRST,"side":"BUY","spend":"50"}`)},
	{"buy --price", roundTrips{1, 1, spotOnly, 0}, sends("POST /orders", `{"symbol":FIRST,"side":"BUY","spend":"50","price":"90"}`)},
	{"sell", roundTrips{1, 1, spotOnly, 0}, sends("POST /orders", `{"symbol":FIRST,"side":"SELL"}`)},
	{"halt --sell", roundTrips{}, sends("POST /halt", `{"level":"sell"}`)},
	{"then the sales", roundTrips{2, 3, 3, 0}, func(r *farRun) {
		r.untilAll(func(o sim.JournalEntry) bool { // the manual sale was smaller
			return o.Status == exchange.Filled && o.Side == exchange.Sell && o.Quantity.GreaterThan(decimal.New(1, 0))
		})
	}},
}

// forecastSteps take one more round trip after their commit, in which their forecast reads prices or candles. That delays no order,
// so it counts for the step that follows.
var forecastSteps = []string{"trade start --dry-run", "trade start", "trade settings --budget", "basket stop", "portfolio start", "signal",
	"basket settings --stop-loss", "basket settings --take-profit"}

// sends returns a step that sends a request, and fails if the node has left out a check.
func sends(route, body string) func(*farRun) {
	return func(r *farRun) {
		if warnings := strings.Join(r.send(route, body), "\n"); strings.Contains(warnings, "Not checked") {
			r.t.Errorf("%s: %.500s", route, warnings)
		}
	}
}

func (r *farRun) untilLogged(message string, times int) {
	r.t.Helper()
	r.until(func() bool { return strings.Count(r.log.String(), message) >= times })
}

// In virtual time, only waiting takes time. So the duration of a step is that of its longest chain of requests.
func TestRoundTripsOfCommandsAndOrders(t *testing.T) {
	const longest = farRoundTrip * 11 / 10 // with the line's jitter
	sizes := []int{1, 8}
	if !testing.Short() {
		sizes = append(sizes, 100) // only these meet the request limits of OKX
	}
	for _, protocol := range []string{"binance", "okx", "futures"} {
		for _, symbols := range sizes {
			t.Run(fmt.Sprint(protocol, "/", symbols), func(t *testing.T) {
				inVirtualTime(t, func(t *testing.T) {
					r := newFarRun(t, protocol, symbols, 1).start()
					var forecast time.Duration // of the step before
					for _, step := range roundTripSteps {
						most := map[string]int{"binance": step.most.binance, "okx": step.most.okx, "futures": step.most.futures}[protocol]
						if protocol == "okx" && symbols == 100 {
							most = cmp.Or(step.most.okxLimited, most)
						}
						if most == spotOnly {
							continue
						}
						if !strings.HasPrefix(step.name, "then ") {
							time.Sleep(3 * time.Second) // for OKX's rate limits
							forecast = 0
						}
						began := time.Now().Add(-forecast)
						step.do(r)
						if forecast = 0; slices.Contains(forecastSteps, step.name) {
							forecast, most = farRoundTrip, most+1
						}
						if took := time.Since(began); took > time.Duration(most)*longest+farRoundTrip/2 {
							t.Errorf("%s: %.1f round trips, want at most %d", step.name, float64(took)/float64(farRoundTrip), most)
						}
					}
				})
			})
		}
	}
}

func TestRoundTripsFromASignalToAProtectedPosition(t *testing.T) {
	// The symbol's first entry also sets its leverage.
	for protocol, most := range map[string][]float64{"futures": {6.5, 3.5}, "futures-okx": {3.5, 2.5}} {
		t.Run(protocol, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := newFarRun(t, protocol, 1, 1).start()
				r.startPortfolio()
				signal := func(position string) {
					r.send("POST /baskets/p/signals", fmt.Sprintf(`{"symbol":FIRST,"position":%q,"time":%q}`, position, time.Now().Format(time.RFC3339)))
				}
				for _, want := range most {
					time.Sleep(time.Minute + 100*time.Millisecond)
					began := time.Now()
					signal("long")
					r.untilAll(func(o sim.JournalEntry) bool { return isBought(o) && o.Time.Time().After(began) })
					r.untilAll(isStopAt(95))
					took := float64(time.Since(began)) / float64(farRoundTrip)
					t.Logf("%.1f round trips", took)
					if took > want*1.1+0.2 { // with the line's jitter and the pauses of untilAll
						t.Errorf("want at most %.1f", want)
					}
					time.Sleep(3 * time.Second)
					signal("flat")
				}
			})
		})
	}
}

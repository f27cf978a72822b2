package simulation_test

import (
	"net/http"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Stops lock their coins at OKX in seed 2, and not in seed 1. The owner's limit sale does in both.
func TestOtherCoinsAreFreeBesideAStopOrder(t *testing.T) {
	useProtocol(t, okxSpot)
	manual := &ownStrategy{kind: manualOrders, name: "manual", symbols: []int{0}}
	routes := []string{"POST /orders", "PATCH /symbols/{symbol}"}
	h := history{protocol: okxSpot, strategies: []*ownStrategy{manual}, actions: []action{{routes: routes, do: func(r *ownerRun) {
		r.buy(manual, 0)
		r.apply(manual, change{flags: exitFlags{"stop_loss": 0.05}})
		r.pass(5 * time.Second)
		r.acquire(manual, 4) // almost 5
		r.orderOwn(r.judge.markets[0], exchange.Sell, decimal.New(2, 0), 1.05)
		for want, quantity := range []string{"3.1", "2.9"} {
			var answer struct{ Settings []any }
			_, err := r.repeat(http.MethodPost, "/symbols/start", fields{"symbols": r.symbols[:1], "dry_run": true,
				"own": fields{"quantity": quantity}, "trading": fields{"strategy": "dca", "budget": "1000"}}, &answer)
			if len(answer.Settings) != want {
				t.Errorf("seed %d: %s coins start %d strategies, want %d; error %v", r.seed, quantity, len(answer.Settings), want, err)
			}
		}
	}}}}
	for _, seed := range []uint64{1, 2} {
		if failure := runWorld(t, seed, nil, h.run).failure(); failure != "" {
			t.Error(failure)
		}
	}
}

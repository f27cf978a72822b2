package integration_test

import (
	"strings"
	"testing"
	"time"

	"hedgehog/node/api"
)

func changesManual(route, fields string) apiCall {
	return apiCall{"POST /positions/" + route, `{"symbol":FIRST,"book":"manual","number":0,` + fields + "}"}
}

// withTarget names the target at 110 in a result of ordersText. At OKX, that of an OCO has a trigger price.
func withTarget(orders string) string {
	if strings.Contains(orders, ", stop 110") {
		return "target, " + strings.Replace(orders, ", stop 110", "", 1)
	}
	return strings.Replace(orders, "1 limit orders", "target", 1)
}

func TestUserSellsAPartAndMovesTheStop(t *testing.T) {
	const purchase = `{"symbol":FIRST,"side":"BUY","quantity":"10","request_id":"a","own_stop":`
	const reduced = "target, bought 10, sold 3.9"
	for _, protocol := range []string{"binance", "okx"} {
		t.Run(protocol, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := newFarRun(t, protocol, 1, 1).start()
				for _, step := range []struct {
					apiCall
					answer, orders string
				}{
					{apiCall{"POST /orders", purchase + `"101"}`}, "at once", ""},
					{apiCall{"POST /orders", purchase + `"92"}`}, `"stop_price":"92"`, "bought 10, stop 92"},
					{apiCall{"POST /orders", purchase + `"93"}`}, "another order", "bought 10, stop 92"},
					{changesManual("exits", `"own_stop":"94"`), `"stop_price":"94"`, "bought 10, stop 94"},
					{changesManual("exits", `"own_target":"110"`), `"target_price":"110"`, "target, bought 10, stop 94"},
					{changesManual("close", `"keep":"-6"`), "want 0 or more", "target, bought 10, stop 94"},
					{changesManual("close", `"keep":"6"`), `"keep":"6"`, reduced + ", stop 94"},
					{changesManual("close", `"keep":"6"`), `"held":"6.09"`, reduced + ", stop 94"},
					{changesManual("exits", `"own_stop":"0"`), "has no stop", reduced},
					{setsBook("manual", `"stop_loss":"0.05"`), "→ 95", reduced + ", stop 95"},
					{changesManual("exits", `"own_stop":"91"`), "stop at 95 comes first", reduced + ", stop 95"},
					{setsBook("manual", `"stop_loss":"0.2"`), "stop 95 → 91", reduced + ", stop 91"},
				} {
					_, answer := r.call(step.route, step.body)
					time.Sleep(5 * time.Second)
					if got := withTarget(r.ordersText()); got != step.orders || !strings.Contains(string(answer), step.answer) {
						t.Fatalf("%s %s: orders %q, answer %s; want %q and %q", step.route, step.body, got, answer, step.orders, step.answer)
					}
				}
			})
		})
	}
}

// position close --quantity reads the position before it sells a part.
func TestPositionIsFoundInAnotherSpellingOfItsSymbol(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := newFarRun(t, "okx", 1, 1).start()
		r.send("POST /orders", `{"symbol":FIRST,"side":"BUY","quantity":"10"}`)
		time.Sleep(5 * time.Second)
		p, err := r.Position(t.Context(), api.PositionRequest{Symbol: "CAAXUSDT", Book: "manual"})
		if err != nil || p == nil || p.Symbol != "CAAX-USDT" {
			t.Errorf("position %+v, error %v; want that in CAAX-USDT", p, err)
		}
	})
}

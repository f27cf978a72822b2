package integration_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
)

// wantProblem checks that the only problem of a kind has a severity and a text, or that there is none if the text is empty.
func (r *restorable) wantProblem(kind string, severity api.Severity, text string) {
	r.t.Helper()
	var overview api.Overview
	r.call("GET /overview", "", &overview)
	issues := slices.DeleteFunc(overview.Issues, func(i api.Issue) bool { return i.Kind != kind })
	if len(issues) != min(1, len(text)) || text != "" && (issues[0].Severity != severity || !strings.Contains(issues[0].Text, text)) {
		r.t.Errorf("problems %+v, want %s %q", issues, severity, text)
	}
}

// wantStop checks the price of the only stop order at the exchange, and returns its id.
func (r *restorable) wantStop(price string) int64 {
	r.t.Helper()
	stops := slices.DeleteFunc(r.engine.OpenOrders("hedgehog", "LTCUSDT"), func(o sim.Order) bool { return !o.Type.HasStopPrice() })
	if len(stops) != 1 || stops[0].StopPrice.String() != price {
		r.t.Fatalf("stop orders %+v, want one at %s", stops, price)
	}
	return stops[0].ID
}

// tradeBoth has both symbols trade at 100 for 15 seconds.
func (r *restorable) tradeBoth() {
	r.t.Helper()
	for range 3 {
		r.tradeAt(r.t, map[string]exchange.Units{"LTCUSDT": exchange.MustParseUnits("100"), "BTCUSDT": exchange.MustParseUnits("100")})
	}
}

// cash returns the account's USDT at the exchange.
func (r *restorable) cash() decimal.Decimal {
	r.t.Helper()
	account, err := sim.NewClient(r.engine, "hedgehog", "test").Account(r.t.Context())
	if err != nil {
		r.t.Fatal(err)
	}
	return account.Balances[slices.IndexFunc(account.Balances, func(b exchange.Balance) bool { return b.Asset == "USDT" })].Free
}

func TestRestoreKeepsANewerStopUntilTheSettingChanges(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		r.call("POST /baskets/model/start", `{"weights":{"LTC":"1"},"trading":{"budget":"1000","take_profit":"0.2"}}`, nil)
		r.tradeBoth()
		r.backUp()
		r.call("POST /baskets/model/start", `{"trading":{"stop_loss":"0.05"}}`, nil)
		r.price("100")
		order := r.wantStop("95")
		r.restore()
		time.Sleep(30 * time.Second)
		var waiting json.RawMessage
		if r.call("GET /overview", "", &waiting); strings.Contains(string(waiting), "order cancel") {
			r.t.Errorf("the user is told to cancel the stop: %s", waiting)
		}
		time.Sleep(30 * time.Second)
		r.price("100")
		if r.wantStop("95") != order {
			r.t.Error("the stop order was replaced")
		}
		r.wantProblem("lost stop", api.Warning, "hedgehog basket settings model --stop-loss")
		r.wantProblem("lost stop", api.Warning, "It stays at 95,")

		r.call("POST /baskets/model/start", `{"trading":{"stop_loss":"0.1"}}`, nil)
		r.price("100")
		r.wantStop("90")
		r.wantProblem("lost stop", "", "")
	})
}

func TestRestoredBasketDoesNotSpendItsCashTwice(t *testing.T) {
	for _, tt := range []struct{ name, weights, problem string }{
		{"first purchase of a member", `{"LTC":"1","BTC":"0"}`, ""},
		{"new member", `{"LTC":"1"}`, "Basket model was stopped"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			withRestorable(t, func(r *restorable) {
				before := r.cash()
				r.call("POST /baskets/model/start", `{"weights":`+tt.weights+`,"drift":"0.05","trading":{"budget":"1000"}}`, nil)
				r.tradeBoth()
				r.backUp()
				r.call("POST /baskets/model/start", `{"weights":{"BTC":"1"}}`, nil)
				r.tradeBoth()
				r.restore()
				r.settle()
				r.tradeBoth()
				if spent := before.Sub(r.cash()).InexactFloat64(); spent < 990 || spent > 1000 {
					r.t.Errorf("a basket of 1000 USDT has spent %v", spent)
				}
				r.wantProblem("coins differ", api.Critical, tt.problem)
			})
		})
	}
}

func TestFlatSignalForAStoppedSymbolWarns(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		r.call("POST /baskets/model/start", `{"weights":{"LTC":"1"},"trading":{"budget":"1000"}}`, nil)
		r.tradeBoth()
		var stopped api.Settings
		r.call("PATCH /symbols/LTCUSDT", `{"trading":{"status":"stopping"}}`, &stopped)
		if len(stopped.Warnings) != 1 || !strings.Contains(stopped.Warnings[0], "flat signal") {
			r.t.Errorf("warnings %q, want one about signals", stopped.Warnings)
		}
		time.Sleep(time.Second)
		r.wantProblem("basket", "", "")
		r.call("POST /baskets/model/signals", `{"request_id":"out","weights":{}}`, nil)
		r.wantProblem("basket", api.Warning, "LTCUSDT has weight 0")
		r.call("POST /baskets/model/start", `{}`, nil)
		r.tradeBoth()
		r.wantHeld("0")
		r.wantProblem("basket", "", "")
	})
}

func TestPaymentAboveTheBalanceWarns(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		for excess := range 2 {
			var b api.Basket
			add := r.cash().Sub(decimal.NewFromInt(int64(20 - excess)))
			r.call(fmt.Sprintf("POST /baskets/save%d/start", excess), fmt.Sprintf(`{"weights":{"LTC":"0"},"every":"day","add":"%s","trading":{"budget":"20"}}`, add), &b)
			if len(b.Warnings) != excess {
				r.t.Errorf("with %d USDT too little: warnings %q", excess, b.Warnings)
			}
		}
	})
}

func TestBasketWithAStopOutsideThePriceBandWarns(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		for want, stop := range []string{"0.15", "0.25"} { // the band ends 20 % below the price
			var b api.Basket
			r.call("POST /baskets/model/start", `{"weights":{"LTC":"0"},"trading":{"budget":"100","stop_loss":"`+stop+`"}}`, &b)
			if len(b.Warnings) != want {
				r.t.Errorf("stop-loss %s: warnings %q, want %d", stop, b.Warnings, want)
			}
		}
	})
}

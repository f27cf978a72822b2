package integration_test

import (
	"testing"
	"time"

	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
)

func TestRestoreRaisesNoAlarmOnAMachineWithAWrongClock(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		r.buy(`"quantity":"1","price":"90"`)
		r.backUp()
		r.call("POST /halt", `{"level":"cancel"}`, nil)
		time.Sleep(time.Second)
		r.behind = 5 * time.Minute
		r.restore()
		for second := range 90 {
			var overview api.Overview
			r.call("GET /overview", "", &overview)
			for _, i := range overview.Issues {
				if i.Kind == "orders differ" {
					t.Fatalf("after %d seconds: %s", second, i.Text)
				}
			}
			time.Sleep(time.Second)
		}
	})
}

func TestTargetIsShownByTheExchangesClock(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		r.stop()
		r.behind = -5 * time.Minute
		time.Sleep(-r.behind) // so that the exchange's clock does not go back
		r.start()
		r.call("PATCH /symbols/LTCUSDT", `{"book":"manual","trading":{"strategy":"manual","take_profit_table":"0s=20%,1m=5%"}}`, nil)
		r.buy(`"spend":"100"`)
		var open []api.Position
		if r.call("GET /positions", "", &open); len(open) != 1 || open[0].TargetPrice.LessThan(decimal.New(120, 0)) {
			t.Errorf("positions %+v, want one with a target 20 %% above 100", open)
		}
	})
}

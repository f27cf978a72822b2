package integration_test

import (
	"strings"
	"testing"

	"hedgehog/node/api"
)

func TestStartWarnsOfSellShortOnSpot(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		r.call("POST /strategies", `{"name":"own","source":"timeframe = '1m'\nsell_short(close < open, False)"}`, nil)
		var started api.Settings
		r.call("PATCH /symbols/LTCUSDT", `{"book":"own","trading":{"status":"on","budget":"100"}}`, &started)
		if len(started.Warnings) != 1 || !strings.Contains(started.Warnings[0], "LTCUSDT, own: sell_short opens nothing") {
			r.t.Errorf("warnings %q, want one about sell_short", started.Warnings)
		}
	})
}

package app

import (
	"fmt"
	"strings"
	"testing"

	"hedgehog/exchange/registry"
	"hedgehog/node/api"
)

func TestRealFuturesAreRefusedEvenWithAPassedReport(t *testing.T) {
	rm := RealMoney{venue: "binance-futures"}
	o := api.Overview{Account: api.Account{Exchange: rm.venue, ID: "1", NeedsReport: true}}
	q := api.RealMoneyQuery{Unverified: true, ReportAccount: registry.AccountHash(rm.venue, "1"), ReportResult: "passed"}
	if err := rm.check(t.Context(), &o, q, false); !strings.Contains(fmt.Sprint(err), "binance-futures-demo") {
		t.Errorf("error %v, want the advice to use the demo account", err)
	}
}

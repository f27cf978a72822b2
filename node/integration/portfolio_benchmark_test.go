package integration_test

import (
	"math"
	"testing"
	"time"

	"hedgehog/node/api"
)

func TestSalesLeaveAPortfoliosBuyAndHoldUnchanged(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := newFarRun(t, "binance", 2, 1)
		r.start().send("POST /baskets/p/start", `{"weights":{"CAAX":"0.6","CABX":"0.1"},"trading":{"budget":"1000"}}`)
		r.until(func() bool { return r.symbolsWith(isBought) == 2 })
		r.price.Store(110)
		time.Sleep(70 * time.Second)
		for _, sale := range [][2]string{{"signals", `{"request_id":"a","symbol":"CAAX","weight":0}`}, {"stop-now", `{"sell":true}`}} {
			r.send("POST /baskets/p/"+sale[0], sale[1])
			time.Sleep(10 * time.Second)
			report, err := r.ProfitReport(t.Context(), api.ReportQuery{})
			if err != nil {
				t.Fatal(err)
			}
			if got := report.Whole.Totals[0].BuyAndHold; got == nil || math.Abs(got.InexactFloat64()-70) > 1 {
				t.Errorf("after %s, buy and hold earns %v; want a tenth of 700", sale, got)
			}
		}
	})
}

package report

import (
	"fmt"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange/decimal"
)

func TestOnlyAGridHasItsProfitInTwoParts(t *testing.T) {
	var r backtest.Result
	r.Profit, r.Realized = decimal.New(10, 0), decimal.New(25, 0)
	r.Settings.Budget, r.Settings.Strategy = decimal.New(500, 0), "dca"
	if got := gridProfit(&r, "USDT"); got != nil {
		t.Errorf("dca has %v", got)
	}
	r.Settings.Strategy = "grid"
	var got string
	for _, f := range gridProfit(&r, "USDT") {
		got += fmt.Sprintf("%s: %s; ", f.Name, f.Value)
	}
	if want := "grid profit: 25.00 USDT; unrealized: -15.00 USDT; "; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

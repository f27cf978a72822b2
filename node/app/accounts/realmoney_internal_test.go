package accounts

import (
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/exchange/registry"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

func TestRealFuturesAreAllowedWithLimitsAndAReport(t *testing.T) {
	o := api.Overview{Account: api.Account{Exchange: "binance-futures", ID: "1"}}
	o.Account.Limits.Assets = map[string]strategy.AssetLimits{"USDT": {Budget: decimal.New(500, 0), DailyLoss: decimal.New(25, 0)}}
	q := api.RealMoneyQuery{ReportAccount: registry.AccountHash("binance-futures", "1"), ReportResult: "passed"}
	if err := checkFutures(&o, q); err != nil {
		t.Error(err)
	}
}

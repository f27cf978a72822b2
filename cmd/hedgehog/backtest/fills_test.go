package backtest_test

import (
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/exchange/decimal"
)

func TestMarketableLimitOrdersFillAtTheMarketPrice(t *testing.T) {
	for _, test := range []struct{ args, entry, profit string }{
		// The close is 100 and the limit 105, so it buys 1000 / 105 coins. It sells them at 108.
		{"buy.star --file AAAUSDT.csv", "100", "76.19"},
		{"buy.star --file AAAUSDT-gap.csv", "104", "38.10"},   // the open counts, not the previous close
		{"buy.star --file AAAUSDT-above.csv", "105", "28.57"}, // it opens at 107, so the order rests
		{"buy.star --file AAAUSDT.csv --slippage 1%", "101", "56.38"},
		{"buy.star --file AAAUSDT.csv --slippage 10%", "105", "-74.29"},
		{"sell.star --file AAAUSDT.csv", "100", "80.00"},
		{"roi.star --file AAAUSDT.csv", "100", "80.00"},
	} {
		var got struct {
			Profit    decimal.Decimal
			Positions []struct {
				Entry decimal.Decimal `json:"entry_price"`
			}
		}
		commandtest.MustDecode(t, inCase(t, "limit-beyond-price", "backtest AAAUSDT --commission 0 --json --strategy "+test.args), &got)
		if len(got.Positions) != 1 || got.Positions[0].Entry.String() != test.entry || got.Profit.StringFixed(2) != test.profit {
			t.Errorf("%s: %+v, want an entry at %s and a profit of %s", test.args, got, test.entry, test.profit)
		}
	}
}

func TestRotationBuysAfterALateSale(t *testing.T) {
	for args, want := range map[string]string{
		"quiet.csv --file AAAUSDT-trades.csv --file BBBUSDT-trades.csv": "200.00",
		"gap.csv --file AAAUSDT.csv --file BBBUSDT.csv":                 "200.00",
		"gap.csv --file BBBUSDT.csv --file AAAUSDT-early.csv":           "0.00", // AAA has risen by the time of the sale
	} {
		var got struct {
			Profit decimal.Decimal
			Orders int
		}
		commandtest.MustDecode(t, inCase(t, "rotation-stays-in-cash", "backtest --budget 1000 --symbols BBB,AAA --commission 0 --json --signals "+args), &got)
		if got.Orders != 3 || got.Profit.StringFixed(2) != want {
			t.Errorf("%s: %+v, want 3 orders and a profit of %s", args, got, want)
		}
	}
}

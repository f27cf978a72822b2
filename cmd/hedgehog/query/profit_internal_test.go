package query

import (
	"strings"
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
)

func TestProfitLeftOutWhatAnOpenPositionHadSold(t *testing.T) {
	book := api.Profit{Symbol: "XRPUSDT", QuoteAsset: "USDT", OpenPositions: 1, Realized: decimal.NewFromInt(-190), Unrealized: new(decimal.NewFromInt(-10))}
	var out strings.Builder
	writeProfits(&out, []api.Profit{book, book})
	for _, want := range []string{"\t-190.00\t", "\t-380.00\t", "total profit: -400.00 USDT"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("no %q in\n%s", want, &out)
		}
	}
}

func TestProfitAddsUpTheGridsAlone(t *testing.T) {
	book := api.Profit{Strategy: "grid", QuoteAsset: "USDT", Cycles: 3, Realized: decimal.New(4, 0), Unrealized: new(decimal.New(-1, 0))}
	other := book
	other.Strategy = "dca"
	var out strings.Builder
	writeProfits(&out, []api.Profit{book, other, book})
	if want := "\ngrid profit: 8.00 USDT (6 closed), unrealized: -2.00, total: 6.00\n"; !strings.Contains(out.String(), want) {
		t.Errorf("no %q in\n%s", want, &out)
	}
}

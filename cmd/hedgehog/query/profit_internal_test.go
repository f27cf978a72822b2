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

package okx

import (
	"testing"

	"hedgehog/exchange/okx/wire"
)

func TestSaleOfAnOCOShowsAnEditedTrigger(t *testing.T) {
	tag, err := encodeTag(tagMaker, "a1", "a2")
	if err != nil {
		t.Fatal(err)
	}
	for trigger, want := range map[string]string{"110": "0", "120": "120", "105": "105"} {
		a, err := parseAlgo(wire.Algo{
			InstID: "BTC-USDT", AlgoID: "4096", AlgoClOrdID: "a1", Tag: tag, Side: "sell", OrdType: wire.TypeOCO, State: wire.StateLive,
			Size: "1", StopLossTrigger: "90", StopLossPrice: wire.AtMarket, TakeProfitTrigger: trigger, TakeProfitPrice: "110",
			Created: "1700000000000",
		})
		if err != nil {
			t.Fatal(err)
		}
		if sale := a.legs[1]; sale.Type.HasStopPrice() == (want == "0") || sale.StopPrice.String() != want {
			t.Errorf("with a trigger at %s: %s with the trigger %s, want %s", trigger, sale.Type, sale.StopPrice, want)
		}
	}
}

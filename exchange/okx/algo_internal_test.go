package okx

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/okx/wire"
)

func TestSaleOfAnOCOHasThePriceOfItsRaisedTrigger(t *testing.T) {
	tag, err := encodeTag(tagMaker, "a1", "a2")
	if err != nil {
		t.Fatal(err)
	}
	for trigger, want := range map[string]string{"110": "110", "120": "120", "105": "110"} {
		a, err := parseAlgo(wire.Algo{
			InstID: "BTC-USDT", AlgoID: "4096", AlgoClOrdID: "a1", Tag: tag, Side: "sell", OrdType: wire.TypeOCO, State: wire.StateLive,
			Size: "1", StopLossTrigger: "90", StopLossPrice: wire.AtMarket, TakeProfitTrigger: trigger, TakeProfitPrice: "110",
			Created: "1700000000000",
		})
		if err != nil {
			t.Fatal(err)
		}
		if sale := a.legs[1]; sale.Type != exchange.LimitMaker || sale.Price.String() != want {
			t.Errorf("with a trigger at %s: %s at %s, want a limit order at %s", trigger, sale.Type, sale.Price, want)
		}
	}
}

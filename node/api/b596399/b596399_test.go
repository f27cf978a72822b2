package b596399_test

import (
	"encoding/json"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api/b596399"
	"hedgehog/strategy"
)

func TestPositionsHaveTheOldFields(t *testing.T) {
	buy := strategy.Order{Order: exchange.Order{ClientID: "hh-ebnvri08tdnw-0-B1", Side: exchange.Buy}}
	p := &strategy.Position{Number: 7, Lot: 2, Orders: []strategy.Order{buy}, Bought: decimal.New(1, 0), Cost: decimal.New(2, 0), Income: decimal.New(3, 0), End: 1}
	text, err := json.Marshal(b596399.Answer([]*strategy.Position{p}))
	if err != nil {
		t.Fatal(err)
	}
	var got []map[string]any
	if err := json.Unmarshal(text, &got); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]any{"number": 7.0, "position_id": "ebnvri08tdnw", "slot": 2.0, "state": "finished", "profit": "1"} {
		if got[0][name] != want {
			t.Errorf("%s: %v, want %v", name, got[0][name], want)
		}
	}
	if bought, _ := got[0]["buy"].(map[string]any); bought["client_order_id"] != buy.ClientID || got[0]["sell"] != nil {
		t.Errorf("orders %v and %v, want only the buy order", got[0]["buy"], got[0]["sell"])
	}
}

package checkertest_test

import (
	"fmt"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/okxserver"
	"hedgehog/node/checkertest"
)

func TestOKXJournalShowsAnOCOAsNodesSeeIt(t *testing.T) {
	j := checkertest.NewOKXJournal([]exchange.Symbol{{Name: "BTCUSDT", BaseAsset: "BTC", QuoteAsset: "USDT"}})
	for _, c := range []struct {
		id       int64
		clientID string
		kind     exchange.OrderType
		tag      string
		want     string
	}{
		{7, "aZs0sZ1", exchange.StopLoss, "M4Z1", "BTC-USDT +0 a-s0s-1 STOP_LOSS"},
		{8, "sim-7", exchange.TakeProfitLimit, "M4Z1", "BTC-USDT +1 a-s0-1 LIMIT_MAKER"},
		{8, "sim-7", exchange.TakeProfitLimit, "L4Z1", "BTC-USDT +2048 a-s0-1 LIMIT_MAKER"},
	} {
		e := j.Translate(sim.JournalEntry{Event: sim.JournalOrder, Symbol: "BTCUSDT", OrderID: c.id, ClientOrderID: c.clientID, Type: c.kind, OrderListID: 3, Tag: c.tag})
		if got := fmt.Sprintf("%s %+d %s %s", e.Symbol, e.OrderID-okxserver.ID(7), e.ClientOrderID, e.Type); got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

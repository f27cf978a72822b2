package live_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/node/app/live"
)

func TestADuplicateTradeIsNotNewButATradeWithARestartedIDIs(t *testing.T) {
	var trades live.Deduplicator
	for _, c := range []struct {
		id  int64
		at  exchange.Micros
		new bool
	}{{8, 10, true}, {9, 11, true}, {8, 10, false}, {9, 11, false}, {0, 12, true}, {1, 12, true}, {0, 12, false}} {
		if got := trades.IsNew(&exchange.TradeEvent{ID: c.id, TradeTime: c.at}); got != c.new {
			t.Errorf("trade %d at %d: new %t, want %t", c.id, c.at, got, c.new)
		}
	}
}

package parts

import (
	"errors"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/storage/storagetest"
)

func TestAggregatorOfAClusterGetsNoImportedTrades(t *testing.T) {
	ctx, s := t.Context(), collectedStore{store{storagetest.New(t)}}
	var trades []exchange.Trade
	for id := range int64(6) {
		trades = append(trades, exchange.Trade{ID: id, Price: 1, Quantity: 1, Time: exchange.Micros(100 + id)})
	}
	_, err := s.db.Market.PutTrades(ctx, "A", trades)
	if err := errors.Join(err, s.db.Market.KeepTrades(ctx, "A", exchange.IDRun{First: 2, End: 4})); err != nil {
		t.Fatal(err)
	}
	for from, want := range map[exchange.Micros][]int64{0: {0, 1, 4, 5}, 101: {1, 4, 5}, 104: {4, 5}, 106: nil} {
		var got []int64
		for trade, err := range s.TradesSince(ctx, "A", from) {
			if err != nil {
				t.Fatal(err)
			}
			got = append(got, trade.ID)
		}
		_, continues, err := s.LastTradeBefore(ctx, "A", from)
		if !slices.Equal(got, want) || err != nil || continues != (from == 101 || from == 106) {
			t.Errorf("since %d: trades %v, want %v; after a collected one: %t, %v", from, got, want, continues, err)
		}
	}
}

package sqlite_test

import (
	"errors"
	"testing"

	"hedgehog/exchange"
	"hedgehog/storage/market"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
)

// Prepared statements are never closed, so repeated work must not prepare new ones.
func TestStatementsArePreparedOnce(t *testing.T) {
	db, index := storagetest.New(t), uint64(0)
	work := func() {
		t.Helper()
		index++
		data, err := replicated.Command{Seed: []string{"A", "B"}}.Encode()
		if err != nil {
			t.Fatal(err)
		}
		_, applyErr := db.Replicated.ApplyEntries(t.Context(), []replicated.Entry{{Index: index, Term: 1, Data: data}})
		_, writeErr := db.Market.Write(t.Context(), market.Batch{Trades: []*exchange.TradeEvent{{Symbol: "A", ID: int64(index),
			Price: 1e8, Quantity: 1e8, TradeTime: exchange.Micros(index)}}})
		_, listErr := db.Market.Candles(t.Context(), "A", 1, market.CandleRange{Limit: int(index)})
		_, stateErr := db.Replicated.ClusterState(t.Context())
		if err := errors.Join(applyErr, writeErr, listErr, stateErr, db.File.Sync(t.Context())); err != nil {
			t.Fatal(err)
		}
	}
	work()
	work()
	writer, reader := db.File.Prepared(t)
	for range 10 {
		work()
	}
	if w, r := db.File.Prepared(t); w != writer || r != reader || w == 0 || r == 0 {
		t.Errorf("%d and %d statements are prepared to write and to read, %d and %d before", w, r, writer, reader)
	}
}

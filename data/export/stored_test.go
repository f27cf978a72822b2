package export_test

import (
	"fmt"
	"path/filepath"
	"testing"

	"hedgehog/data/export"
	"hedgehog/exchange/exchangetest"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/sqlite"
)

func TestStoredRowsAreExportedUnchanged(t *testing.T) {
	db, err := storage.Open(t.Context(), filepath.Join(t.TempDir(), "hedgehog.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	var batch market.Batch
	for _, trade := range exchangetest.Trades(exchangetest.FirstDay) {
		batch.Trades = append(batch.Trades, new(trade.Event("XRPETH")))
	}
	if _, err := db.Market.Write(t.Context(), batch); err != nil {
		t.Fatal(err)
	}
	lines := mustReadParquet(t, mustWrite(t, export.Trades(db.Market.SelectTrades(t.Context(), sqlite.Selection{})), export.Parquet))
	if len(lines) != len(batch.Trades)+1 {
		t.Fatalf("%d rows exported of %d", len(lines)-1, len(batch.Trades))
	}
	for i, want := range batch.Trades {
		got := fmt.Sprint(lines[i+1][1:5])
		if got != fmt.Sprint([]string{fmt.Sprint(want.ID), want.Price.String(), want.Quantity.String(), want.TradeTime.Time().Format("2006-01-02T15:04:05.000000Z")}) {
			t.Fatalf("row %d: %s, want those of %+v", i+1, got, want)
		}
	}
}

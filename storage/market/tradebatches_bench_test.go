package market_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/storage/market"
	"hedgehog/storage/storagetest"
)

// BenchmarkTradeBatches reads stored trades. The metric bytes/trade is the size of the database.
func BenchmarkTradeBatches(b *testing.B) {
	const rows = 500_000
	db := storagetest.New(b)
	batch := make([]exchange.Trade, 0, 10_000)
	for i := range int64(rows) {
		batch = append(batch, exchange.Trade{ID: i + 1, Time: exchange.Micros(1570752011620000 + i*15000), BuyerIsMaker: i&1 == 1,
			Price: exchange.Units(141342 + i*7919%1000), Quantity: exchange.Units(1+i*104729%1000) * 100_000_000})
		if len(batch) == cap(batch) {
			mustPutTrades(b, db, "XRPETH", batch)
			batch = batch[:0]
		}
	}
	b.ReportAllocs()
	for b.Loop() {
		n := 0
		if err := db.Market.TradeBatches(b.Context(), "XRPETH", market.TradeRange{}, func(page []exchange.Trade) error {
			n += len(page)
			return nil
		}); err != nil || n != rows {
			b.Fatalf("%d trades, %v; want %d", n, err, rows)
		}
	}
	b.ReportMetric(float64(b.N)*rows/b.Elapsed().Seconds(), "trades/s")
	b.ReportMetric(float64(db.File.Stats().Size)/rows, "bytes/trade")
}

package market_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/market"
	"hedgehog/storage/storagetest"
)

func TestFundingRatesAreStoredListedAndPruned(t *testing.T) {
	const symbol, hour = "BTCUSDT.P", exchange.Hour
	db, ctx := storagetest.Open(t, filepath.Join(t.TempDir(), "hedgehog.db")).Market, t.Context()
	rate := func(hours exchange.Micros, n int64) exchange.FundingRate {
		return exchange.FundingRate{Time: hours * hour, Rate: decimal.New(n, -16)}
	}
	put := func(symbol string, want int64, rates ...exchange.FundingRate) {
		t.Helper()
		if n, err := db.PutFundingRates(ctx, symbol, rates); n != want || err != nil {
			t.Fatalf("wrote %d rates, %v; want %d", n, err, want)
		}
	}
	expect := func(symbol string, from, to exchange.Micros, want ...exchange.FundingRate) {
		t.Helper()
		if got, err := db.FundingRates(ctx, symbol, from, to); err != nil || fmt.Sprint(got) != fmt.Sprint(want) {
			t.Fatalf("got %v, %v; want %v", got, err, want)
		}
	}
	put(symbol, 3, rate(41, 4), rate(8, 1), rate(16, 2))
	put(symbol, 2, rate(8, 1), rate(16, -2), rate(17, 0))
	put("ETHUSDT.P", 1, rate(16, 9))
	expect(symbol, 16*hour, 41*hour, rate(16, -2), rate(17, 0))

	ranges, err := db.Ranges(ctx, symbol)
	if err != nil || len(ranges) != 1 || ranges[0].Count != 4 || !slices.Equal(ranges[0].Holes, []market.Hole{{Missing: 2, After: 17 * hour, Before: 41 * hour}}) {
		t.Errorf("ranges %+v, %v", ranges, err)
	}
	for _, o := range []market.PruneOptions{{Before: 99 * hour}, {Before: 99 * hour, Candles: true, DryRun: true}, {Before: 17 * hour, Candles: true}} {
		if _, err := db.Prune(ctx, symbol, o); err != nil {
			t.Fatal(err)
		}
	}
	expect(symbol, 0, 0, rate(17, 0), rate(41, 4))
	expect("ETHUSDT.P", 0, 0, rate(16, 9))
}

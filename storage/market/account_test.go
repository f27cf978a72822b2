package market_test

import (
	"errors"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/storage/market"
	"hedgehog/storage/storagetest"
)

func TestOnlyImportsOutlastTheirSourceOfPrices(t *testing.T) {
	ctx, db, archive := t.Context(), storagetest.New(t).Market, storagetest.New(t).Market
	must := func(_ int64, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	day := func(n int64) exchange.Micros { return exchange.Micros(20_000+n) * exchange.Day }
	// Files have the days 10, 11 and 30 of MIXED. Days 1 and 20 were downloaded, and day 31 was recorded. No exchange lists FOREIGN.
	all, one := []int64{1, 10, 11, 20, 30, 31}, amount("1")
	must(0, db.PutRules(ctx, []exchange.Symbol{{Name: "MIXED"}, {Name: "RECORDED"}}))
	for _, symbol := range []string{"MIXED", "RECORDED", "FOREIGN"} {
		for _, n := range all {
			must(db.PutCandles(ctx, []exchange.Candle{
				{Symbol: symbol, Minutes: 1440, StartTime: day(n), Open: one, High: one, Low: one, Close: one, Volume: one},
			}))
			must(db.PutTrades(ctx, symbol, []exchange.Trade{{ID: 10 * n, Time: day(n), Price: 1e8, Quantity: 1e8}}))
		}
	}
	must(0, errors.Join(
		db.PutImported(ctx, market.ImportedDump{Name: "a", Symbol: "MIXED", Kind: market.KindCandles, Minutes: 1440, FirstTime: day(10)}),
		db.PutImported(ctx, market.ImportedDump{Name: "b", Symbol: "MIXED", Kind: market.KindCandles, Minutes: 1440, FirstTime: day(30)}),
		db.PutImported(ctx, market.ImportedDump{
			Name: "c", Symbol: "MIXED", Kind: market.KindTrades, FirstTime: day(10),
			IDs: []exchange.IDRun{{First: 100, End: 111}, {First: 300, End: 301}},
		}),
		db.PutImported(ctx, market.ImportedDump{Name: "d", Symbol: "FOREIGN", Kind: market.KindCandles, Minutes: 1440, FirstTime: day(1)}),
		db.KeepTrades(ctx, "MIXED", exchange.IDRun{First: 10, End: 11}),
	))
	d := market.Departure{To: market.Origin{Account: 2, Prices: 1}, Prices: true}
	must(db.Archive(ctx, d, archive))
	must(0, errors.Join(db.Depart(ctx, d), db.Depart(ctx, d)))

	for i, want := range []struct {
		db              *market.DB
		symbol          string
		candles, trades []int64
	}{
		{db, "MIXED", nil, []int64{10, 11, 30}}, {db, "FOREIGN", all, nil}, {db, "RECORDED", nil, nil},
		{archive, "MIXED", all, []int64{1, 20, 31}}, {archive, "RECORDED", all, all},
	} {
		var candles, trades []int64
		must(0, want.db.CandleBatches(ctx, want.symbol, 1440, day(0), day(40), func(batch []exchange.UnitCandle) error {
			for _, c := range batch {
				candles = append(candles, int64((c.StartTime-day(0))/exchange.Day))
			}
			return nil
		}))
		must(0, want.db.TradeRuns(ctx, want.symbol, 0, func(first, _ int64, _ bool) error {
			trades = append(trades, first/10)
			return nil
		}))
		if !slices.Equal(candles, want.candles) || !slices.Equal(trades, want.trades) {
			t.Errorf("case %d: candles of the days %v and trades of %v, want %v and %v", i, candles, trades, want.candles, want.trades)
		}
	}
	if skipped, err := db.Imported(ctx, "a", [32]byte{}); err != nil || skipped {
		t.Errorf("an archived file cannot be imported again: %v", err)
	}
	if origin, err := db.Origin(ctx); err != nil || origin != d.To {
		t.Errorf("origin %+v, %v, want %+v", origin, err, d.To)
	}
}

package market_test

import (
	"errors"
	"math"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/storage/market"
	"hedgehog/storage/sqlite"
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

func TestImportsReturnWithoutPricesThatAreNotReal(t *testing.T) {
	day := func(n int) exchange.Micros { return exchange.Micros(20_000+n) * exchange.Day }
	// A file has the days 0 to 4. The days 10 to 14 were downloaded, and recording began on day 20.
	imported, all := []int{0, 1, 2, 3, 4}, []int{0, 1, 2, 3, 4, 10, 11, 12, 13, 14, 20}
	for name, test := range map[string]struct {
		real           bool
		downloaded     int64 // trades in each candle
		candles, rates []int
	}{
		"real exchange":      {true, 5 * 86400, all, all},
		"simulated exchange": {false, 5 * 86400, imported, nil},
		"demo exchange":      {false, 1234, all[:10], all[:10]},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, db, archive, one := t.Context(), storagetest.New(t).Market, storagetest.New(t).Market, amount("1")
			must := func(_ int64, err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			for _, symbol := range []string{"FILE.P", "NOFILE.P"} {
				must(0, db.PutRules(ctx, []exchange.Symbol{{Name: symbol}}))
				for _, n := range all {
					c := exchange.Candle{Symbol: symbol, Minutes: 1440, StartTime: day(n), Open: one, High: one, Low: one, Close: one, Volume: one}
					if n/10 == 1 {
						c.Trades = test.downloaded
					}
					must(db.PutCandles(ctx, []exchange.Candle{c}))
					must(db.PutFundingRates(ctx, symbol, []exchange.FundingRate{{Time: day(n), Rate: one}}))
				}
			}
			file := market.ImportedDump{Name: "a", Sum: [32]byte{1}, Symbol: "FILE.P", Kind: market.KindCandles, Minutes: 1440, FirstTime: day(0)}
			d := market.Departure{To: market.Origin{Account: 1, Prices: 1}, Prices: true}
			source := market.PriceSource{Real: test.real, RecordedFrom: map[string]exchange.Micros{"FILE.P": day(20)}}
			must(0, db.PutImported(ctx, file))
			must(db.Archive(ctx, d, archive))
			must(0, errors.Join(db.Depart(ctx, d), db.ReturnImports(ctx, archive, source), db.ReturnImports(ctx, archive, source)))

			var candles, rates []int
			for c, err := range db.SelectCandles(ctx, sqlite.Selection{}, 0) {
				must(0, err)
				candles = append(candles, int((c.StartTime-day(0))/exchange.Day))
			}
			for r, err := range db.SelectFundingRates(ctx, sqlite.Selection{}) {
				must(0, err)
				rates = append(rates, int((r.Time-day(0))/exchange.Day))
			}
			if !slices.Equal(candles, test.candles) || !slices.Equal(rates, test.rates) {
				t.Errorf("candles of the days %v and rates of %v, want %v and %v", candles, rates, test.candles, test.rates)
			}
			if skipped, err := db.Imported(ctx, file.Name, file.Sum); err != nil || skipped != test.real {
				t.Errorf("another import skips the file: %t, %v; want that only if nothing stayed in the archive", skipped, err)
			}
		})
	}
}

func TestCandlesOfAnArchiveWithoutRecords(t *testing.T) {
	for name, test := range map[string]struct {
		source   market.PriceSource
		returned int
	}{
		"real":            {market.PriceSource{Real: true}, 1},
		"simulated":       {market.PriceSource{Simulated: true}, 1},
		"demo or unknown": {market.PriceSource{}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			db := storagetest.New(t).Market
			archive := storagetest.New(t).Market
			put := func(db *market.DB, value string) error {
				v := amount(value)
				c := exchange.Candle{Symbol: "A", Minutes: 60, StartTime: 20_000 * exchange.Day, Open: v, High: v, Low: v, Close: v, Volume: v}
				_, err := db.PutCandles(t.Context(), []exchange.Candle{c})
				return err
			}
			err := errors.Join(archive.PutRules(t.Context(), []exchange.Symbol{{Name: "A"}}), put(archive, "9"))
			if err := errors.Join(err, db.ReturnImports(t.Context(), archive, test.source)); err != nil {
				t.Fatal(err)
			}
			candles, err := db.IntactCandles(t.Context(), market.RowSet{Symbol: "A", Minutes: 60}, 0, math.MaxInt64)
			if err != nil || len(candles) != test.returned {
				t.Errorf("%d candles have returned, %v; want %d", len(candles), err, test.returned)
			}
			if err := put(db, "2"); err != nil {
				t.Fatal(err)
			}
			last, _, err := db.LastCandle(t.Context(), "A", 60)
			if err != nil || last.Close.String() != "2" {
				t.Errorf("after a download with less volume, the close is %s, %v; want 2", last.Close, err)
			}
		})
	}
}

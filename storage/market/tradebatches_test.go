package market_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/storagetest"
)

// trade returns the same trade as the function trade.
func trade(id int64) exchange.Trade {
	return exchange.Trade{ID: id, Time: exchange.Micros(id) * 1_000_000, Price: 150_000_000, Quantity: 200_000_000}
}

func trades(ids ...int64) []exchange.Trade {
	all := make([]exchange.Trade, len(ids))
	for i, id := range ids {
		all[i] = trade(id)
	}
	return all
}

func mustPutTrades(tb testing.TB, db *storage.DB, symbol string, trades []exchange.Trade) int64 {
	tb.Helper()
	n, err := db.Market.PutTrades(tb.Context(), symbol, trades)
	if err != nil {
		tb.Fatal(err)
	}
	return n
}

func mustTrades(tb testing.TB, db *storage.DB, symbol string, r market.TradeRange) []exchange.Trade {
	tb.Helper()
	var all []exchange.Trade
	if err := db.Market.TradeBatches(tb.Context(), symbol, r, func(page []exchange.Trade) error {
		all = append(all, page...)
		return nil
	}); err != nil {
		tb.Fatal(err)
	}
	return all
}

func TestImportedTradesRoundTrip(t *testing.T) {
	db, round := storagetest.New(t), 0
	amounts := rapid.OneOf(rapid.Int64Range(1, 1<<62), rapid.Map(rapid.Int64Range(1, 1000), func(n int64) int64 { return n * 100_000_000 }))
	rapid.Check(t, func(rt *rapid.T) {
		round++
		symbol := fmt.Sprint("A", round)
		var want []exchange.Trade
		id, at := int64(0), exchange.Micros(1)
		for range rapid.SampledFrom([]int{0, 1, 99, 100, 101, 250}).Draw(rt, "count") {
			id += int64(rapid.IntRange(1, 3).Draw(rt, "step"))
			at += exchange.Micros(rapid.IntRange(0, 2).Draw(rt, "pause"))
			want = append(want, exchange.Trade{ID: id, Time: at, Price: exchange.Units(amounts.Draw(rt, "price")),
				Quantity: exchange.Units(amounts.Draw(rt, "quantity")), BuyerIsMaker: rapid.Bool().Draw(rt, "maker")})
		}
		n, err := db.Market.PutTrades(t.Context(), symbol, want)
		if err != nil || n != int64(len(want)) {
			rt.Fatalf("wrote %d, %v; want %d", n, err, len(want))
		}
		if n, err := db.Market.PutTrades(t.Context(), symbol, want); err != nil || n != 0 {
			rt.Fatalf("wrote %d again, %v", n, err)
		}
		if got := mustTrades(t, db, symbol, market.TradeRange{}); !slices.Equal(got, want) {
			rt.Fatalf("got %d trades, want %d", len(got), len(want))
		}
	})
}

func TestRangesOfTradesInSeveralBlocks(t *testing.T) {
	db := storagetest.New(t)
	ids := make([]int64, 0, 9000)
	for id := int64(5); len(ids) < cap(ids); id++ {
		if id%7 != 0 {
			ids = append(ids, id)
		}
	}
	mustPutTrades(t, db, "A", trades(ids...))
	mustPutTrades(t, db, "B", trades(1, 2, 3))
	rapid.Check(t, func(rt *rapid.T) {
		at := func(name string) exchange.Micros {
			return exchange.Micros(rapid.SampledFrom([]int64{0, 1, 7_000_000, 7_000_001, 9_000_000_000, 90_000_000_000}).Draw(rt, name))
		}
		r := market.TradeRange{FromID: rapid.Int64Range(0, 11_000).Draw(rt, "from id"), From: at("from"), To: at("to"),
			Limit: rapid.SampledFrom([]int{0, 1, 8191, 8192, 8193}).Draw(rt, "limit")}
		var want []int64
		for _, id := range ids {
			if e := trade(id); e.ID >= r.FromID && e.Time >= r.From && (r.To == 0 || e.Time < r.To) && (r.Limit == 0 || len(want) < r.Limit) {
				want = append(want, id)
			}
		}
		if got := mustTrades(t, db, "A", r); !slices.Equal(got, trades(want...)) {
			rt.Fatalf("%+v: %d trades, want %d", r, len(got), len(want))
		}
	})
	if got := mustTrades(t, db, "C", market.TradeRange{From: 1, To: 1 << 60}); len(got) != 0 {
		t.Errorf("%d trades of an unknown symbol", len(got))
	}
}

func TestContradictingTradesAreRefused(t *testing.T) {
	for name, change := range map[string]func(*exchange.Trade){
		"price":    func(t *exchange.Trade) { t.Price++ },
		"quantity": func(t *exchange.Trade) { t.Quantity++ },
		"time":     func(t *exchange.Trade) { t.Time += 1000 },
		"side":     func(t *exchange.Trade) { t.BuyerIsMaker = !t.BuyerIsMaker },
	} {
		t.Run(name, func(t *testing.T) {
			db := storagetest.New(t)
			mustPutTrades(t, db, "A", trades(2, 4))
			given := trades(1, 2, 3, 4, 5)
			change(&given[3])
			if n, err := db.Market.PutTrades(t.Context(), "A", given); !errors.Is(err, market.ErrContradiction) || n != 0 {
				t.Errorf("wrote %d, %v; want %v", n, err, market.ErrContradiction)
			}
			if got := mustTrades(t, db, "A", market.TradeRange{}); !slices.Equal(got, trades(2, 4)) {
				t.Errorf("stored %+v, want what was stored before", got)
			}
		})
	}
}

func TestMillisecondsDoNotContradictMicroseconds(t *testing.T) {
	exact := trade(1)
	exact.Time += 123
	rounded := trade(1)
	for name, order := range map[string][2]exchange.Trade{"exact first": {exact, rounded}, "exact last": {rounded, exact}} {
		t.Run(name, func(t *testing.T) {
			db := storagetest.New(t)
			mustPutTrades(t, db, "A", order[:1])
			if n := mustPutTrades(t, db, "A", order[1:]); n != 0 {
				t.Errorf("wrote %d, want the stored trade to stay", n)
			}
			if got := mustTrades(t, db, "A", market.TradeRange{}); !slices.Equal(got, order[:1]) {
				t.Errorf("stored %+v, want %+v", got, order[:1])
			}
		})
	}
}

func TestInvalidTradesAreRefused(t *testing.T) {
	free := trade(3)
	free.Price = 0
	for name, given := range map[string][]exchange.Trade{
		"descending ids":  trades(1, 2, 1),
		"duplicate id":    trades(1, 1),
		"a price of zero": {trade(1), free},
	} {
		t.Run(name, func(t *testing.T) {
			db := storagetest.New(t)
			// also test the statement that inserts many rows
			for _, given := range [][]exchange.Trade{given, append(slices.Clone(given), make([]exchange.Trade, 100)...)} {
				if n, err := db.Market.PutTrades(t.Context(), "A", given); err == nil || n != 0 {
					t.Errorf("wrote %d, %v; want an error", n, err)
				}
			}
			if got := mustTrades(t, db, "A", market.TradeRange{}); len(got) != 0 {
				t.Errorf("stored %+v, want nothing", got)
			}
		})
	}
}

func TestTradeBatchesStopsWithCallbackAndContext(t *testing.T) {
	db := storagetest.New(t)
	mustPutTrades(t, db, "A", trades(1, 2, 3))
	enough := errors.New("enough")
	//lint:ignore errorlint the error must not be wrapped
	if err := db.Market.TradeBatches(t.Context(), "A", market.TradeRange{}, func([]exchange.Trade) error { return enough }); err != enough {
		t.Errorf("error %v, want the consumer's", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := db.Market.TradeBatches(ctx, "A", market.TradeRange{}, func([]exchange.Trade) error { return nil }); !errors.Is(err, context.Canceled) {
		t.Errorf("error %v, want %v", err, context.Canceled)
	}
}

func TestTradeIDs(t *testing.T) {
	db := storagetest.New(t)
	mustPutTrades(t, db, "XRPETH", trades(3, 4, 5, 8, 9)) // of as many seconds
	for _, test := range []struct {
		from, to    exchange.Micros // seconds
		first, last int64
	}{{0, 0, 3, 9}, {4, 0, 4, 9}, {0, 9, 3, 8}, {1, 100, 3, 9}, {5, 6, 5, 5}, {10, 0, 0, 0}, {0, 3, 0, 0}} {
		first, last, err := db.Market.TradeIDs(t.Context(), "XRPETH", market.TradeRange{From: test.from * 1_000_000, To: test.to * 1_000_000})
		if err != nil || first != test.first || last != test.last {
			t.Errorf("from %d to %d: %d to %d, %v; want %d to %d", test.from, test.to, first, last, err, test.first, test.last)
		}
	}
	if first, last, err := db.Market.AggTradeIDs(t.Context(), "XRPETH", market.TradeRange{}); err != nil || first != 0 || last != 0 {
		t.Errorf("of no aggregate trades: %d to %d, %v", first, last, err)
	}
}

package market_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/sqlite"
	"hedgehog/storage/storagetest"
)

// model is what should be stored of a symbol.
type model struct {
	tb     testing.TB
	db     *storage.DB
	symbol string
	trades []exchange.Trade // by id; zero: not stored
}

func (m *model) has(id int64) bool { return m.trades[id].Price != 0 }

// trade returns a trade as dumps have it. Streams have its time in milliseconds.
func (m *model) trade(id int64) exchange.Trade {
	return exchange.Trade{ID: id, Time: exchange.Micros(2000*id + 1234), Price: exchange.Units(100 * (1 + id%7)), Quantity: exchange.Units(1 + id%5), BuyerIsMaker: id%3 == 0}
}

// run draws consecutive ids.
func run(t *rapid.T) (ids []int64) {
	first := rapid.Int64Range(0, 20_000).Draw(t, "first")
	for id := range rapid.SampledFrom([]int64{1, 1, 2, 5, 63, 64, 200, 4096, 8192, 9000}).Draw(t, "count") {
		ids = append(ids, first+id)
	}
	return ids
}

func (m *model) collect(t *rapid.T, ids []int64) {
	var batch market.Batch
	fresh := int64(0)
	for _, id := range ids {
		trade := m.trade(id)
		trade.Time -= trade.Time % 1000
		event := trade.Event(m.symbol)
		batch.Trades = append(batch.Trades, &event)
		if !m.has(id) {
			m.trades[id] = trade
			fresh++
		}
	}
	if w, err := m.db.Market.Write(m.tb.Context(), batch); err != nil || w.Trades != fresh {
		t.Fatalf("collected %d trades, %v; want %d", w.Trades, err, fresh)
	}
}

func (m *model) importRun(t *rapid.T, ids []int64, wrong int) {
	var trades []exchange.Trade
	contradicts, fresh := false, int64(0)
	for i, id := range ids {
		trades = append(trades, m.trade(id))
		switch {
		case !m.has(id):
			fresh++
		case i == wrong:
			trades[i].Price++
			contradicts = true
		}
	}
	n, err := m.db.Market.PutTrades(m.tb.Context(), m.symbol, trades)
	if contradicts {
		if !errors.Is(err, market.ErrContradiction) || n != 0 {
			t.Fatalf("imported %d trades, %v; want %v", n, err, market.ErrContradiction)
		}
		return
	}
	if err != nil || n != fresh {
		t.Fatalf("imported %d trades, %v; want %d", n, err, fresh)
	}
	for _, trade := range trades {
		if !m.has(trade.ID) {
			m.trades[trade.ID] = trade
		}
	}
}

func (m *model) check(t *rapid.T) {
	want := slices.DeleteFunc(slices.Clone(m.trades), func(t exchange.Trade) bool { return t.Price == 0 })
	if got := mustTrades(m.tb, m.db, m.symbol, market.TradeRange{}); !slices.Equal(got, want) {
		t.Fatalf("%d trades are stored, want %d, or they differ", len(got), len(want))
	}
	if stats, err := m.db.Market.TradeStats(m.tb.Context(), m.symbol); err != nil || stats.Count != int64(len(want)) {
		t.Fatalf("%+v, %v; want %d trades", stats, err, len(want))
	}
}

// No constraint of the database forbids that blocks overlap.
func TestTradesAreStoredOnceInAnyOrder(t *testing.T) {
	db, round := storagetest.New(t), 0
	rapid.Check(t, func(rt *rapid.T) {
		round++
		m := &model{tb: t, db: db, symbol: fmt.Sprint("A", round), trades: make([]exchange.Trade, 30_000)}
		next := int64(10_000)
		rt.Repeat(map[string]func(*rapid.T){
			"live": func(t *rapid.T) {
				for range rapid.IntRange(1, 20).Draw(t, "writes") {
					m.collect(t, []int64{next})
					next++
				}
			},
			"late and repeated": func(t *rapid.T) {
				ids := run(t)
				ids = append(ids, ids[:len(ids)/2]...)
				m.collect(t, rapid.Permutation(ids[:min(len(ids), 100)]).Draw(t, "ids"))
			},
			"import": func(t *rapid.T) {
				ids := run(t)
				step := rapid.SampledFrom([]int{1, 1, 100}).Draw(t, "step")
				ids = slices.DeleteFunc(ids, func(id int64) bool { return step > 1 && id%int64(step) == 0 })
				m.importRun(t, ids, rapid.SampledFrom([]int{-1, -1, 0, len(ids) - 1}).Draw(t, "wrong"))
			},
			"prune": func(t *rapid.T) {
				last, _, err := db.Market.LastTradeID(m.tb.Context(), m.symbol)
				if err != nil {
					t.Fatal(err)
				}
				cut := rapid.Int64Range(1, 20_000).Draw(t, "cut")
				mustPrune(m.tb, db, m.symbol, market.PruneOptions{Before: exchange.Micros(2000 * cut)})
				clear(m.trades[:min(cut, last)])
			},
		})
		m.check(rt)
	})
}

func TestDamagedBlock(t *testing.T) {
	path := filepath.Join(t.TempDir(), "hedgehog.db")
	db := storagetest.Open(t, path)
	var all []int64
	for id := range int64(20_000) {
		all = append(all, id+1)
	}
	mustPutTrades(t, db, "A", trades(all...))
	storagetest.Exec(t, path, "UPDATE trades SET data = zeroblob(length(data)) WHERE first_id > 1")
	err := db.Market.TradeBatches(t.Context(), "A", market.TradeRange{}, func([]exchange.Trade) error { return nil })
	if !errors.Is(err, sqlite.ErrCorrupt) || !strings.Contains(err.Error(), "trades 8193 to 16384 of A") {
		t.Errorf("read: %v, want %v with the ids", err, sqlite.ErrCorrupt)
	}
	storagetest.Write(t, db, market.Batch{Trades: storagetest.Events(20_000, 20_001)})
	var damaged int64
	if err := db.Market.TradeRuns(t.Context(), "A", 1, func(first, last int64, isDamaged bool) error {
		if isDamaged {
			damaged += last - first + 1
		}
		return nil
	}); err != nil || damaged != 20_000-8192 {
		t.Errorf("%d trades are damaged, %v; want %d", damaged, err, 20_000-8192)
	}
	if n := mustPutTrades(t, db, "A", trades(all...)); n != damaged {
		t.Errorf("stored %d trades again, want %d", n, damaged)
	}
	if got := mustTrades(t, db, "A", market.TradeRange{}); !slices.Equal(got, trades(append(all, 20_001)...)) {
		t.Errorf("%d trades are stored, want all", len(got))
	}
}

package market_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"

	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/sqlite"
	"hedgehog/storage/storagetest"
)

// writeBuffered writes the trades from first to last one by one.
func writeBuffered(t *testing.T, db *storage.DB, symbol string, first, last int64) {
	t.Helper()
	for id := first; id <= last; id++ {
		trades := storagetest.Events(id)
		trades[0].Symbol = symbol
		if err := db.Market.WriteBuffered(t.Context(), symbol, market.Batch{Trades: trades}); err != nil {
			t.Error(err)
		}
	}
}

// wantInFile checks the number of trades that another process would find.
func wantInFile(t *testing.T, db *storage.DB, want int64) {
	t.Helper()
	var got int64
	if err := db.File.Row(t.Context(), "SELECT coalesce(sum(last_id - first_id + 1), 0) FROM trades").Scan(&got); err != nil || got != want {
		t.Errorf("the file has %d trades, %v, want %d", got, err, want)
	}
}

func TestBufferedTradesShareATransaction(t *testing.T) {
	db := storagetest.New(t)
	writeBuffered(t, db, "A", 1, 50)
	writeBuffered(t, db, "B", 1, 50)
	wantInFile(t, db, 2)
	before := db.File.Stats().Writes
	if err := errors.Join(db.Market.Flush(t.Context(), ""), db.Market.Flush(t.Context(), "A")); err != nil {
		t.Fatal(err)
	}
	wantInFile(t, db, 100)
	if n := db.File.Stats().Writes - before; n != 1 {
		t.Errorf("%d transactions, want 1", n)
	}
	writeBuffered(t, db, "A", 51, 51+2048) // one more than the buffer holds
	wantInFile(t, db, 2149)
}

func TestReadersSeeBufferedTrades(t *testing.T) {
	db, ctx := storagetest.New(t), t.Context()
	m, last := db.Market, int64(1)
	writeBuffered(t, db, "A", 1, 1)
	for name, newest := range map[string]func() int64{
		"LastTradeID":     func() int64 { id, _, _ := m.LastTradeID(ctx, "A"); return id },
		"LastTradeBefore": func() int64 { id, _, _ := m.LastTradeBefore(ctx, "A", 1e12); return id },
		"TradeStats":      func() int64 { s, _ := m.TradeStats(ctx, "A"); return s.Count },
		"TradeIDs":        func() int64 { _, id, _ := m.TradeIDs(ctx, "A", market.TradeRange{}); return id },
		"TradePeriod":     func() int64 { _, at, _ := m.TradePeriod(ctx, "A"); return int64(at / 1e6) },
		"Ranges":          func() int64 { r, _ := m.Ranges(ctx, "A"); return r[0].LastID },
		"Extents":         func() int64 { r, _ := m.Extents(ctx, "A"); return r[0].LastID },
		"Inventory":       func() int64 { inv, _ := m.Inventory(ctx, "A"); return inv.Stored[0].End - 1 },
		"MissingTrades": func() int64 {
			missing, _ := m.MissingTrades(ctx, "A", exchange.IDRun{First: 1, End: 100})
			return missing[0].First - 1
		},
		"SelectTrades": func() int64 {
			return int64(len(storagetest.Select(t, m.SelectTrades(ctx, sqlite.Selection{}), func(e exchange.TradeEvent) int64 { return e.ID })))
		},
	} {
		last++
		writeBuffered(t, db, "A", last, last)
		if got := newest(); got != last {
			t.Errorf("%s ends at trade %d, want %d", name, got, last)
		}
	}
}

func TestConcurrentFlushesLoseNoTrade(t *testing.T) {
	db := storagetest.New(t)
	var writers sync.WaitGroup
	for i := range 4 {
		writers.Go(func() {
			symbol := fmt.Sprint("S", i)
			for last := int64(10); last <= 200; last += 10 {
				writeBuffered(t, db, symbol, last-9, last)
				if s, err := db.Market.TradeStats(t.Context(), symbol); err != nil || s.Count != last {
					t.Errorf("%s: %+v, %v, want %d trades", symbol, s, err, last)
				}
			}
		})
	}
	writers.Wait()
}

func TestAFailedFlushKeepsItsTradesAndIsReported(t *testing.T) {
	db, ctx := storagetest.New(t), t.Context()
	writeBuffered(t, db, "A", 1, 3)
	writeBuffered(t, db, "B", 1, 3)
	storagetest.Exec(t, db.File.Path(), "CREATE TRIGGER damage BEFORE UPDATE ON trades WHEN old.symbol = 'A' BEGIN SELECT raise(ABORT, 'damaged'); END")
	if err := db.Market.Flush(ctx, "B"); err != nil {
		t.Errorf("another symbol fails too: %v", err)
	}
	wantInFile(t, db, 4)
	if db.Market.Flush(ctx, "") == nil || db.Market.WriteBuffered(ctx, "A", market.Batch{Trades: storagetest.Events(4)}) == nil {
		t.Error("the failure is not reported")
	}
	if id, _, err := db.Market.LastTradeID(ctx, "A"); id != 1 || err != nil {
		t.Errorf("the last stored trade is %d, %v, want 1", id, err)
	}
	storagetest.Exec(t, db.File.Path(), "DROP TRIGGER damage")
	writeBuffered(t, db, "A", 4, 4)
	wantInFile(t, db, 7)
}

func TestInvalidTradesAreNotBuffered(t *testing.T) {
	db := storagetest.New(t)
	writeBuffered(t, db, "A", 1, 2)
	free := storagetest.Events(3)
	free[0].Price = 0
	if err := db.Market.WriteBuffered(t.Context(), "A", market.Batch{Trades: free}); !errors.Is(err, sqlite.ErrInvalid) {
		t.Errorf("got %v, want ErrInvalid", err)
	}
	wantInFile(t, db, 2)
}

func TestBufferedTradesDoNotOutlastAReset(t *testing.T) {
	db := storagetest.New(t)
	writeBuffered(t, db, "A", 1, 3)
	_, err := db.Market.DeleteTrades(t.Context(), "A")
	if err := errors.Join(err, db.Market.Flush(t.Context(), "")); err != nil {
		t.Fatal(err)
	}
	wantInFile(t, db, 0)
	writeBuffered(t, db, "A", 1, 3)
	if err := errors.Join(db.Market.SetIDRestarts(t.Context(), "A", 1), db.Market.Flush(t.Context(), "")); err != nil {
		t.Fatal(err)
	}
	wantInFile(t, db, 0)
}

// bufferCandle writes the candle of a minute, and the trade that has closed it.
func bufferCandle(t *testing.T, db *storage.DB, minute int64) {
	t.Helper()
	writeBuffered(t, db, "A", minute+1, minute+1)
	if err := db.Market.WriteBuffered(t.Context(), "A", market.Batch{Candles: []*exchange.Candle{candle(exchange.Micros(minute)*exchange.Minute, 1, "2")}}); err != nil {
		t.Fatal(err)
	}
}

func TestCandlesWaitWithTheirTradesUntilTheyAreRead(t *testing.T) {
	db, ctx := storagetest.New(t), t.Context()
	m, written := db.Market, int64(0)
	writeBuffered(t, db, "A", 1, 1)
	for name, count := range map[string]func(context.Context) int64{
		"LastCandle": func(ctx context.Context) int64 {
			c, _, _ := m.LastCandle(ctx, "A", 1)
			return int64(c.StartTime / exchange.Minute)
		},
		"CandlePeriod": func(ctx context.Context) int64 {
			_, last, _, _ := m.CandlePeriod(ctx, "A", 1)
			return int64(last / exchange.Minute)
		},
		"Candles": func(ctx context.Context) int64 {
			c, _ := m.Candles(ctx, "A", 1, market.CandleRange{})
			return int64(len(c))
		},
		"IntactCandles": func(ctx context.Context) int64 {
			c, _ := m.IntactCandles(ctx, market.RowSet{Symbol: "A", Minutes: 1}, 0, market.Forever)
			return int64(len(c))
		},
		"Digests": func(ctx context.Context) (rows int64) {
			all, _ := m.Digests(ctx, market.RowSet{Symbol: "A", Minutes: 1}, 0, market.Forever, market.Forever)
			for _, d := range all {
				rows += d.Rows
			}
			return rows
		},
		"SelectCandles": func(ctx context.Context) int64 {
			return int64(len(storagetest.Select(t, m.SelectCandles(ctx, sqlite.Selection{}, 0), func(c exchange.Candle) int { return c.Minutes })))
		},
	} {
		written++
		bufferCandle(t, db, written)
		if got := count(market.WithoutBuffered(ctx)); got != written-1 {
			t.Errorf("%s finds %d candles without the buffered one, want %d", name, got, written-1)
		}
		wantInFile(t, db, written)
		if got := count(ctx); got != written {
			t.Errorf("%s finds %d candles, want %d", name, got, written)
		}
		wantInFile(t, db, written+1)
	}
}

// Without stored trades, a candle that a crash has lost could not be built again.
func TestCandlesWithoutTradesAreNotBuffered(t *testing.T) {
	db := storagetest.New(t)
	writeBuffered(t, db, "A", 1, 1)
	if err := db.Market.WriteBuffered(t.Context(), "A", market.Batch{Candles: []*exchange.Candle{candle(0, 1, "2")}}); err != nil || db.Market.Buffered("A") {
		t.Errorf("the candle is not written at once: %v", err)
	}
}

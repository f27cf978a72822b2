package market_test

import (
	"context"
	"errors"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/sqlite"
	"hedgehog/storage/storagetest"
)

const secondMicros = exchange.Micros(1_000_000)

// inSelection returns a database with trades, orders with one fill each, and candles of the
// symbols A and B at the seconds 1 to 4.
func inSelection(tb testing.TB) *storage.DB {
	tb.Helper()
	db := storagetest.New(tb)
	var batch market.Batch
	for _, symbol := range []string{"B", "A"} {
		for id := range int64(4) {
			t := storagetest.Event(id + 1)
			t.Symbol = symbol
			batch.Trades = append(batch.Trades, t)
			o := exchange.Order{Symbol: symbol, ID: id + 1, ClientID: "c", Side: exchange.Buy, Type: exchange.Limit, Status: exchange.Filled, Price: amount("1"),
				OriginalQuantity: amount("2"), ExecutedQuantity: amount("2"), QuoteQuantity: amount("2"), Time: t.TradeTime}
			batch.Orders = append(batch.Orders, &exchange.OrderUpdate{Order: o, Fills: []exchange.Fill{{Symbol: symbol, OrderID: o.ID,
				TradeID: o.ID, Side: o.Side, Price: o.Price, Quantity: amount("2"), CommissionAsset: "X", Time: o.Time}}})
			for _, minutes := range []int{5, 1} {
				batch.Candles = append(batch.Candles, &exchange.Candle{Symbol: symbol, Minutes: minutes, StartTime: t.TradeTime,
					Open: o.Price, High: o.Price, Low: o.Price, Close: o.Price, Volume: o.OriginalQuantity, Trades: 1})
			}
		}
	}
	storagetest.Write(tb, db, batch)
	return db
}

type chosen struct {
	symbol string
	id     int64
}

func TestSelectionBounds(t *testing.T) {
	db, ctx := inSelection(t), t.Context()
	for _, c := range []struct {
		name string
		s    sqlite.Selection
		want []chosen
	}{
		{"everything", sqlite.Selection{}, []chosen{{"A", 1}, {"A", 2}, {"A", 3}, {"A", 4}, {"B", 1}, {"B", 2}, {"B", 3}, {"B", 4}}},
		{"a symbol", sqlite.Selection{Symbol: "B"}, []chosen{{"B", 1}, {"B", 2}, {"B", 3}, {"B", 4}}},
		{"a symbol and its last moments", sqlite.Selection{Symbol: "A", From: 3 * secondMicros}, []chosen{{"A", 3}, {"A", 4}}},
		{"up to a time, which is left out", sqlite.Selection{To: 2 * secondMicros}, []chosen{{"A", 1}, {"B", 1}}},
		{"a period", sqlite.Selection{Symbol: "A", From: 2 * secondMicros, To: 4 * secondMicros}, []chosen{{"A", 2}, {"A", 3}}},
		{"a period without anything", sqlite.Selection{From: 9 * secondMicros}, nil},
		{"a symbol without anything", sqlite.Selection{Symbol: "C"}, nil},
	} {
		for kind, got := range map[string][]chosen{
			"trades":  storagetest.Select(t, db.Market.SelectTrades(ctx, c.s), func(r exchange.TradeEvent) chosen { return chosen{r.Symbol, r.ID} }),
			"orders":  storagetest.Select(t, db.Market.SelectOrders(ctx, c.s), func(r exchange.Order) chosen { return chosen{r.Symbol, r.ID} }),
			"fills":   storagetest.Select(t, db.Market.SelectFills(ctx, c.s), func(r exchange.Fill) chosen { return chosen{r.Symbol, r.OrderID} }),
			"candles": storagetest.Select(t, db.Market.SelectCandles(ctx, c.s, 5), func(r exchange.Candle) chosen { return chosen{r.Symbol, int64(r.StartTime / secondMicros)} }),
		} {
			if !slices.Equal(got, c.want) {
				t.Errorf("%s: %s %v, want %v", c.name, kind, got, c.want)
			}
		}
	}
	lengths := storagetest.Select(t, db.Market.SelectCandles(ctx, sqlite.Selection{Symbol: "A", To: 2 * secondMicros}, 0), func(c exchange.Candle) int { return c.Minutes })
	if !slices.Equal(lengths, []int{1, 5}) {
		t.Errorf("candles of all lengths: %v", lengths)
	}
}

func TestSelectionStopsEarly(t *testing.T) {
	db := inSelection(t)
	for range 10 { // more often than there are connections
		for o, err := range db.Market.SelectOrders(t.Context(), sqlite.Selection{}) {
			if err != nil || o.Symbol != "A" || o.ID != 1 {
				t.Fatalf("first order %+v, %v", o, err)
			}
			break
		}
	}
	stopped := errors.New("stopped by hand")
	ctx, stop := context.WithCancelCause(t.Context())
	stop(stopped)
	for _, err := range db.Market.SelectFills(ctx, sqlite.Selection{}) {
		if !errors.Is(err, stopped) {
			t.Errorf("error %v, want the cause", err)
		}
	}
}

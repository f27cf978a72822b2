package commandtest

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/storage"
)

// PastTrades returns n trades of XRPETH with ids from 1 and a random walk of prices, ten seconds
// apart, beginning at Noon.
func PastTrades(n int) []exchange.Trade {
	random := rand.New(rand.NewPCG(3, 4))
	trades := make([]exchange.Trade, n)
	price := int64(141_342)
	for i := range trades {
		price += random.Int64N(801) - 400 - (price-141_342)/100
		trades[i] = exchange.Trade{ID: int64(i) + 1, Time: Noon + exchange.Micros(i)*10_000_000, Price: exchange.Units(price),
			Quantity: exchange.Units(1+random.Int64N(900)) * 1e8, BuyerIsMaker: random.Int64N(2) == 0}
	}
	return trades
}

// MustDump writes the trades as a dump of the exchange with the name, and returns its path.
func MustDump(t testing.TB, name string, trades []exchange.Trade) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	w := bufio.NewWriter(f)
	upper := map[bool]string{true: "True", false: "False"}
	for _, k := range trades {
		price, quantity := k.Price.Decimal(), k.Quantity.Decimal()
		middle := price.Mul(quantity).StringFixed(8)
		if strings.Contains(name, "aggTrades") {
			middle = fmt.Sprintf("%d,%d", k.ID, k.ID)
		}
		fmt.Fprintf(w, "%d,%s,%s,%s,%d,%s,True\n", k.ID, price.StringFixed(8), quantity.StringFixed(8), middle, k.Time.Millis(), upper[k.BuyerIsMaker])
	}
	if err := w.Flush(); err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	return path
}

// MustStore returns a data directory whose database has the trades and rules of XRPETH.
func MustStore(t testing.TB, trades []exchange.Trade) (dir string) {
	t.Helper()
	dir = t.TempDir()
	db := MustOpenDatabase(t, dir)
	defer MustClose(t, db)
	for part := range slices.Chunk(trades, 50_000) {
		if _, err := db.Market.PutTrades(t.Context(), "XRPETH", part); err != nil {
			t.Fatal(err)
		}
	}
	rules, err := sim.SymbolFor("XRPETH")
	if err == nil {
		err = db.Market.PutRules(t.Context(), []exchange.Symbol{rules})
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// MustStoreAggTrades stores the trades as aggregate trades of XRPETH.
func MustStoreAggTrades(t testing.TB, dir string, trades []exchange.Trade) {
	t.Helper()
	db := MustOpenDatabase(t, dir)
	defer MustClose(t, db)
	agg := make([]exchange.AggTrade, len(trades))
	for i, trade := range trades {
		agg[i] = exchange.AggTrade{Trade: trade, FirstID: trade.ID, LastID: trade.ID}
	}
	if _, err := db.Market.PutAggTrades(t.Context(), "XRPETH", agg); err != nil {
		t.Fatal(err)
	}
}

// MustOpenDatabase opens the database in a data directory, or creates it.
func MustOpenDatabase(t testing.TB, dir string) *storage.DB {
	t.Helper()
	db, err := storage.Open(t.Context(), filepath.Join(dir, "hedgehog.db"))
	if err != nil {
		t.Fatal(err)
	}
	return db
}

// MustClose closes the database.
func MustClose(t testing.TB, db *storage.DB) {
	t.Helper()
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
}

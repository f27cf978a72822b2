package load_test

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/shopspring/decimal"

	"hedgehog/exchange"
	"hedgehog/node/backtests/load"
	"hedgehog/storage"
	"hedgehog/strategy"
)

func mustOpen(t *testing.T) *storage.DB {
	t.Helper()
	db, err := storage.Open(t.Context(), filepath.Join(t.TempDir(), "hedgehog.db"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	return db
}

// request returns a request for the default settings of the symbols.
func request(symbols ...string) load.Request {
	return load.Request{Symbols: symbols, Strategies: []load.Strategy{{}}, GuessRules: true}
}

func mustSetUp(t *testing.T, db *storage.DB, r load.Request) load.Setup {
	t.Helper()
	s, err := load.Open(t.Context(), db, r)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestTradesStoredDuringABacktestAreNotUsed(t *testing.T) {
	db := mustOpen(t)
	put := func(first, last int64) {
		var trades []exchange.Trade
		for id := first; id <= last; id++ {
			trades = append(trades, exchange.Trade{ID: id, Time: exchange.Micros(id) * 1_000_000, Price: 1e8, Quantity: 1e8})
		}
		if _, err := db.Market.PutTrades(t.Context(), "XRPUSDT", trades); err != nil {
			t.Fatal(err)
		}
	}
	put(1, 10_000)
	read, done := 0, 0.0
	for trades, err := range (load.Source{Symbol: "XRPUSDT"}).Trades(t.Context(), db, func(d float64) { done = d }) {
		if read == 0 {
			put(10_001, 10_100)
		}
		if read += len(trades); err != nil || done != float64(read)/10_000 {
			t.Errorf("after %d trades: progress %g, %v", read, done, err)
		}
	}
	if read != 10_000 {
		t.Errorf("%d trades, want 10000", read)
	}
}

func TestOtherCandlesAreThoseOfTheDatabase(t *testing.T) {
	const minute, start = 60_000_000, 1_700_000_040_000_000
	db := mustOpen(t)
	var candles []exchange.Candle
	for i := range int64(2200) {
		if price := decimal.New(i+1, 0); i%50 != 49 { // with holes
			candles = append(candles, exchange.Candle{Symbol: "BTCUSDT", Minutes: 1, StartTime: exchange.Micros(start + i*minute), Open: price, High: price, Low: price, Close: price, Volume: price, Trades: 1})
		}
	}
	if _, err := db.Market.PutCandles(t.Context(), candles); err != nil {
		t.Fatal(err)
	}
	other, s := load.OtherCandles(db), strategy.Series{Symbol: "BTCUSDT", Minutes: 1, Count: 20}
	for at := exchange.Micros(start); at < start+2300*minute; at += 13*minute + 1 { // from before the first to after the last
		if got, want := fmt.Sprint(other(t.Context(), s, at)), fmt.Sprint(db.Market.ClosedCandles(t.Context(), s, at)); got != want {
			t.Fatalf("before %d:\n got %s\nwant %s", at, got, want)
		}
	}
}

func TestTheCandlesThatCoverMostAreChosen(t *testing.T) {
	const day, start = 86_400_000_000, 19_700 * 86_400_000_000
	for _, test := range []struct{ days, hoursFromDay, hours, want int }{
		{days: 2, hoursFromDay: 30, hours: 240, want: 60}, // the days begin earlier, but are few
		{days: 40, hoursFromDay: 30, hours: 240, want: 1440},
		{days: 10, hoursFromDay: 0, hours: 230, want: 60},
	} {
		db := mustOpen(t)
		put := func(minutes, fromDay, count int) {
			var candles []exchange.Candle
			for i, one := 0, decimal.New(1, 0); i < count; i++ {
				at := exchange.Micros(start + fromDay*day + i*minutes*60_000_000)
				candles = append(candles, exchange.Candle{Symbol: "BTCUSDT", Minutes: minutes, StartTime: at, Open: one, High: one, Low: one, Close: one, Volume: one, Trades: 1})
			}
			if _, err := db.Market.PutCandles(t.Context(), candles); err != nil {
				t.Fatal(err)
			}
		}
		put(1440, 0, test.days)
		put(60, test.hoursFromDay, test.hours)
		r := request("BTCUSDT")
		r.Candles = true
		if s := mustSetUp(t, db, r).Parts[0].Source; s.Missing != nil || s.Minutes != test.want {
			t.Errorf("%+v: chose %d minutes, %v", test, s.Minutes, s.Missing)
		}
	}
}

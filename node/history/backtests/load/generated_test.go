package load_test

import (
	"math"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/history/backtests/load"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/script/examples"
)

func TestResultsOnGeneratedPricesSaySo(t *testing.T) {
	for _, c := range []struct {
		name     string
		money    strategy.Money
		imported string // the kind of an imported file
		minutes  int    // of its candles
		replayed bool
		want     bool
	}{
		{name: "simulated exchange", money: strategy.Simulated, want: true},
		{name: "real prices", money: strategy.Paper},
		{name: "replay", money: strategy.Simulated, replayed: true},
		{name: "imported trades", money: strategy.Simulated, imported: market.KindTrades},
		{name: "imported candles beside the trades", money: strategy.Simulated, imported: market.KindCandles, minutes: 60, want: true},
	} {
		db := withBooks(t)
		data, err := replicated.Command{Account: &replicated.AccountChange{Account: replicated.Account{Exchange: "url", Money: c.money}}}.Encode()
		if err == nil {
			_, err = db.Replicated.ApplyEntries(t.Context(), []replicated.Entry{{Index: 9, Term: 1, Data: data}})
		}
		if err == nil && c.imported != "" {
			err = db.Market.PutImported(t.Context(), market.ImportedDump{Name: "file", Symbol: "AUSDT", Kind: c.imported, Minutes: c.minutes})
		}
		if err != nil {
			t.Fatal(err)
		}
		r := request("AUSDT")
		r.Replayed = c.replayed
		s, want := mustSetUp(t, db, r), []string{"other"}
		if c.want {
			want = []string{load.GeneratedNote, "other"}
		}
		if got := s.WithOrigin([]string{"other"}); !slices.Equal(got, want) {
			t.Errorf("%s: notes %q, want %q", c.name, got, want)
		}
	}
}

// withPast returns a database with the candles that the examples need for 30 days from a time on. They are the past of lively
// prices, which realistic ones share.
func withPast(t *testing.T, seed uint64, from exchange.Micros) *storage.DB {
	t.Helper()
	db, to := mustOpen(t), from+30*exchange.Day
	for symbol, lengths := range map[string][]int{"ETHUSDT": {15, 60}, "BTCUSDT": {60, 240}, "SOLUSDT": {60}, "XRPUSDT": {60}} {
		rules, err := sim.SymbolFor(symbol)
		if err != nil {
			t.Fatal(err)
		}
		g := sim.NewGenerator(rules, sim.Prices{Kind: exchange.Lively, Seed: seed, Since: to + exchange.Day}, 200_000)
		var candles []exchange.Candle
		for _, minutes := range lengths {
			length := exchange.Minutes(minutes)
			for at := from - 100*length; at < to; at += length {
				candles = append(candles, g.Candle(minutes, at, g.First(at), g.First(at+length)-1))
			}
		}
		if _, err := db.Market.PutCandles(t.Context(), candles); err != nil {
			t.Fatal(err)
		}
	}
	return db
}

// No rule predicts a random walk, so before fees a strategy earns nothing on average.
func TestExamplesLoseAboutTheirFees(t *testing.T) {
	if testing.Short() {
		t.Skip("150 backtests of a month")
	}
	const seeds = 30
	from := exchange.MicrosOf(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	profits, fees := make(map[string]float64), make(map[string]float64) // averages, in percent of the budget
	for seed := range uint64(seeds) {
		db := withPast(t, seed, from)
		for _, example := range examples.All() {
			if !slices.Contains([]string{"cross", "breakout", "bollinger", "btc_filter", "rotation"}, example.Name) {
				continue // all of them would take too long
			}
			r := request("ETHUSDT")
			r.From, r.Candles, r.Strategies = from, true, []load.Strategy{{Name: example.Name, Source: &example.Source}}
			s := mustSetUp(t, db, r)
			b, err := s.Start(t.Context(), db, load.Hooks{})
			if err != nil {
				t.Fatal(err)
			}
			all, err := b.Run(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			result := all.Results[0]
			profits[example.Name] += 100 * result.Profit.Div(result.Settings.Budget).InexactFloat64() / seeds
			fees[example.Name] += 100 * result.Fees.Div(result.Settings.Budget).InexactFloat64() / seeds
		}
	}
	for name, profit := range profits {
		t.Logf("%s: profit %.1f %%, fees %.1f %%", name, profit, fees[name])
		// The average of 30 months has a standard error of about 2 %.
		if fees[name] < 2 || math.Abs(profit+fees[name]) > 4 {
			t.Errorf("%s: a profit of %.1f %% with fees of %.1f %%, want a loss of about the fees", name, profit, fees[name])
		}
	}
}

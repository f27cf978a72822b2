package load_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/history/backtests/load"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

func mustOpen(t *testing.T) *storage.DB {
	t.Helper()
	return storagetest.New(t)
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

// withBooks returns a database in which AUSDT has the book grid, BUSDT has dca and grid, and CUSDT has none. Each book has a
// budget of 50. All have trades.
func withBooks(t *testing.T) *storage.DB {
	t.Helper()
	db, symbols := mustOpen(t), []string{"AUSDT", "BUSDT", "CUSDT"}
	budget := json.RawMessage(`{"budget":"50"}`)
	for i, command := range []replicated.Command{
		{Seed: symbols},
		{Settings: &replicated.SettingsChange{Symbols: symbols[:2], Book: "grid", Trading: budget}},
		{Settings: &replicated.SettingsChange{Symbols: symbols[1:2], Book: "dca", Trading: budget}},
	} {
		data, err := command.Encode()
		if err != nil {
			t.Fatal(err)
		}
		if results, err := db.Replicated.ApplyEntries(t.Context(), []replicated.Entry{{Index: uint64(i) + 1, Term: 1, Data: data}}); err != nil || results[0].Err != nil {
			t.Fatalf("command %d: %v, %+v", i, err, results)
		}
	}
	var trades []exchange.Trade
	for id := range int64(200) {
		trades = append(trades, exchange.Trade{ID: id + 1, Time: exchange.Micros(id+1) * 1e6, Price: exchange.Units(1e8 + id%7*1_010_000), Quantity: 1e10})
	}
	for _, symbol := range symbols {
		if _, err := db.Market.PutTrades(t.Context(), symbol, trades); err != nil {
			t.Fatal(err)
		}
	}
	return db
}

func TestTheChoiceOfSettings(t *testing.T) {
	db := withBooks(t)
	for _, test := range []struct {
		symbols    []string
		book, name string
		want       string
	}{
		{symbols: []string{"AUSDT", "CUSDT"}, want: "grid 50 true;naive 1000 false;"},
		{symbols: []string{"AUSDT"}, name: "naive", want: "naive 1000 false;"},
		{symbols: []string{"AUSDT", "BUSDT"}, name: "dca", want: "dca 1000 false;dca 50 true;"},
		{symbols: []string{"AUSDT", "BUSDT"}, book: "grid", want: "grid 50 true;grid 50 true;"},
		{symbols: []string{"AUSDT", "BUSDT"}, want: "BUSDT has several strategies"},
		{symbols: []string{"BUSDT", "AUSDT"}, book: "dca", want: "AUSDT has no such strategy"},
	} {
		r := request(test.symbols...)
		r.Book, r.Strategies[0].Name = test.book, test.name
		s, err := load.Open(t.Context(), db, r)
		got := ""
		for _, p := range s.Parts {
			got += fmt.Sprintf("%s %s %t;", p.Settings.Strategy, p.Settings.Budget, p.FromBook)
		}
		if refused, ok := errors.AsType[*load.BookError](err); ok {
			got = refused.Error()
		}
		if got != test.want {
			t.Errorf("%+v: got %q, %v", test, got, err)
		}
	}
}

func TestPortfolioMemberNeedsWeightsOrAStrategy(t *testing.T) {
	r := request("CUSDT")
	r.Strategies[0].Name = "follow"
	if _, err := load.Open(t.Context(), withBooks(t), r); !strings.Contains(fmt.Sprint(err), "--weights") {
		t.Errorf("error %v, want advice to use --weights", err)
	}
}

func TestRulesAreGuessedOnlyOnRequest(t *testing.T) {
	db, r := withBooks(t), request("AUSDT")
	guessed := mustSetUp(t, db, r).Parts[0]
	if guessed.RulesFrom != load.Guessed || guessed.Symbol.Filters.TickSize.String() != "0.00000001" {
		t.Errorf("rules from %d: %+v", guessed.RulesFrom, guessed.Symbol)
	}
	r.GuessRules = false
	if _, err := load.Open(t.Context(), db, r); !errors.As(err, new(*load.RulesError)) {
		t.Errorf("without guessing: %v", err)
	}
	if err := db.Market.PutRules(t.Context(), []exchange.Symbol{guessed.Symbol}); err != nil {
		t.Fatal(err)
	}
	if from := mustSetUp(t, db, r).Parts[0].RulesFrom; from != load.Stored {
		t.Errorf("stored rules are from %d", from)
	}
	r.Rules = &exchange.ExchangeInfo{Symbols: []exchange.Symbol{guessed.Symbol}}
	if from := mustSetUp(t, db, r).Parts[0].RulesFrom; from != load.Given {
		t.Errorf("the rules of the request are from %d", from)
	}
}

func TestASetupHasTheSameResultAfterItWasSent(t *testing.T) {
	db, r := withBooks(t), request("AUSDT", "CUSDT")
	r.Wallet, r.Latency, r.PartialFills, r.From = decimal.New(500, 0), 2*time.Second, true, 10e6
	run := func(s load.Setup) (backtest.Portfolio, string) {
		done := 0.0
		b, err := s.Start(t.Context(), db, load.Hooks{Progress: func(d float64) { done = d }})
		if err != nil {
			t.Fatal(err)
		}
		p, err := b.Run(t.Context())
		if err != nil || done != 1 {
			t.Fatalf("progress %g, %v", done, err)
		}
		return p, string(mustMarshal(t, p))
	}
	setup, sent := mustSetUp(t, db, r), load.Setup{}
	if err := json.Unmarshal(mustMarshal(t, setup), &sent); err != nil {
		t.Fatal(err)
	}
	p, want := run(setup)
	if _, got := run(sent); got != want || p.Cycles == 0 {
		t.Errorf("%d cycles\n got %s\nwant %s", p.Cycles, got, want)
	}
}

func mustMarshal(t *testing.T, value any) []byte {
	t.Helper()
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return text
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

func TestOtherCandlesAreBuiltFromShorterOnes(t *testing.T) {
	const monday = exchange.Micros(1_704_067_200_000_000)
	db, one := mustOpen(t), decimal.New(1, 0)
	var candles []exchange.Candle
	for minutes, days := range map[int][2]int{1440: {3, 17}, 60: {5, 25}} { // the first and the last week are partial
		for at := days[0] * 1440; at < days[1]*1440; at += minutes {
			day := decimal.NewFromInt(int64(at / 1440))
			candles = append(candles, exchange.Candle{Symbol: "BTCUSDT", Minutes: minutes, StartTime: monday + exchange.Minutes(at),
				Open: day, High: day, Low: day, Close: day, Volume: one, Trades: 1})
		}
	}
	if _, err := db.Market.PutCandles(t.Context(), candles); err != nil {
		t.Fatal(err)
	}
	series := strategy.Series{Symbol: "BTCUSDT", Minutes: exchange.WeekMinutes, Count: 9}
	weeks, err := new(load.Options).OtherCandles(db)(t.Context(), series, monday+40*exchange.Day)
	got := ""
	for _, c := range weeks {
		got += fmt.Sprintf("%s to %s from %s; ", c.Open, c.Close, c.Volume)
	}
	if want := "7 to 13 from 7; 14 to 20 from 168; "; got != want || err != nil {
		t.Errorf("weeks %q, %v; want %q", got, err, want)
	}
}

func TestTheCandlesThatCoverMostAreChosen(t *testing.T) {
	const day, start = 86_400_000_000, 19_700 * 86_400_000_000
	for _, test := range []struct{ days, hoursFromDay, hours, want int }{
		{days: 2, hoursFromDay: 30, hours: 240, want: 60}, // the days begin earlier, but are few
		{days: 40, hoursFromDay: 30, hours: 240, want: 1440},
		{days: 10, hoursFromDay: 0, hours: 230, want: 60},
		{days: 1001, hoursFromDay: 1001, hours: 240, want: 60}, // the days are a warm-up
		{days: 1001, hoursFromDay: 991, hours: 240, want: 1440},
		{days: 1100, hoursFromDay: 1100, hours: 240, want: 1440},
		{days: 365, hoursFromDay: 365, hours: 240, want: 1440},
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

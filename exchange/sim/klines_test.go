package sim_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
)

func TestKlinesCoverPeriodsWithoutTrades(t *testing.T) {
	const second = exchange.Micros(1_000_000)
	e := mustOpen(t, testConfig(t))
	if klines, err := e.Klines(symbol, sim.KlineQuery{Interval: sim.Minute}); err != nil || len(klines) != 0 {
		t.Errorf("klines before the first trade: %+v, %v", klines, err)
	}
	for i, trade := range []struct {
		second exchange.Micros
		price  string
	}{{61, "0.5"}, {119, "0.6"}, {120, "0.4"}, {300, "0.7"}, {301, "0.8"}} {
		err := e.Trade(exchange.TradeEvent{
			Symbol: symbol, ID: int64(i), Price: exchange.MustParseUnits(trade.price), Quantity: 2e8, TradeTime: trade.second * second, BuyerIsMaker: i == 0,
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	all := []string{
		"60: 0.5 0.6 0.5 0.6, 4 for 2.2, taken 2 for 1.2, trades 0 to 1",
		"120: 0.4 0.4 0.4 0.4, 2 for 0.8, taken 2 for 0.8, trades 2 to 2",
		"180: 0.4 0.4 0.4 0.4, 0 for 0, taken 0 for 0, trades -1 to -1",
		"240: 0.4 0.4 0.4 0.4, 0 for 0, taken 0 for 0, trades -1 to -1",
		"300: 0.7 0.8 0.7 0.8, 4 for 3, taken 4 for 3, trades 3 to 4",
	}
	for _, c := range []struct {
		start, end exchange.Micros // in seconds
		limit      int
		want       []string
	}{
		{0, 0, 0, all},
		{0, 0, 2, all[3:]},
		{0, 299, 2, all[2:4]},
		{61, 0, 2, all[1:3]},
		{120, 180, 10, all[1:3]},
		{180, 180, 10, all[2:3]},
		{301, 0, 10, nil},
		{0, 59, 10, nil},
		{1 << 43, 0, 10, nil},
	} {
		klines, err := e.Klines(symbol, sim.KlineQuery{Interval: sim.Minute, Start: c.start * second, End: c.end * second, Limit: c.limit})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, k := range klines {
			got = append(got, fmt.Sprintf("%d: %s %s %s %s, %s for %s, taken %s for %s, trades %d to %d", k.StartTime/second,
				k.Open, k.High, k.Low, k.Close, k.Volume, k.Quote, k.TakerVolume, k.TakerQuote, k.FirstID, k.LastID))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("from %d to %d, limit %d: got %q, want %q", c.start, c.end, c.limit, got, c.want)
		}
	}
}

func TestWeeksAndMonthsFollowTheCalendar(t *testing.T) {
	e := mustOpen(t, testConfig(t))
	for i, day := range []string{"2024-02-03", "2024-02-04", "2024-02-05", "2024-02-29", "2024-03-01", "2024-05-31"} {
		at, err := time.Parse(time.DateOnly, day)
		if err != nil {
			t.Fatal(err)
		}
		if err := e.Trade(exchange.TradeEvent{Symbol: symbol, ID: int64(i), Price: 1, Quantity: 1, TradeTime: exchange.MicrosOf(at)}); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		query sim.KlineQuery
		want  string // first day and number of trades
	}{
		{sim.KlineQuery{Interval: sim.Month}, "2024-02-01:4 2024-03-01:1 2024-04-01:0 2024-05-01:1"},
		{sim.KlineQuery{Interval: sim.Month, Limit: 3}, "2024-03-01:1 2024-04-01:0 2024-05-01:1"},
		{sim.KlineQuery{Interval: sim.Month, Start: 1_706_745_600_000_001, Limit: 1}, "2024-03-01:1"}, // just after 1 February
		{sim.KlineQuery{Interval: sim.Week, Start: 1, Limit: 3}, "2024-01-29:2 2024-02-05:1 2024-02-12:0"},
		{sim.KlineQuery{Interval: 3 * sim.Day, Start: 1, Limit: 2}, "2024-02-02:2 2024-02-05:1"},
	} {
		klines, err := e.Klines(symbol, c.query)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, k := range klines {
			got = append(got, fmt.Sprintf("%s:%d", k.StartTime.Time().UTC().Format(time.DateOnly), k.Trades))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%+v: got %q, want %q", c.query, got, c.want)
		}
	}
}

func TestMemoryForTradesAndKlinesIsBounded(t *testing.T) {
	if testing.Short() {
		t.Skip("takes seconds with the race detector")
	}
	cfg := persistentConfig(t)
	cfg.KeepTrades = 100
	e := mustOpen(t, cfg)
	const minutes = 2 * sim.KeptMinutes
	for i := range minutes {
		err := e.Trade(exchange.TradeEvent{Symbol: symbol, ID: int64(i), Price: 1, Quantity: 1, TradeTime: exchange.Micros(sim.Minute) * exchange.Micros(i)})
		if err != nil {
			t.Fatal(err)
		}
	}
	for range 2 { // the second time after a restart
		trades, bars := e.Kept(symbol)
		if trades < 100 || trades > 100+100/8 || bars < sim.KeptMinutes || bars > sim.KeptMinutes+sim.KeptMinutes/8 {
			t.Errorf("%d trades and %d minutes are in memory", trades, bars)
		}
		weeks, err := e.Klines(symbol, sim.KlineQuery{Interval: sim.Week, Limit: 1})
		if err != nil || len(weeks) != 1 || weeks[0].LastID != minutes-1 || weeks[0].Trades < 1000 {
			t.Errorf("last week %+v, %v", weeks, err)
		}
		cfg.DataDir = copyDir(t, cfg.DataDir)
		e = mustOpen(t, cfg)
	}
}

func TestKlinesWithTradesSkipLongGaps(t *testing.T) {
	e := mustOpen(t, testConfig(t))
	for i, second := range []int64{0, 1, 3, 1_000_000_000, 1_000_000_002} {
		trade := exchange.TradeEvent{Symbol: symbol, ID: int64(i), Price: 1, Quantity: 1, TradeTime: exchange.Micros(second * int64(sim.Second))}
		if err := e.Trade(trade); err != nil {
			t.Fatal(err)
		}
	}
	klines, err := e.Klines(symbol, sim.KlineQuery{Interval: sim.Second, Start: 1, Limit: math.MaxInt, Traded: true})
	var got []exchange.Micros
	for _, k := range klines {
		got = append(got, k.StartTime/exchange.Micros(sim.Second))
	}
	if want := []exchange.Micros{1, 3, 1_000_000_000, 1_000_000_002}; err != nil || !slices.Equal(got, want) {
		t.Errorf("klines at %v, %v; want %v", got, err, want)
	}
}

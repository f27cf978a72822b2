package backtest_test

import (
	"errors"
	"fmt"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
)

func TestCoverage(t *testing.T) {
	at := func(hour int64) exchange.Micros { return exchange.Micros(1704067200+hour*3600) * 1e6 }
	gap := func(from, to int64) backtest.Gap { return backtest.Gap{From: at(from), To: at(to)} }
	for _, tt := range []struct {
		name     string
		trades   [][2]int64 // id and hour
		from, to exchange.Micros
		want     backtest.Coverage
	}{
		{"a quiet market", [][2]int64{{1, 0}, {2, 10}}, 0, 0, backtest.Coverage{From: at(0), To: at(10), Share: d("1")}},
		{"a single trade", [][2]int64{{1, 0}}, 0, 0, backtest.Coverage{From: at(0), To: at(0), Share: d("1")}},
		{"missing ids", [][2]int64{{1, 0}, {5, 1}, {6, 5}, {9, 8}, {10, 10}}, 0, 0, backtest.Coverage{From: at(0), To: at(10), Share: d("0.6"), Gaps: 2, Longest: gap(5, 8)}},
		{"quiet at both ends", [][2]int64{{1, 1}, {2, 9}}, at(0), at(10), backtest.Coverage{From: at(0), To: at(10), Share: d("1")}},
		{"a longer period", [][2]int64{{1, 2}, {2, 5}}, at(0), at(10), backtest.Coverage{From: at(0), To: at(10), Share: d("0.3"), Gaps: 2, Longest: gap(5, 10)}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var trades []exchange.Trade
			for _, trade := range tt.trades {
				trades = append(trades, exchange.Trade{ID: trade[0], Time: at(trade[1]), Price: 5000e4, Quantity: 1e8})
			}
			c := config(t, "XRPUSDT", "100")
			c.AllowHoles, c.From, c.To = true, tt.from, tt.to
			if got := mustRun(t, c, backtest.Memory(trades)).Coverage; fmt.Sprint(got) != fmt.Sprint(tt.want) {
				t.Errorf("coverage %+v, want %+v", got, tt.want)
			}
		})
	}
}

func TestCoverageOfCandles(t *testing.T) {
	const hour, start = exchange.Micros(3600_000_000), exchange.Micros(1704067200_000_000)
	c := config(t, "XRPUSDT", "100")
	c.CandleMinutes, c.From, c.To = 60, start-hour/2, start+19*hour/2
	var trades []exchange.Trade
	for _, h := range []exchange.Micros{0, 1, 2, 3, 6, 7} {
		candle := exchange.Candle{Minutes: 60, StartTime: start + h*hour, Open: d("1"), High: d("1"), Low: d("1"), Close: d("1"), Volume: d("5")}
		trades = backtest.AppendCandle(trades, int64(len(trades))+1, &candle)
	}
	// No candle begins in the first half hour. Two hours are missing in between, and an hour and a half at the end.
	want := backtest.Coverage{From: c.From, To: c.To, Share: d("0.65"), Gaps: 2, Longest: backtest.Gap{From: start + 4*hour, To: start + 6*hour}}
	if got := mustRun(t, c, inBatches(trades, 3)).Coverage; fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("coverage %+v, want %+v", got, want)
	}
}

func TestSkippedIDsOfAPerpetualAreNoGap(t *testing.T) {
	const start = exchange.Micros(1704067200_000_000)
	for _, tt := range []struct {
		name, symbol string
		ids          int64
		pause        exchange.Micros
		gap          bool
	}{
		{"a single id", "LTCUSDT.P", 1, 0, false},
		{"a burst", "LTCUSDT.P", 1000, exchange.Minute, false},
		{"a quiet market", "LTCUSDT.P", 10, exchange.Hour, false},
		{"a busy minute", "LTCUSDT.P", 1001, exchange.Minute, true},
		{"some minutes", "LTCUSDT.P", 11, exchange.Minute + 1, true},
		{"hours of a quiet market", "LTCUSDT.P", 1, exchange.Hour + 1, true},
		{"spot", "XRPUSDT", 1, 0, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			trades := backtest.Memory([]exchange.Trade{
				{ID: 1, Time: start, Price: 50e8, Quantity: 1e8}, {ID: 2 + tt.ids, Time: start + tt.pause, Price: 50e8, Quantity: 1e8},
			})
			c := backtest.DefaultConfig(mustSymbol(t, tt.symbol), localScript(t, "volume", "timeframe = \"1h\"\nentry, exit = volume == 200, volume == 300"))
			c.Settings.Budget = d("1000")
			_, err := backtest.Run(t.Context(), c, trades)
			if _, hole := errors.AsType[*backtest.HoleError](err); hole != tt.gap || !hole && err != nil {
				t.Errorf("error %v, want a gap: %t", err, tt.gap)
			}
			c.AllowHoles = true
			if got := mustRun(t, c, trades); got.Coverage.Gaps > 0 != tt.gap || got.Missing != tt.ids {
				t.Errorf("%d ids missing, coverage %+v", got.Missing, got.Coverage)
			}
		})
	}
}

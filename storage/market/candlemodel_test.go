package market_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/sqlite"
	"hedgehog/storage/storagetest"
)

// candleModel is what should be stored of the one-minute candles of a symbol.
type candleModel struct {
	tb       testing.TB
	db       *storage.DB
	symbol   string
	versions map[int64]int64 // by minute
}

// candle returns the candle of a minute. The higher its version, the more complete it is. Some have
// amounts that do not fit into Units.
func (m *candleModel) candle(n, version int64) exchange.Candle {
	c := exchange.Candle{Symbol: m.symbol, Minutes: 1, StartTime: startOf(n), Open: decimal.New(100+n%7, -2), High: decimal.New(2+version, 0),
		Low: decimal.New(1, -8), Close: decimal.New(100+n%5, -2), Volume: decimal.New(1+version/2, 0), Trades: version % 2}
	if n%97 == 0 {
		c.Low, c.Volume = decimal.New(n+1, -20), c.Volume.Add(decimal.New(1, 20))
	}
	return c
}

func startOf(minute int64) exchange.Micros { return exchange.Micros(minute) * 60_000_000 }

func (m *candleModel) minutes() []int64 { return slices.Sorted(maps.Keys(m.versions)) }

func drawMinute(t *rapid.T) int64 { return rapid.Int64Range(1, 3000).Draw(t, "minute") }

func (m *candleModel) put(t *rapid.T) {
	first, step, version := drawMinute(t), rapid.Int64Range(1, 2).Draw(t, "step"), rapid.Int64Range(0, 3).Draw(t, "version")
	if stored := m.minutes(); len(stored) > 0 && rapid.Bool().Draw(t, "at the end") {
		first = stored[len(stored)-1] + 1
	}
	var candles []exchange.Candle
	var want int64
	for i := range rapid.SampledFrom([]int64{1, 1, 2, 5, 63, 64, 200, 2049}).Draw(t, "count") {
		n := first + i*step
		candles = append(candles, m.candle(n, version))
		if stored, ok := m.versions[n]; !ok || stored < version {
			m.versions[n] = version
			want++
		}
	}
	if rapid.Bool().Draw(t, "out of order") {
		candles = append(candles, m.candle(first, 0))
		slices.Reverse(candles)
	}
	if got, err := m.db.Market.PutCandles(m.tb.Context(), candles); err != nil || got != want {
		t.Fatalf("wrote %d candles, %v; want %d", got, err, want)
	}
}

func (m *candleModel) prune(t *rapid.T) {
	before, stored := drawMinute(t), m.minutes()
	var want int64
	for _, n := range stored {
		if n < before && n != stored[len(stored)-1] {
			delete(m.versions, n)
			want++
		}
	}
	for _, dry := range []bool{true, false} {
		pruned, err := m.db.Market.Prune(m.tb.Context(), m.symbol, market.PruneOptions{Before: startOf(before), Candles: true, DryRun: dry})
		if err != nil || (len(pruned) > 0) != (want > 0) || want > 0 && pruned[0].Rows != want {
			t.Fatalf("dry run %t: pruned %+v, %v; want %d", dry, pruned, err, want)
		}
	}
}

// read compares a part of the candles with the model.
func (m *candleModel) read(t *rapid.T) {
	from := drawMinute(t)
	to, limit := from+rapid.Int64Range(0, 300).Draw(t, "length"), rapid.IntRange(1, 100).Draw(t, "limit")
	want := slices.DeleteFunc(m.minutes(), func(n int64) bool { return n < from || n >= to })
	m.compare(t, m.selected(t, startOf(from), startOf(to)), want)
	latest, err := m.db.Market.Candles(m.tb.Context(), m.symbol, 1, market.CandleRange{From: startOf(from), To: startOf(to), Limit: limit})
	if err != nil {
		t.Fatal(err)
	}
	m.compare(t, latest, want[max(len(want)-limit, 0):])
}

func (m *candleModel) selected(t *rapid.T, from, to exchange.Micros) (candles []exchange.Candle) {
	for c, err := range m.db.Market.SelectCandles(m.tb.Context(), sqlite.Selection{Symbol: m.symbol, From: from, To: to}, 0) {
		if err != nil {
			t.Fatal(err)
		}
		candles = append(candles, c)
	}
	return candles
}

func (m *candleModel) compare(t *rapid.T, got []exchange.Candle, minutes []int64) {
	if len(got) != len(minutes) {
		t.Fatalf("%d candles, want %d", len(got), len(minutes))
	}
	for i, n := range minutes {
		if want := m.candle(n, m.versions[n]); !sameCandle(got[i], want) {
			t.Fatalf("candle %+v, want %+v", got[i], want)
		}
	}
}

func sameCandle(a, b exchange.Candle) bool {
	return a.Symbol == b.Symbol && a.Minutes == b.Minutes && a.StartTime == b.StartTime && a.Trades == b.Trades &&
		a.Open.Equal(b.Open) && a.High.Equal(b.High) && a.Low.Equal(b.Low) && a.Close.Equal(b.Close) && a.Volume.Equal(b.Volume)
}

// checkAll compares all candles, the last one and their range with the model.
func (m *candleModel) checkAll(t *rapid.T) {
	stored := m.minutes()
	m.compare(t, m.selected(t, 0, 0), stored)
	last, ok, err := m.db.Market.LastCandle(m.tb.Context(), m.symbol, 1)
	if err != nil || !ok {
		t.Fatalf("last candle: %t, %v", ok, err)
	}
	m.compare(t, []exchange.Candle{last}, stored[len(stored)-1:])
	count, first, holes := int64(len(stored)), stored[0], int64(0)
	for i, n := range stored[1:] {
		holes += min(n-stored[i]-1, 1)
	}
	r := mustRanges(m.tb, m.db, m.symbol)[0]
	if r.Count != count || r.FirstTime != startOf(first) || r.LastTime != last.StartTime || r.HoleCount != holes || r.Missing != stored[count-1]-first+1-count {
		t.Fatalf("range %+v, want %d candles from minute %d to %d with %d holes", r, count, first, stored[count-1], holes)
	}
}

func TestCandlesAreThoseOfAModel(t *testing.T) {
	db, symbols := storagetest.New(t), 0
	rapid.Check(t, func(rt *rapid.T) {
		symbols++
		m := &candleModel{t, db, fmt.Sprint("S", symbols), map[int64]int64{}}
		m.put(rt)
		for range rapid.IntRange(1, 10).Draw(rt, "steps") {
			actions := []func(*rapid.T){m.put, m.put, m.read, m.prune}
			actions[rapid.IntRange(0, len(actions)-1).Draw(rt, "action")](rt)
		}
		m.checkAll(rt)
	})
}

package candle

import (
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// addMinutes adds a trade in each minute from first to last, at a price of the minute's number.
func addMinutes(c *Set, first, last int) {
	for n := first; n <= last; n++ {
		c.Add(&exchange.Trade{Time: exchange.Micros(n) * exchange.Minute, Price: exchange.Units(n) * 1e8, Quantity: 1e8})
	}
}

func TestCandlesAreShownWhenAllSeriesAreComplete(t *testing.T) {
	short, long := strategy.Series{Minutes: 1, Count: 2}, strategy.Series{Minutes: 5, Count: 2}
	var c Set
	c.Reset([]strategy.Series{short, long})
	views := make([]strategy.Candles, 2)
	addMinutes(&c, 10, 19)
	if c.Show(views) || !slices.Equal(c.Missing(), []strategy.Series{long}) {
		t.Errorf("missing %v, want %v and nothing shown", c.Missing(), long)
	}
	if got, want := c.Wait(19*exchange.Minute), (Wait{long, 20 * exchange.Minute}); got != want {
		t.Errorf("waits for %+v, want %+v", got, want)
	}
	addMinutes(&c, 20, 20)
	if !c.Show(views) || !slices.Equal(views[1].Close, []float64{14, 19}) {
		t.Errorf("closes %v, want 14 and 19", views[1].Close)
	}
	if next, later := c.NextClose(0), c.NextClose(23*exchange.Minute); next != 21*exchange.Minute || later != 23*exchange.Minute {
		t.Errorf("next closes at %d and %d, want the minutes 21 and 23", next, later)
	}
}

func TestCandlesAreKeptUntilTheyAreDropped(t *testing.T) {
	own, other := strategy.Series{Minutes: 1, Count: 1}, strategy.Series{Symbol: "BTCUSDT", Minutes: 5, Count: 1}
	var c Set
	c.Reset([]strategy.Series{own})
	addMinutes(&c, 10, 11)
	c.Reset([]strategy.Series{own, other})
	if !slices.Equal(c.Missing(), []strategy.Series{other}) {
		t.Errorf("missing %v, want only the new series", c.Missing())
	}
	c.Load(11*exchange.Minute, other, []exchange.Candle{{StartTime: 5 * exchange.Minute}})
	if c.Drop(); c.Outdated() || !slices.Equal(c.Missing(), []strategy.Series{own}) {
		t.Errorf("missing %v, want only the series of the book's symbol", c.Missing())
	}
	if addMinutes(&c, 14, 15); !c.Outdated() || !slices.Equal(c.Missing(), []strategy.Series{other}) {
		t.Errorf("missing %v, want the other symbol's series after its candle has closed", c.Missing())
	}
}

func TestOnlyReloadsThatChangeAnEarlierCandleCount(t *testing.T) {
	// load passes the minutes up to last, which is the current one. The minute corrected has another volume.
	load := func(c *Set, of strategy.Series, last, corrected int64) {
		var candles []exchange.Candle
		for n := last - 5; n <= last; n++ {
			price := decimal.New(n, 0)
			candle := exchange.Candle{StartTime: exchange.Micros(n) * exchange.Minute, Open: price, High: price, Low: price, Close: price}
			if n == corrected {
				candle.Volume = price
			}
			candles = append(candles, candle)
		}
		c.Load(exchange.Micros(last)*exchange.Minute, of, candles)
	}
	own, other := strategy.Series{Minutes: 1, Count: 5}, strategy.Series{Symbol: "BTCUSDT", Minutes: 1, Count: 5}
	for name, tt := range map[string]struct {
		of      strategy.Series
		discard func(*Set)
	}{
		"dropped":                    {own, (*Set).Drop},
		"dropped twice":              {own, func(c *Set) { c.Drop(); addMinutes(c, 21, 22); c.Drop() }},
		"expired":                    {own, func(c *Set) { c.Expire(22 * exchange.Minute) }},
		"another symbol, by a trade": {other, func(c *Set) { addMinutes(c, 22, 22) }},
		"another symbol, by time":    {other, func(c *Set) { c.Close(22 * exchange.Minute) }},
	} {
		for corrected, want := range map[int64]int{0: 0, 17: 1, 19: 1, 20: 0} {
			var c Set
			c.Reset([]strategy.Series{tt.of})
			load(&c, tt.of, 20, 0)
			tt.discard(&c)
			load(&c, tt.of, 22, corrected)
			if c.Changes() != want || len(c.Missing()) > 0 {
				t.Errorf("%s, minute %d corrected: %d changes and %v missing, want %d", name, corrected, c.Changes(), c.Missing(), want)
			}
		}
	}
}

func TestLongerSeriesLooksAheadToTheEndOfItsOwnBlock(t *testing.T) {
	var upcoming []exchange.Trade
	for n := 11; n < 1100; n++ {
		upcoming = append(upcoming, exchange.Trade{Time: exchange.Minutes(n), Price: exchange.Units(n) * 1e8, Quantity: 1e8})
	}
	c := NewSet(nil, func() []exchange.Trade { return upcoming })
	c.Reset([]strategy.Series{{Minutes: 1, Count: 1}, {Minutes: 5, Count: 1}})
	addMinutes(&c, 5, 10)
	for now := 10; now < 900; now, upcoming = now+1, upcoming[1:] {
		views := c.lastUpcoming(strategy.BlockLength)[0].Candles
		for i, minutes := range []int{1, 5} {
			block := minutes * strategy.BlockLength
			end := (now - now%minutes + block - 1) / block * block
			if v := views[i]; v.Time != exchange.Minutes(end) || v.Close[len(v.Close)-1] != float64(end-1) {
				t.Fatalf("minute %d: the candles of %d minutes end at %d, want the minute %d", now, minutes, v.Time/exchange.Minute, end)
			}
		}
		c.AddAll(upcoming[:1])
	}
}

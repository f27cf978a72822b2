package candle

import (
	"slices"
	"testing"

	"hedgehog/exchange"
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

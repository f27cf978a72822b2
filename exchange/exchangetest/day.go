package exchangetest

import (
	"iter"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"hedgehog/exchange"
)

// Day is a day of generated trades of XRPETH, at prices near 0.0015 that rise by a few percent.
// Trades come in bursts, many have the same time or price, and many minutes have none.
type Day int

// The days are 11 and 12 October 2019.
const (
	FirstDay Day = iota
	SecondDay
)

// The number of trades of each day, and their ids, which are consecutive through both days.
const (
	FirstDayTrades  = 5987
	SecondDayTrades = 4201

	FirstID         = 27_400_113
	FirstDayLastID  = FirstID + FirstDayTrades - 1
	SecondDayLastID = FirstDayLastID + SecondDayTrades
)

// tradeSeed gives prices at which every built-in strategy and example script opens and closes positions.
const tradeSeed = 6

// Trades returns the trades of the days in a new slice.
func Trades(days ...Day) []exchange.Trade {
	m := market{random: rand.New(rand.NewPCG(tradeSeed, 0)), id: FirstID, middle: 150_000}
	both := [][]exchange.Trade{m.day(FirstDay.start(), FirstDayTrades), m.day(SecondDay.start(), SecondDayTrades)}
	var trades []exchange.Trade
	for _, d := range days {
		trades = append(trades, both[d]...)
	}
	return trades
}

func (d Day) start() time.Time { return time.Date(2019, time.October, 11+int(d), 0, 0, 0, 0, time.UTC) }

// Events returns the trades as live events, like the reader of a dump. The error is always nil.
func (d Day) Events() iter.Seq2[exchange.TradeEvent, error] {
	return func(yield func(exchange.TradeEvent, error) bool) {
		for _, t := range Trades(d) {
			event := t.Event("XRPETH")
			event.Source = exchange.Live
			if !yield(event, nil) {
				return
			}
		}
	}
}

// CSV returns the trades as in Binance's archive: without a header, and with times in milliseconds.
func (d Day) CSV() []byte {
	var text []byte
	for _, t := range Trades(d) {
		text = append(strconv.AppendInt(text, t.ID, 10), ',')
		for _, amount := range []exchange.Units{t.Price, t.Quantity, t.Price * (t.Quantity / one)} {
			text = append(amount.AppendFixed(text), ',')
		}
		text = strconv.AppendInt(text, t.Time.Time().UnixMilli(), 10)
		if t.BuyerIsMaker {
			text = append(text, ",True,True\n"...)
		} else {
			text = append(text, ",False,True\n"...)
		}
	}
	return text
}

// File writes CSV to a temporary file, such as XRPETH-trades-2019-10-11.csv, and returns its path.
func (d Day) File(tb testing.TB) string {
	tb.Helper()
	return writeFile(tb, "XRPETH-trades-"+d.start().Format(time.DateOnly)+".csv", d.CSV())
}

func writeFile(tb testing.TB, name string, content []byte) (path string) {
	tb.Helper()
	path = filepath.Join(tb.TempDir(), name)
	if err := os.WriteFile(path, content, 0o600); err != nil {
		tb.Fatal(err)
	}
	return path
}

// one is the amount 1.
const one exchange.Units = 1e8

// market generates the trades of orders that take from a book.
type market struct {
	random *rand.Rand
	id     int64          // of the next trade
	middle exchange.Units // between the best bid and the best ask
	burst  int            // orders left in the current burst
}

// day returns the next n trades, spread over the day that begins at start.
func (m *market) day(start time.Time, n int) []exchange.Trade {
	trades := make([]exchange.Trade, 0, n)
	var elapsed exchange.Micros
	for len(trades) < n {
		elapsed += m.pause()
		sell := m.random.IntN(2) == 0
		for _, price := range m.prices(sell) {
			if len(trades) < n {
				quantity := exchange.Units(1+m.skewed(3, 11)<<m.skewed(0, 3)) * one
				trades = append(trades, exchange.Trade{ID: m.id, Time: elapsed, Price: price, Quantity: quantity, BuyerIsMaker: sell})
				m.id++
			}
		}
	}
	// Stretch the pauses so that they fill the day.
	const day = 86_400_000 // milliseconds
	total := int64(elapsed+m.pause())/1000 + 1
	for i, t := range trades {
		trades[i].Time = exchange.MicrosOfMillis(start.UnixMilli() + int64(t.Time)/1000*day/total)
	}
	return trades
}

// pause returns the time until the next order.
func (m *market) pause() exchange.Micros {
	switch chance := m.random.IntN(1000); {
	case m.burst > 0:
		m.burst--
		return exchange.MicrosOfMillis(m.skewed(2, 11))
	case chance < 2:
		m.burst = 50 + m.random.IntN(150)
	case chance < 4:
		return exchange.MicrosOfMillis(300_000 + m.random.Int64N(400_000))
	}
	return exchange.MicrosOfMillis(m.skewed(5, 18))
}

// prices returns the prices of the trades of the next order. Most orders have one trade. A large one
// has dozens, at prices that get worse.
func (m *market) prices(sell bool) []exchange.Units {
	if m.random.IntN(3) > 0 {
		m.middle += exchange.Units(m.random.Int64N(242) - 119) // up by 1.5 ticks on average
	}
	worse := exchange.Units(1)
	if sell {
		worse = -worse // wraps around, as do the sums
	}
	n := 1
	if m.random.IntN(6) == 0 {
		n += int(m.skewed(1, 3))
	} else if m.random.IntN(200) == 0 {
		n += m.random.IntN(40)
	}
	prices := []exchange.Units{m.middle + 50*worse}
	for i := 1; i < n; i++ {
		prices = append(prices, prices[i-1]+worse*exchange.Units(m.skewed(0, 6)))
	}
	return prices
}

// skewed returns a number below 2^k, for a random k from low to high. So small numbers are frequent.
func (m *market) skewed(low, high int) int64 {
	return m.random.Int64N(1 << (low + m.random.IntN(high-low+1)))
}

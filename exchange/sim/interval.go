package sim

import (
	"time"

	"hedgehog/exchange"
)

// Interval is the length of klines in microseconds. They start at multiples of it, in UTC, except those
// of a Week and a Month.
type Interval exchange.Micros

// Some intervals.
const (
	Second          = Interval(exchange.Second)
	Minute          = 60 * Second
	Hour            = 60 * Minute
	Day             = 24 * Hour
	Week            = 7 * Day // starts on a Monday
	Month  Interval = -1      // a calendar month
)

// start returns the start of the kline that contains t.
func (i Interval) start(t exchange.Micros) exchange.Micros {
	switch i {
	case Week:
		const sinceMonday = 3 * exchange.Micros(Day) // 1970 began on a Thursday
		return t - (t+sinceMonday)%exchange.Micros(Week)
	case Month:
		year, month, _ := t.Time().UTC().Date()
		return exchange.MicrosOf(time.Date(year, month, 1, 0, 0, 0, 0, time.UTC))
	default:
		return t - t%exchange.Micros(i)
	}
}

// end returns the start of the next kline after the one that starts at a time.
func (i Interval) end(start exchange.Micros) exchange.Micros {
	if i == Month {
		return exchange.MicrosOf(start.Time().UTC().AddDate(0, 1, 0))
	}
	return start + exchange.Micros(i)
}

// back returns the start of the kline that is n before the one that starts at a time, but not one before
// first.
func (i Interval) back(start, first exchange.Micros, n int) exchange.Micros {
	for ; n > 0 && start > first; n-- {
		start = i.start(start - 1)
	}
	return max(start, first)
}

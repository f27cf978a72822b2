package exchange

import (
	"fmt"
	"math"
	"time"

	"hedgehog/exchange/decimal"
)

// Micros is the time in microseconds since the Unix epoch, UTC.
//
// It is the finest resolution that the exchange provides.
type Micros int64

// Lengths of time, for arithmetic with Micros.
const (
	Second Micros = 1_000_000
	Minute        = 60 * Second
	Hour          = 60 * Minute
	Day           = 24 * Hour
)

// Minutes returns the length of n minutes, such as that of a candle.
func Minutes(n int) Micros { return Micros(n) * Minute }

// MicrosOf returns t in microseconds since the Unix epoch.
func MicrosOf(t time.Time) Micros { return Micros(t.UnixMicro()) }

// MicrosOfMillis converts milliseconds since the Unix epoch.
func MicrosOfMillis(ms int64) Micros { return Micros(ms * 1000) }

// minMicros separates the units of timestamps. As milliseconds it is a time in the year
// 5138, as microseconds one in 1973.
const minMicros = 100_000_000_000_000

// MicrosOfTimestamp converts a timestamp of the exchange, which is in milliseconds or in
// microseconds since the Unix epoch. It tells the two apart by their magnitude.
func MicrosOfTimestamp(n int64) Micros {
	if n < minMicros {
		return MicrosOfMillis(n)
	}
	return Micros(n)
}

// Millis returns m in whole milliseconds, rounded towards zero.
func (m Micros) Millis() int64 { return int64(m) / 1000 }

// Time returns m as a time in UTC.
func (m Micros) Time() time.Time { return time.UnixMicro(int64(m)).UTC() }

// Source is where a trade event comes from.
//
// Only Live events may trigger orders: the prices of the others are out of date.
type Source uint8

// The sources of trade events.
const (
	Live     Source = iota // received when it happened
	Backfill               // fetched to fill a gap
	Replay                 // replayed from storage
)

// String returns the source's name in lower case.
func (s Source) String() string {
	switch s {
	case Live:
		return "live"
	case Backfill:
		return "backfill"
	case Replay:
		return "replay"
	default:
		return "unknown"
	}
}

// MarshalText implements encoding.TextMarshaler with the result of String.
func (s Source) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler for the names that String returns.
func (s *Source) UnmarshalText(text []byte) error {
	for _, known := range [...]Source{Live, Backfill, Replay} {
		if string(text) == known.String() {
			*s = known
			return nil
		}
	}
	return fmt.Errorf("source %q: want live, backfill or replay", text)
}

// TradeEvent is a trade on the exchange.
//
// A published event is shared by pointer and must not be modified.
type TradeEvent struct {
	Symbol string `json:"symbol"`
	// Consecutive for each symbol: a missing id means a missed trade.
	ID        int64  `json:"trade_id"`
	Price     Units  `json:"price"`      // in the quote asset, for one unit of the base asset
	Quantity  Units  `json:"quantity"`   // in the base asset
	TradeTime Micros `json:"trade_time"` // when the exchange matched the trade
	// When the exchange sent the event. Only live trades have it.
	//
	// It is not stored.
	EventTime    Micros `json:"event_time,omitempty"`
	BuyerIsMaker bool   `json:"buyer_is_maker"`
	Source       Source `json:"source"`
}

// Candle is an OHLC candle of a symbol. It covers the trades from start_time on, for the given number of minutes.
type Candle struct {
	Symbol    string          `json:"symbol"`
	Minutes   int             `json:"minutes"`
	StartTime Micros          `json:"start_time"`
	Open      decimal.Decimal `json:"open"`
	High      decimal.Decimal `json:"high"`
	Low       decimal.Decimal `json:"low"`
	Close     decimal.Decimal `json:"close"`
	Volume    decimal.Decimal `json:"volume"` // in the base asset
	Trades    int64           `json:"trades"`
}

// Next returns the candle after c if there are no trades in it: the close of c is its price.
func (c Candle) Next() Candle {
	return Candle{
		Symbol: c.Symbol, Minutes: c.Minutes, StartTime: c.StartTime + Minutes(c.Minutes),
		Open: c.Close, High: c.Close, Low: c.Close, Close: c.Close,
	}
}

// CandleMinutes are the supported candle lengths in minutes.
var CandleMinutes = [...]int{1, 5, 15, 60, 240, 1440}

// StoredMinutes are the lengths that a database can have: CandleMinutes, and those that only come from imported files.
var StoredMinutes = [...]int{1, 3, 5, 15, 30, 60, 240, 1440}

// CandleStart returns the start of the candle that contains t: t rounded down to a
// multiple of the candle's length, counted from the Unix epoch, or from a Monday for a week.
func CandleStart(t Micros, minutes int) Micros {
	if minutes == WeekMinutes {
		day := CandleStart(t, 1440)
		return day - Minutes(1440*int((day.Time().UTC().Weekday()+6)%7))
	}
	if t >= 0 && t/Minute <= math.MaxUint32 { // a division of 32 bits is several times faster
		minute := uint32(t / Minute)
		return Micros(minute-minute%uint32(minutes)) * Minute
	}
	length := Minutes(minutes)
	start := t - t%length
	if t < 0 && start != t {
		start -= length
	}
	return start
}

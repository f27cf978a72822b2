package strategy

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
)

// Duration is a duration such as 90s, 10m, 12h or 3d.
type Duration time.Duration

// Common durations.
const (
	Minute = Duration(time.Minute)
	Day    = 24 * Duration(time.Hour)
)

// Micros returns d in microseconds, to be added to a time of the exchange.
func (d Duration) Micros() exchange.Micros { return exchange.Micros(time.Duration(d).Microseconds()) }

// Number returns d as a value of the unit Nanoseconds.
func (d Duration) Number() decimal.Decimal { return decimal.NewFromInt(int64(d)) }

// String returns d without units that are zero: "3d", "1h30m" or "0s".
func (d Duration) String() string { return human.Duration(time.Duration(d)) }

// MarshalText implements encoding.TextMarshaler with the result of String.
func (d Duration) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler for "90s", "1h30m", "3d" or "1d12h". Nodes of all releases
// must read the replicated log alike, so it does not take the other forms of human.ParseDuration.
func (d *Duration) UnmarshalText(text []byte) error {
	invalid := func() error {
		return fmt.Errorf("duration %.50q: want a number with a unit, such as 90s, 10m, 12h or 3d", text)
	}
	rest, days := string(text), Duration(0)
	if number, after, ok := strings.Cut(rest, "d"); ok {
		n, err := strconv.Atoi(number)
		if err != nil || n < 0 || n > 100_000 {
			return invalid()
		}
		days, rest = Duration(n)*Day, cmp.Or(after, "0")
	}
	clock, err := time.ParseDuration(rest)
	if err != nil || clock < 0 {
		return invalid()
	}
	*d = days + Duration(clock)
	return nil
}

package human

import (
	"errors"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"hedgehog/exchange/decimal"
)

const day = 24 * time.Hour

var errDuration = errors.New("want a number with a unit, such as 90s, 10m, 12h or 3d")

// units has the units of durations by their names in lower case.
var units = map[string]time.Duration{
	"ns": time.Nanosecond, "us": time.Microsecond, "µs": time.Microsecond, "μs": time.Microsecond, "ms": time.Millisecond,
	"s": time.Second, "sec": time.Second, "secs": time.Second, "second": time.Second, "seconds": time.Second,
	"m": time.Minute, "min": time.Minute, "mins": time.Minute, "minute": time.Minute, "minutes": time.Minute,
	"h": time.Hour, "hr": time.Hour, "hrs": time.Hour, "hour": time.Hour, "hours": time.Hour,
	"d": day, "day": day, "days": day,
	"w": 7 * day, "week": 7 * day, "weeks": 7 * day,
}

// term matches the first number of a duration and its unit.
var term = regexp.MustCompile(`^([\d_.]+)\s*(\pL+)\s*`)

// ParseDuration parses a duration such as 90s, 1h30m, 1.5d, 2w or "15 minutes". It can have a sign. Only 0
// needs no unit. A day has 24 hours.
func ParseDuration(text string) (time.Duration, error) {
	rest, negative := strings.CutPrefix(strings.TrimSpace(text), "-")
	if !negative {
		rest = strings.TrimPrefix(rest, "+")
	}
	if rest == "0" {
		return 0, nil
	}
	var sum decimal.Decimal
	for {
		m := term.FindStringSubmatch(rest)
		if m == nil || m[2] == "M" { // a month at exchanges
			return 0, errDuration
		}
		n, err := ParseNumber(strings.TrimSuffix(m[1], "."))
		unit, known := units[strings.ToLower(m[2])]
		sum = sum.Add(n.Mul(decimal.NewFromInt(int64(unit))))
		if err != nil || !known || sum.GreaterThan(decimal.NewFromInt(math.MaxInt64)) {
			return 0, errDuration
		}
		if rest = rest[len(m[0]):]; rest == "" {
			break
		}
	}
	if negative {
		sum = sum.Neg()
	}
	return time.Duration(sum.IntPart()), nil
}

// Duration formats d without units that are zero: "3d", "1h30m" or "0s".
func Duration(d time.Duration) string {
	if d == 0 {
		return "0s"
	}
	text, days, rest := "", d/day, d%day
	if d < 0 {
		text, days, rest = "-", -days, -rest
	}
	if days > 0 {
		text += strconv.FormatInt(int64(days), 10) + "d"
	}
	if rest == 0 {
		return text
	}
	clock := rest.String()
	for _, zero := range []string{"m0s", "h0m"} { // time.Duration writes "1h0m0s"
		if strings.HasSuffix(clock, zero) {
			clock = clock[:len(clock)-2]
		}
	}
	return text + clock
}

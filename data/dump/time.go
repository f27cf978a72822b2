package dump

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
)

// DateOrder says what comes first in a date such as 01/02/2024.
type DateOrder string

// The orders of a date.
const (
	DayFirst   DateOrder = "day-first"
	MonthFirst DateOrder = "month-first"
)

// Times are from 2001 to 2286. So the number of digits tells the unit of a timestamp.
const (
	firstTime exchange.Micros = 1e15
	endOfTime exchange.Micros = 1e16
)

var (
	errTime = errors.New("want a time such as 2024-01-31 08:00:00, or seconds, milliseconds or microseconds since 1970")
	errLost = errors.New("a spreadsheet has cut off the last digits: use the original file, or save the column as whole numbers")
)

// notation is how a file writes numbers and times.
type notation struct {
	sign  byte // decimal sign
	dates DateOrder
	zone  *time.Location // of times without one
}

// parseTime parses a time. If the clocks of the zone showed it twice, it returns the earlier one unless that is
// before notBefore.
func (n *notation) parseTime(text string, notBefore exchange.Micros) (t exchange.Micros, err error) {
	if whole, err := strconv.ParseUint(text, 10, 63); err == nil && len(text) > 8 {
		t = timestamp(int64(whole))
	} else if t, err = n.parseOtherTime(text, notBefore); err != nil {
		return 0, err
	}
	if t < firstTime || t >= endOfTime {
		return 0, errTime
	}
	return t, nil
}

// timestamp converts seconds, milliseconds, microseconds or nanoseconds since 1970.
func timestamp(n int64) exchange.Micros {
	switch t := exchange.Micros(n); {
	case t < endOfTime/exchange.Second:
		return t * exchange.Second
	case t < endOfTime/1000:
		return t * 1000
	case t < endOfTime:
		return t
	default:
		return t / 1000
	}
}

func (n *notation) parseOtherTime(text string, notBefore exchange.Micros) (exchange.Micros, error) {
	if strings.HasSuffix(text, "-AM") || strings.HasSuffix(text, "-PM") { // as in 2017-07-01 11-AM
		text = text[:len(text)-len("-AM")] + ":00 " + text[len(text)-len("AM"):]
	}
	zone := n.zone
	if !strings.Contains(text, ":") {
		if d, ok := parseNumber(text, n.sign); ok && d.NumDigits()+int(d.Exponent()) != len("20240131") {
			return n.timeOfNumber(d, notBefore)
		}
		zone = time.UTC // the days of the exchange
	}
	// The most common forms are parsed much faster this way.
	if len(text) > len(time.DateTime) && text[len(time.DateOnly)] == 'T' {
		if t, err := time.Parse(time.RFC3339, text); err == nil {
			return exchange.MicrosOf(t), nil
		}
	}
	if len(text) == len(time.DateTime) && zone == time.UTC {
		if t, err := time.Parse(time.DateTime, text); err == nil {
			return exchange.MicrosOf(t), nil
		}
	}
	t, err := human.ParseTime(n.yearFirst(text), zone)
	if twice, ok := errors.AsType[*human.AmbiguousTimeError](err); ok && twice.Repeated {
		if t, err = twice.First, nil; exchange.MicrosOf(t) < notBefore {
			t = twice.Second
		}
	}
	if err != nil {
		if _, errUTC := human.ParseTime(n.yearFirst(text), time.UTC); errUTC == nil {
			return 0, fmt.Errorf("the clocks of %s skipped this time: give the zone of the file with --timezone", zone)
		}
		return 0, errTime
	}
	return exchange.MicrosOf(t), nil
}

// timeOfNumber converts a timestamp that is not written as a whole number, or the days since 1899-12-30 by which
// spreadsheets count.
func (n *notation) timeOfNumber(d decimal.Decimal, notBefore exchange.Micros) (exchange.Micros, error) {
	const daysTo1970 = 25569
	switch digits := d.NumDigits() + int(d.Exponent()); {
	case d.Exponent() > 0 && d.NumDigits() <= 6:
		return 0, errLost
	case digits == 5:
		unit := int64(1000)
		if d.Exponent() > -8 { // too few places for milliseconds
			unit = int64(exchange.Second)
		}
		since1970 := d.Sub(decimal.NewFromInt(daysTo1970)).Mul(decimal.NewFromInt(int64(exchange.Day)/unit)).Round(0).IntPart() * unit
		return n.parseOtherTime(exchange.Micros(since1970).Time().Format("2006-01-02 15:04:05.000"), notBefore)
	case digits == 10, digits == 13, digits == 16, digits == 19:
		return exchange.Micros(d.Shift(int32(16 - digits)).Round(0).IntPart()), nil
	}
	return 0, errTime
}

// yearLast matches the beginning of a time such as 31/01/2024 or 1/31/24.
var yearLast = regexp.MustCompile(`^(\d\d?)([-/.])(\d\d?)(?:[-/.](\d{4})|[/.](\d\d))\b`)

// yearFirst rewrites a date that ends with the year as 2024-01-31.
func (n *notation) yearFirst(text string) string {
	if len(text) < 3 || isDigit(text[1]) && isDigit(text[2]) {
		return text
	}
	m := yearLast.FindStringSubmatch(text)
	if m == nil {
		return text
	}
	day, month, year := m[1], m[3], m[4]
	if n.dates == MonthFirst {
		day, month = month, day
	}
	if year == "" {
		year = "20" + m[5]
	}
	return year + "-" + month + "-" + day + text[len(m[0]):]
}

// dateOrderOf returns the order that a time shows. It is empty if the time fits both; matters then reports
// whether they give different days.
func dateOrderOf(text string) (order DateOrder, matters bool) {
	m := yearLast.FindStringSubmatch(text)
	if m == nil {
		return "", false
	}
	a, _ := strconv.Atoi(m[1])
	b, _ := strconv.Atoi(m[3])
	switch {
	case a > 12, m[2] == ".":
		return DayFirst, true
	case b > 12:
		return MonthFirst, true
	}
	return "", a != b
}

// errUnclearDate returns the error for a date that can be read in two ways, and nil for "".
func errUnclearDate(text string) error {
	if text == "" {
		return nil
	}
	return fmt.Errorf("%.60q can begin with the day or with the month: choose with --dates %s or --dates %s", text, DayFirst, MonthFirst)
}

// lacksZone reports whether the time that text means depends on the zone.
func (n notation) lacksZone(text string) bool {
	n.zone = time.UTC
	utc, _ := n.parseTime(text, 0)
	n.zone = time.FixedZone("+01", 3600)
	other, _ := n.parseTime(text, 0)
	return utc != other
}

package human

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // for machines without time zones
)

var (
	errTime = errors.New("want a date such as 2019-10-11 or a time such as 2019-10-11T08:30:00Z")
	errZone = errors.New("want a time zone such as UTC, Europe/Berlin, +02:00 or local")
)

// AmbiguousTimeError is the error for text that can mean two times.
type AmbiguousTimeError struct {
	// Repeated is true if the clocks were set back, so that they showed the time twice. First is then the
	// earlier time. Otherwise the date is like 01/02/2024, and First has the day before the month.
	Repeated      bool
	First, Second time.Time
}

func (e *AmbiguousTimeError) Error() string {
	layout := time.DateOnly
	if e.Repeated {
		layout = time.RFC3339
	}
	return fmt.Sprintf("it has two meanings: write %s or %s", e.First.Format(layout), e.Second.Format(layout))
}

// dateTime matches the three fields of a date, which can be 20191011, then the time of day and the zone.
var dateTime = regexp.MustCompile(`(?i)^(?:(\d{4})(\d\d)(\d\d)|(\d{1,4}|[a-z]{3,9})([-/. ]) ?(\d{1,2}|[a-z]{3,9})[-/., ] ?(\d{1,4}))` +
	`(?:(?:T|,? )(\d{1,2}):(\d\d)(?::(\d\d)(?:[.,](\d+))?)?(?: ?([AP])M\b)?)? ?(\S*)$`)

// ParseTime parses a date, which means its midnight, or a date with a time of day:
//
//	2019-10-11   2019/10/11   20191011   11.10.2019   11 Oct 2019   October 11, 2019
//	2019-10-11 08:30   2019-10-11T08:30:00.123   10/25/2019 8:30 PM
//
// The time is in zone unless the text ends with another: Z, what ParseZone takes, or an abbreviation of
// zone, such as CEST. The error is an *AmbiguousTimeError if the text can mean two times.
func ParseTime(text string, zone *time.Location) (time.Time, error) {
	m := dateTime.FindStringSubmatch(strings.Join(strings.Fields(text), " "))
	if m == nil {
		return time.Time{}, errTime
	}
	a, b, c, separator := m[1]+m[4], m[2]+m[6], m[3]+m[7], m[5]
	var readings [][3]string // year, month and day
	switch {
	case len(a) == 4 && atoi(a) > 0 && len(c) <= 2:
		readings = [][3]string{{a, b, c}}
	case len(c) != 4:
	case separator == "." && atoi(a) > 0 || a == b:
		readings = [][3]string{{c, b, a}}
	default:
		readings = [][3]string{{c, b, a}, {c, a, b}}
	}
	clock, ok := timeOfDay(m[8], m[9], m[10], m[11], m[12])
	if !ok {
		return time.Time{}, errTime
	}
	var times []time.Time
	for _, r := range readings {
		date := time.Date(atoi(r[0]), month(r[1]), atoi(r[2]), 0, 0, 0, 0, time.UTC)
		if date.Month() != month(r[1]) || date.Day() != atoi(r[2]) {
			continue
		}
		t, err := inZone(date.Add(clock), zone, m[13], m[8] == "")
		if err != nil {
			return time.Time{}, err
		}
		times = append(times, t)
	}
	switch {
	case len(times) == 0:
		return time.Time{}, errTime
	case len(times) == 2 && !times[0].Equal(times[1]):
		return time.Time{}, &AmbiguousTimeError{First: times[0], Second: times[1]}
	}
	return times[0], nil
}

// atoi returns the value of a few digits, and 0 for other text.
func atoi(digits string) int {
	n, _ := strconv.Atoi(digits)
	return n
}

// month returns the month with the number or the English name, which can be shortened.
func month(text string) time.Month {
	for m := time.January; m <= time.December; m++ {
		if name := m.String(); len(text) <= len(name) && strings.EqualFold(text, name[:len(text)]) {
			return m
		}
	}
	return time.Month(atoi(text))
}

// timeOfDay returns the time since midnight. half is the A of AM, the P of PM, or empty.
func timeOfDay(hours, minutes, seconds, fraction, half string) (d time.Duration, ok bool) {
	h, m, s := atoi(hours), atoi(minutes), atoi(seconds)
	ok = h < 24 && m < 60 && s < 60 && (half == "" || h >= 1 && h <= 12)
	switch half {
	case "A", "a":
		h %= 12
	case "P", "p":
		h = h%12 + 12
	}
	return time.Duration(h*3600+m*60+s)*time.Second + time.Duration(atoi((fraction + "000000000")[:9])), ok
}

// inZone returns the time at which the clocks of a zone show what wall has in UTC. name is the zone in the
// text, if it has one. A whole day begins at its first moment, even if clocks skip or repeat its midnight.
func inZone(wall time.Time, zone *time.Location, name string, wholeDay bool) (time.Time, error) {
	var times []time.Time
	for _, near := range []time.Time{wall.Add(-day), wall.Add(day)} { // before and after a change of the clocks
		abbreviation, offset := near.In(zone).Zone()
		t := wall.Add(-time.Duration(offset) * time.Second).In(zone)
		if _, actual := t.Zone(); name == abbreviation || name == "" && actual == offset {
			times = append(times, t)
		}
	}
	switch {
	case len(times) == 2 && !times[0].Equal(times[1]) && !wholeDay:
		return time.Time{}, &AmbiguousTimeError{Repeated: true, First: times[0], Second: times[1]}
	case len(times) > 0:
		return times[0], nil
	case name != "":
		named, err := ParseZone(name)
		if err != nil || wholeDay && strings.ContainsAny(name[:1], "+-") { // 2019-10-11-08 may mean 8 o'clock
			return time.Time{}, errTime
		}
		return inZone(wall, named, "", wholeDay)
	case wholeDay:
		_, change := wall.Add(-day).In(zone).ZoneBounds()
		return change, nil
	}
	return time.Time{}, fmt.Errorf("the clocks of %s skipped this time: want another time or zone", zone)
}

var zoneOffset = regexp.MustCompile(`(?i)^(?:UTC|GMT)?([+-])(\d\d?)(?::?([0-5]\d))?$`)

// ParseZone parses a time zone: UTC, a name such as Europe/Berlin, an offset such as +02:00 or UTC+2, or
// "local" for the zone of this machine.
func ParseZone(text string) (*time.Location, error) {
	text = strings.TrimSpace(text)
	switch strings.ToLower(text) {
	case "utc", "gmt", "z":
		return time.UTC, nil
	case "local":
		return time.Local, nil
	}
	if m := zoneOffset.FindStringSubmatch(text); m != nil && atoi(m[2]) <= 24 {
		hours, minutes := atoi(m[2]), cmp.Or(m[3], "00")
		return time.FixedZone(fmt.Sprintf("%s%02d:%s", m[1], hours, minutes), atoi(m[1]+"1")*(hours*3600+atoi(minutes)*60)), nil
	}
	zone, err := time.LoadLocation(text)
	if err != nil || text == "" {
		return nil, errZone
	}
	return zone, nil
}

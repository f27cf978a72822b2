package reports

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
)

// ErrInvalid is returned for a query that the user has to change.
var ErrInvalid = errors.New("invalid report")

// maxPeriods is the maximum number of days, weeks or months in a report.
const maxPeriods = 1000

// checkPeriod validates a query, and returns its time zone.
func checkPeriod(q api.ReportQuery, now exchange.Micros) (*time.Location, error) {
	zone, err := human.ParseZone(cmp.Or(q.Timezone, "UTC"))
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: timezone %.50q: %w", ErrInvalid, q.Timezone, err)
	case q.By != "" && q.By != "day" && q.By != "week" && q.By != "month":
		return nil, fmt.Errorf("%w: by %.50q: want day, week or month", ErrInvalid, q.By)
	case q.FromUS < 0:
		return nil, fmt.Errorf("%w: from_us %d: want a time from 0 on", ErrInvalid, q.FromUS)
	case q.ToUS != 0 && q.ToUS <= q.FromUS:
		return nil, fmt.Errorf("%w: the period must end after it starts", ErrInvalid)
	case q.FromUS >= now:
		return nil, fmt.Errorf("%w: the period starts in the future", ErrInvalid)
	}
	return zone, nil
}

// boundaries returns the start of each period of a report, and the end of the last one. Nothing was traded before first.
func boundaries(q api.ReportQuery, first, now exchange.Micros) ([]exchange.Micros, error) {
	zone, err := checkPeriod(q, now)
	if err != nil {
		return nil, err
	}
	to := min(cmp.Or(q.ToUS, now), now)
	bounds := []exchange.Micros{cmp.Or(q.FromUS, min(first, to-1))}
	for q.By != "" {
		next := exchange.MicrosOf(nextPeriod(bounds[len(bounds)-1].Time().In(zone), q.By))
		if next >= to {
			break
		}
		if bounds = append(bounds, next); len(bounds) > maxPeriods {
			return nil, fmt.Errorf("%w: more than %d %ss: choose a shorter period, or report by month", ErrInvalid, maxPeriods, q.By)
		}
	}
	return append(bounds, to), nil
}

// nextPeriod returns the start of the day, week or month after that of t.
func nextPeriod(t time.Time, by string) time.Time {
	year, month, day := t.Date()
	switch by {
	case "month":
		month, day = month+1, 1
	case "week":
		day += 7 - (int(t.Weekday())+6)%7
	default:
		day++
	}
	next := time.Date(year, month, day, 0, 0, 0, 0, t.Location())
	if next.Hour() == 23 || !next.After(t) { // a clock change skips this midnight
		_, next = next.ZoneBounds()
	}
	return next
}

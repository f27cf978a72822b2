package sim

import (
	"slices"
	"time"

	"hedgehog/exchange"
)

// tenSeconds and a day are the intervals of the ORDERS limits. They start at multiples of their length, a day at
// midnight UTC.
const tenSeconds = 10 * exchange.Second

// fillCredit returns the number by which the count decreases when an order has its first
// fill, as in the examples of the exchange's documentation.
func fillCredit(f *exchange.Fill) int {
	if f.Maker {
		return 5
	}
	return 1
}

// orderCounts holds the unfilled order counts of an account, one for each interval.
type orderCounts struct {
	TenSeconds intervalCount `json:"ten_seconds"`
	Day        intervalCount `json:"day"`
}

type intervalCount struct {
	Start exchange.Micros `json:"start"`
	Count int             `json:"count"`
}

// change adds n to the counts. They never go below 0 and restart at 0 with each interval.
func (c *orderCounts) change(now exchange.Micros, n int) {
	c.TenSeconds = c.TenSeconds.at(now, tenSeconds).plus(n)
	c.Day = c.Day.at(now, exchange.Day).plus(n)
}

func (c intervalCount) plus(n int) intervalCount {
	c.Count = max(0, c.Count+n)
	return c
}

// at returns the count of the interval that contains now.
func (c intervalCount) at(now, length exchange.Micros) intervalCount {
	if start := now - now%length; start != c.Start {
		return intervalCount{Start: start}
	}
	return c
}

// exceeded returns the first limit that n more orders would exceed, if any.
func (c *orderCounts) exceeded(limits []exchange.RateLimit, n int, now exchange.Micros) (exchange.RateLimit, bool) {
	for i := range limits {
		l := &limits[i]
		if max(c.TenSeconds.Count, c.Day.Count)+n <= l.Limit || l.Type != "ORDERS" || l.Limit <= 0 {
			continue
		}
		switch {
		case l.Interval == "SECOND" && l.IntervalNum == 10 && c.TenSeconds.at(now, tenSeconds).Count+n > l.Limit,
			l.Interval == "DAY" && l.IntervalNum == 1 && c.Day.at(now, exchange.Day).Count+n > l.Limit:
			return *l, true
		}
	}
	return exchange.RateLimit{}, false
}

// OrderDelay returns how long n more orders of an account have to wait at least, so that its orders use no more than a
// percentage of each order limit.
func (e *Engine) OrderDelay(account string, n, percent int) time.Duration {
	e.mu.Lock()
	defer e.mu.Unlock()
	limits := slices.Clone(e.cfg.Info.RateLimits)
	for i := range limits {
		limits[i].Limit = (limits[i].Limit*percent + 99) / 100
	}
	now, interval := e.micros(), tenSeconds
	limit, exceeded := e.state.account(account).counts.exceeded(limits, n, now)
	if !exceeded {
		return 0
	}
	if limit.Interval == "DAY" {
		interval = exchange.Day
	}
	return time.Duration(interval-now%interval) * time.Microsecond
}

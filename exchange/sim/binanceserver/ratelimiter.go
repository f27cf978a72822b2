package binanceserver

import (
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
)

const (
	// rejectsBeforeBan is the number of rejected requests in one window after which a client is
	// banned.
	rejectsBeforeBan = 100
	shortestBan      = 2 * time.Minute
	longestBan       = 72 * time.Hour
	// clientsKept is the number of clients at which idle ones are deleted.
	clientsKept = 1024

	limitWeight      = "REQUEST_WEIGHT"
	limitRequests    = "RAW_REQUESTS"
	limitOrders      = "ORDERS"
	limitConnections = "CONNECTIONS"
)

// limiter enforces the request limits of each IP address. The limits apply to windows that start at
// multiples of their length.
type limiter struct {
	limits []limit

	mu      sync.Mutex
	clients map[string]*usage // guarded by mu
}

type limit struct {
	exchange.RateLimit
	length time.Duration
}

// usage is the usage of one client.
type usage struct {
	windows     []window // one for each limit
	rejected    int      // in the current window of the weight limit
	bans        int
	bannedUntil time.Time
}

type window struct {
	start time.Time
	used  int
}

// cost is the amount by which a request or handshake uses up the limits.
type cost struct{ weight, requests, connections, orders int }

func (c cost) of(limitType string) int {
	switch limitType {
	case limitWeight:
		return c.weight
	case limitRequests:
		return c.requests
	case limitConnections:
		return c.connections
	case limitOrders:
		return c.orders
	default:
		return 0
	}
}

// newLimiter returns a limiter for those of the rates that apply to IP addresses.
func newLimiter(rates []exchange.RateLimit, connectionsPer5Minutes int) (*limiter, error) {
	rates = append(rates[:len(rates):len(rates)],
		exchange.RateLimit{Type: limitConnections, Interval: "MINUTE", IntervalNum: 5, Limit: connectionsPer5Minutes})
	return limiterOf(rates, limitWeight, limitRequests, limitConnections)
}

// limiterOf returns a limiter for the rates of some types.
func limiterOf(rates []exchange.RateLimit, types ...string) (*limiter, error) {
	l := &limiter{clients: make(map[string]*usage)}
	for _, r := range rates {
		if !slices.Contains(types, r.Type) {
			continue
		}
		length, err := intervalOf(r)
		if err != nil {
			return nil, err
		}
		l.limits = append(l.limits, limit{RateLimit: r, length: length})
	}
	return l, nil
}

// intervalOf returns the length of the window of a limit.
func intervalOf(r exchange.RateLimit) (time.Duration, error) {
	units := map[string]time.Duration{"SECOND": time.Second, "MINUTE": time.Minute, "HOUR": time.Hour, "DAY": 24 * time.Hour}
	unit, known := units[r.Interval]
	if !known || r.IntervalNum < 1 || r.Limit < 1 {
		return 0, fmt.Errorf("rate limit %s: %d per %d %q is not a limit", r.Type, r.Limit, r.IntervalNum, r.Interval)
	}
	return time.Duration(r.IntervalNum) * unit, nil
}

// charge adds c to the usage of client. It returns a *rateLimitError if a limit is exceeded: with status
// 429, or 418 if the client is banned.
func (l *limiter) charge(client string, c cost, now time.Time) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	u := l.usage(client, now)
	for i, limit := range l.limits {
		u.windows[i].used += c.of(limit.Type)
	}
	if now.Before(u.bannedUntil) {
		return banned(u.bannedUntil)
	}
	for i, limit := range l.limits {
		if c.of(limit.Type) == 0 || u.windows[i].used <= limit.Limit {
			continue
		}
		if limit.Type == limitOrders {
			return tooManyOrders(u.windows[i].start.Add(limit.length))
		}
		if u.rejected++; u.rejected > rejectsBeforeBan {
			u.bannedUntil = now.Add(min(shortestBan<<min(u.bans, 20), longestBan))
			u.bans++
			return banned(u.bannedUntil)
		}
		return limitExceeded(limit, u.windows[i].start.Add(limit.length))
	}
	return nil
}

// refund subtracts a request weight that was just charged.
func (l *limiter) refund(client string, weight int, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	u := l.usage(client, now)
	for i, limit := range l.limits {
		if limit.Type == limitWeight {
			u.windows[i].used = max(0, u.windows[i].used-weight)
		}
	}
}

func limitExceeded(l limit, until time.Time) error {
	message := fmt.Sprintf("Too much request weight used; current limit is %d request weight per %d %s. Please use WebSocket Streams for live updates to avoid polling the API.",
		l.Limit, l.IntervalNum, l.Interval)
	if l.Type != limitWeight {
		message = "Too many requests queued."
	}
	return &rateLimitError{cause: &wire.Error{Status: http.StatusTooManyRequests, Code: wire.CodeTooManyRequests, Message: message}, until: until}
}

func banned(until time.Time) error {
	return &rateLimitError{until: until, cause: &wire.Error{
		Status: http.StatusTeapot,
		Code:   wire.CodeTooManyRequests,
		Message: fmt.Sprintf("Way too much request weight used; IP banned until %d. Please use WebSocket Streams for live updates to avoid bans.",
			until.UnixMilli()),
	}}
}

// usage returns the usage of client in the current windows. The caller holds l.mu.
func (l *limiter) usage(client string, now time.Time) *usage {
	u := l.clients[client]
	if u == nil {
		if len(l.clients) >= clientsKept {
			l.deleteIdle(now)
		}
		u = &usage{windows: make([]window, len(l.limits))}
		l.clients[client] = u
	}
	for i, limit := range l.limits {
		start := now.Truncate(limit.length)
		if !u.windows[i].start.Equal(start) {
			u.windows[i] = window{start: start}
			if limit.Type == limitWeight {
				u.rejected = 0
			}
		}
	}
	return u
}

// deleteIdle deletes the clients without usage in the current windows. The caller holds l.mu.
func (l *limiter) deleteIdle(now time.Time) {
	for client, u := range l.clients {
		idle := !now.Before(u.bannedUntil)
		for i, limit := range l.limits {
			idle = idle && !now.Before(u.windows[i].start.Add(limit.length))
		}
		if idle {
			delete(l.clients, client)
		}
	}
}

// count is a limit with its current usage.
type count struct {
	exchange.RateLimit
	used int
}

// weights returns the request weight limits with the usage of client.
func (l *limiter) weights(client string, now time.Time) []count {
	return l.counts(limitWeight, client, now)
}

// usedWeight returns the request weight that client has used in the current interval.
func (l *limiter) usedWeight(client string, now time.Time) (used int) {
	for _, c := range l.weights(client, now) {
		used = max(used, c.used)
	}
	return used
}

func (l *limiter) counts(limitType, client string, now time.Time) []count {
	l.mu.Lock()
	defer l.mu.Unlock()
	u := l.usage(client, now)
	var counts []count
	for i, limit := range l.limits {
		if limit.Type == limitType {
			counts = append(counts, count{limit.RateLimit, u.windows[i].used})
		}
	}
	return counts
}

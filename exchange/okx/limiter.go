package okx

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"hedgehog/exchange"
)

const (
	// limitInterval is the interval of all rate limits: 2 seconds, and a reserve for requests that the network delays.
	limitInterval = 2200 * time.Millisecond
	// regularPercent and lowPriorityPercent are how much of a limit requests of these priorities may use.
	regularPercent, lowPriorityPercent = 80, 60
)

// orderLimit is the limit that ExchangeInfo and Stats report.
var orderLimit = exchange.RateLimit{Type: "ORDERS", Interval: "SECOND", IntervalNum: 2, Limit: newOrders.limit}

// limiter keeps requests within the limits of their endpoints. The exchange does not report how much of them is used, so
// it counts the client's own requests. The zero value is ready for use.
type limiter struct {
	mu               sync.Mutex
	account, address int // numbers of clients that share the limits
	factor           int // multiplies the limits, for tests; 0: 1
	windows          map[windowKey]*window
}

type windowKey struct {
	endpoint
	symbol string
}

// window has the requests that count for a limit.
type window struct {
	sent        []time.Time // oldest first
	pausedUntil time.Time
	// The first request of each priority has its turn while it waits.
	urgent, regular, patient turn
}

// wait blocks until a request may be sent, and counts it. Requests of the same priority pass in the order of their arrival.
// An order does not wait if its deadline would pass meanwhile.
func (l *limiter) wait(ctx context.Context, e endpoint, symbol string) error {
	l.mu.Lock()
	w := l.window(e, symbol)
	l.mu.Unlock()
	queue, percent, yield := w.urgent, 100, time.Duration(0) // a higher priority is first if both wait for the same time
	switch {
	case exchange.Regular(ctx):
		queue, percent, yield = w.regular, regularPercent, time.Microsecond
	case exchange.LowPriority(ctx):
		queue, percent, yield = w.patient, lowPriorityPercent, 2*time.Microsecond
	}
	if err := queue.take(ctx); err != nil {
		return err
	}
	defer queue.give()
	for {
		pause := l.take(e, symbol, percent)
		if pause <= 0 {
			return nil
		}
		if deadline, ok := ctx.Deadline(); ok && e.method != http.MethodGet && time.Until(deadline) < pause {
			return fmt.Errorf("not sent: %w for another %s", exchange.ErrRateLimited, pause.Round(time.Millisecond))
		}
		if err := exchange.Sleep(ctx, pause+yield); err != nil {
			return err
		}
	}
}

// take counts a request, or returns how long it must wait at least.
func (l *limiter) take(e endpoint, symbol string, percent int) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	now, w, most := time.Now(), l.window(e, symbol), max(l.shareOf(e)*percent/100, 1)
	switch {
	case now.Before(w.pausedUntil):
		return w.pausedUntil.Sub(now)
	case len(w.sent) >= most:
		return max(w.sent[len(w.sent)-most].Add(limitInterval).Sub(now), time.Millisecond)
	}
	w.sent = append(w.sent, now)
	return 0
}

// pause holds requests back for an interval, after the exchange has rejected one for its limit.
func (l *limiter) pause(e endpoint, symbol string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.window(e, symbol).pausedUntil = time.Now().Add(limitInterval)
}

func (l *limiter) share(account, address int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.account, l.address = account, address
}

func (l *limiter) usage() []exchange.LimitUsage {
	l.mu.Lock()
	defer l.mu.Unlock()
	used := len(l.window(newOrders, "").sent)
	return []exchange.LimitUsage{{RateLimit: orderLimit, Used: used, Own: used, Share: l.shareOf(newOrders)}}
}

// window returns the requests of the last interval. The caller holds the mutex.
func (l *limiter) window(e endpoint, symbol string) *window {
	key := windowKey{endpoint: e}
	if e.scope == perSymbol {
		key.symbol = symbol
	}
	if l.windows == nil {
		l.windows = map[windowKey]*window{}
	}
	w := l.windows[key]
	if w == nil {
		w = &window{urgent: newTurn(), regular: newTurn(), patient: newTurn()}
		l.windows[key] = w
	}
	for len(w.sent) > 0 && time.Since(w.sent[0]) >= limitInterval {
		w.sent = w.sent[1:]
	}
	return w
}

// shareOf returns how much of a limit this client may use. The caller holds the mutex.
func (l *limiter) shareOf(e endpoint) int {
	clients := 1
	switch e.scope {
	case perAddress:
		clients = l.address
	case perAccount:
		clients = l.account
	}
	return max(e.limit*max(l.factor, 1)/max(clients, 1), 1)
}

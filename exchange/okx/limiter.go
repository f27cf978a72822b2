package okx

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sort"
	"sync"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
)

const (
	// limitInterval is the interval of all rate limits: 2 seconds, and a reserve for requests that the network delays.
	limitInterval = 2200 * time.Millisecond
	// regularPercent and lowPriorityPercent are how much of a limit requests of these priorities may use.
	regularPercent, lowPriorityPercent = 80, 70
)

// orderLimit is the limit that ExchangeInfo and Stats report.
var orderLimit = exchange.RateLimit{Type: "ORDERS", Interval: "SECOND", IntervalNum: 2, Limit: newOrders.limit}

// limiter keeps requests within the limits of their endpoints. The exchange does not report how much of them is used, so
// it counts the client's own requests. The zero value is ready for use.
type limiter struct {
	queue link.Queue

	mu               sync.Mutex
	account, address int // numbers of clients that share the limits
	factor           int // multiplies the limits, for tests; 0: 1
	windows          map[windowKey]*window
}

type windowKey struct {
	endpoint
	symbol string
}

func keyOf(e endpoint, symbol string) windowKey {
	if e.scope != perSymbol {
		symbol = ""
	}
	return windowKey{e, symbol}
}

// window has the requests that count for a limit.
type window struct {
	sent        []time.Time // oldest first
	pausedUntil time.Time
}

// demand is what a request needs of the limits.
type demand struct {
	windowKey
	percent int  // of the limit that it may use
	exits   bool // it places an order that reduces a position
}

// wait blocks until a request may be sent, and counts it. Exits go first, then requests by their priority. An order does
// not wait if its deadline would pass meanwhile.
func (l *limiter) wait(ctx context.Context, r request) error {
	body, order := r.body.(*orderBody)
	d, rank := demand{windowKey: keyOf(r.endpoint, r.instrument()), percent: 100, exits: order && body.exits()}, 1
	switch {
	case d.exits:
		rank = 0
	case exchange.Regular(ctx):
		d.percent, rank = regularPercent, 2
		if r.endpoint == getPositions && r.instrument() != "" { // an entry waits for it, and routine reads can use up the regular part
			d.percent = 100
		}
	case exchange.LowPriority(ctx):
		d.percent, rank = lowPriorityPercent, 3
	}
	return l.queue.Wait(ctx, link.Claim{
		Kind: d, Rank: rank, Order: order,
		Take: func() time.Duration { return l.take(d) },
		Refuse: func(delay time.Duration) error {
			if deadline, ok := ctx.Deadline(); !ok || r.method == http.MethodGet || time.Until(deadline) >= delay {
				return nil
			}
			err := fmt.Errorf("not sent: %w for another %s", exchange.ErrRateLimited, delay.Round(time.Millisecond))
			if d.exits {
				err = fmt.Errorf("%w: %s", err, link.OrderLimitUsedUp)
			}
			return err
		},
	})
}

// take counts a request, or returns how long it must wait at least.
func (l *limiter) take(d demand) (delay time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	limits := limitsOf(d.endpoint)
	for _, e := range limits {
		delay = max(delay, l.delay(e, d.symbol, d.percent))
	}
	if delay > 0 {
		return delay
	}
	for _, e := range limits {
		w := l.window(e, d.symbol)
		w.sent = append(w.sent, time.Now())
	}
	return 0
}

// limitsOf returns the limits that a request to an endpoint counts for.
func limitsOf(e endpoint) []endpoint {
	if e == postOrder {
		return []endpoint{e, newOrders}
	}
	return []endpoint{e}
}

// postpone lets a request that began at a time count from when it was sent. Opening a connection can take longer than the reserve of
// limitInterval, and the next requests find it open.
func (l *limiter) postpone(r request, began, sent time.Time) {
	if !sent.After(began) {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, e := range limitsOf(r.endpoint) {
		w := l.window(e, r.instrument())
		after := sort.Search(len(w.sent), func(i int) bool { return w.sent[i].After(began) })
		if after > 0 {
			w.sent[after-1] = sent
			slices.SortFunc(w.sent[after-1:], time.Time.Compare)
		}
	}
}

// delay returns how long a request that may use a percentage of a limit must wait at least. The caller holds the mutex.
func (l *limiter) delay(e endpoint, symbol string, percent int) time.Duration {
	w, most := l.window(e, symbol), max(l.shareOf(e)*percent/100, 1)
	delay := time.Until(w.pausedUntil)
	if len(w.sent) >= most {
		delay = max(delay, time.Until(w.sent[len(w.sent)-most].Add(limitInterval)))
	}
	return delay
}

// left returns how many requests to an endpoint would not have to wait.
func (l *limiter) left(e endpoint) int { return l.room(e, 100) }

// room is left for requests that may use a percentage of the limit.
func (l *limiter) room(e endpoint, percent int) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.delay(e, "", percent) > 0 {
		return 0
	}
	return max(l.shareOf(e)*percent/100, 1) - len(l.window(e, "").sent)
}

// DelaysPurchase implements exchange.Client. Purchases leave a part of the symbol's and the account's order limits to sales.
func (c *Client) DelaysPurchase(symbol string, ahead, elsewhere int) bool {
	l := &c.limits
	l.mu.Lock()
	defer l.mu.Unlock()
	isUsedUp := func(e endpoint, coming int) bool {
		return len(l.window(e, symbol).sent)+coming >= max(l.shareOf(e)*link.BuyPercent/100, 1)
	}
	return isUsedUp(postOrder, ahead) || isUsedUp(newOrders, ahead+elsewhere)
}

// admit reports whether an endpoint has room for work that will soon call it. Admissions count in a window of their own.
func (l *limiter) admit(e endpoint) bool {
	if l.left(e) == 0 {
		return false
	}
	return l.take(demand{windowKey: keyOf(admissionsTo(e), ""), percent: regularPercent}) == 0
}

// admitted returns how often admit has lately agreed for an endpoint.
func (l *limiter) admitted(e endpoint) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.window(admissionsTo(e), "").sent)
}

func admissionsTo(e endpoint) endpoint {
	e.method = "admit"
	return e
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
	key := keyOf(e, symbol)
	if l.windows == nil {
		l.windows = map[windowKey]*window{}
	}
	w := l.windows[key]
	if w == nil {
		w = new(window)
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

package binance

import "time"

// The futures API has a low request limit, and a cluster keeps to half of it: entries, polls and history wait until there is room.
// Other requests, such as stops and exits, do not wait for that.

// pace is the percentage of the request weight up to which a request is sent, at the start and at the end of an interval. It rises
// evenly in between, which leaves room for the regular checks that are still to come. The zero value is no pace.
type pace struct {
	start, end int
	history    bool // it also leaves room for other programs
}

// Entries go first, and history last.
var entryPace, pollPace, historyPace = pace{start: 16, end: 46}, pace{start: 14, end: 42}, pace{start: 5, end: 34, history: true}

// spotHistoryPace leaves room for the traders of a takeover, which begin to read when the history of their symbols does. The less room
// there is, the nearer is the next minute.
var spotHistoryPace = pace{start: 15, end: lowPriorityPercent, history: true}

const (
	// entryWeight is about what an entry costs, with its stop and the reads that follow.
	entryWeight = 25
	// pollWeight is what a symbol's open orders and bills cost.
	pollWeight = 7
	// admissionTime is how long admitted requests can be missing from the exchange's count.
	admissionTime = time.Second
)

// AdmitEntry reports whether the request weight has room for an entry now, and reserves it. If not, history waits for a second, in
// which the caller asks again. PlaceOrder does not ask, because an order's deadline is too short for waiting.
func (c *Futures) AdmitEntry() bool {
	l := c.limits
	if l.admit(cost{weight: entryWeight, pace: entryPace}) {
		return true
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.historyFrom = l.now().Add(time.Second)
	return false
}

// AdmitPoll reports whether the request weight has room for a routine read of a symbol's open orders and bills, and reserves it.
func (c *Futures) AdmitPoll() bool { return c.limits.admit(cost{weight: pollWeight, pace: pollPace}) }

// admit reserves c for admissionTime, if that needs no waiting.
func (l *limiter) admit(c cost) bool {
	r, delay := l.tryAcquire(c)
	if delay > 0 {
		return false
	}
	time.AfterFunc(admissionTime, func() {
		l.release(r, cost{}, nil)
		l.queue.Retry()
	})
	return true
}

// pacedDelay is delay for a paced request and a limit of the request weight. The count lacks what the other clients are sending, so
// each is assumed to send as much as this one.
//
// What other programs use of the limit does not count for entries and polls, as long as there is room. Among several clients, that
// shows only in a count above half of the limit.
func (w *window) pacedDelay(c cost, now time.Time) time.Duration {
	start, end := w.limit.Limit*c.pace.start/100, w.limit.Limit*c.pace.end/100
	used, coming := w.used, (w.pending+c.weight)*w.clients
	if (w.clients == 1 || used > w.common(c)) && !c.pace.history && used+coming <= w.limit.Limit*regularPercent/100 {
		used = min(used, w.own*w.clients)
	}
	switch need := used + coming; {
	case need <= start, w.used+w.pending == 0:
		return 0
	case need > end:
		return w.start.Add(w.length).Sub(now)
	default:
		return w.start.Add(w.length / time.Duration(end-start) * time.Duration(need-start)).Sub(now)
	}
}

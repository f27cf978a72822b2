package trading

import "hedgehog/exchange"

const (
	// throttlePeriod is the time for which the limits hold.
	throttlePeriod = exchange.Second / 2
	// The quota of a healthy cluster is far above what an exchange accepts. The lowest one keeps a slow cluster trading.
	minQuota, maxQuota   = 2, 512
	minWindow, maxWindow = 2, 32
	// lateFactor is how many times as long as a slow step a late one takes.
	lateFactor = 4

	// A cluster is overloaded once orders were late in overloadPeriods periods, and until none has been for overloadPause.
	// An election is shorter.
	overloadPeriods = 16
	overloadPause   = 15 * exchange.Second
)

// throttle adapts two limits of a node to what its cluster can commit. As in TCP, each is halved after a period with a sign of
// overload, and otherwise grows.
type throttle struct {
	slow exchange.Micros

	// quota is the number of purchases in a period. Each leads to more steps and to an exit, which cannot be held back, so a slow
	// step is enough to lower it.
	quota int
	// window is the number of concurrent commits. More would only wait at the leader, where they delay halts and
	// their orders miss their deadlines. A late commit lowers it.
	window int

	period           int64 // number of the current one
	admitted         int   // in this period
	sawSlow, sawLate bool

	lateSince, lateLast exchange.Micros // the first and the latest late order, without an overloadPause between any two
	latePeriods         int
}

func newThrottle(slow exchange.Micros) throttle {
	return throttle{slow: slow, quota: maxQuota, window: maxWindow}
}

// observe takes the time that a step has taken in all, and for its commit.
func (t *throttle) observe(now, total, commit exchange.Micros) {
	t.advance(now)
	t.sawSlow, t.sawLate = t.sawSlow || total > t.slow, t.sawLate || commit > lateFactor*t.slow
	if total > lateFactor*t.slow {
		t.noteLate(now)
	}
}

// admit reports whether a purchase fits the quota, and counts it. waiting is the age of the oldest step in progress.
func (t *throttle) admit(now, waiting exchange.Micros) bool {
	t.advance(now)
	if t.admitted >= t.quota || waiting > lateFactor*t.slow {
		t.noteLate(now)
		return false
	}
	t.admitted++
	return true
}

// advance begins the period of now.
func (t *throttle) advance(now exchange.Micros) {
	period := int64(now / throttlePeriod)
	if period == t.period {
		return
	}
	t.quota = adapt(t.quota, minQuota, maxQuota, t.sawSlow, period-t.period)
	t.window = adapt(t.window, minWindow, maxWindow, t.sawLate, period-t.period)
	t.period, t.admitted, t.sawSlow, t.sawLate = period, 0, false, false
}

// adapt returns a limit after some periods. Only the first of them can have been overloaded.
func adapt(limit, lowest, highest int, overloaded bool, periods int64) int {
	if overloaded {
		limit, periods = max(limit/2, lowest), periods-1
	}
	for ; periods > 0 && limit < highest; periods-- {
		limit += limit/4 + 1
	}
	return min(limit, highest)
}

func (t *throttle) noteLate(now exchange.Micros) {
	if now-t.lateLast > overloadPause {
		t.lateSince, t.latePeriods = now, 0
	}
	if now/throttlePeriod != t.lateLast/throttlePeriod {
		t.latePeriods++
	}
	t.lateLast = now
}

func (t *throttle) overloadedSince(now exchange.Micros) exchange.Micros {
	if t.latePeriods < overloadPeriods || now-t.lateLast > overloadPause {
		return 0
	}
	return t.lateSince
}

package simulation_test

import (
	"cmp"
	"slices"
	"time"
)

// slack is the relative difference between prices that the judge leaves to rounding, fees and remainders.
const slack = 0.004

// ownerLeverage gives a perpetual its margin stop at 10 %.
const ownerLeverage = 5

// lot is a position according to the journal. Where the judge cannot know a value, it has the range.
type lot struct {
	position                int64 // its number in the latest order, or -1
	held, average           float64
	sign                    float64 // -1 for a short position
	perpetual               bool
	leverage, stopLeverage  float64 // its own, and the lowest that its margin stop may count with
	gained                  float64 // by its sales, before fees
	ownStop                 float64
	mayOwnStop              float64
	ownTarget, mayOwnTarget float64
	offerSold               float64   // by its script's limit order
	gridSale                float64   // the price of its first sale in a grid
	bought                  float64   // by all its purchases
	resized                 float64   // what its portfolio has closed of it for another weight
	given                   ownPrices // by the owner; they replace the four prices above
	moving                  movingLot
	parts                   parts
	deal                    *ownDeal  // nil unless it is dca's
	gift                    *givenLot // nil unless it has begun with the owner's coins

	// bases are the average prices from which its exits may count now, and pastBases all that they have counted from.
	bases, pastBases []float64
	opened           [2]time.Duration // the earliest and the latest time from which its age may count
	// best is the best price that its trailing stop may follow, and trailed the best one that it must follow, or 0.
	best, trailed        float64
	mayTrail, mustTrail  bool          // its trailing stop has started
	mayExit, mayPlan     bool          // an exit, or else the strategy or a command, has had a reason to sell it
	closed               bool          // the owner has closed it, which need not pause the book
	mayExitAt            time.Duration // when mayExit became true
	filled               time.Duration // when an order has last bought or sold for it
	closing              time.Duration // the close of a candle at which its script should sell, until that is certain
	exit, flat           timer         // since when an exit has applied, and its weight has been 0
	broken, uncovered    timer         // since when its script has failed, and the exchange has lacked its stop
	unoffered            timer         // since when the exchange has lacked its take-profit
	repriced             timer         // since when a limit sale has had another price than the owner's, without a take-profit there
	outdated             timer         // since when it has had an order that the owner has taken back
	due                  timer         // since when it has had to be sold
	dueFor               string
	excused, stopCounted bool
}

// timer is the time at which a condition became true, or 0.
type timer time.Duration

// track updates the timer, and returns how long the condition has been true.
func (t *timer) track(now time.Duration, holds bool) time.Duration {
	if !holds {
		*t = 0
		return 0
	}
	*t = cmp.Or(*t, timer(now))
	return now - time.Duration(*t)
}

// worse moves a price against the position by a fraction.
func (l *lot) worse(price, fraction float64) float64 { return price * (1 - l.sign*fraction) }

// beyond reports whether a price is worse than a level by more than a margin, which can be negative. 0 is no level.
func (l *lot) beyond(price, level, margin float64) bool {
	return level > 0 && l.sign*price <= l.sign*l.worse(level, margin)
}

// tighter returns the stop that is reached first. 0 is none.
func (l *lot) tighter(a, b float64) float64 {
	if a == 0 || b != 0 && l.sign*b > l.sign*a {
		return b
	}
	return a
}

// stopLoss returns the stop that can rest at the exchange, for one meaning and one base.
func (l *lot) stopLoss(i *intent, base, own float64) float64 {
	own = l.tighter(own, i.exit("stop_price"))
	if loss := i.exit("stop_loss"); loss > 0 {
		own = l.tighter(own, l.worse(base, loss))
	}
	if l.perpetual {
		return l.tighter(own, l.worse(base, 0.5/l.stopLeverage))
	}
	return own
}

// trailingStop returns the trailing stop after a best price, or 0.
func (l *lot) trailingStop(i *intent, best float64, started bool) float64 {
	if distance := i.exit("trailing_stop"); distance > 0 && (started || i.exit("trailing_from") == 0) {
		return l.worse(best, distance)
	}
	return 0
}

// requiredStops returns the loosest stop-loss and the loosest stop of any kind that the owner may mean. lag is the part of its
// distance by which the trailing stop may be behind.
func (l *lot) requiredStops(all []intent, lag float64) (stopLoss, stop float64) {
	first := true
	own, _ := l.ownStops()
	looser := func(a, b float64) float64 {
		if first || b == 0 || a != 0 && l.sign*b < l.sign*a {
			return b
		}
		return a
	}
	for _, i := range l.withDeal(all) {
		trailing := l.worse(l.trailingStop(&i, l.trailed, l.mustTrail), lag*i.exit("trailing_stop"))
		_, distance := i.trail()
		trailing = l.tighter(trailing, l.worse(l.watchedTrail(), lag*distance))
		for _, base := range l.bases {
			loss := l.stopLoss(&i, base, own)
			stopLoss, stop, first = looser(stopLoss, loss), looser(stop, l.tighter(loss, trailing)), false
		}
	}
	return stopLoss, stop
}

// takeProfit returns the target for one meaning and one base, or 0.
func (l *lot) takeProfit(i *intent, base, own float64) float64 {
	if profit := i.exit("take_profit"); profit > 0 && (own == 0 || l.sign*l.worse(base, -profit) < l.sign*own) {
		return l.worse(base, -profit)
	}
	return own
}

// requiredTarget returns the highest target that the owner may mean for a long position, or 0 if that may be none.
func (l *lot) requiredTarget(all []intent) (highest float64) {
	own, _ := l.ownTargets()
	for _, i := range all {
		target := l.targetUnless(l.moving.mayWait, &i, l.average, own)
		if target == 0 {
			return 0
		}
		highest = max(highest, target)
	}
	return highest
}

// mayTakeProfit reports whether a long position may have a target at a price or below it.
func (l *lot) mayTakeProfit(all []intent, price float64) bool {
	_, own := l.ownTargets()
	return anyIntent(all, func(i *intent) bool {
		target := l.targetUnless(l.moving.mustWait, i, l.average, own)
		return target > 0 && l.beyond(target, price, -slack)
	})
}

// exitApplies reports whether an exit of one meaning sells at a price: certainly with a margin of slack, and possibly with -slack.
func (l *lot) exitApplies(i *intent, now time.Duration, price, base, margin float64) bool {
	own, mayStop := l.ownStops()
	target, mayTarget := l.ownTargets()
	best, started, opened := l.trailed, l.mustTrail, l.opened[1]+2*time.Second
	own, withdrawn := l.tighter(own, l.watchedTrail()), l.moving.mayWait
	if margin < 0 {
		withdrawn = l.moving.mustWait
		own, target, best, started, opened = mayStop, mayTarget, l.best, l.mayTrail, l.opened[0]-2*time.Second
	}
	target, age := l.targetUnless(withdrawn, i, base, target), time.Duration(i.exit("max_age"))*time.Second
	return i.sellsAll() || l.beyond(price, l.stopLoss(i, base, own), margin) ||
		l.beyond(price, l.trailingStop(i, best, started), margin) ||
		target > 0 && l.beyond(target, price, margin) || age > 0 && now >= opened+age
}

// follow takes the present price. watched reports whether a node has certainly seen it.
func (l *lot) follow(all []intent, now time.Duration, price float64, watched bool) {
	l.given.remove(func(p ownPrice) bool { return p.until <= now })
	l.best = l.tighter(l.best, price)
	reached := func(i *intent, best, base, margin float64) bool {
		from := i.exit("trailing_from")
		return i.exit("trailing_stop") > 0 && best > 0 && (from == 0 || l.beyond(l.worse(base, -from), best, margin))
	}
	switch {
	case !everyIntent(all, func(i *intent) bool { return i.exit("trailing_stop") > 0 }):
		l.trailed, l.mustTrail = 0, false
	case watched:
		l.trailed = l.tighter(l.trailed, price)
		l.mustTrail = l.mustTrail || everyIntent(all, func(i *intent) bool {
			return !slices.ContainsFunc(l.bases, func(base float64) bool { return !reached(i, l.trailed, base, slack) })
		})
	}
	for _, base := range l.bases {
		l.mayTrail = l.mayTrail || anyIntent(all, func(i *intent) bool { return reached(i, l.best, base, -slack) })
	}
	l.allowExit(all, now, price)
}

// allowExit notes whether an exit may apply at a price.
func (l *lot) allowExit(all []intent, now time.Duration, price float64) {
	for _, base := range l.pastBases {
		if !l.mayExit && anyIntent(all, func(i *intent) bool { return l.exitApplies(i, now, price, base, -slack) }) {
			l.mayExit, l.mayExitAt = true, now
		}
	}
}

// mustExit reports whether an exit certainly applies.
func (l *lot) mustExit(all []intent, now time.Duration, price float64) bool {
	return everyIntent(all, func(i *intent) bool {
		return !slices.ContainsFunc(l.bases, func(base float64) bool { return !l.exitApplies(i, now, price, base, slack) })
	})
}

// add takes a purchase. Highs before it count for a trailing stop only if they have started it.
func (l *lot) add(all []intent, leg int, quantity, price float64) {
	l.average = (l.held*l.average + quantity*price) / (l.held + quantity)
	l.held, l.bought = l.held+quantity, l.bought+quantity
	l.uncovered, l.unoffered = 0, 0 // its exits wait for further fills
	l.bases, l.pastBases = []float64{l.average}, append(l.pastBases, l.average)
	waits := func(i *intent) bool { return i.exit("trailing_stop") > 0 && i.exit("trailing_from") > 0 }
	if !l.mustTrail && anyIntent(all, waits) {
		l.trailed = 0
	}
	if l.best = l.tighter(l.best, price); !l.mayTrail && everyIntent(all, waits) {
		l.best = price
	}
	if leg > 0 {
		return
	}
	if anyIntent(all, func(i *intent) bool { return i.script.target }) {
		l.mayOwnTarget = cmp.Or(l.mayOwnTarget, scriptTarget)
	}
	if everyIntent(all, func(i *intent) bool { return i.script.target }) {
		l.ownTarget = cmp.Or(l.ownTarget, scriptTarget)
	}
	if everyIntent(all, func(i *intent) bool { return i.script.stop > 0 }) {
		l.ownStop = all[0].script.stop
	}
	for _, i := range all {
		l.mayOwnStop = max(l.mayOwnStop, i.script.stop)
	}
}

// reopen gives a perpetual's new position the exits of the one that its portfolio has closed for another weight. Unless that is
// certain, it may also have its own. Further contracts are averaged in, unless that loosens the stop.
func (l *lot) reopen(previous *lot, certain bool) {
	l.best, l.mayTrail, l.opened[0] = l.tighter(l.best, previous.best), previous.mayTrail, previous.opened[0]
	if l.leverage != previous.leverage || previous.mayOwnStop != 0 { // it keeps the tighter margin stop
		own, inherited := l.worse(l.average, 0.5/l.leverage), l.worse(previous.average, 0.5/previous.leverage)
		for _, base := range previous.bases { // of the positions that the previous one has replaced
			inherited = l.tighter(inherited, l.worse(base, 0.5/previous.leverage))
		}
		l.mayOwnStop = l.tighter(previous.mayOwnStop, l.tighter(own, inherited))
	}
	l.given.inherit(previous.given, certain)
	l.stopLeverage = min(l.leverage, previous.stopLeverage)
	var bases []float64
	for _, base := range previous.bases {
		bases = append(bases, l.tighter(base, base+(l.average-base)*max(0, 1-previous.resized/l.held)))
	}
	l.pastBases, l.bases = slices.Concat(l.pastBases, previous.pastBases, bases), append(l.bases, bases...)
	if certain {
		l.bases = bases
		l.opened[1] = previous.opened[1]
		l.trailed = previous.trailed
		l.mustTrail = previous.mustTrail
	}
}

// mayEndUnopened reports whether an exit may end a position that is about to be reopened.
func (l *lot) mayEndUnopened(all []intent, now time.Duration, price float64) bool {
	return slices.ContainsFunc(l.bases, func(base float64) bool {
		return anyIntent(all, func(i *intent) bool { return !i.sellsAll() && l.exitApplies(i, now, price, base, -slack) })
	})
}

package backtest

import (
	"hedgehog/exchange"
	"hedgehog/strategy/trader"
)

// Each run skips ahead on its own, and cannot go back. So one that other runs can affect stops at each trade at which it would notice
// that, unless it knows that no run changes anything before that trade.

// watchPeers keeps the run from skipping past a retry, a read of its rooms or a new share that another run can affect.
func (r *run) watchPeers() {
	q := &r.skip
	q.looks = q.acts
	if r.peers != nil {
		if at, shared := r.book.SkippedRetry(); shared {
			q.looks = min(q.looks, at)
		}
		q.looks = min(q.looks, r.book.RoomsDue(r.roomReads.at))
	}
	q.until = q.looks
	if r.member != nil && r.book.FollowsBudget() {
		q.until = 0
	}
}

// checkPeers is called at a stop for skipRange.looks. It lets the retry take place if any run's orders have changed since the previous one.
func (r *run) checkPeers() {
	if r.peers.hasChanged(r.peerChanges) {
		r.peerChanges, r.skip.acts = r.peers.changes, 0
		r.book.OthersChanged()
	}
}

// noteChange tells the other runs that an order or the balance has changed.
func (r *run) noteChange() {
	if r.peers != nil {
		r.peers.changes++
	}
}

// hasChanged reports whether the wallet may have changed since it had counted a number of changes.
func (w *wallet) hasChanged(since int) bool {
	dependsOnTime := len(w.keepers) > 0
	return w.changes != since || dependsOnTime
}

// onlyWatches reports whether the run can stop at trades at which only another run's change would make it act.
func (r *run) onlyWatches() bool {
	if r.member != nil && (r.member.deducted || r.member.delisted != 0) {
		return false
	}
	return r.skip.until < r.skip.acts
}

// hasSeenAll reports whether the run's next retry and its next read of the rooms would find nothing new.
func (r *run) hasSeenAll() bool {
	if r.peers == nil { // the only member of a basket
		return true
	}
	readsRooms := r.book.RoomsDue(r.roomReads.at) != trader.Never
	return !r.peers.hasChanged(r.peerChanges) && !(readsRooms && r.peers.hasChanged(r.roomReads.peerChanges))
}

// calmUntil returns a time before which the run changes nothing, unless another run does. It skips no trade.
func (r *run) calmUntil() exchange.Micros {
	q := &r.skip
	if !r.onlyWatches() {
		return r.nextEvent()
	}
	if rest := r.feed.rest(); q.calm <= rest[0].Time {
		for _, t := range rest[:min(len(rest), maxScan)] {
			q.calm = t.Time
			if q.mayAct(t) {
				break
			}
		}
	}
	if q.looks < q.calm && !r.hasSeenAll() {
		return min(max(q.looks, r.nextEvent()), r.nextSignal())
	}
	return min(q.calm, r.nextSignal())
}

// skipCalm lets the first run of a schedule skip the trades before any run may change something, and at most those before a time. It
// reports whether there were any.
func (r *run) skipCalm(s *schedule, until exchange.Micros) (skipped bool, err error) {
	if !r.onlyWatches() {
		return false, nil
	}
	next, before := r.nextEvent(), r.feed.trades
	for _, t := range s.turns {
		if t.at < until {
			until = min(until, t.run.calmUntil())
		}
		if until <= next {
			return false, nil
		}
	}
	r.skip.until = until
	err = r.skipTrades()
	if r.peers != nil && r.feed.trades > before {
		r.pollRooms()
	}
	r.watchPeers()
	return r.feed.trades > before, err
}

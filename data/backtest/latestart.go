package backtest

import (
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/strategy"
)

// latePercent is the part of the period from which a warm-up causes a warning.
const latePercent = 1

// warmUpWait records how long a strategy has waited for its candles.
type warmUpWait struct {
	series strategy.Series // that was missing last
	own    bool            // the traded symbol has lacked candles too
	end    exchange.Micros // 0: the strategy still waits
}

// noteWarmUp is called after the trader has handled an event.
func (r *run) noteWarmUp() {
	if r.waited.end != 0 {
		return
	}
	if missing := r.book.Candles().Missing(); len(missing) > 0 {
		r.waited.series = missing[0]
		r.waited.own = r.waited.own || missing[0].Symbol == ""
	} else {
		r.waited.end = r.now
	}
}

// lateStart returns a warning if the strategy has made its first decision late or never, or "". percent is the part of the period
// that it has missed.
func (r *run) lateStart() (warning string, percent int64) {
	if r.incidents.lateOther != "" {
		return r.incidents.lateOther, 100
	}
	if missing := r.book.Candles().Missing(); len(missing) > 0 {
		return fmt.Sprintf("the strategy has decided nothing: it needs %s of %s first, more than the trades have",
			human.Count(missing[0].Count, "candle"), human.Count(missing[0].Minutes, "minute")), 100
	}
	s := r.waited.series
	percent = int64(100 * (r.waited.end - r.first.Time) / max(r.feed.last.Time-r.first.Time, 1))
	if s.Count <= 1 || percent < latePercent { // every strategy on candles waits for one
		return "", percent
	}
	needed := human.Count(s.Count, "candle") + " of " + strategy.TimeframeName(s.Minutes)
	if !r.waited.own {
		needed += " in " + s.Symbol
	}
	return fmt.Sprintf("the first decision came at %s, after a warm-up of %s, so the strategy missed %d %% of the period that "+
		"buy and hold covers: start at that time, or get candles from before the start", minute(r.waited.end), needed, percent), percent
}

// LateStart returns the first warning of the kind WarnLateStart, or "". Among several results, it names the symbol and counts them.
func LateStart(results []Result) string { return firstOf(results, WarnLateStart, "started late") }

package simulation_test

import (
	"hedgehog/node/checkertest"
	"hedgehog/strategy/trader"
)

// nextAttempt: after every event of a book, each exit or other market sale that it has decided is under way or has a timer.
const nextAttempt checkertest.Rule = "next-attempt"

// checkNextAttempt applies nextAttempt in the goroutine of the book's trader.
func (w *world) checkNextAttempt(b trader.Live) {
	due, err := b.CheckDueSales()
	if due > 0 {
		w.checks(nextAttempt)
	}
	if err != nil {
		w.forgotExit.Do(func() { // the later events of the book would repeat it
			w.recorder.addViolation(string(nextAttempt), "at %v: %s/%s: %v", w.now(), b.Market().Symbol.Name, b.Settings().Book, err)
		})
	}
}

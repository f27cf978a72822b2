package trading

import (
	"fmt"
	"sync/atomic"
)

// stuckAfter is the number of calls of Books.CheckProgress after which a trader is stuck if it is still busy with the same event.
// Counting calls instead of time ignores a pause of the whole process.
const stuckAfter = 5

// pulse shows whether a trader's goroutine makes progress.
type pulse struct {
	idle   atomic.Bool  // it waits for an event, or for a script's process, which has a time limit of its own
	checks atomic.Int32 // since it last waited
}

func (p *pulse) setIdle(idle bool) {
	p.idle.Store(idle)
	p.checks.Store(0)
}

// CheckProgress returns an error if a trader is stuck. It must be called about once a second, and does not block.
func (bs *Books) CheckProgress() (err error) {
	for _, symbol := range bs.symbols() {
		for book, t := range bs.view(symbol).traders.Range {
			if p := t.(*Trader).pulse; !p.idle.Load() && p.checks.Add(1) > stuckAfter && err == nil {
				err = fmt.Errorf("the trader of %s/%s does not respond", symbol, book)
			}
		}
	}
	return err
}

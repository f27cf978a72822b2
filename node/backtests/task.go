package backtests

import (
	"fmt"

	"hedgehog/node/api"
	"hedgehog/node/backtests/load"
)

// Task describes a backtest of one symbol with one strategy. A worker gets it as JSON.
type Task struct {
	Name  string // for people; it may be empty
	Setup load.Setup
	Notes []string // shown with the result: the sources of settings, rules and trades
}

// part returns the only part of the task.
func (t *Task) part() *load.Part { return &t.Setup.Parts[0] }

// CheckTrades returns ErrNoTrades or ErrNoCandles if the node has nothing for the period.
func (t *Task) CheckTrades() error {
	switch missing := t.part().Source.Missing; {
	case missing == nil:
		return nil
	case missing.Candles:
		return api.WithGaps(ErrNoCandles, t.Setup.Gaps)
	default:
		return api.WithGaps(ErrNoTrades, t.Setup.Gaps)
	}
}

// notes returns the task's notes, and those on its trades.
func (t *Task) notes() []string {
	notes, p := append([]string{}, t.Notes...), t.part()
	if p.Source.Aggregate {
		notes = append(notes, fmt.Sprintf("Single trades of %s are not stored for this period, so aggregate trades are used.", p.Symbol.Name))
	}
	return t.Setup.WithOrigin(append(notes, t.Setup.Notes(p)...))
}

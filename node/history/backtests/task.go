package backtests

import (
	"fmt"
	"strings"

	"hedgehog/node/api"
	"hedgehog/node/history/backtests/load"
)

// Task describes a backtest of one strategy, in one symbol or in a basket of given ones. A worker gets it as JSON.
type Task struct {
	Name  string // for people; it may be empty
	Setup load.Setup
	Shown int      // index of the part whose result and chart are returned
	Notes []string // shown with the result: the sources of settings, rules and trades
}

// part returns the part that is shown.
func (t *Task) part() *load.Part { return &t.Setup.Parts[t.Shown] }

// CheckTrades returns ErrNoTrades or ErrNoCandles if the node has nothing for the period.
func (t *Task) CheckTrades() error {
	for i := range t.Setup.Parts {
		missing, err := t.Setup.Parts[i].Source.Missing, ErrNoTrades
		if missing == nil {
			continue
		}
		if missing.Candles {
			err = ErrNoCandles
		}
		if t.Setup.Basket != nil {
			err = fmt.Errorf("%s: %w", missing.Symbol, err)
		}
		return api.WithGaps(err, t.Setup.Gaps)
	}
	return nil
}

// notes returns the task's notes, and those on its trades.
func (t *Task) notes() []string {
	notes, p := append([]string{}, t.Notes...), t.part()
	if note := p.AggregateNote(); note != "" {
		notes = append(notes, strings.ToUpper(note[:1])+note[1:]+".")
	}
	return t.Setup.WithOrigin(append(notes, t.Setup.Notes(p)...))
}

package backtest

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/data/backtest"
	"hedgehog/data/optimize"
)

// writeWindow writes the top trials of a window, and the rank of the present settings.
func writeWindow(w io.Writer, o *outcome, n int, varied []string, top int, zone *time.Location) {
	window, onTerminal := o.Windows[n], command.Width(w) > 0
	_, _ = fmt.Fprintf(w, "\nwindow %d: in sample from %s, out of sample from %s to before %s\n", n+1,
		command.FormatMinute(window.From, zone), command.FormatMinute(window.Split, zone), command.FormatMinute(window.To, zone))
	// On a terminal, notes are a column of single words. In a pipe, they follow only the rows that have any.
	row := func(cells []any, note, word string) {
		if onTerminal {
			cells = append(cells, word)
		} else if note != "" {
			cells = append(cells, note)
		}
		command.Row(w, cells...)
	}
	head := []any{"RANK"}
	for _, name := range varied {
		head = append(head, columnTitle(name))
	}
	command.UseLayout(w, trialsLayout(o.Objective, varied))
	row(append(head, scoreTitle(o.Objective), "IN SAMPLE", "POSITIONS", "DRAWDOWN", "OUT OF SAMPLE", "POSITIONS", "DRAWDOWN"), "", "NOTE")
	for i := range window.Trials {
		t := &window.Trials[i]
		present := t == window.Base
		if i >= top && !present {
			continue
		}
		cells := []any{i + 1}
		for _, name := range varied {
			cells = append(cells, o.Choices.format(&t.Settings, name, optimize.Format))
		}
		cells = append(cells, scoreText(o.Objective, t, onTerminal))
		word := ""
		if present {
			word = "current"
		}
		row(slices.Concat(cells, sampleCells(&t.In, onTerminal), sampleCells(&t.Out, onTerminal)), trialNotes(t, present), word)
	}
	if len(window.Trials) > 0 {
		t := &window.Trials[0]
		cells := []any{"-"}
		for range varied {
			cells = append(cells, "")
		}
		row(append(cells, "", percent(t.In.BuyAndHoldShare), "", "", percent(t.Out.BuyAndHoldShare), "", ""), "buy and hold", "holding")
	}
}

// trialsLayout returns the layout of a window's table. The varied settings and both returns always stay.
func trialsLayout(o optimize.Objective, varied []string) command.Layout {
	minor := []string{"POSITIONS", "DRAWDOWN", scoreTitle(o)}
	if o == optimize.Profit { // IN SAMPLE has the same order
		minor = []string{"POSITIONS", scoreTitle(o), "DRAWDOWN"}
	}
	for _, name := range varied { // a script's parameter can have any name
		minor = slices.DeleteFunc(minor, func(title string) bool { return title == columnTitle(name) })
	}
	return command.Layout{Minor: minor}
}

func scoreTitle(o optimize.Objective) string {
	if slices.Contains(optimize.FigureNames(), string(o)) {
		return columnTitle(string(o))
	}
	return "SCORE"
}

func columnTitle(name string) string { return strings.ToUpper(strings.ReplaceAll(name, "_", " ")) }

// sampleCells returns the cells of a trial in or out of sample.
func sampleCells(f *optimize.Figures, onTerminal bool) []any {
	if onTerminal && len(f.Flaws) > 0 {
		return []any{"invalid", "", ""}
	}
	return []any{percent(f.ProfitShare), f.Cycles, percent(f.MaxDrawdownShare)}
}

// trialNotes returns what follows the figures of a trial in a pipe, or "".
func trialNotes(t *optimize.Trial, present bool) string {
	var notes []string
	if present {
		notes = append(notes, "current settings")
	}
	if len(t.In.Flaws) > 0 {
		notes = append(notes, "invalid: "+backtest.FlawKinds(t.In.Flaws))
	} else if len(t.Out.Flaws) > 0 {
		notes = append(notes, "invalid out of sample: "+backtest.FlawKinds(t.Out.Flaws))
	}
	return strings.Join(notes, "; ")
}

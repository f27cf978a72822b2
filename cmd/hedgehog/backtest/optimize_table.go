package backtest

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/data/optimize"
)

// writeWindow writes the top trials of a window, and the rank of the present settings.
func writeWindow(w io.Writer, o *outcome, n int, varied []string, top int, zone *time.Location) {
	window := o.Windows[n]
	_, _ = fmt.Fprintf(w, "\nwindow %d: in sample from %s, out of sample from %s to before %s\n", n+1,
		command.FormatMinute(window.From, zone), command.FormatMinute(window.Split, zone), command.FormatMinute(window.To, zone))
	head := []any{"RANK"}
	for _, name := range varied {
		head = append(head, columnTitle(name))
	}
	command.UseLayout(w, trialsLayout(o.Objective, varied))
	head = append(head, scoreTitle(o.Objective), "IN SAMPLE", "POSITIONS", "DRAWDOWN", "OUT OF SAMPLE", "POSITIONS", "DRAWDOWN", "NOTE")
	command.Row(w, head...)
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
		cells = append(cells, scoreText(o.Objective, t))
		note := ""
		if present {
			note = "current"
		}
		command.Row(w, slices.Concat(cells, sampleCells(&t.In), sampleCells(&t.Out), []any{note})...)
	}
	if len(window.Trials) > 0 {
		t := &window.Trials[0]
		cells := []any{"-"}
		for range varied {
			cells = append(cells, "")
		}
		command.Row(w, append(cells, "", percent(t.In.BuyAndHoldShare), "", "", percent(t.Out.BuyAndHoldShare), "", "", "holding")...)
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
func sampleCells(f *optimize.Figures) []any {
	if len(f.Flaws) > 0 {
		return []any{"invalid", "", ""}
	}
	return []any{percent(f.ProfitShare), f.Cycles, percent(f.MaxDrawdownShare)}
}

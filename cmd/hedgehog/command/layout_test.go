package command_test

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/charmbracelet/x/ansi"
	"pgregory.net/rapid"

	"hedgehog/cmd/hedgehog/command"
)

func TestFittedTableHasEveryWordOfItsColumns(t *testing.T) {
	layout := command.Layout{Minor: []string{"MINOR"}, Text: []string{"TEXT"}, Names: true, Major: []string{"MAJOR"}}
	titles := []string{"NAME", "MINOR", "TEXT", "MAJOR", "STOP"}
	word := rapid.StringMatching(`(stop|币安|[0-9.]{1,12});?`)
	rapid.Check(t, func(t *rapid.T) {
		rows := [][]string{titles}
		for range rapid.IntRange(0, 4).Draw(t, "rows") {
			rows = append(rows, []string{
				rapid.StringMatching(`[a-z]{1,30}`).Draw(t, "name"), word.Draw(t, "minor"),
				strings.Join(rapid.SliceOfN(word, 0, 12).Draw(t, "text"), " "), word.Draw(t, "major"), word.Draw(t, "stop"),
			})
		}
		width := rapid.IntRange(1, 120).Draw(t, "width")
		lines, hidden := layout.Fit(rows, width)
		if slices.ContainsFunc(hidden, func(title string) bool { return title != "MINOR" && title != "MAJOR" }) {
			t.Fatalf("hidden: %q", hidden)
		}
		var want []string
		for _, row := range rows {
			for i, cell := range row {
				if !slices.Contains(hidden, titles[i]) {
					want = append(want, strings.Fields(cell)...)
				}
			}
		}
		got := strings.Fields(strings.Join(lines, "\n"))
		if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
			t.Fatalf("words %q, want %q", got, want)
		}
		const enough = 4 + 2 + 13 + 2 + 13 // for the title of the names, a word of the text, and the stop
		for _, line := range lines {
			if width >= enough && ansi.StringWidth(line) > width {
				t.Fatalf("too wide: %q", line)
			}
		}
	})
}

// A copy of a wrapped command would run without its last flags.
func TestCommandsAreNeverWrapped(t *testing.T) {
	for _, advice := range []string{
		"sudo hedgehog trade stop BTCUSDT --sell --book dca", "hedgehog basket start trend --symbols A,B --budget 1", "'chmod 600 /etc/a/long/path/secret'.",
	} {
		out := &command.Screen{Width: 30}
		command.Sentence(out, "The node's advice is to run %s", advice)
		if want := "The node's advice is to run\n" + advice + "\n"; out.String() != want {
			t.Errorf("got %q, want %q", out.String(), want)
		}
	}
}

func TestWrappedTextUsesTheWholeWidth(t *testing.T) {
	text := strings.TrimSpace(strings.Repeat("word ", 20))
	lines, _ := command.Layout{Text: []string{"TEXT"}}.Fit([][]string{{"ID", "TEXT"}, {"1", text}}, 53)
	if want := []string{"ID  TEXT", "1   " + text[:49], "    " + text[50:]}; !slices.Equal(lines, want) {
		t.Errorf("lines %q, want %q", lines, want)
	}
}

func TestTextWithoutATableStaysOnATerminal(t *testing.T) {
	out := &command.Screen{Width: 80}
	err := command.Write(out, false, nil, func(w io.Writer) { command.Sentence(w, "no positions") })
	if err != nil || out.String() != "no positions\n" {
		t.Errorf("got %q, %v", out.String(), err)
	}
}

func TestRowsWithoutALayoutKeepTheirColumns(t *testing.T) {
	for name, test := range map[string]struct{ rows, want string }{
		"a text in the middle is wrapped": {
			"ID\tREASON\tSUM\n1\tthe exchange has refused this order\t12.5\n",
			"ID  REASON                  SUM\n1   the exchange has        12.5\n    refused this order\n",
		},
		"figures become records": {
			"OPEN\tHIGH\tLOW\n0.0000012345\t0.0000023456\t0.0000011111\n",
			"OPEN  0.0000012345\nHIGH  0.0000023456\nLOW   0.0000011111\n\n",
		},
		"a short row has empty cells": {
			"OPEN\tHIGH\tLOW\n0.0000012345\t0.0000023456\t0.0000011111\n0.2\t0.3\n",
			"OPEN  0.0000012345\nHIGH  0.0000023456\nLOW   0.0000011111\n\nOPEN  0.2\nHIGH  0.3\n\n",
		},
		"a wide row of a list has its cells one below the other": {
			"data-dir\t/var/lib/hedgehog\tthe command line\nhttp\t:8080\tdefault\n",
			"data-dir  /var/lib/hedgehog\n          the command line\nhttp      :8080  default\n",
		},
	} {
		out := &command.Screen{Width: 32}
		err := command.Write(out, false, nil, func(w io.Writer) { _, _ = io.WriteString(w, test.rows) })
		if err != nil || out.String() != test.want {
			t.Errorf("%s: %v, got\n%s\nwant\n%s", name, err, out, test.want)
		}
	}
}

func TestColumnsWithTheSameTitleAreHiddenOneByOne(t *testing.T) {
	rows := [][]string{{"IN", "DRAWDOWN", "OUT", "DRAWDOWN"}, {"1", "2", "3", "4"}}
	lines, hidden := command.Layout{Minor: []string{"DRAWDOWN"}}.Fit(rows, 20)
	if got, want := strings.Join(lines, "\n"), "IN  OUT  DRAWDOWN\n1   3    4"; got != want || len(hidden) != 1 {
		t.Errorf("it hides %q, and shows\n%s\nwant\n%s", hidden, got, want)
	}
}

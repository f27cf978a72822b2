package command_test

import (
	"slices"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command"
)

func TestFold(t *testing.T) {
	for text, want := range map[string]string{
		"exactly twenty chars\n":            "exactly twenty chars\n",
		"exactly twenty chars and more":     "exactly twenty chars\nand more",
		"  the profit is 12.5 % now":        "  the profit is\n  12.5 % now",
		"name  a text that is long":         "name  a text that is\n      long",
		"now run 'hedgehog halt' again":     "now run\n'hedgehog halt'\nagain",
		"Do you want to begin again [no]: ": "Do you want to begin\nagain [no]: ",
	} {
		if got := command.Fold(text, 20); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if got := command.Fold(text, 0); got != text {
			t.Errorf("a pipe gets %q, want %q", got, text)
		}
	}
}

func TestLongCommandStaysOneLineAndBreaksBetweenWords(t *testing.T) {
	const line = "  hedgehog trade start XRPUSDT --strategy dca --budget 500.25 --set profit_target=1.5% --stop-loss 12%"
	for width := 20; width < len(line); width++ {
		folded := command.Fold(line, width)
		var seen []string
		for row := range slices.Chunk([]byte(folded), width) {
			seen = append(seen, strings.Fields(string(row))...)
		}
		copies := !strings.Contains(folded, "\n") && slices.Equal(strings.Fields(folded), strings.Fields(line))
		if !copies || !slices.Equal(seen, strings.Fields(line)) {
			t.Errorf("%d columns: %q", width, folded)
		}
	}
}

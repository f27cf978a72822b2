// Package hints has the commands and flags that users know from other bots, such as freqtrade, with what to use instead.
// The command line and the Telegram bot show a hint when they refuse a word. Neither runs what the hint names.
package hints

import (
	"slices"
	"strings"
)

// Hint answers some commands or flags that Hedgehog does not have.
type Hint struct {
	// Typed lists the commands, or the flags with their dashes. Commas separate them.
	Typed string
	// In lists the commands in which flags get the hint. If it is empty, they get it in all that have the flags in Text.
	In string
	// Text is the hint on the command line: a command, a flag, or advice that begins with neither.
	Text string
	// Chat is the hint in Telegram. It is empty if the bot has no such command.
	Chat string
}

var punctuation = strings.NewReplacer("-", "", "_", "")

// Find returns the hints for a command such as "strategy import", or a flag such as "--timerange". It ignores case, and
// hyphens and underscores within a name.
func Find(typed string) (found []Hint) {
	same := func(name string) bool {
		return strings.HasPrefix(name, "-") == strings.HasPrefix(typed, "-") &&
			strings.EqualFold(punctuation.Replace(name), punctuation.Replace(typed))
	}
	for _, h := range All {
		if slices.ContainsFunc(strings.Split(h.Typed, ", "), same) {
			found = append(found, h)
		}
	}
	return found
}

// IsAdvice reports whether Text is a sentence, rather than a command or a flag.
func (h Hint) IsAdvice() bool {
	return !strings.HasPrefix(h.Text, "hedgehog ") && !strings.HasPrefix(h.Text, "--")
}

// AppliesTo reports whether the hint for a flag is right in a command, given the names of the command's flags.
func (h Hint) AppliesTo(command string, flags []string) bool {
	if h.In != "" {
		return slices.Contains(strings.Split(h.In, ", "), command)
	}
	return !slices.ContainsFunc(strings.Fields(h.Text), func(word string) bool {
		name, isFlag := strings.CutPrefix(strings.TrimRight(word, ",;"), "--")
		return isFlag && !slices.Contains(flags, name)
	})
}

package command

import (
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"
)

// UsageError is the error of a command line that is wrong in itself. The program exits
// with a code of its own for it.
type UsageError struct{ text string }

func (e *UsageError) Error() string { return e.text }

// UsageErrorf returns a UsageError with the text, followed by a reference to the help of
// the command.
func UsageErrorf(c *cli.Context, format string, args ...any) error {
	text, separator := fmt.Sprintf(format, args...), "; "
	if strings.Contains(text, "\n") {
		separator = "\n"
	}
	return &UsageError{text + separator + "see " + c.Command.HelpName + " --help"}
}

// DidYouMean returns the end of an error with a suggestion, and "" without one.
func DidYouMean(suggestion string) string {
	if suggestion == "" {
		return ""
	}
	return ": did you mean " + suggestion + "?"
}

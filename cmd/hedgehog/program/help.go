package program

import (
	"io"
	"regexp"
	"strings"

	"github.com/charmbracelet/x/ansi"
	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
)

// proseLine matches a line of a description that is neither an example nor part of a table.
var proseLine = regexp.MustCompile(`^   \S+( \S+)*$`)

// printHelp prints a help page, fitted to the terminal.
func printHelp(w io.Writer, template string, data any) {
	var page strings.Builder
	cli.HelpPrinterCustom(&page, template, data, nil)
	_, _ = io.WriteString(w, reflow(page.String(), command.Width(w))) // the library ignores errors, too
}

// reflow fills paragraphs anew if their lines are too wide. The comment of a wide example moves above it.
func reflow(page string, width int) string {
	if width == 0 {
		return page
	}
	var lines []string
	previous := ""
	for line := range strings.SplitSeq(page, "\n") {
		example, comment, commented := strings.Cut(line, "  # ")
		continues := proseLine.MatchString(previous) && proseLine.MatchString(line)
		switch {
		case commented && ansi.StringWidth(line) > width:
			indent := strings.TrimSuffix(line, strings.TrimLeft(line, " "))
			lines = append(lines, indent+"# "+comment, strings.TrimRight(example, " "))
		case continues && ansi.StringWidth(previous) > width:
			lines[len(lines)-1] += " " + strings.TrimSpace(line)
		default:
			lines = append(lines, line)
		}
		previous = lines[len(lines)-1]
	}
	return command.Fold(strings.Join(lines, "\n"), width)
}

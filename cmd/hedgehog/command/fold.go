package command

import (
	"regexp"
	"strings"

	"github.com/charmbracelet/x/ansi"
)

var (
	// wordPattern matches a word with the spaces before it. A figure keeps its per cent sign, and a quotation counts as one word.
	wordPattern = regexp.MustCompile(` *(?:"[^"]{1,40}"\S*|\S*\d %\S*|\S+)`)
	// unitPattern matches what stays in one line: a command, which users copy, or else a word.
	unitPattern = regexp.MustCompile(` *(?:'(?:sudo )?hedgehog [^']*'\S*|(?:sudo )?(?:hedgehog|docker|ssh)(?: \S*[^\s,;.])+\S*)|` +
		wordPattern.String())
	// labelPattern matches the indentation of a line, and the columns before its last one.
	labelPattern = regexp.MustCompile(`^.*  `)
)

// Fold breaks the lines that are wider than the width between their words, and keeps their indentation. With a width of 0, it
// returns the text as it is.
func Fold(text string, width int) string {
	if width <= 0 {
		return text
	}
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if ansi.StringWidth(line) > width {
			lines[i] = foldLine(line, width)
		}
	}
	return strings.Join(lines, "\n")
}

// maxIndent returns how far the rest of a broken line can be indented.
func maxIndent(width int) int { return width * 3 / 5 }

func foldLine(line string, width int) string {
	label := labelPattern.FindString(ansi.Truncate(line, maxIndent(width), ""))
	indent := ansi.StringWidth(label)
	var lines []string
	current := ""
	for _, unit := range unitPattern.FindAllString(line, -1) {
		if current != "" && ansi.StringWidth(current+unit) > width {
			lines = append(lines, padWords(current, width))
			unit = strings.TrimLeft(unit, " ")
			room := max(0, width-ansi.StringWidth(unit))
			current = strings.Repeat(" ", min(indent, room))
		}
		current += unit
	}
	if strings.HasSuffix(line, " ") { // a question waits for its answer
		current += " "
	}
	return strings.Join(append(lines, padWords(current, width)), "\n")
}

// padWords adds spaces to a long command, so that the terminal breaks it between words. When copied, it is still one line.
func padWords(line string, width int) string {
	column := 0
	return wordPattern.ReplaceAllStringFunc(line, func(word string) string {
		bare := strings.TrimLeft(word, " ")
		if column+ansi.StringWidth(word) > width && ansi.StringWidth(bare) < width {
			word = strings.Repeat(" ", width-column+1) + bare
		}
		column = (column + ansi.StringWidth(word)) % width
		return word
	})
}

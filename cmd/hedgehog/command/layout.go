package command

import (
	"math"
	"regexp"
	"slices"
	"sort"
	"strings"

	"github.com/charmbracelet/x/ansi"
)

// Layout says how a table gives way on a terminal that is too narrow. It names columns by their titles. Other columns
// are always shown, so do not name one that can show a stop or a problem. With the zero value, any column can be wrapped.
type Layout struct {
	// Minor columns are hidden first, in this order. Of several with the same title, the last one stays longest.
	Minor []string
	// Text columns are then wrapped.
	Text []string
	// Names lets a long name in the first column have its own line, as in the output of df.
	Names bool
	// Major columns are hidden last, in this order.
	Major []string
}

func (l Layout) isZero() bool { return len(l.Minor)+len(l.Text)+len(l.Major) == 0 }

const columnGap = 2

var (
	unlimited = limits{text: math.MaxInt, name: math.MaxInt}
	// readable is how far a table is wrapped before a major column is hidden.
	readable = limits{text: 28, name: 28}
)

// milliseconds matches a cell that FormatTime has written.
var milliseconds = regexp.MustCompile(`^([\d-]{10} [\d:]{8})\.\d{3}( \S+)$`)

// Fit returns the lines of a table for a terminal of the width, and the titles of the columns that it has hidden. The first row has
// the titles, and all rows have the same length. It never cuts a word, a number or a command,
// so the lines can still be too wide.
func (l Layout) Fit(rows [][]string, width int) (lines, hidden []string) {
	columns := l.columns(rows)
	if tableWidth(columns, unlimited) > width {
		for _, c := range columns {
			for i, cell := range c.cells[1:] {
				c.cells[i+1] = milliseconds.ReplaceAllString(cell, "$1$2")
			}
		}
	}
	hide := func(titles []string, within limits) {
		for _, title := range titles {
			for tableWidth(columns, within) > width {
				at := slices.IndexFunc(columns, func(c column) bool { return c.title == title })
				if at < 0 {
					break
				}
				columns = slices.Delete(columns, at, at+1)
			}
		}
	}
	hide(l.Minor, unlimited)
	hide(l.Major, readable)
	for i, title := range rows[0] {
		if !slices.ContainsFunc(columns, func(c column) bool { return c.index == i }) {
			hidden = append(hidden, strings.TrimSpace(title))
		}
	}
	within, widths := limitsWithin(columns, width), make([]int, len(columns))
	for i, c := range columns {
		widths[i] = c.width(within)
	}
	for i := range rows {
		lines = append(lines, rowLines(columns, widths, i)...)
	}
	return lines, hidden
}

// column is a column of a table.
type column struct {
	index int      // in the rows
	title string   // without padding
	cells []string // beginning with the title
	text  bool     // it can be wrapped
	names bool     // a cell can get its own line
}

func (l Layout) columns(rows [][]string) []column {
	columns := make([]column, len(rows[0]))
	for i, title := range rows[0] {
		title = strings.TrimSpace(title)
		columns[i] = column{index: i, title: title, text: l.isZero() || slices.Contains(l.Text, title), names: i == 0 && l.Names}
		for _, row := range rows {
			columns[i].cells = append(columns[i].cells, row[i])
		}
	}
	return columns
}

// limits are the widths beyond which a text is wrapped, and a name gets its own line.
type limits struct{ text, name int }

func (c column) width(l limits) (width int) {
	for i, cell := range c.cells {
		switch own := ansi.StringWidth(cell); {
		case c.text && own > l.text:
			for word := range strings.FieldsSeq(cell) {
				width = max(width, l.text, ansi.StringWidth(word))
			}
		case !c.names || own <= l.name || i == 0:
			width = max(width, own)
		}
	}
	return width
}

func tableWidth(columns []column, l limits) int {
	total := -columnGap
	for _, c := range columns {
		total += c.width(l) + columnGap
	}
	return total
}

// limitsWithin returns the loosest limits with which the table fits. If there are none, nothing is wrapped.
func limitsWithin(columns []column, width int) limits {
	for _, l := range []limits{{readable.text, unlimited.name}, {12, readable.name}, {8, 0}} {
		if tableWidth(columns, l) <= width {
			l.text += sort.Search(width, func(more int) bool { return tableWidth(columns, limits{l.text + more + 1, l.name}) > width })
			return l
		}
	}
	return unlimited
}

// rowLines returns the lines of a row.
func rowLines(columns []column, widths []int, row int) (lines []string) {
	cells, height := make([][]string, len(columns)), 1
	for i, c := range columns {
		if cell := c.cells[row]; c.names && ansi.StringWidth(cell) > widths[i] {
			lines = append(lines, cell)
		} else {
			cells[i] = wrap(cell, widths[i])
		}
		height = max(height, len(cells[i]))
	}
	for n := range height {
		var line strings.Builder
		for i, cell := range cells {
			text := ""
			if n < len(cell) {
				text = cell[n]
			}
			line.WriteString(text + strings.Repeat(" ", max(0, widths[i]-ansi.StringWidth(text))+columnGap))
		}
		lines = append(lines, strings.TrimRight(line.String(), " "))
	}
	return lines
}

// phrase matches a command, which is never broken since users copy it, or else a stop with its price, a percentage, or a word.
var phrase = regexp.MustCompile(`('[^']*'\S*|(?:sudo )?hedgehog (?:[^,]|,\S)*\S)|stop \d\S*|\S*\d %\S*|\S+`)

// wrap breaks a text that is wider than the width after each semicolon, and between words.
func wrap(text string, width int) (lines []string) {
	if ansi.StringWidth(text) <= width {
		return []string{text}
	}
	for _, clause := range strings.SplitAfter(text, "; ") {
		first := len(lines)
		for _, match := range phrase.FindAllStringSubmatch(clause, -1) {
			words := match[:1]
			if isCommand := match[1] != ""; !isCommand && ansi.StringWidth(match[0]) > width {
				words = strings.Fields(match[0])
			}
			for _, word := range words {
				if last := len(lines) - 1; last >= first && ansi.StringWidth(lines[last]+" "+word) <= width {
					lines[last] += " " + word
				} else {
					lines = append(lines, word)
				}
			}
		}
	}
	return lines
}

package command

import (
	"slices"
	"strings"

	"github.com/charmbracelet/x/ansi"

	"hedgehog/exchange/human"
)

// hiding specifies whether a narrow terminal hides columns, and how to show them.
type hiding struct {
	off    bool
	remedy string
}

// writeFitted writes rows within the width of the screen, so that no cell stands in another column. The first row has titles if
// there is a layout, or if it is in capitals.
func writeFitted(out *Screen, rows [][]string, l Layout, h hiding) {
	if len(rows) == 0 {
		return
	}
	rows = withEqualLengths(rows)
	if l.isZero() && !inCapitals(strings.Join(rows[0], " ")) {
		writeList(out, rows)
		return
	}
	if h.off {
		l.Minor, l.Major = nil, nil
	}
	lines, hidden := l.Fit(rows, out.Width)
	if fits(lines, out.Width) {
		out.WriteString(strings.Join(lines, "\n") + "\n")
	} else {
		writeRecords(out, rows, hidden)
	}
	if len(hidden) > 0 {
		Sentence(out, "%s in a wider window, or with %s", human.Count(len(hidden), "more column"), h.remedy)
	}
}

// withEqualLengths adds empty cells to the rows that are shorter than the longest.
func withEqualLengths(rows [][]string) [][]string {
	length := len(slices.MaxFunc(rows, func(a, b []string) int { return len(a) - len(b) }))
	for i, row := range rows {
		rows[i] = append(row, make([]string, length-len(row))...)
	}
	return rows
}

func inCapitals(text string) bool {
	return text == strings.ToUpper(text) && text != strings.ToLower(text)
}

func fits(lines []string, width int) bool {
	return !slices.ContainsFunc(lines, func(line string) bool { return ansi.StringWidth(line) > width })
}

// writeRecords writes each row as a list of titles and cells, for a table that does not fit even without its hidden columns.
func writeRecords(out *Screen, rows [][]string, hidden []string) {
	for _, row := range rows[1:] {
		var record [][]string
		for i, title := range rows[0] {
			if row[i] != "" && !slices.Contains(hidden, strings.TrimSpace(title)) {
				record = append(record, []string{strings.TrimSpace(title), strings.TrimSpace(row[i])})
			}
		}
		if len(record) > 0 {
			writeAligned(out, record)
			out.WriteString("\n")
		}
	}
}

// writeList writes rows without titles, each of which begins with its name. If a row leaves too little room for its last cell,
// the cells after its name go one below the other.
func writeList(out *Screen, rows [][]string) {
	columns := Layout{}.columns(rows)
	if len(columns) < 3 || tableWidth(columns, unlimited) <= out.Width {
		writeAligned(out, rows)
		return
	}
	nameWidth := columns[0].width(unlimited)
	var others [][]string // since the latest row that is too wide
	for _, row := range rows {
		row[0] += strings.Repeat(" ", nameWidth-ansi.StringWidth(row[0]))
		indent := tableWidth(Layout{}.columns([][]string{row[:len(row)-1]}), unlimited) + columnGap
		if indent <= maxIndent(out.Width) {
			others = append(others, row)
			continue
		}
		writeAligned(out, others)
		writeAligned(out, stacked(row))
		others = nil
	}
	writeAligned(out, others)
}

// writeAligned writes rows without titles, and wraps their last column.
func writeAligned(out *Screen, rows [][]string) {
	if len(rows) == 0 {
		return
	}
	last := rows[0][len(rows[0])-1]
	lines, _ := Layout{Text: []string{strings.TrimSpace(last)}}.Fit(rows, out.Width)
	out.WriteString(Fold(strings.Join(lines, "\n"), out.Width) + "\n")
}

// stacked returns a row for each cell after the name. Only the first has the name.
func stacked(row []string) [][]string {
	rows := [][]string{row[:2]}
	for _, cell := range row[2:] {
		if cell != "" {
			rows = append(rows, []string{"", cell})
		}
	}
	return rows
}

package command

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/charmbracelet/x/ansi"
	"github.com/charmbracelet/x/term"

	"hedgehog/exchange/human"
	"hedgehog/node/api"
)

// Screen collects text for a terminal.
type Screen struct {
	bytes.Buffer
	// Width is the number of the terminal's columns, or 0 if the text is for a pipe or a file.
	Width int

	layouts map[int]Layout // by the offset of their table
	code    string         // see EndWithCode
}

// Width returns the number of columns of the terminal that w writes to. It returns 0 for pipes and files, whose text must not
// change between releases, and for a terminal of unknown size.
func Width(w io.Writer) int {
	switch w := Raw(w).(type) {
	case *Screen:
		return w.Width
	case *os.File:
		width, _, _ := term.GetSize(w.Fd())
		return width
	default:
		return 0
	}
}

// UseLayout sets the layout of the table whose titles are written next. Without one, only the last column is wrapped.
// Use it only in commands that change nothing, since users repeat them to see hidden columns.
func UseLayout(w io.Writer, l Layout) {
	if s, ok := w.(*Screen); ok && s.layouts != nil {
		s.layouts[s.Len()] = l
	}
}

// Sentence writes a line of prose, which is wrapped on a terminal.
func Sentence(w io.Writer, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if width := Width(w); width > 0 {
		text = strings.Join(wrap(text, width), "\n")
	}
	_, _ = fmt.Fprintln(w, text) // Write reports errors
}

// EndWithCode writes the last text of an output. Its lines are never broken, since users copy them.
func EndWithCode(w io.Writer, code string) {
	if s, ok := w.(*Screen); ok && s.layouts != nil {
		s.code = code
		return
	}
	_, _ = io.WriteString(w, code) // Write reports errors
}

// fitted returns what text writes, with each table fitted to the width. A table is a run of lines with tabs.
func fitted(text func(io.Writer), width int) string {
	in, out := &Screen{Width: width, layouts: make(map[int]Layout)}, &Screen{Width: width}
	text(in)
	var rows [][]string
	start, offset := 0, 0
	for line := range strings.Lines(in.String()) {
		offset += len(line)
		if strings.Contains(line, "\t") {
			rows = append(rows, strings.Split(strings.TrimSuffix(line, "\n"), "\t"))
			continue
		}
		writeFitted(out, rows, in.layouts[start])
		out.WriteString(Fold(line, width))
		rows, start = nil, offset
	}
	writeFitted(out, rows, in.layouts[start])
	return out.String() + in.code
}

func writeFitted(out *Screen, rows [][]string, l Layout) {
	if len(rows) == 0 {
		return
	}
	if slices.ContainsFunc(rows, func(row []string) bool { return len(row) != len(rows[0]) }) { // it has no columns to fit
		var aligned strings.Builder
		_ = Write(&aligned, false, nil, func(w io.Writer) { // a Builder never fails
			for _, row := range rows {
				_, _ = fmt.Fprintln(w, strings.Join(row, "\t"))
			}
		})
		out.WriteString(Fold(aligned.String(), out.Width))
		return
	}
	titled := len(l.Minor)+len(l.Text)+len(l.Major) > 0
	if !titled {
		l.Text = []string{strings.TrimSpace(rows[0][len(rows[0])-1])}
	}
	lines, hidden := l.Fit(rows, out.Width)
	if titled && slices.ContainsFunc(lines, func(line string) bool { return ansi.StringWidth(line) > out.Width }) {
		writeRecords(out, rows, hidden)
	} else {
		out.WriteString(Fold(strings.Join(lines, "\n"), out.Width) + "\n")
	}
	if len(hidden) > 0 {
		Sentence(out, "%s in a wider window, or with | cat", human.Count(len(hidden), "more column"))
	}
}

// writeRecords writes each row as a list of titles and cells, for a table that does not fit even without its hidden columns.
func writeRecords(out *Screen, rows [][]string, hidden []string) {
	for _, row := range rows[1:] {
		var record [][]string
		for i, title := range rows[0] {
			if row[i] != "" && !slices.Contains(hidden, title) {
				record = append(record, []string{title, row[i]})
			}
		}
		writeFitted(out, record, Layout{})
		out.WriteString("\n")
	}
}

// HidesCluster reports whether everyday commands leave out nodes and elections on a terminal: there is only one member, and
// nothing about the cluster keeps it from trading. c may be nil.
func HidesCluster(c *api.ClusterStatus) bool {
	return c != nil && len(c.Nodes) == 1 && c.Quorum && !c.Nodes[0].Draining
}

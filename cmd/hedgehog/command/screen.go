package command

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/charmbracelet/x/term"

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

// Width returns the number of columns of the terminal that w writes to. It returns 0 for pipes and files, and for a terminal of
// unknown size. It decides only what fits: words and names are the same everywhere.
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

// UseLayout sets the layout of the table whose titles are written next. Without one, no column is hidden.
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
func fitted(text func(io.Writer), width int, h hiding) string {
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
		writeFitted(out, rows, in.layouts[start], h)
		out.WriteString(Fold(line, width))
		rows, start = nil, offset
	}
	writeFitted(out, rows, in.layouts[start], h)
	return out.String() + in.code
}

// HidesCluster reports whether everyday commands leave out nodes and elections: there is only one member, and
// nothing about the cluster keeps it from trading. c may be nil.
func HidesCluster(c *api.ClusterStatus) bool {
	return c != nil && len(c.Nodes) == 1 && c.Quorum && !c.Nodes[0].Draining
}

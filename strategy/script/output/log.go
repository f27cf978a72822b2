package output

import "slices"

// Log has the first lines that a script prints, each once.
//
// A script prints at every candle, and its top level runs several times.
type Log struct {
	Lines   []string `json:"lines"`   // the first different lines
	Omitted int      `json:"omitted"` // number of other lines

	Limit int `json:"-"` // of Lines
}

// NewLog returns a Log for up to limit lines.
func NewLog(limit int) *Log { return &Log{Lines: []string{}, Limit: limit} }

// Print adds a line.
func (l *Log) Print(text string) {
	if len(l.Lines) == l.Limit || slices.Contains(l.Lines, text) {
		l.Omitted++
	} else {
		l.Lines = append(l.Lines, text)
	}
}

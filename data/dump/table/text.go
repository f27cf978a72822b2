package table

import (
	"bufio"
	"bytes"
	"encoding/csv"
	"fmt"
	"io"
	"regexp"
	"strings"

	"hedgehog/exchange/human"
)

const (
	// headSize is the number of bytes from which the format of a text is found.
	headSize = 32 << 10
	// maxRow is the maximum size of a row in bytes. Real ones have a few hundred.
	maxRow = 1 << 20
)

var (
	errLongRow = fmt.Errorf("a row is longer than %d bytes", maxRow)
	errNoTable = fmt.Errorf("want CSV, JSON, feather or Parquet, but %w", human.ErrNotText)
)

// textFormat is how a text file was saved.
type textFormat struct {
	returns   bool // some lines end with only a carriage return
	quotes    bool
	separator rune // 0: JSON
}

// jsonStart matches the beginning of JSON, also below comments or the fence of a code block.
var jsonStart = regexp.MustCompile("^(\\s*(//|#|```).*\n)*\\s*(\\[\\s*[\\[{\\]\"0-9]|\\{\\s*\")")

// findTextFormat sets f.text and f.rows.
func (f *File) findTextFormat() error {
	head, err := f.head()
	if err != nil {
		return err
	}
	if bytes.IndexByte(head[:min(len(head), 16)], 0) >= 0 { // a later zero byte can be in an unused column
		return errNoTable
	}
	text := strings.ReplaceAll(strings.TrimSuffix(string(head), "\r"), "\r\n", "\n")
	f.text.returns, f.text.quotes = strings.Contains(text, "\r"), strings.Contains(text, `"`)
	if text = strings.ReplaceAll(text, "\r", "\n"); jsonStart.MatchString(human.WithoutStrayBytes(text)) {
		f.rows = rowsOf(f.readJSON)
	} else {
		f.rows, f.text.separator = rowsOf(f.readText), findSeparator(text, 4)
	}
	return nil
}

// head returns the beginning of the text. An error after the first bytes is left for reading
// to report, after the rows before it.
func (f *File) head() ([]byte, error) {
	s, err := f.decode()
	if err != nil {
		return nil, err
	}
	head, err := io.ReadAll(io.LimitReader(s, headSize))
	if len(head) > 0 {
		return head, nil
	}
	return nil, err
}

var quoted = regexp.MustCompile(`"[^"\n]*"`)

// findSeparator returns the character that divides most lines of text into at least that many cells. Commas
// and spaces come last, because they also occur within numbers and times.
func findSeparator(text string, cells int) rune {
	const separators = "\t;|, "
	var lines [len(separators)]int
	most := 0
	for line := range strings.Lines(quoted.ReplaceAllString(text, "")) {
		for i := range separators {
			if strings.Count(line, separators[i:i+1]) >= cells-1 {
				lines[i]++
				most = max(most, lines[i])
				break
			}
		}
	}
	for i, n := range lines[:len(lines)-1] {
		if n > 0 && 4*n >= most {
			return rune(separators[i])
		}
	}
	if most > 0 {
		return ' '
	}
	return ','
}

// SeparateLikeHeader has the first separator of a text file count for all of it. Open finds it only for four columns or more.
func (f *File) SeparateLikeHeader() error {
	if f.text.separator == 0 {
		return nil
	}
	head, err := f.head()
	if i := bytes.IndexAny(head, "\t;|,"); i >= 0 {
		f.text.separator = rune(head[i])
	}
	return err
}

// SeparateFewColumns finds the separator of a text file again, for a table that may have only two columns.
func (f *File) SeparateFewColumns() error {
	if f.text.separator == 0 {
		return nil
	}
	head, err := f.head()
	f.text.separator = findSeparator(string(head), 2)
	return err
}

// decode returns the text in UTF-8, with lines that end with a line feed.
func (f *File) decode() (*stream, error) {
	s, err := f.unpack()
	if err != nil {
		return nil, err
	}
	s.Reader = human.NewTextReader(s.Reader)
	if f.text.returns {
		s.Reader = &lineFeeds{r: s.Reader}
	}
	return s, nil
}

// Plain reports whether the file is text with commas that begins without any quotes, so that
// the caller can split the lines of Text itself.
func (f *File) Plain() bool { return f.text.separator == ',' && !f.text.quotes }

// Text returns the content of a Plain file in UTF-8, with lines that end with a line feed. share
// returns the part of it that has been read, and can be called at any time.
func (f *File) Text() (text io.Reader, share func() float64, err error) {
	s, err := f.decode()
	if err != nil {
		return nil, nil, err
	}
	return s, s.share, nil
}

// SplitLine returns the cells of a line of Text.
func SplitLine(line string) []string {
	if strings.Contains(line, `"`) {
		r := csv.NewReader(strings.NewReader(line))
		r.LazyQuotes, r.TrimLeadingSpace = true, true
		if cells, err := r.Read(); err == nil {
			return cells
		}
	}
	return strings.Split(line, ",")
}

// readText reads text with separators.
func (f *File) readText(yield func(Row) bool) error {
	s, err := f.decode()
	if err != nil {
		return err
	}
	limited := &io.LimitedReader{R: bufio.NewReaderSize(s, headSize)}
	r := csv.NewReader(limited)
	r.Comma, r.FieldsPerRecord, r.LazyQuotes, r.ReuseRecord = f.text.separator, -1, true, true
	r.TrimLeadingSpace = r.Comma != '\t' // which would swallow empty cells
	for {
		limited.N = maxRow
		cells, err := r.Read()
		switch {
		case limited.N == 0:
			return errLongRow
		case err == io.EOF:
			return nil
		case err != nil:
			return err
		}
		line, _ := r.FieldPos(0)
		if last := cells[len(cells)-1]; strings.Contains(last, "\n") && strings.Count(last, string(r.Comma)) >= len(cells)-1 {
			if err := human.CheckText(last); err != nil { // a stray byte can follow the closing quote
				return fmt.Errorf("a quote in line %d is not closed, or %w", line, err)
			}
			return fmt.Errorf("a quote in line %d is not closed", line) // the cell has swallowed rows
		}
		if !yield(Row{Line: line, Cells: cells, Share: s.share()}) {
			return nil
		}
	}
}

// lineFeeds replaces all line ends with line feeds.
type lineFeeds struct {
	r           io.Reader
	afterReturn bool
}

func (l *lineFeeds) Read(p []byte) (n int, err error) {
	read, err := l.r.Read(p)
	for _, c := range p[:read] {
		skip := c == '\n' && l.afterReturn
		if l.afterReturn = c == '\r'; l.afterReturn {
			c = '\n'
		}
		if !skip {
			p[n] = c
			n++
		}
	}
	return n, err
}

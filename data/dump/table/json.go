package table

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/buger/jsonparser"

	"hedgehog/exchange/human"
)

// maxDepth is how deeply arrays and objects can be nested.
const maxDepth = 16

// readJSON reads JSON. Each array or object that contains no other one is a row, unless it is
// a member of an object. That covers arrays of rows, also as a member, and a row on each line. An object in
// an array is always a row, and each of its members is one cell, such as the "info" of ccxt.
func (f *File) readJSON(yield func(Row) bool) error {
	s, err := f.decode()
	if err != nil {
		return err
	}
	scanner := jsonScanner{r: bufio.NewReaderSize(s, headSize)}
	var keys, cells []string
	for line := 1; ; line++ {
		text, err := scanner.next()
		switch {
		case err == io.EOF && line == 1 && scanner.members:
			return errors.New(`want JSON with an array of rows, as pandas writes with orient="records"`)
		case err == io.EOF:
			return nil
		case err != nil:
			return err
		}
		first := keys == nil
		if text[0] == '[' {
			cells, err = arrayCells(text, cells[:0])
		} else {
			keys, cells, err = objectCells(text, keys, cells[:0])
		}
		if err != nil {
			cause := cmp.Or(human.CheckText(string(text)), errors.New("want numbers or strings"))
			return fmt.Errorf("row %d, %.80q, is not valid JSON: %w", line, text, cause)
		}
		if first && keys != nil && !yield(Row{Cells: slices.Clone(keys)}) || !yield(Row{Line: line, Cells: cells, Share: s.share()}) {
			return nil
		}
	}
}

func arrayCells(text []byte, cells []string) ([]string, error) {
	_, err := jsonparser.ArrayEach(text, func(value []byte, _ jsonparser.ValueType, _ int, _ error) {
		cells = append(cells, jsonCell(value))
	})
	return cells, err
}

// objectCells returns the values of an object in the order of keys. If keys is nil, it returns
// those of the object.
func objectCells(text []byte, keys, cells []string) (_, _ []string, err error) {
	first := keys == nil
	cells = append(cells, make([]string, len(keys))...)
	err = jsonparser.ObjectEach(text, func(key, value []byte, _ jsonparser.ValueType, _ int) error {
		if first && len(keys) < maxColumns {
			keys, cells = append(keys, string(key)), append(cells, jsonCell(value))
		} else if i := slices.Index(keys, string(key)); i >= 0 {
			cells[i] = jsonCell(value)
		} else if isDamagedKey(string(key), keys) {
			return human.ErrNotUTF8
		}
		return nil
	})
	return keys, cells, err
}

// isDamagedKey reports whether a key that is not among keys differs from one of them only in stray bytes. Its value would get lost.
func isDamagedKey(key string, keys []string) bool {
	return human.CheckText(key) != nil && slices.Contains(keys, human.WithoutStrayBytes(key))
}

func jsonCell(value []byte) string {
	if text, err := jsonparser.ParseString(value); err == nil {
		return text
	}
	return string(value)
}

// jsonScanner finds the rows of JSON without holding more than one in memory.
type jsonScanner struct {
	r       *bufio.Reader
	open    []byte // brackets and braces that are not closed yet
	text    []byte // since the last one of them, opening or closing
	isRow   bool   // text begins with the bracket or brace of a row
	nested  int    // how many of open are inside a row
	members bool   // an array or object was a member of an object

	inString, escaped bool
}

// next returns the text of the next row, or io.EOF.
func (s *jsonScanner) next() ([]byte, error) {
	for {
		c, err := s.r.ReadByte()
		if err == io.EOF && len(s.open) > 0 {
			return nil, errors.New("the JSON ends in the middle: the file is incomplete")
		}
		if err != nil {
			return nil, err
		}
		if len(s.text) == maxRow {
			if s.isRow {
				return nil, errLongRow
			}
			s.text = s.text[:0]
		}
		s.text = append(s.text, c)
		switch {
		case s.inString:
			s.inString, s.escaped = s.escaped || c != '"', !s.escaped && c == '\\'
		case c == '"':
			s.inString = true
		case len(s.open) == 0 && (c == '/' || c == '#' || c == '`'):
			for c != '\n' && err == nil {
				c, err = s.r.ReadByte()
			}
		case c == '[' || c == '{':
			if err := s.begin(c); err != nil {
				return nil, err
			}
		case c == ']' || c == '}':
			if len(s.open) == 0 || s.open[len(s.open)-1] != c-2 { // '[' and '{' are 2 below their counterparts
				return nil, fmt.Errorf("the JSON has a %c that closes nothing", c)
			}
			if s.open = s.open[:len(s.open)-1]; s.nested > 0 {
				s.nested--
				continue
			}
			text, isRow := s.text, s.isRow
			s.text, s.isRow = s.text[:0], false
			if isRow {
				return text, nil
			}
		}
	}
}

// begin handles an opening bracket or brace.
func (s *jsonScanner) begin(c byte) error {
	if len(s.open) == maxDepth {
		return errors.New("the JSON is nested too deeply")
	}
	member := len(s.open) > 0 && s.open[len(s.open)-1] == '{'
	if s.nested > 0 || member && len(s.open) > 1 && s.open[len(s.open)-2] == '[' {
		s.open, s.nested = append(s.open, c), s.nested+1
		return nil
	}
	// With orient="split", pandas writes the names of the columns as a member.
	s.isRow = !member || strings.Contains(human.WithoutStrayBytes(string(s.text)), `"columns"`)
	s.open, s.text, s.members = append(s.open, c), append(s.text[:0], c), s.members || member
	return nil
}

package dump

import (
	"bytes"
	"io"
)

const (
	// readSize is the size of the buffer in bytes. It is large enough for the cost of the
	// read calls to be negligible.
	readSize = 256 << 10
	// maxLine is the maximum length of a line in bytes. Real lines have up to 150.
	maxLine = 4096
	// padding is how many bytes beyond the end of a line the parser may read.
	padding = 16
)

// lineBuffer reads a file in large blocks of complete lines. The lines in
// buf[pos:complete] are complete and end with '\n'; buf[complete:end] is the beginning of
// the next line.
type lineBuffer struct {
	r                  io.Reader
	buf                []byte
	pos, complete, end int
	err                error // of r; io.EOF after the last byte
}

func newLineBuffer(r io.Reader) lineBuffer { return lineBuffer{r: r, buf: newBuffer(readSize)} }

// newBuffer returns a buffer with room for size bytes, a final '\n' and the padding.
func newBuffer(size int) []byte { return make([]byte, size+1+padding) }

// fill reads more lines. It must be called only when all complete lines have been parsed.
// It adds a missing '\n' at the end of the file. It shortens a line longer than maxLine,
// but to more than maxLine bytes, so that the parser still rejects it.
func (s *lineBuffer) fill() error { return s.fillInto(s.buf) }

// fillInto is like fill but continues in buf and leaves the previous buffer unchanged.
func (s *lineBuffer) fillInto(buf []byte) error {
	s.end = copy(buf, s.buf[s.complete:s.end])
	s.buf, s.pos, s.complete = buf, 0, 0
	for s.complete == 0 {
		switch {
		case s.err == io.EOF && s.end > 0:
			s.buf[s.end] = '\n'
			s.end++
			s.complete = s.end
			return nil
		case s.err != nil:
			return s.err
		}
		s.end = min(s.end, maxLine+3) // too long even without "\r\n"
		var n int
		n, s.err = s.r.Read(s.buf[s.end : len(s.buf)-1-padding])
		if n > 0 {
			if last := bytes.LastIndexByte(s.buf[s.end:s.end+n], '\n'); last >= 0 {
				s.complete = s.end + last + 1
			}
			s.end += n
		}
	}
	return nil
}

// skipLine moves to the next line and returns the current one without its line ending.
// The bytes are valid until the next fill.
func (s *lineBuffer) skipLine() []byte {
	line := s.buf[s.pos : s.pos+bytes.IndexByte(s.buf[s.pos:s.complete], '\n')]
	s.pos += len(line) + 1
	return bytes.TrimSuffix(line, []byte{'\r'})
}

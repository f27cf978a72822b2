package peer

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
)

// dedupSuffix ends the ALPN names of the protocols that have the framing of dedupStream.
const dedupSuffix = "+dedup"

// These values are part of the protocol. A frame begins with a big-endian header: either the number of bytes that follow, or
// repeatFlag plus the index of a recent frame.
const (
	headerSize   = 2
	repeatFlag   = 1 << 15
	maxFrame     = 16<<10 - headerSize // fills a TLS record
	recentFrames = 16
	maxRecent    = 2 << 10 // longer frames are not remembered
)

// recent holds the latest short frames of one direction. Both ends have the same ones.
type recent struct {
	frames [recentFrames][]byte
	next   int
}

// add replaces the oldest frame with a copy of frame, and returns the copy.
func (r *recent) add(frame []byte) []byte {
	i := r.next
	r.frames[i], r.next = append(r.frames[i][:0], frame...), (i+1)%recentFrames
	return r.frames[i]
}

// dedupStream sends two bytes in place of a write that repeats a recent one, as heartbeats and lease renewals do. A
// general compressor would take up to a megabyte for each connection, and cannot continue after a read deadline.
type dedupStream struct {
	writing sync.Mutex
	out     io.Writer
	sent    recent
	buffer  []byte

	reading  sync.Mutex
	in       *bufio.Reader
	received recent
	short    []byte // unread part of a short frame
	long     int    // number of unread bytes of a long frame
}

func newDedupStream(rw io.ReadWriter) *dedupStream {
	return &dedupStream{out: rw, in: bufio.NewReaderSize(rw, headerSize+maxRecent)}
}

// Write implements io.Writer. As with TLS, the stream cannot be written after an error.
func (s *dedupStream) Write(p []byte) (n int, err error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	for frame := range slices.Chunk(p, maxFrame) {
		if i := slices.IndexFunc(s.sent.frames[:], func(f []byte) bool { return bytes.Equal(f, frame) }); i >= 0 {
			s.buffer = binary.BigEndian.AppendUint16(s.buffer[:0], uint16(repeatFlag+i))
		} else {
			s.buffer = append(binary.BigEndian.AppendUint16(s.buffer[:0], uint16(len(frame))), frame...)
			if len(frame) <= maxRecent {
				s.sent.add(frame)
			}
		}
		if _, err := s.out.Write(s.buffer); err != nil {
			return n, err
		}
		n += len(frame)
	}
	return n, nil
}

// Read implements io.Reader. It can be called again after a timeout, which net/http relies on.
func (s *dedupStream) Read(p []byte) (n int, err error) {
	s.reading.Lock()
	defer s.reading.Unlock()
	if len(p) > 0 && len(s.short) == 0 && s.long == 0 {
		err = s.nextFrame()
	}
	if s.long > 0 {
		n, err = s.in.Read(p[:min(len(p), s.long)])
		s.long -= n
	} else {
		n = copy(p, s.short)
		s.short = s.short[n:]
	}
	if errors.Is(err, io.EOF) && s.long+s.in.Buffered() > 0 {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

// nextFrame sets short or long. It consumes nothing if it fails.
func (s *dedupStream) nextFrame() error {
	frame, err := s.in.Peek(headerSize)
	if err != nil {
		return err
	}
	switch header := int(binary.BigEndian.Uint16(frame)); {
	case header >= repeatFlag && header < repeatFlag+recentFrames && s.received.frames[header-repeatFlag] != nil:
		s.short = s.received.frames[header-repeatFlag]
	case header == 0 || header > maxFrame:
		return fmt.Errorf("invalid frame header %#04x", header)
	case header > maxRecent:
		s.long = header
	default:
		if frame, err = s.in.Peek(headerSize + header); err != nil {
			return err
		}
		s.short = s.received.add(frame[headerSize:])
	}
	_, err = s.in.Discard(len(frame))
	return err
}

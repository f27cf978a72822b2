package networktest

import (
	"bytes"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"time"
)

// Conn is one end of a connection. It buffers all that the other end has written, so writes never block.
type Conn struct {
	local, remote netip.AddrPort
	in, out       *stream
}

func (c *Conn) LocalAddr() net.Addr               { return net.TCPAddrFromAddrPort(c.local) }
func (c *Conn) RemoteAddr() net.Addr              { return net.TCPAddrFromAddrPort(c.remote) }
func (c *Conn) Read(p []byte) (int, error)        { return c.in.read(p) }
func (c *Conn) Write(p []byte) (int, error)       { return c.out.write(p) }
func (c *Conn) SetDeadline(t time.Time) error     { return c.in.setDeadline(t) }
func (c *Conn) SetReadDeadline(t time.Time) error { return c.in.setDeadline(t) }
func (c *Conn) SetWriteDeadline(time.Time) error  { return nil }

// CloseWrite makes the other end read io.EOF after the data.
func (c *Conn) CloseWrite() error {
	c.out.end(io.EOF)
	return nil
}

// Close is CloseWrite, and discards what has not been read.
func (c *Conn) Close() error {
	c.in.end(net.ErrClosed)
	return c.CloseWrite()
}

// stream is one direction of a connection.
type stream struct {
	mu       sync.Mutex
	changed  *sync.Cond
	data     bytes.Buffer
	ended    error // returned by read after the data
	deadline time.Time
	timer    *time.Timer // wakes read at the deadline
}

func newStream() *stream {
	s := new(stream)
	s.changed = sync.NewCond(&s.mu)
	return s
}

func (s *stream) read(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		switch {
		case !s.deadline.IsZero() && !time.Now().Before(s.deadline):
			return 0, os.ErrDeadlineExceeded
		case s.data.Len() > 0:
			return s.data.Read(p)
		case s.ended != nil:
			return 0, s.ended
		}
		s.changed.Wait()
	}
}

func (s *stream) write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended != nil {
		return 0, syscall.EPIPE
	}
	s.changed.Broadcast()
	return s.data.Write(p)
}

// end ends the stream for the writer, with io.EOF, or for the reader, with net.ErrClosed.
func (s *stream) end(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if errors.Is(err, net.ErrClosed) {
		s.data.Reset()
	}
	if !errors.Is(s.ended, net.ErrClosed) {
		s.ended = err
	}
	s.changed.Broadcast()
}

func (s *stream) setDeadline(t time.Time) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.deadline = t
	if s.timer != nil {
		s.timer.Stop()
	}
	if !t.IsZero() {
		s.timer = time.AfterFunc(time.Until(t), func() {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.changed.Broadcast()
		})
	}
	return nil
}

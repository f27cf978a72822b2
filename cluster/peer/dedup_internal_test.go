package peer

import (
	"bytes"
	"errors"
	"io"
	"os"
	"testing"

	"pgregory.net/rapid"
)

// slowWire delivers a few bytes at a time, with a timeout before each read.
type slowWire struct {
	bytes.Buffer
	step     int
	timedOut bool
}

func (w *slowWire) Read(p []byte) (int, error) {
	if w.timedOut = !w.timedOut; w.timedOut {
		return 0, os.ErrDeadlineExceeded
	}
	return w.Buffer.Read(p[:min(len(p), w.step)])
}

func TestDedupDeliversAllBytesDespiteTimeouts(t *testing.T) {
	sizes := rapid.SampledFrom([]int{0, 1, 2, 150, maxRecent, maxRecent + 1, maxFrame, maxFrame + 1})
	rapid.Check(t, func(t *rapid.T) {
		wire := &slowWire{step: rapid.SampledFrom([]int{37, 1000, 1 << 20}).Draw(t, "step")}
		s := newDedupStream(wire)
		var want, got []byte
		for range 3 * recentFrames {
			message := bytes.Repeat([]byte{rapid.ByteMax(9).Draw(t, "content")}, sizes.Draw(t, "size"))
			if n, err := s.Write(message); n != len(message) || err != nil {
				t.Fatalf("wrote %d of %d bytes: %v", n, len(message), err)
			}
			want = append(want, message...)
		}
		p := make([]byte, rapid.IntRange(100, 5000).Draw(t, "read"))
		var err error
		for err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
			var n int
			n, err = s.Read(p)
			got = append(got, p[:n]...)
		}
		if !errors.Is(err, io.EOF) || !bytes.Equal(got, want) {
			t.Fatalf("the %d bytes read differ from the %d written: %v", len(got), len(want), err)
		}
	})
}

func TestDedupRejectsInvalidFrames(t *testing.T) {
	for _, wire := range []string{"\x00", "\x00\x00", "\x00\x02a", "\x10\x00a", "\x7f\xff", "\x80\x00", "\x00\x01a\x80\x01", "\x80\x10"} {
		if got, err := io.ReadAll(newDedupStream(bytes.NewBufferString(wire))); err == nil {
			t.Errorf("%q is read as %q", wire, got)
		}
	}
}

func FuzzDedup(f *testing.F) {
	f.Add([]byte("\x00\x02hi\x80\x00"))
	f.Fuzz(func(t *testing.T, wire []byte) {
		if n, _ := io.Copy(io.Discard, newDedupStream(bytes.NewBuffer(wire))); n > int64(len(wire)/headerSize*maxRecent) {
			t.Errorf("%d bytes are read as %d", len(wire), n)
		}
	})
}

package line_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange/sim/line"
)

const ms = time.Millisecond

// dial returns the two ends of a new connection over l.
func dial(t *testing.T, l *line.Line) (client, server net.Conn) {
	t.Helper()
	near, server := net.Pipe()
	client, err := l.Dial(func(context.Context, string, string) (net.Conn, error) { return near, nil })(t.Context(), "tcp", "")
	if err != nil {
		t.Fatal(err)
	}
	return client, server
}

// takes fails unless f takes between want and a tenth more.
func takes(t *testing.T, what string, want time.Duration, f func()) {
	t.Helper()
	start := time.Now()
	f()
	if got := time.Since(start); got < want || got > want+want/10 {
		t.Errorf("%s took %s, want %s", what, got, want)
	}
}

// send returns a function that sends size bytes and checks that they arrive.
func send(t *testing.T, from, to net.Conn, size int) func() {
	return func() {
		sent, got := make([]byte, size), make([]byte, size)
		_, _ = rand.NewChaCha8([32]byte{}).Read(sent)
		go func() { _, _ = from.Write(sent) }()
		if _, err := io.ReadFull(to, got); err != nil || !bytes.Equal(got, sent) {
			t.Errorf("the bytes have changed, or: %v", err)
		}
	}
}

func TestDelays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := line.New(line.Config{RoundTrip: 200 * ms, Handshakes: 2, Bandwidth: 1e6})
		defer l.Close()
		var client, server net.Conn
		takes(t, "a new connection", 400*ms, func() { client, server = dial(t, l) })
		up, down := send(t, client, server, 1), send(t, server, client, 1)
		takes(t, "a request", 100*ms, up)
		takes(t, "an answer", 100*ms, down)
		takes(t, "an upload", 100*ms, send(t, client, server, 2e6))
		takes(t, "a download", 2100*ms, send(t, server, client, 2e6))

		l.Stall(3*time.Second, line.Up)
		takes(t, "an answer while requests stall", 100*ms, down)
		takes(t, "a request in a stall", 2800*ms, up)
		l.Stall(3*time.Second, line.Down)
		takes(t, "a new connection in a stall", 3200*ms, func() { dial(t, l) })

		l.Slow(time.Second, line.Down)
		takes(t, "a request while answers are slow", 100*ms, up)
		takes(t, "a slow answer", 1100*ms, down)
		l.Slow(0, line.Down)
		takes(t, "an answer afterwards", 100*ms, down)
	})
}

// single is a listener that always returns the same connection.
type single struct {
	net.Listener
	conn net.Conn
}

func (s single) Accept() (net.Conn, error) { return s.conn, nil }

func TestBytesArriveBeforeTheEndOfAnAcceptedConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := line.New(line.Config{RoundTrip: 200 * ms, Handshakes: 1})
		defer l.Close()
		client, far := net.Pipe()
		server, err := l.Listen(single{conn: far}).Accept()
		if err != nil {
			t.Fatal(err)
		}
		takes(t, "the first request", 300*ms, func() {
			_, _ = io.WriteString(client, "order")
			_ = client.Close()
			if got, err := io.ReadAll(server); string(got) != "order" || err != nil {
				t.Errorf("read %q, %v", got, err)
			}
		})
	})
}

func TestWritesBlockWhenTheBufferIsFullAndCloseEndsAStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := line.New(line.Config{})
		client, server := dial(t, l)
		l.Stall(time.Hour, line.Up, line.Down)
		_ = client.SetWriteDeadline(time.Now().Add(time.Minute))
		if n, err := client.Write(make([]byte, 10<<20)); n > 9<<20 || !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("wrote %d bytes, %v", n, err)
		}
		takes(t, "Close", 0, l.Close)
		if n, err := server.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("read %d bytes after Close, %v", n, err)
		}
	})
}

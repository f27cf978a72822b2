//go:build linux

package e2e_test

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"syscall"
	"testing"
	"time"
)

// TestLANFaults tests the simulated network faults, because the soak test relies on them.
func TestLANFaults(t *testing.T) {
	needNamespaces(t)
	l := newLAN(t, 1)
	a, b := newEndpoint(l, "a", lanBase+"1"), newEndpoint(l, "b", lanBase+"2")
	ab, ba := route{"a", "b"}, route{"b", "a"}
	var open func()
	for _, test := range []struct {
		name       string
		set, unset func()
		there      int           // number of packets that arrive when a sends one to b
		back       int           // number of packets that arrive when b sends one to a
		late       time.Duration // minimum delay
	}{
		{name: "no fault", there: 1, back: 1},
		{name: "cut", set: func() { l.disconnect(ab, ba) }, unset: func() { l.reconnect(ab, ba) }},
		{name: "cut one way", set: func() { l.disconnect(ab) }, unset: func() { l.reconnect(ab) }, back: 1},
		{name: "cut twice and reconnected once", set: func() { l.disconnect(ab); l.disconnect(ab); l.reconnect(ab) }, unset: func() { l.reconnect(ab) }, back: 1},
		{name: "reconnected", there: 1, back: 1},
		{name: "port closed one way", set: func() { open = l.closePort(7000, ab) }, unset: func() { open() }, back: 1},
		{name: "another port closed", set: func() { open = l.closePort(7001, ab, ba) }, unset: func() { open() }, there: 1, back: 1},
		{name: "slow", set: func() { l.setLink("b", link{delay: 100 * time.Millisecond}) }, there: 1, back: 1, late: 100 * time.Millisecond},
		{name: "reordered", set: func() { l.setLink("b", link{late: 1}) }, there: 1, back: 1, late: reorderDelay},
		{name: "lost", set: func() { l.setLink("a", link{loss: 1}) }},
		{name: "duplicated", set: func() { l.setLink("a", link{duplicate: 1}) }, there: 2, back: 2},
		{name: "all faults removed", there: 1, back: 1},
	} {
		t.Run(test.name, func(t *testing.T) {
			if test.set != nil {
				test.set()
			}
			sent := time.Now()
			a.send(t, b)
			b.send(t, a)
			b.expect(t, test.there)
			a.expect(t, test.back)
			if took := time.Since(sent); test.there > 0 && took < test.late {
				t.Errorf("arrived after %s, want at least %s", took, test.late)
			}
			if test.unset != nil {
				test.unset()
			}
			l.setLink("a", link{})
			l.setLink("b", link{})
		})
	}
}

func TestLANRefusesConnections(t *testing.T) {
	needNamespaces(t)
	l := newLAN(t, 1)
	const address = lanBase + "2:7000"
	a, b := l.addMachine("a", netip.MustParseAddr(lanBase+"1")), l.addMachine("b", netip.MustParseAddr(lanBase+"2"))
	var listener net.Listener
	if err := inNamespace(b, func() (err error) {
		listener, err = new(net.ListenConfig).Listen(t.Context(), "tcp4", address)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	l.closeAtEnd(listener)
	dial := func() (net.Conn, error) {
		ctx, cancel := context.WithTimeout(t.Context(), timeout)
		defer cancel()
		c, err := dialIn(ctx, a, address)
		if err == nil {
			l.closeAtEnd(c)
		}
		return c, err
	}
	client, err := dial()
	if err != nil {
		t.Fatal(err)
	}
	server, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	l.closeAtEnd(server)

	undo := l.refuse(route{"a", "b"}, route{"b", "a"})
	if _, err := server.Write([]byte("x")); err != nil {
		t.Fatal(err)
	}
	for end, c := range map[string]net.Conn{"client": client, "server": server} {
		_ = c.SetReadDeadline(time.Now().Add(timeout)) // the read fails too if this does
		if _, err := c.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("the %s reads: %v, want a reset", end, err)
		}
	}
	if _, err := dial(); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("a new connection: %v, want it refused", err)
	}
	undo()
	if _, err := dial(); err != nil {
		t.Errorf("a connection afterwards: %v", err)
	}
}

// endpoint is a machine with a UDP socket.
type endpoint struct {
	net.PacketConn
	address net.Addr
}

func newEndpoint(l *lan, machine, address string) endpoint {
	l.t.Helper()
	namespace := l.addMachine(machine, netip.MustParseAddr(address))
	var s endpoint
	err := inNamespace(namespace, func() (err error) {
		s.PacketConn, err = new(net.ListenConfig).ListenPacket(context.Background(), "udp4", address+":7000")
		return err
	})
	if err != nil {
		l.t.Fatal(err)
	}
	l.closeAtEnd(s.PacketConn)
	s.address = s.LocalAddr()
	return s
}

func (s endpoint) send(t testing.TB, to endpoint) {
	t.Helper()
	if _, err := s.WriteTo([]byte("x"), to.address); err != nil {
		t.Fatal(err)
	}
}

// expect waits for the number of packets, and checks that no further one arrives.
func (s endpoint) expect(t testing.TB, packets int) {
	t.Helper()
	for n := range packets + 1 {
		wait := 5 * time.Second
		if n == packets {
			wait = 30 * time.Millisecond
		}
		if err := s.SetReadDeadline(time.Now().Add(wait)); err != nil {
			t.Fatal(err)
		}
		_, _, err := s.ReadFrom(make([]byte, 16))
		if late := errors.Is(err, os.ErrDeadlineExceeded); late != (n == packets) {
			t.Fatalf("packet %d of %d: %v", n+1, packets, err)
		}
	}
}

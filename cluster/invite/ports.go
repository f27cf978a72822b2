package invite

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"
)

const (
	checkTimeout = 3 * time.Second
	// udpInterval is the time between two datagrams, of which some can get lost.
	udpInterval = 300 * time.Millisecond
	// maxDatagram is the size of the largest datagram that is answered, in bytes.
	maxDatagram = 64
)

// Ports are the open ports of a machine that joins. They answer the checks of Unreachable.
type Ports struct {
	gossip, peer net.Listener
	packets      net.PacketConn
	echo         sync.WaitGroup
}

// Listen opens the ports of a future node: gossip for TCP and UDP, and peer for TCP. Empty hosts
// mean all addresses of the machine. The caller must call Close.
func Listen(ctx context.Context, gossip, peer string) (*Ports, error) {
	p := new(Ports)
	var config net.ListenConfig
	var errs [3]error
	if p.gossip, errs[0] = config.Listen(ctx, "tcp", gossip); errs[0] == nil {
		p.packets, errs[1] = config.ListenPacket(ctx, "udp", p.gossip.Addr().String()) // the same port, also for port 0
	}
	p.peer, errs[2] = config.Listen(ctx, "tcp", peer)
	if err := errors.Join(errs[:]...); err != nil {
		p.Close()
		return nil, err
	}
	p.echo.Go(func() { echo(p.packets) })
	return p, nil
}

// Numbers returns the numbers of the ports.
func (p *Ports) Numbers() (gossip, peer uint16) {
	return uint16(p.gossip.Addr().(*net.TCPAddr).Port), uint16(p.peer.Addr().(*net.TCPAddr).Port)
}

// echo returns each short datagram to its sender, until the connection is closed.
func echo(c net.PacketConn) {
	buffer := make([]byte, maxDatagram)
	for {
		n, from, err := c.ReadFrom(buffer)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err == nil {
			_, _ = c.WriteTo(buffer[:n], from)
		}
	}
}

// Close closes the ports.
func (p *Ports) Close() {
	for _, l := range []net.Listener{p.gossip, p.peer} {
		if l != nil {
			_ = l.Close()
		}
	}
	if p.packets != nil {
		_ = p.packets.Close()
	}
	p.echo.Wait()
}

// Unreachable returns the ports of the guest that cannot be reached from here, such as
// "TCP 7946". It takes up to 3 s.
func Unreachable(ctx context.Context, r Request) []string {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	checks := []struct {
		network string
		port    uint16
		check   func(ctx context.Context, address string) error
	}{
		{"TCP", r.Gossip, CheckTCP}, {"UDP", r.Gossip, checkUDP}, {"TCP", r.Peer, CheckTCP},
	}
	failures := make([]string, len(checks))
	var running sync.WaitGroup
	for i, c := range checks {
		running.Go(func() {
			if c.check(ctx, net.JoinHostPort(r.Host, strconv.Itoa(int(c.port)))) != nil {
				failures[i] = fmt.Sprintf("%s %d", c.network, c.port)
			}
		})
	}
	running.Wait()
	var unreachable []string
	for _, f := range failures {
		if f != "" {
			unreachable = append(unreachable, f)
		}
	}
	return unreachable
}

// CheckTCP returns an error if nothing accepts connections at the address.
func CheckTCP(ctx context.Context, address string) error {
	c, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	return c.Close()
}

// RoundTrip is CheckTCP, and also returns how long it takes to connect. It takes the best of three attempts, since a
// packet may be lost.
func RoundTrip(ctx context.Context, address string) (time.Duration, error) {
	var began time.Time // after the host's name is resolved
	dialer := net.Dialer{FallbackDelay: -1, Control: func(string, string, syscall.RawConn) error {
		began = time.Now()
		return nil
	}}
	var times []time.Duration
	for range 3 {
		c, err := dialer.DialContext(ctx, "tcp", address)
		if err != nil && times == nil {
			return 0, err
		}
		if err == nil {
			times = append(times, time.Since(began))
			_ = c.Close()
		}
	}
	return slices.Min(times), nil
}

// checkUDP sends datagrams to the address until one comes back.
func checkUDP(ctx context.Context, address string) error {
	c, err := new(net.Dialer).DialContext(ctx, "udp", address)
	if err != nil {
		return err
	}
	defer c.Close()
	sent, received := []byte(rand.Text()), make([]byte, maxDatagram)
	for ctx.Err() == nil {
		if _, err := c.Write(sent); err == nil {
			_ = c.SetReadDeadline(time.Now().Add(udpInterval))
			if n, err := c.Read(received); err == nil && bytes.Equal(received[:n], sent) {
				return nil
			}
		}
		// A refused datagram ends the read at once.
		select {
		case <-time.After(udpInterval / 10):
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

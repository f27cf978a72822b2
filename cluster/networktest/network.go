// Package networktest connects listeners and clients within a process. Unlike sockets, its connections let the
// virtual time of testing/synctest pass while a reader waits for data.
package networktest

import (
	"context"
	"net"
	"net/netip"
	"sync"
	"syscall"
)

// Network is a set of ports on one host. The zero value has no listeners. It is safe for concurrent use.
type Network struct {
	mu        sync.Mutex
	listeners map[netip.AddrPort]*listener
	lastPort  uint16
}

// Listen opens the port at the address, IP:port. Port 0 selects one that has not been selected before.
func (n *Network) Listen(_ context.Context, address string) (net.Listener, error) {
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if at.Port() == 0 {
		at = n.newAddress(at.Addr())
	}
	if n.listeners[at] != nil {
		return nil, syscall.EADDRINUSE
	}
	if n.listeners == nil {
		n.listeners = make(map[netip.AddrPort]*listener)
	}
	l := &listener{network: n, address: at, accepted: make(chan net.Conn), closed: make(chan struct{})}
	n.listeners[at] = l
	return l, nil
}

// newAddress returns an address with a new port. The caller holds mu.
func (n *Network) newAddress(ip netip.Addr) netip.AddrPort {
	n.lastPort++
	return netip.AddrPortFrom(ip, 10_000+n.lastPort)
}

// Dial connects to the address, like net.Dialer.DialContext. It returns when the listener has accepted the connection.
func (n *Network) Dial(ctx context.Context, _, address string) (net.Conn, error) {
	to, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, err
	}
	n.mu.Lock()
	l, from := n.listeners[to], n.newAddress(to.Addr())
	n.mu.Unlock()
	err = syscall.ECONNREFUSED
	if l != nil {
		there, back := newStream(), newStream()
		select {
		case l.accepted <- &Conn{local: to, remote: from, in: there, out: back}:
			return &Conn{local: from, remote: to, in: back, out: there}, nil
		case <-l.closed:
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: net.TCPAddrFromAddrPort(to), Err: err}
}

type listener struct {
	network  *Network
	address  netip.AddrPort
	accepted chan net.Conn
	closed   chan struct{}
}

func (l *listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.address) }

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.accepted:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	if l.network.listeners[l.address] == l {
		delete(l.network.listeners, l.address)
		close(l.closed)
	}
	return nil
}

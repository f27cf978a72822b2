package integration_test

import (
	"bytes"
	"context"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// gossipTransport implements memberlist.Transport on a virtualNetwork.
type gossipTransport struct {
	network   *virtualNetwork
	listener  net.Listener
	packets   chan *memberlist.Packet
	streams   chan net.Conn
	accepting sync.WaitGroup
}

func newGossipTransport(n *virtualNetwork, l net.Listener) *gossipTransport {
	t := &gossipTransport{network: n, listener: l, packets: make(chan *memberlist.Packet, 100), streams: make(chan net.Conn)}
	n.packets.Store(l.Addr().String(), t.packets)
	t.accepting.Go(func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			t.streams <- c
		}
	})
	return t
}

func (t *gossipTransport) PacketCh() <-chan *memberlist.Packet { return t.packets }
func (t *gossipTransport) StreamCh() <-chan net.Conn           { return t.streams }

func (t *gossipTransport) FinalAdvertiseAddr(ip string, port int) (net.IP, int, error) {
	return net.ParseIP(ip).To4(), port, nil
}

func (t *gossipTransport) DialTimeout(address string, _ time.Duration) (net.Conn, error) {
	return t.network.Dial(context.Background(), "tcp", address)
}

// WriteTo drops the packet if the receiver's buffer is full, as UDP does.
func (t *gossipTransport) WriteTo(packet []byte, address string) (time.Time, error) {
	if receiver, open := t.network.packets.Load(address); open {
		select {
		case receiver.(chan *memberlist.Packet) <- &memberlist.Packet{Buf: bytes.Clone(packet), From: t.listener.Addr(), Timestamp: time.Now()}:
		default:
		}
	}
	return time.Now(), nil
}

func (t *gossipTransport) Shutdown() error {
	defer t.accepting.Wait()
	t.network.packets.Delete(t.listener.Addr().String())
	return t.listener.Close()
}

//go:build linux

package e2e_test

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

const (
	tunDevice = "/dev/net/tun"
	// lanPacket is the size of packet buffers. The devices' MTU is 1500.
	lanPacket = 2048
)

// lan is a simulated network of machines. Each machine is a network namespace with a single TUN device. This
// process forwards the packets between the devices, so that it can drop and delay them on any kernel. The
// network is removed when the test ends.
type lan struct {
	t       testing.TB
	running sync.WaitGroup // goroutines that forward traffic

	mu      sync.Mutex // guards what follows
	random  *rand.Rand
	ports   map[netip.Addr]*lanPort
	cut     map[route]int     // number of active disconnects of each route
	closed  map[portRoute]int // number of active closures of each port
	refused map[route]bool    // routes whose TCP connections are reset
	links   map[string]link   // links that are not perfect, by machine
}

// lanPort is the connection of a machine.
type lanPort struct {
	machine string
	device  *os.File
}

// route is the direction from one machine to another.
type route struct{ from, to string }

// portRoute selects the TCP and UDP packets on a route that are addressed to a port.
type portRoute struct {
	route
	port uint16
}

// link is the quality of a machine's link in both directions.
type link struct {
	delay, jitter time.Duration
	// loss, duplicate and late are the shares of packets that are lost, duplicated and
	// reordered.
	loss, duplicate, late float64
}

// reorderDelay is the additional delay of packets that are reordered.
const reorderDelay = 20 * time.Millisecond

func newLAN(t testing.TB, seed uint64) *lan {
	t.Helper()
	l := &lan{
		t: t, random: rand.New(rand.NewPCG(seed, 1)), ports: make(map[netip.Addr]*lanPort),
		cut: make(map[route]int), closed: make(map[portRoute]int), refused: make(map[route]bool), links: make(map[string]link),
	}
	t.Cleanup(l.running.Wait) // t.Context has ended by then
	return l
}

// addMachine adds a machine with the address and returns the name of its namespace.
func (l *lan) addMachine(machine string, address netip.Addr) (namespace string) {
	l.t.Helper()
	namespace = systemName(machine)
	newNamespace(l.t, namespace)
	var device *os.File
	err := inNamespace(namespace, func() (err error) {
		device, err = openTUN("lan0")
		return err
	})
	if err != nil {
		l.t.Fatalf("network device of %s: %v", machine, err)
	}
	ip(l.t, "-n", namespace, "address", "add", address.String()+"/24", "dev", "lan0")
	ip(l.t, "-n", namespace, "link", "set", "lan0", "up")
	l.mu.Lock()
	l.ports[address] = &lanPort{machine, device}
	l.mu.Unlock()
	l.running.Go(func() {
		<-l.t.Context().Done()
		_ = device.Close()
	})
	l.running.Go(func() { l.forward(machine, device) })
	return namespace
}

// openTUN creates a network device and returns the file for its packets.
func openTUN(name string) (*os.File, error) {
	fd, err := unix.Open(tunDevice, unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	request, err := unix.NewIfreq(name)
	if err != nil {
		return nil, errors.Join(err, unix.Close(fd))
	}
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, request); err != nil {
		return nil, errors.Join(err, unix.Close(fd))
	}
	return os.NewFile(uintptr(fd), tunDevice), nil
}

// forward forwards the packets of a machine until its device is closed.
func (l *lan) forward(machine string, device *os.File) {
	packet := make([]byte, lanPacket)
	for {
		n, err := device.Read(packet)
		if err != nil {
			return
		}
		if n < 20 || packet[0]>>4 != 4 {
			continue // not IPv4
		}
		address := netip.AddrFrom4([4]byte(packet[16:20]))
		if to := l.refusedReceiver(machine, address); to != nil {
			toSender, toReceiver := resets(packet[:n])
			_, _ = device.Write(toSender) // the devices do not accept empty packets
			_, _ = to.Write(toReceiver)
			continue
		}
		to, delays := l.deliveries(machine, address, destinationPort(packet[:n]))
		for _, delay := range delays {
			if delay == 0 {
				_, _ = to.Write(packet[:n]) // packets that the device does not accept are lost
				continue
			}
			copied := append([]byte(nil), packet[:n]...)
			l.running.Add(1)
			time.AfterFunc(delay, func() {
				defer l.running.Done()
				_, _ = to.Write(copied)
			})
		}
	}
}

// destinationPort returns the TCP or UDP port to which an IPv4 packet is addressed, or 0.
func destinationPort(packet []byte) uint16 {
	payload := packet[min(4*int(packet[0]&0xf), len(packet)):]
	fragment := binary.BigEndian.Uint16(packet[6:]) & 0x1fff
	if packet[9] != unix.IPPROTO_TCP && packet[9] != unix.IPPROTO_UDP || fragment != 0 || len(payload) < 4 {
		return 0
	}
	return binary.BigEndian.Uint16(payload[2:])
}

// refusedReceiver returns the receiver of a packet if its route is refused, and otherwise nil.
func (l *lan) refusedReceiver(from string, address netip.Addr) io.Writer {
	l.mu.Lock()
	defer l.mu.Unlock()
	if port := l.ports[address]; port != nil && l.refused[route{from, port.machine}] {
		return port.device
	}
	return nil
}

// deliveries returns the receiver of a packet, and the delay of each copy that arrives.
func (l *lan) deliveries(from string, address netip.Addr, destination uint16) (to io.Writer, delays []time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	port := l.ports[address]
	if port == nil || l.cut[route{from, port.machine}] > 0 || l.closed[portRoute{route{from, port.machine}, destination}] > 0 {
		return nil, nil
	}
	delay, copies := time.Duration(0), 1
	for _, machine := range []string{from, port.machine} {
		k, rough := l.links[machine]
		if !rough {
			continue
		}
		if l.random.Float64() < k.loss {
			return nil, nil
		}
		if l.random.Float64() < k.duplicate {
			copies++
		}
		if l.random.Float64() < k.late {
			delay += reorderDelay
		}
		delay += max(0, k.delay+time.Duration((2*l.random.Float64()-1)*float64(k.jitter)))
	}
	for range copies {
		delays = append(delays, delay)
	}
	return port.device, delays
}

// disconnect drops all packets on the routes.
func (l *lan) disconnect(ways ...route) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, w := range ways {
		l.cut[w]++
	}
}

// reconnect reverts one disconnect of the routes.
func (l *lan) reconnect(ways ...route) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, w := range ways {
		l.cut[w]--
	}
}

// closePort drops the packets on the routes that are addressed to a port, as a firewall does, until undo is called.
func (l *lan) closePort(port uint16, ways ...route) (undo func()) {
	add := func(n int) {
		l.mu.Lock()
		defer l.mu.Unlock()
		for _, w := range ways {
			l.closed[portRoute{w, port}] += n
		}
	}
	add(1)
	return func() { add(-1) }
}

// refuse resets all TCP connections on the routes, new and existing ones, until undo is called.
func (l *lan) refuse(ways ...route) (undo func()) {
	set := func(refused bool) {
		l.mu.Lock()
		defer l.mu.Unlock()
		for _, w := range ways {
			l.refused[w] = refused
		}
	}
	set(true)
	return func() { set(false) }
}

// setLink sets the quality of a machine's link. The zero link is a perfect one.
func (l *lan) setLink(machine string, k link) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.links[machine] = k; k == (link{}) {
		delete(l.links, machine)
	}
}

// proxy listens on a loopback address of the host and forwards connections to an address in the
// namespace. It returns the loopback address.
func (l *lan) proxy(namespace, address string) string {
	l.t.Helper()
	listener, err := new(net.ListenConfig).Listen(l.t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		l.t.Fatal(err)
	}
	l.closeAtEnd(listener)
	l.running.Go(func() {
		for {
			from, err := listener.Accept()
			if err != nil {
				return // closed
			}
			l.running.Go(func() { l.relay(from, namespace, address) })
		}
	})
	return listener.Addr().String()
}

// closeAtEnd closes c when the test ends, which unblocks goroutines that wait for it.
func (l *lan) closeAtEnd(c io.Closer) {
	l.running.Go(func() {
		<-l.t.Context().Done()
		_ = c.Close()
	})
}

// relay forwards a connection until either end is closed.
func (l *lan) relay(from net.Conn, namespace, address string) {
	defer from.Close()
	to, err := dialIn(l.t.Context(), namespace, address)
	if err != nil {
		return
	}
	defer to.Close()
	stop := context.AfterFunc(l.t.Context(), func() {
		_ = from.Close()
		_ = to.Close()
	})
	defer stop()
	l.running.Go(func() {
		_, _ = io.Copy(to, from) // either end may close at any time
		_ = to.Close()
	})
	_, _ = io.Copy(from, to)
}

// startIn returns a function that starts processes in a namespace.
func startIn(namespace string) func(*exec.Cmd) error {
	return func(command *exec.Cmd) error { return inNamespace(namespace, command.Start) }
}

package e2e_test

import (
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

// isolate gives the calling test a network of its own, in which the default ports are free, and reports whether that is
// allowed. Only the test's goroutine and the processes that it starts are in that network.
func isolate(t *testing.T) bool {
	t.Helper()
	runtime.LockOSThread() // never unlocked, so that the thread ends with the test
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		t.Logf("no network namespace: %v", err)
		return false
	}
	device := newDevice(t, "lo")
	device.SetUint16(unix.IFF_UP)
	configure(t, unix.SIOCSIFFLAGS, device)
	return true
}

func newDevice(t *testing.T, name string) *unix.Ifreq {
	t.Helper()
	device, err := unix.NewIfreq(name)
	if err != nil {
		t.Fatal(err)
	}
	return device
}

// configure changes a network device.
func configure(t *testing.T, request uint, device *unix.Ifreq) {
	t.Helper()
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Close(socket) }()
	if err := unix.IoctlIfreq(socket, request, device); err != nil {
		t.Fatal(err)
	}
}

func TestNodeOnAllAddressesAdvertisesTheOneThatReachesTheOthers(t *testing.T) {
	t.Parallel()
	if !isolate(t) {
		t.Skip("needs an address of its own, in a network namespace")
	}
	device := newDevice(t, "lo:1")
	if err := device.SetInet4Addr([]byte{192, 0, 2, 1}); err != nil {
		t.Fatal(err)
	}
	configure(t, unix.SIOCSIFADDR, device)
	ts := newTerminals(t)
	ts.expect("hedgehog cluster keygen --out secret", 0)
	node := "hedgehog node --name a --secret-file secret --bind 0.0.0.0:7946 --bootstrap-expect 3 --join 127.0.1.1:7946"
	ts.expect(node, 1, "set advertise")
	ts.start(node + ",192.0.2.1:7946")
	if got := ts.nodes["a"].place.gossip; got != "192.0.2.1:7946" {
		t.Errorf("the node advertises %s, want 192.0.2.1:7946", got)
	}
}

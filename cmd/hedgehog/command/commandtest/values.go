package commandtest

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// MustDecode parses JSON.
func MustDecode(t testing.TB, text string, target any) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), target); err != nil {
		t.Fatalf("%v in %s", err, text)
	}
}

// ClosedAddress returns a loopback address at which nobody listens until the test ends.
func ClosedAddress(t testing.TB) string {
	t.Helper()
	// A socket that is bound and does not listen refuses connections, and no other process can get its port.
	socket, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	syscall.CloseOnExec(socket)
	t.Cleanup(func() { _ = syscall.Close(socket) })
	if err := syscall.Bind(socket, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		t.Fatal(err)
	}
	bound, err := syscall.Getsockname(socket)
	if err != nil {
		t.Fatal(err)
	}
	return loopback(bound.(*syscall.SockaddrInet4).Port)
}

// NodeAddress returns a loopback address whose port and the next one are free. No other call returns them
// until the test ends. They are below the ports that the system uses for outgoing connections, so that they
// are still free when a node restarts.
func NodeAddress(t testing.TB) string {
	t.Helper()
	for range 1000 {
		port := 10_000 + 4*rand.IntN(5000)
		// To listen on the third port reserves the first two, also from tests in other processes.
		reserved, err := new(net.ListenConfig).Listen(t.Context(), "tcp", loopback(port+2))
		if err != nil {
			continue
		}
		if free(t, port) && free(t, port+1) {
			t.Cleanup(func() { _ = reserved.Close() })
			return loopback(port)
		}
		_ = reserved.Close()
	}
	t.Fatal("no two free ports in a row")
	return ""
}

func loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

func free(t testing.TB, port int) bool {
	var config net.ListenConfig
	stream, err := config.Listen(t.Context(), "tcp", loopback(port))
	if err != nil {
		return false
	}
	defer stream.Close()
	packets, err := config.ListenPacket(t.Context(), "udp", loopback(port))
	if err != nil {
		return false
	}
	defer packets.Close()
	return true
}

// Noon is the time of everything in the fixtures: 2019-10-11 12:00:00 UTC.
const Noon = exchange.Micros(1570795200_000_000)

// NewOrder returns an order of XRPETH that was placed at Noon.
func NewOrder(id int64, side exchange.Side, status exchange.Status, price, quantity, executed string) exchange.Order {
	return exchange.Order{Symbol: "XRPETH", ID: id, ClientID: fmt.Sprintf("hh-k1m0zxts-0-%.1s1", side), ListID: exchange.NoList,
		Side: side, Type: exchange.Limit, Status: status, Price: decimal.RequireFromString(price),
		OriginalQuantity: decimal.RequireFromString(quantity), ExecutedQuantity: decimal.RequireFromString(executed), Time: Noon, UpdateTime: Noon + 1_500_000}
}

// FewTrades is the content of a dump with four trades.
const FewTrades = "1,0.00141342,3,0.00424026,1570752000000,False,True\n" +
	"2,0.00141350,4,0.00565400,1570752001000,True,True\n" +
	"3,0.00141300,5,0.00706500,1570752002000,True,True\n" +
	"4,0.00141310,6,0.00847860,1570752003000,False,True\n"

// WriteFile creates a file in a temporary directory and returns its path.
func WriteFile(t testing.TB, name, content string) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// Ed25519Key returns a new key: the private key as PEM, and the path of a file with the
// public key.
func Ed25519Key(t testing.TB) (private, publicPath string) {
	t.Helper()
	public, secret, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	publicDER, err := x509.MarshalPKIXPublicKey(public)
	if err != nil {
		t.Fatal(err)
	}
	secretDER, err := x509.MarshalPKCS8PrivateKey(secret)
	if err != nil {
		t.Fatal(err)
	}
	publicPath = WriteFile(t, "public.pem", string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: publicDER})))
	return string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secretDER})), publicPath
}

// OnWrite is a writer that calls the function for every write.
type OnWrite func()

func (f OnWrite) Write(text []byte) (int, error) {
	f()
	return len(text), nil
}

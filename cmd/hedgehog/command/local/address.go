package local

import (
	"context"
	"net"
	"time"
)

// AnyNetwork stands for other networks in SourceHost. It is reserved for documentation.
const AnyNetwork = "192.0.2.1:9"

// lookupTimeout limits the time for resolving a host name.
const lookupTimeout = 3 * time.Second

// SourceHost returns the IP address from which this machine reaches the first of the addresses that it has a route to,
// "" if there is none. It sends nothing there.
func SourceHost(ctx context.Context, addresses ...string) string {
	for _, address := range addresses {
		conn, err := (&net.Dialer{Timeout: lookupTimeout}).DialContext(ctx, "udp", address)
		if err != nil {
			continue
		}
		ip := conn.LocalAddr().(*net.UDPAddr).IP
		_ = conn.Close()
		// A loopback address is no use to other machines, and the host's own name often has one.
		if !ip.IsLoopback() {
			return ip.String()
		}
	}
	return ""
}

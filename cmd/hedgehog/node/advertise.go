package node

import (
	"context"
	"net"

	"hedgehog/node"
)

// advertiseAddress returns the gossip address for other nodes. If the node listens on all addresses and no setting
// names one, it is the one from which this machine reaches the nodes to join, so that all servers can have the same
// settings. It returns "" if there is none.
func advertiseAddress(ctx context.Context, config node.Config) string {
	host, port, _ := net.SplitHostPort(config.Bind)
	if config.Advertise != "" || host != "" && !net.ParseIP(host).IsUnspecified() {
		return config.Advertise
	}
	for _, address := range config.Join {
		// A loopback address is no use to other machines, and the host's own name often has one.
		if ip := sourceIP(ctx, address); ip != nil && !ip.IsLoopback() {
			return net.JoinHostPort(ip.String(), port)
		}
	}
	return ""
}

// sourceIP returns the address from which this machine reaches another, nil if it has no route. It sends nothing there.
func sourceIP(ctx context.Context, address string) net.IP {
	conn, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "udp", address)
	if err != nil {
		return nil
	}
	defer func() { _ = conn.Close() }()
	return conn.LocalAddr().(*net.UDPAddr).IP
}

package node

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"syscall"
	"time"

	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/node"
	"hedgehog/node/member"
)

// addressCheckInterval is the time between two checks whether the machine still has the node's address.
const addressCheckInterval = time.Second

// detector chooses the node's gossip address if the user has not: "cluster init" or "join" has detected it, or the node
// listens on all addresses, so that all servers can have the same settings.
type detector struct {
	bindGiven bool // by a flag, the environment or the configuration file
	// hosts are the IP addresses that the node has used. It prefers the earliest that the machine has, so that it
	// returns to its network after an outage.
	hosts []string
}

// detect sets the gossip address in config. moved returns the host that the node should use instead, "" if there is none.
func (d *detector) detect(ctx context.Context, config *node.Config) (moved func(context.Context) string) {
	host, port, _ := net.SplitHostPort(config.Bind)
	setting, join, dataDir := &config.Bind, config.Join, config.DataDir
	var fallback []string
	switch all := host == "" || net.ParseIP(host).IsUnspecified(); {
	case all && config.Advertise == "":
		setting = &config.Advertise
	case !all && !d.bindGiven && wasDetected(*config):
		fallback = []string{local.AnyNetwork} // the first node may know no other
		if d.hosts == nil {
			d.hosts = []string{host}
		}
	default:
		return func(context.Context) string { return "" }
	}
	choose := func(ctx context.Context) string {
		if i := slices.IndexFunc(d.hosts, isOwnHost); i >= 0 {
			return d.hosts[i]
		}
		saved, _ := member.ReadSaved(dataDir) // only for nodes that have joined since the start
		return local.SourceHost(ctx, slices.Concat(join, slices.Sorted(maps.Values(saved.Members)), fallback)...)
	}
	if host = choose(ctx); host != "" {
		*setting = net.JoinHostPort(host, port)
		if !slices.Contains(d.hosts, host) {
			d.hosts = append(d.hosts, host)
		}
	}
	return func(ctx context.Context) string {
		if next := choose(ctx); next != host {
			return next
		}
		return ""
	}
}

// wasDetected reports whether the gossip address is one that "cluster init" or "join" has detected on this machine. A copy of
// the directory on another machine must not start by itself, since its node may still run.
func wasDetected(config node.Config) bool {
	saved, _ := member.ReadSaved(config.DataDir) // Config has read both without an error
	name, here, _ := member.SavedName(config.DataDir)
	return saved.Settings["bind"] == config.Bind && !saved.FixedAddress && (name == "" || here)
}

// isOwnHost reports whether this machine has the IP address. In doubt, it has.
func isOwnHost(host string) bool {
	conn, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.ParseIP(host)})
	if err == nil {
		_ = conn.Close()
	}
	return !errors.Is(err, syscall.EADDRNOTAVAIL)
}

// awaitMove returns the first host that moved returns, or "" when ctx ends.
func awaitMove(ctx context.Context, moved func(context.Context) string) string {
	ticker := time.NewTicker(addressCheckInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			if host := moved(ctx); host != "" {
				return host
			}
		case <-ctx.Done():
			return ""
		}
	}
}

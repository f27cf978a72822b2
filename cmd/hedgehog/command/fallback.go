package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"hedgehog/node/api"
)

// probeTimeout is how long a node has to say which cluster it belongs to.
const probeTimeout = 3 * time.Second

// fallback opens the connections of a client of the default node. While that node is down, it connects to another one
// of the same cluster. It acts only if a connection cannot be opened, so no request is sent twice.
type fallback struct {
	direct api.Client // the same client without the fallback
	notes  io.Writer

	mu      sync.Mutex // guards what follows
	cluster string     // the id of the default node's cluster; fixed once a node has been reached
	current string     // the address of the node that was reached last
}

// useFallback makes a client use other nodes while its own is down. It writes to notes which one.
func useFallback(node *api.Client, notes io.Writer) {
	f := &fallback{direct: *node, notes: notes}
	node.SetDial(f.dial)
}

func (f *fallback) dial(ctx context.Context, network, usual string) (net.Conn, error) {
	if strings.TrimSuffix(f.direct.Address(), "/") != "http://"+usual { // api.Client.At has chosen another node
		return new(net.Dialer).DialContext(ctx, network, usual)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.current != "" && f.current != usual {
		return f.dialOther(ctx, network, usual, errors.New("no other node of its cluster answers either"))
	}
	conn, err := new(net.Dialer).DialContext(ctx, network, usual)
	if f.current == "" {
		if err == nil {
			f.current = usual
			f.remember(ctx, usual)
		}
		f.cluster = RememberedCluster(usual)
	}
	if err != nil {
		return f.dialOther(ctx, network, usual, err)
	}
	return conn, nil
}

// dialOther connects to a remembered node that belongs to the cluster, the current one if possible. If there is
// none, it returns down.
func (f *fallback) dialOther(ctx context.Context, network, usual string, down error) (net.Conn, error) {
	addresses := rememberedNodes(f.cluster)
	if i := slices.Index(addresses, f.current); i > 0 {
		addresses[0], addresses[i] = addresses[i], addresses[0]
	}
	for _, address := range addresses {
		session, err := Identify(ctx, address)
		if err != nil || session.ClusterID != f.cluster {
			continue
		}
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		if err != nil {
			continue
		}
		if address != f.current && address != usual {
			_, _ = fmt.Fprintf(f.notes, "note: no node answers at %s; using node %.63s of the same cluster at %s\n", usual, session.Node, address)
		}
		f.current = address
		return conn, nil
	}
	return nil, down
}

// Identify asks the node at an address for its name and its cluster. It sends no token.
func Identify(ctx context.Context, address string) (api.Session, error) {
	node, err := api.NewClient(address)
	if err != nil {
		return api.Session{}, err
	}
	node.SetTimeout(probeTimeout)
	return node.Session(ctx)
}

// remember stores the cluster of the default node, and the addresses of its members. Nodes store their own, but only
// for the user who runs them. A command works without this, so errors are ignored.
func (f *fallback) remember(ctx context.Context, usual string) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	status, err := f.direct.Cluster(ctx)
	if err != nil {
		return
	}
	addresses := []string{usual}
	for _, n := range status.Nodes {
		if n.State == api.StateAlive {
			addresses = append(addresses, n.HTTP)
		}
	}
	for _, text := range addresses {
		if address, err := netip.ParseAddrPort(text); err == nil {
			_ = RememberNode(address, status.ClusterID)
		}
	}
}

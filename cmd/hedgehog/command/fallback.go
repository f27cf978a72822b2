package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/node/api"
)

// probeTimeout is how long a node has to say which cluster it belongs to.
const probeTimeout = 3 * time.Second

// fallback opens the connections of a client of the default node. While that node is down, or another program has its
// port, it connects to another node of the same cluster. It acts before a request is sent, so none is sent twice.
type fallback struct {
	guard  guard
	direct api.Client // the same client without the fallback

	mu      sync.Mutex // guards what follows
	cluster string     // the id of the default node's cluster; fixed once a node has been reached
	current string     // the address of the node that was reached last
}

// useFallback makes a client use other nodes while its own is down. It writes to notes which one.
func useFallback(node *api.Client, notes io.Writer) {
	withToken := &fallback{guard: useGuard(node, notes)}
	withToken.direct = *node
	node.SetTokenDial(withToken.dial)

	plain := &fallback{guard: withToken.guard, direct: withToken.direct}
	plain.guard.node.SetToken("")
	plain.direct.SetToken("")
	node.SetDial(plain.dial)
}

func (f *fallback) dial(ctx context.Context, network, usual string) (net.Conn, error) {
	if hostOf(f.direct.Address()) != usual { // api.Client.At has chosen another node
		return f.guard.dial(ctx, network, usual)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	conn, err := f.dialAny(ctx, usual, probeTimeout)
	if errors.Is(err, context.DeadlineExceeded) { // the node may be starting or busy
		conn, err = f.dialAny(ctx, usual, answerTimeout)
	}
	return conn, f.guard.warn(err)
}

// dialAny connects to the node that was reached last, or else to another one. The default node has timeout to answer.
func (f *fallback) dialAny(ctx context.Context, usual string, timeout time.Duration) (net.Conn, error) {
	if f.current != "" && f.current != usual {
		return f.dialOther(ctx, usual, rememberedNodes(f.cluster), errors.New("no other node of its cluster answers either"))
	}
	conn, _, err := f.guard.open(ctx, usual, timeout, true)
	if f.current == "" {
		if err == nil {
			f.current = usual
			f.remember(ctx, usual)
		}
		f.cluster = RememberedCluster(usual)
	}
	if err != nil {
		return f.dialOther(ctx, usual, slices.DeleteFunc(rememberedNodes(f.cluster), func(a string) bool { return a == usual }), err)
	}
	return conn, nil
}

// dialOther connects to a node of the cluster at one of the addresses, the current one if possible. If there is none,
// it returns down, or api.ErrUnproven if a node would take the request without the token.
func (f *fallback) dialOther(ctx context.Context, usual string, addresses []string, down error) (net.Conn, error) {
	if i := slices.Index(addresses, f.current); i > 0 {
		addresses[0], addresses[i] = addresses[i], addresses[0]
	}
	for _, address := range addresses {
		conn, session, err := f.guard.open(ctx, address, probeTimeout, true)
		if errors.Is(err, api.ErrUnproven) && session.ClusterID == f.cluster && !errors.Is(down, api.ErrUnproven) {
			down = err
		}
		if err != nil {
			continue
		}
		if session.ClusterID != f.cluster {
			_ = conn.Close()
			continue
		}
		if address != f.current && address != usual {
			_, _ = fmt.Fprintf(f.guard.notes, "note: no node answers at %s; using node %.63s of the same cluster at %s\n", usual, session.Node, address)
		}
		f.current = address
		return conn, nil
	}
	return nil, down
}

// Identify asks the node at an address for its name and its cluster. It sends no token.
func Identify(c *cli.Context, address string) (api.Session, error) {
	node, err := clientWithoutToken(c, address)
	if err != nil {
		return api.Session{}, err
	}
	node.SetTimeout(probeTimeout)
	return node.Session(c.Context)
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
	if address, err := netip.ParseAddrPort(usual); err == nil {
		_ = RememberNode(address, status.ClusterID)
	}
	for _, n := range status.Nodes {
		address, err := netip.ParseAddrPort(n.HTTP)
		if err != nil || n.State != api.StateAlive || !address.Addr().IsLoopback() {
			continue
		}
		_ = RememberNode(address, status.ClusterID)
		if proofRequired(usual) { // the other members give proofs too
			requireProof(address.String())
		}
	}
}

package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"hedgehog/node/api"
	"hedgehog/node/api/access"
)

// answerTimeout is how long a node has to identify itself if no other node can be used.
const answerTimeout = time.Minute

// guard opens connections to nodes on this machine, where any program can take the port of a dead node.
//
// A proxy gives no proof that it knows a token, and cannot be told from a program that relays requests. A proof is
// therefore required only at addresses whose node is known to give one.
type guard struct {
	node    api.Client // has the token, if any
	notes   io.Writer
	warning *sync.Once
}

// useGuard makes a client check each connection on this machine before it sends its token there.
func useGuard(node *api.Client, notes io.Writer) guard {
	g := guard{node: *node, notes: notes, warning: new(sync.Once)}
	node.SetTokenDial(g.dial)
	return g
}

// dial connects to an address that the user or a node has named.
func (g guard) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if !access.IsLoopbackHost(address) {
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	conn, _, err := g.open(ctx, address, answerTimeout, false)
	return conn, g.warn(err)
}

// open returns a connection on which the token may be sent, and the session of the node. If no node is expected at the
// address and none was seen there, it accepts any program, such as a proxy that has its own rules.
func (g guard) open(ctx context.Context, address string, timeout time.Duration, expected bool) (net.Conn, api.Session, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, api.Session{}, err
	}
	remote := conn.RemoteAddr().String() // address may be a name
	session, proven, err := g.node.Probe(ctx, conn)
	if proven {
		requireProof(remote)
		return conn, session, nil
	}
	_ = conn.Close()
	required := g.node.HasToken() && proofRequired(remote)
	switch {
	case ctx.Err() != nil:
		return nil, session, ctx.Err()
	case err != nil && (expected || required || RememberedCluster(remote) != ""):
		return nil, session, err
	case required:
		return nil, session, unprovenError(remote)
	}
	conn, err = new(net.Dialer).DialContext(ctx, "tcp", remote) // a proxy may have closed the first one
	return conn, session, err
}

// unprovenError is api.ErrUnproven at an address.
type unprovenError string

func (e unprovenError) Error() string { return string(e) + ": " + e.Unwrap().Error() }
func (unprovenError) Unwrap() error   { return api.ErrUnproven }

// warn tells the user once if err makes the client go on without its token. It returns err.
func (g guard) warn(err error) error {
	if address, ok := errors.AsType[unprovenError](err); ok {
		g.warning.Do(func() {
			_, _ = fmt.Fprintf(g.notes, "warning: the token is not sent, since the node at %s does not prove that it knows it; "+
				"if the token is valid and your proxy now has that address, remove %s\n", string(address), proofFile(string(address)))
		})
	}
	return err
}

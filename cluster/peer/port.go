package peer

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"hedgehog/cluster/connlimit"
)

// The protocols that share the port, by their ALPN names.
const (
	Raft   = "hedgehog-raft/1" + dedupSuffix
	Call   = "hedgehog-call/1" + dedupSuffix
	Events = "hedgehog-events/1"
	// Join is for guests, who have a join token instead of the cluster's secret.
	Join = "hedgehog-join/1"
)

const (
	// handshakeTimeout limits the time of a TLS handshake, on both sides.
	handshakeTimeout = 5 * time.Second
	// maxHandshakes limits the number of handshakes at a time. One more closes the
	// connection with the oldest, which is likely to be a silent client: a member
	// needs only a few round trips.
	maxHandshakes = 64
	// closeDelay is the time between the end of a secret and that of its connections, in
	// which calls can complete.
	closeDelay = time.Second
)

// Port is a node's TLS port.
type Port struct {
	listener         net.Listener
	dial             DialFunc
	handshakeTimeout time.Duration
	log              *slog.Logger
	rejectionLog     rate.Sometimes // clients must not be able to fill the log

	mu        sync.Mutex
	running   bool
	protocols map[string]*protocolListener
	members   []Identity // Dial uses the first
	guests    []Identity
	conns     map[*conn]struct{} // open connections between members
}

// Listen opens the port at the address, host:port. The caller must call Run or
// Close.
func Listen(ctx context.Context, address string, id Identity, log *slog.Logger) (*Port, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("open the peer port: %w", err)
	}
	return NewPort(listener, new(net.Dialer).DialContext, id, log), nil
}

// NewPort is Listen for a listener that is open already. The port connects to other nodes with dial.
func NewPort(listener net.Listener, dial DialFunc, id Identity, log *slog.Logger) *Port {
	return &Port{
		listener: connlimit.New(listener, maxHandshakes), dial: dial, handshakeTimeout: handshakeTimeout, log: log,
		rejectionLog: rate.Sometimes{First: 3, Interval: 10 * time.Second},
		protocols:    map[string]*protocolListener{},
		members:      []Identity{id}, conns: map[*conn]struct{}{},
	}
}

// SetIdentities replaces the identities of the port, each for another secret. Members can
// connect with any of the secrets in members; Dial uses the first. Guests can only use the
// protocol Join. Connections between members with other secrets are closed a second later.
func (p *Port) SetIdentities(members, guests []Identity) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.members, p.guests = slices.Clone(members), slices.Clone(guests)
	for c := range p.conns {
		if !has(members, c.secretID) {
			time.AfterFunc(closeDelay, c.abort)
		}
	}
}

func has(identities []Identity, secretID string) bool {
	return slices.ContainsFunc(identities, func(id Identity) bool { return id.secretID == secretID })
}

// identity returns the identity for Dial.
func (p *Port) identity() Identity {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.members[0]
}

// configFor returns the TLS configuration for a client: that of the secret that the client
// names, or of the first one if it names none that the port has.
func (p *Port) configFor(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	named := func(id Identity) bool { return slices.Contains(hello.SupportedProtos, secretPrefix+id.secretID) }
	if i := slices.IndexFunc(p.guests, named); i >= 0 {
		return p.guests[i].serverConfig([]string{Join}), nil
	}
	return p.members[max(0, slices.IndexFunc(p.members, named))].serverConfig(slices.Sorted(maps.Keys(p.protocols))), nil
}

// track keeps a connection until it is closed. It returns false if its secret has been
// replaced during the handshake.
func (p *Port) track(c *conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !has(p.members, c.secretID) {
		return false
	}
	c.port = p
	p.conns[c] = struct{}{}
	return true
}

func (p *Port) forget(c *conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.conns, c)
}

// Addr returns the address that the port is bound to.
func (p *Port) Addr() net.Addr { return p.listener.Addr() }

// Close closes the port and makes Run return.
func (p *Port) Close() error { return p.listener.Close() }

// Listener returns the listener for one protocol. It accepts connections from
// members only; PeerName returns the name of the node. Closing it does not affect
// other protocols. Listener panics if it is called twice for a protocol, or after
// Run.
func (p *Port) Listener(protocol string) net.Listener {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.running || p.protocols[protocol] != nil {
		panic(fmt.Sprintf("peer: Listener(%s) called twice or after Run", protocol))
	}
	in := newProtocolListener(p.Addr())
	p.protocols[protocol] = in
	return in
}

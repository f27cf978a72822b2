package member

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/cluster/gossip"
	"hedgehog/cluster/peer"
)

// Environment is how a Member reaches the network and the clock. The deterministic
// simulation replaces it.
type Environment struct {
	// Now returns the time of day with a monotonic reading.
	Now func() time.Time
	// Jitter is the fraction by which pauses between retries vary at random.
	Jitter float64
	// OpenPort opens the port that the nodes of the cluster share.
	OpenPort func(ctx context.Context, c Config, now time.Time, log *slog.Logger) (Port, error)
	// PeerName returns the name of the node at the other end of a connection of the Port.
	PeerName func(net.Conn) string
	// OpenCalls returns the transport of requests between nodes. The host in a request's
	// URL is the name of the node.
	OpenCalls func(p Port, address func(node string) (string, error)) Calls
	// OpenGossip and OpenConsensus open the node's gossip and Raft.
	OpenGossip    func(c gossip.Config, log *slog.Logger) (Gossip, error)
	OpenConsensus func(c consensus.Config, m consensus.StateMachine, l net.Listener, d consensus.Dial, log *slog.Logger) (Consensus, error)
}

// Port accepts and opens authenticated connections between nodes, one protocol each. It
// is implemented by *peer.Port.
type Port interface {
	Addr() net.Addr
	Listener(protocol string) net.Listener
	Dial(ctx context.Context, protocol, address, node string) (net.Conn, error)
	SetIdentities(members, guests []peer.Identity)
	Run(ctx context.Context) error
}

// Calls carries requests between nodes. Serve answers the requests of other nodes until
// ctx ends; Caller returns the node that has sent one.
type Calls interface {
	http.RoundTripper
	Serve(ctx context.Context, handler http.Handler) error
}

// Gossip knows the nodes of the cluster. It is implemented by *gossip.Gossip.
type Gossip interface {
	Address() string
	Changed() <-chan struct{}
	Join(ctx context.Context, addresses []string) error
	Members() []gossip.Member
	Ping(name, address string) error
	Run(ctx context.Context) error
	SetKeys(keys [][]byte) error
	SetMeta(m gossip.Meta) error
}

// Consensus is the replicated log. It is implemented by *consensus.Consensus.
type Consensus interface {
	Run(ctx context.Context, start consensus.Start) error
	Propose(ctx context.Context, command []byte) (any, error)
	Barrier(ctx context.Context) error
	VerifyLeader(ctx context.Context) error
	Term() uint64
	Leader() (consensus.Server, bool)
	LeadershipChanged() <-chan consensus.Leadership
	TransferLeadership(ctx context.Context, to string) error
	Servers() []consensus.Server
	SetServers(ctx context.Context, servers []consensus.Server) error
	HasQuorum() bool
	Installing() bool
	SilentVoters() []string
	Stalled() bool
	CheckFiles() error
	Ping(ctx context.Context) error
	Resign(successors []string) error
}

type callerKey struct{}

// WithCaller returns the context of a request that the named node has sent.
func WithCaller(ctx context.Context, node string) context.Context {
	return context.WithValue(ctx, callerKey{}, node)
}

// Caller returns the node that has sent the request with the context ctx.
func Caller(ctx context.Context) string {
	node, _ := ctx.Value(callerKey{}).(string)
	return node
}

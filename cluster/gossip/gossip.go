package gossip

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// Gossip is a node's membership in the cluster.
type Gossip struct {
	config    Config
	address   string // at which other nodes reach this one
	log       *slog.Logger
	listLog   *log.Logger // of list
	list      *memberlist.Memberlist
	keyring   *memberlist.Keyring
	delegate  *delegate
	admission *admission
	members   *members
	// updating serializes updates of this node's metadata in memberlist.
	updating      sync.Mutex
	nextReconnect int // rotates through the lost members; used by Run only

	// nameTaken receives the ErrNameTaken with which Run must return.
	nameTaken chan error

	mu       sync.Mutex
	seeds    []string // addresses with which Join succeeded
	closeErr error    // set when no more joins may start
	joins    sync.WaitGroup
}

// New opens the node's gossip port and starts a cluster of one. Other nodes can join
// it from then on. The caller must call Run.
func New(c Config, log *slog.Logger) (*Gossip, error) {
	if err := c.Validate(); err != nil {
		return nil, fmt.Errorf("gossip: %w", err)
	}
	bind, advertise, err := c.addresses()
	if err != nil {
		return nil, fmt.Errorf("gossip: %w", err)
	}
	logger := newLogger(log)
	transport, bound := c.Transport, bind.Port
	if transport == nil {
		sockets, err := newTransport(&memberlist.NetTransportConfig{
			BindAddrs: []string{bind.IP.String()}, BindPort: bind.Port, Logger: logger,
		})
		if err != nil {
			return nil, fmt.Errorf("open the gossip port %s: %w", c.Bind, err)
		}
		transport, bound = sockets, sockets.GetAutoBindPort()
	}
	port := bound
	if advertise.Port != 0 {
		port = advertise.Port
	}
	g := &Gossip{
		config: c, log: log, listLog: logger,
		address:   net.JoinHostPort(advertise.IP.String(), strconv.Itoa(port)),
		delegate:  &delegate{meta: c.Meta},
		members:   newMembers(c.Timing.Forget, log),
		nameTaken: make(chan error, 1),
	}
	g.admission = newAdmission(c.Name, g.address, c.Meta)
	g.admission.guest = c.guest
	if g.keyring, err = memberlist.NewKeyring(nil, c.Key); err != nil {
		_ = transport.Shutdown()
		return nil, fmt.Errorf("gossip: key: %w", err)
	}
	settings := c.Timing.settings()
	settings.Name, settings.Keyring, settings.Logger = c.Name, g.keyring, logger
	settings.BindAddr, settings.BindPort = bind.IP.String(), bound
	settings.AdvertiseAddr, settings.AdvertisePort = advertise.IP.String(), port
	settings.Transport = transport
	settings.Delegate, settings.Events = g.delegate, g.members
	settings.Alive, settings.Conflict, settings.Merge = g.admission, g.admission, g.admission
	if g.list, err = memberlist.Create(settings); err != nil {
		_ = transport.Shutdown()
		return nil, fmt.Errorf("start gossip: %w", err)
	}
	return g, nil
}

// settings returns the memberlist configuration for the timing.
func (t Timing) settings() *memberlist.Config {
	s := memberlist.DefaultLANConfig()
	s.ProbeInterval, s.ProbeTimeout = t.Probe, t.ProbeTimeout
	s.SuspicionMult, s.SuspicionMaxTimeoutMult = t.Suspicion, 2
	s.AwarenessMaxMultiplier = 2 // how much a node slows down its probes when it has problems itself
	s.GossipInterval, s.PushPullInterval, s.TCPTimeout = t.Gossip, t.PushPull, t.Stream
	s.GossipToTheDeadTime = min(s.GossipToTheDeadTime, t.Forget)
	s.DeadNodeReclaimTime = time.Nanosecond // a restarted node may use another address at once
	s.EnableCompression = false             // messages are small
	return s
}

// SetKeys replaces the keys. The first encrypts what this node sends; messages with any of
// them are accepted.
func (g *Gossip) SetKeys(keys [][]byte) error {
	for _, key := range keys {
		if err := g.keyring.AddKey(key); err != nil {
			return fmt.Errorf("gossip: key: %w", err)
		}
	}
	if err := g.keyring.UseKey(keys[0]); err != nil {
		return fmt.Errorf("gossip: key: %w", err)
	}
	// From the last to the first: memberlist reads the ring without a lock, and RemoveKey moves
	// the keys behind the removed one.
	for _, key := range slices.Backward(g.keyring.GetKeys()) {
		if slices.ContainsFunc(keys, func(k []byte) bool { return bytes.Equal(k, key) }) {
			continue
		}
		if err := g.keyring.RemoveKey(key); err != nil {
			return fmt.Errorf("gossip: key: %w", err)
		}
	}
	return nil
}

// Address returns the address at which other nodes reach this one, IP:port.
func (g *Gossip) Address() string { return g.address }

// Members returns all known nodes, including this one, sorted by name. Nodes that
// failed or left are listed for Timing.Forget.
func (g *Gossip) Members() []Member { return g.members.list() }

// Changed returns a channel that receives a value after the result of Members may have
// changed. It is meant for a single receiver.
func (g *Gossip) Changed() <-chan struct{} { return g.members.changed }

// SetMeta changes this node's metadata. It does not wait until other nodes have
// received it.
func (g *Gossip) SetMeta(m Meta) error {
	if err := m.Validate(); err != nil {
		return fmt.Errorf("gossip: %w", err)
	}
	g.delegate.setMeta(m)
	g.admission.setCluster(m.ClusterID)
	g.updating.Lock()
	defer g.updating.Unlock()
	_ = g.list.UpdateNode(time.Nanosecond) // it may time out, but the update still spreads
	return nil
}

// Run maintains the membership until ctx ends. It then announces that the node leaves,
// closes the port and returns the cause of ctx. Run returns ErrNameTaken if another
// living node has this node's name: one that was there first, or one that took the
// name while this node was paused or disconnected. It must be called only once.
func (g *Gossip) Run(ctx context.Context) (err error) {
	defer func() { g.close(err) }()
	reconnect := time.NewTicker(g.config.Timing.Reconnect)
	defer reconnect.Stop()
	for {
		select {
		case <-ctx.Done():
			select {
			case err := <-g.nameTaken:
				return err
			default:
			}
			g.leave()
			return context.Cause(ctx)
		case err := <-g.nameTaken:
			return err // leaving now would remove the other node
		case <-g.admission.conflicts:
			g.resolveConflict(ctx)
		case <-reconnect.C:
			g.reconnect(ctx)
		}
	}
}

// leave announces that this node is about to leave, which distinguishes it from a
// failed node, and then leaves. It waits in between, since memberlist replaces a
// message that has not been sent by the next one.
func (g *Gossip) leave() {
	g.updating.Lock()
	defer g.updating.Unlock()
	g.delegate.setLeaving()
	half := g.config.Timing.Leave / 2
	if err := errors.Join(g.list.UpdateNode(half), g.list.Leave(half)); err != nil {
		g.log.Warn("other nodes may take this node for failed", "error", err)
	}
}

// close closes the port and waits for joins that have not finished.
func (g *Gossip) close(cause error) {
	g.mu.Lock()
	g.closeErr = fmt.Errorf("%w: %w", errClosed, cause)
	g.mu.Unlock()
	if err := g.list.Shutdown(); err != nil {
		g.log.Warn("closing gossip failed", "error", err)
	}
	g.joins.Wait()
	g.members.close()
	g.listLog.SetOutput(io.Discard)
}

package node

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/cluster/gossip"
	"hedgehog/cluster/lease"
	"hedgehog/cluster/peer"
	"hedgehog/data/collector"
	"hedgehog/exchange"
	"hedgehog/node/member"
	"hedgehog/node/process/logqueue"
	"hedgehog/strategy/trader"
)

// Environment is a node's access to the clock, the network and the disk. DefaultEnvironment returns the usual
// one. The deterministic simulation and tests replace parts of it.
type Environment struct {
	member.Environment
	// ListenAPI opens the address of the API, and that for signals.
	ListenAPI func(ctx context.Context, address string) (net.Listener, error)
	// Exchange may change the configuration of the exchange client.
	Exchange func(*exchange.Config)
	// Store may wrap the store of collectors.
	Store func(collector.Store) collector.Store
	// Log is the queue that the node's logger writes to, whose problem the node reports. Nil: there is none.
	Log *logqueue.Queue
	// WriteBackup is backup.Config.WriteFile.
	WriteBackup func(path string, write func(io.Writer) error) error
	// DiskSpace returns the free bytes and the size of the file system with a directory. Nil: the node does not
	// watch the disk.
	DiskSpace func(dir string) (free, total int64, err error)
	// DiskCheckEvery is the time between two calls of DiskSpace.
	DiskCheckEvery time.Duration
	// WatermarkAge is parts.Config.WatermarkAge.
	WatermarkAge time.Duration
	// Lease is the timing of leases; zero: that of the profile. Tests run on busy machines, where a lease of
	// one second can expire at any time.
	Lease lease.Timing
	// SendTimeout is how long after the decision an order may be sent; 0: that of the profile, which a busy machine can miss too.
	SendTimeout time.Duration
	// SignalTimeout is how long a signal waits for a leader; 0: 2.5 seconds, which a busy machine can miss too.
	SignalTimeout time.Duration
	// RecoverAfter is how long a cluster that was recovered or restored waits before it trades; 0:
	// a minute more than the deadline of orders. Only tests can wait for less: they know that no order is on its way.
	RecoverAfter time.Duration
	// StaggerStep, unless it is nil, is called with a step's place in its group before its book continues. The books of a group
	// then compete for rate limits, so the simulation delays them to get a repeatable order.
	StaggerStep func(place int)
	// AwaitTurn, unless it is nil, is called before a book gets the outcome of its call with that number. Calls can end at the
	// same instant, such as orders that a rate limit refuses, so the simulation blocks them to get a repeatable order. The start of a
	// trader or of a symbol's stream has the number 0.
	AwaitTurn func(name string, call int)
	// InspectBook, unless it is nil, is called by a trader after each event, so that the simulation can check the book.
	InspectBook func(trader.Live)
}

// DefaultEnvironment returns the environment with the system's clock, network and disk.
func DefaultEnvironment() Environment {
	return Environment{
		Environment: member.Environment{
			Now:    time.Now,
			Jitter: 0.5,
			OpenPort: func(ctx context.Context, c member.Config, now time.Time, log *slog.Logger) (member.Port, error) {
				identity, err := peer.NewIdentity(c.Secret, c.Name, now)
				if err != nil {
					return nil, err
				}
				port, err := peer.Listen(ctx, c.Peer, identity, log)
				if err != nil {
					return nil, fmt.Errorf("peer address %s: %w: choose another with --peer", c.Peer, err)
				}
				return port, nil
			},
			PeerName:  peer.PeerName,
			OpenCalls: openCalls,
			OpenGossip: func(c gossip.Config, log *slog.Logger) (member.Gossip, error) {
				return gossip.New(c, log)
			},
			OpenConsensus: func(c consensus.Config, m consensus.StateMachine, l net.Listener, d consensus.Dial, log *slog.Logger) (member.Consensus, error) {
				return consensus.New(c, m, l, d, log)
			},
		},
		ListenAPI: func(ctx context.Context, address string) (net.Listener, error) {
			return new(net.ListenConfig).Listen(ctx, "tcp", address)
		},
		Exchange: func(*exchange.Config) {},
		Store:    func(s collector.Store) collector.Store { return s },

		DiskSpace:      DiskSpace,
		DiskCheckEvery: diskCheckEvery,
	}
}

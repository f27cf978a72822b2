package consensus

import (
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// MaxCommandSize is the maximum size of one command in bytes. A larger command would
// delay the heartbeats queued behind it.
const MaxCommandSize = 512 << 10

// Timing holds the timeouts of a Raft group. All nodes should use the same values.
type Timing struct {
	// Heartbeat is how long a follower waits without hearing from the leader before it
	// starts an election. The leader sends heartbeats about ten times as often. A short
	// timeout detects a dead leader sooner, but may depose a slow one.
	Heartbeat time.Duration
	// Election is how long a candidate waits for votes before it tries again. It must
	// be at least Heartbeat.
	Election time.Duration
	// LeaderLease is how long a leader stays in office without responses from a quorum.
	// It must be at most Heartbeat.
	LeaderLease time.Duration
	// Commit is how soon a leader without further entries tells its followers the new commit
	// index. A follower's state can lag twice as long. Nothing is sent if the follower
	// knows the index.
	Commit time.Duration
	// RPC is the timeout for dialing a peer and for one request with its response.
	// A large request gets this much time again for each 16 KiB that it has sent.
	RPC time.Duration
}

// LocalTiming returns the timeouts for nodes on one machine.
func LocalTiming() Timing {
	return Timing{
		Heartbeat:   250 * time.Millisecond,
		Election:    250 * time.Millisecond,
		LeaderLease: 250 * time.Millisecond,
		Commit:      50 * time.Millisecond,
		RPC:         time.Second,
	}
}

// LANTiming returns the timeouts for nodes in one local network.
func LANTiming() Timing {
	return Timing{
		Heartbeat:   350 * time.Millisecond,
		Election:    350 * time.Millisecond,
		LeaderLease: 350 * time.Millisecond,
		Commit:      80 * time.Millisecond,
		RPC:         2 * time.Second,
	}
}

// WANTiming returns the timeouts for nodes with a latency of up to a few hundred
// milliseconds.
func WANTiming() Timing {
	return Timing{
		Heartbeat:   1500 * time.Millisecond,
		Election:    1500 * time.Millisecond,
		LeaderLease: 1500 * time.Millisecond,
		Commit:      100 * time.Millisecond,
		RPC:         10 * time.Second,
	}
}

// Config configures a Consensus. Start from DefaultConfig.
type Config struct {
	// Name identifies this node in the group. It must be unique and never change.
	Name string
	// Address is the host:port at which peers reach this node's Raft. If empty, the
	// listener's address is used, which does not work for a listener on all interfaces.
	Address string
	// Dir is the node's data directory. The log, the votes and the snapshots are stored
	// in Dir/raft. They belong to the state machine's database: restore or delete both
	// together.
	Dir string
	// Timing holds the timeouts.
	Timing Timing
	// SnapshotThreshold is the number of new log entries after which a snapshot is
	// taken and the log is truncated.
	SnapshotThreshold uint64
	// SnapshotInterval is how often the threshold is checked. The library waits between
	// one and two intervals, so a node that restarts more often never truncates its log.
	SnapshotInterval time.Duration
	// TrailingLogs is the number of log entries to keep before a snapshot, so that a
	// follower that was briefly offline can catch up without the whole snapshot.
	TrailingLogs uint64
	// BeforeWrite is called before each write of the log or the state machine. Tests in virtual time use it to make the disk
	// slow. It is usually nil.
	BeforeWrite func()

	// ComputeTime returns the total time that the state machine has spent computing, which Stalled does not blame on the disk.
	// It must be safe for concurrent use, and may be nil.
	ComputeTime func() time.Duration
}

// Start is the part of the configuration that a new node knows only after it has met the other nodes.
type Start struct {
	// Directory is the id of the node's data directory; see Server. It must change when Dir/raft is deleted, and only then.
	Directory string
	// Bootstrap makes a node without Raft state the only voter of a new group. It must
	// be false for a node that joins a group: the leader adds it.
	Bootstrap bool
}

// DefaultConfig returns the configuration of a node that joins a group, with LANTiming.
func DefaultConfig(name, dir string) Config {
	return Config{
		Name:              name,
		Dir:               dir,
		Timing:            LANTiming(),
		SnapshotThreshold: 8192,
		SnapshotInterval:  10 * time.Second,
		TrailingLogs:      8192,
	}
}

// raftConfig converts c to the configuration of the Raft library.
func (c Config) raftConfig(start Start, logger hclog.Logger) *raft.Config {
	conf := raft.DefaultConfig()
	conf.LocalID = Server{Name: c.Name, Directory: start.Directory}.id()
	conf.HeartbeatTimeout = c.Timing.Heartbeat
	conf.ElectionTimeout = c.Timing.Election
	conf.LeaderLeaseTimeout = c.Timing.LeaderLease
	conf.CommitTimeout = c.Timing.Commit
	conf.SnapshotThreshold = c.SnapshotThreshold
	conf.SnapshotInterval = c.SnapshotInterval
	conf.TrailingLogs = c.TrailingLogs
	conf.ShutdownOnRemove = false // a removed node keeps running: it may be added again
	conf.NoLegacyTelemetry = true
	conf.Logger = logger
	return conf
}

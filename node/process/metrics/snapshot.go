package metrics

import (
	"time"

	"hedgehog/cluster"
	"hedgehog/cluster/forward"
	"hedgehog/data/bus"
	"hedgehog/data/collector"
	"hedgehog/data/streamer"
	"hedgehog/exchange"
	"hedgehog/storage/replicated"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
)

// Snapshot is a snapshot of the values that other parts of the node count.
type Snapshot struct {
	Version string
	// Node, Zone, Profile and ExchangeName are from the node's configuration. ExchangeName is the name
	// of the exchange, or "url" if it is configured by its URL.
	Node, Zone, Profile, ExchangeName string
	Ready                             bool
	Health                            cluster.Health

	Cluster  Cluster
	Exchange Exchange
	Database sqlite.Stats
	Bus      bus.Stats // the bus on which the node's own parts publish
	Watched  bus.Stats // the bus with events of all nodes, for clients that watch topics
	Peers    []forward.PeerStats

	// Symbols are the symbols that the node owns, up to a limit. OmittedSymbols is the number of
	// symbols beyond that limit.
	Symbols        []Symbol
	OmittedSymbols int

	// Protection is the number of open positions of the whole cluster by the state of their protection.
	Protection map[strategy.ProtectionState]int
	// Problems counts the problems of the whole cluster. It is nil if they cannot be read.
	Problems map[Problem]int
}

// Problem has the labels of a problem.
type Problem struct{ Severity, Kind string }

// Cluster is the state of the cluster from the node's point of view.
type Cluster struct {
	IsLeader, HasQuorum bool   // the node is the Raft leader; a majority of the voters is reachable
	Term                uint64 // Raft term
	Applied             uint64 // index of the last Raft log entry that is applied to the database
	Voters              int    // number of Raft voters
	NonVoters           int
	Members             map[string]int // number of members by state, with an entry for every state
	LeaseLeft           time.Duration  // remaining time of the node's lease, 0 without one
	Owned               int            // number of symbols that the node owns
	Covered             int            // number of owned symbols that the lease covers
}

// Exchange is the state of the node's exchange client.
type Exchange struct {
	InfoKnown bool // the exchange info is loaded
	Client    exchange.ClientStats
	// ClockError is the maximum error of the estimate of the exchange's clock. It is
	// negative if there is no estimate.
	ClockError time.Duration
}

// Symbol is the state of a symbol that the node owns.
type Symbol struct {
	Name       string
	QuoteAsset string // empty until the exchange info is loaded
	Halted     bool   // the exchange accepts no new orders
	// Streamer and Collector are nil if the part does not run.
	Streamer        *streamer.Stats
	Collector       *collector.Stats
	Last            *LastTrade       // nil until a trade has arrived
	Trading         bool             // a trader runs
	LastOrderFailed bool             // the latest order could not be placed
	Restarts        map[string]int64 // number of restarts by the name of the running part
	Earnings        replicated.Earnings
}

// Package parts runs what a node does for its symbols: streamers, collectors, aggregators
// and traders.
//
// The cluster's agent tells the Runner which role the node has for each symbol, the
// settings say what is switched on, and the Runner starts and stops the difference. Each
// symbol has a group of parts under a supervisor of its own: a part that fails or panics
// is started again, and no other symbol notices. A trader runs only while its node holds
// the lease for its symbol; package trading has what it does.
package parts

package cluster

import (
	"slices"
	"strings"
	"time"
	"unicode"
)

// FaultKind names what a node cannot do.
type FaultKind string

// The kinds of faults.
const (
	FaultAccount   FaultKind = "account"   // the node has no API key, or is still starting
	FaultKey       FaultKind = "key"       // the API key is rejected, or must not trade
	FaultExchange  FaultKind = "exchange"  // the exchange does not answer requests in time
	FaultStalled   FaultKind = "stalled"   // the disk does not keep up with the replicated log
	FaultDirectory FaultKind = "directory" // the data directory has been deleted, replaced or damaged
	FaultStuck     FaultKind = "stuck"     // a trader or Raft's main loop makes no progress
	FaultBehind    FaultKind = "behind"    // the node has not applied what the leader had seconds ago
	FaultStream    FaultKind = "stream"    // a stream of the exchange is not connected
	FaultDatabase  FaultKind = "database"  // writes to the database fail
	FaultDisk      FaultKind = "disk"      // the disk is too full to store trades
	FaultUnstable  FaultKind = "unstable"  // the leader holds the node back after repeated failures
)

// FaultKinds returns all kinds of faults, the most severe first.
func FaultKinds() []FaultKind {
	return []FaultKind{
		FaultAccount, FaultKey, FaultExchange, FaultStalled, FaultDirectory, FaultStuck, FaultBehind,
		FaultStream, FaultDatabase, FaultDisk, FaultUnstable,
	}
}

// Rank orders nodes by their worst fault. Symbols go to the nodes with the lowest rank.
type Rank int

// The ranks, from best to worst.
const (
	Healthy Rank = iota
	Unstable
	NoHistory
	NoStream
	NoOrders
)

// Rank returns the rank of a node with such a fault. Kinds of later releases have the worst.
func (k FaultKind) Rank() Rank {
	switch k {
	case FaultUnstable:
		return Unstable
	case FaultDatabase, FaultDisk:
		return NoHistory
	case FaultStream:
		return NoStream
	case FaultAccount, FaultKey, FaultExchange, FaultStalled, FaultDirectory, FaultStuck, FaultBehind:
	}
	return NoOrders
}

// Fault is one reason why a node is not healthy.
type Fault struct {
	Kind FaultKind `json:"kind"`
	// Text says what is wrong, without the node's name.
	Text string `json:"text"`
	// Since is when the fault began, by the clock of the node that found it.
	Since time.Time `json:"since"`
}

// Health says what a node cannot do at present. The zero value is a healthy node. Its slices are shared and must not be
// modified.
type Health struct {
	// Faults has at most one fault of each kind, the most severe first.
	Faults []Fault `json:"faults,omitempty"`
	// Suspected lists the operations that fail, but not yet for long enough to be faults. Such a node keeps its symbols,
	// and does not relieve another node that has the same trouble.
	Suspected []FaultKind `json:"suspected,omitempty"`
}

// Rank returns the rank of the worst fault.
func (h Health) Rank() Rank {
	worst := Healthy
	for _, f := range h.Faults {
		worst = max(worst, f.Kind.Rank())
	}
	return worst
}

// Has reports whether there is a fault of the kind.
func (h Health) Has(kind FaultKind) bool {
	return slices.ContainsFunc(h.Faults, func(f Fault) bool { return f.Kind == kind })
}

// suspectedRank returns the rank that the node has if all suspicions come true.
func (h Health) suspectedRank() Rank {
	worst := h.Rank()
	for _, kind := range h.Suspected {
		worst = max(worst, kind.Rank())
	}
	return worst
}

// Limits of a Health that is sent to other nodes.
const (
	maxFaults    = 16
	maxKindRunes = 32
	maxTextRunes = 400
)

// bounded returns a copy of h that is within the limits and has only printable text.
func (h Health) bounded() Health {
	var b Health
	for _, f := range h.Faults[:min(len(h.Faults), maxFaults)] {
		b.Faults = append(b.Faults, Fault{FaultKind(printable(string(f.Kind), maxKindRunes)), printable(f.Text, maxTextRunes), f.Since})
	}
	for _, kind := range h.Suspected[:min(len(h.Suspected), maxFaults)] {
		b.Suspected = append(b.Suspected, FaultKind(printable(string(kind), maxKindRunes)))
	}
	return b
}

// printable returns up to limit runes of text, with spaces in place of those that cannot be printed.
func printable(text string, limit int) string {
	return strings.Map(func(r rune) rune {
		switch limit--; {
		case limit < 0:
			return -1
		case !unicode.IsPrint(r):
			return ' '
		}
		return r
	}, text)
}

package assign

import (
	"math"
	"slices"
	"strings"
)

// MaxWeight is the greatest weight of a member or symbol.
const MaxWeight = 100_000

// Member is a node that can own symbols. Names must be unique.
type Member struct {
	Name string
	// Zone is the member's failure domain.
	Zone string
	// Weight is the member's share of the load relative to other members. Values
	// outside 1 to MaxWeight are clamped.
	Weight int
	// Joined is when the member joined the cluster, in microseconds since the Unix epoch.
	Joined int64
}

// Symbol is a symbol to be owned by one member. Names must be unique.
type Symbol struct {
	Name string
	// Weight is the symbol's load relative to other symbols, clamped like a member's.
	Weight int
	// Pin is the member that must own the symbol; empty for any. It has no effect
	// while that member is absent.
	Pin string
	// Since is when the symbol got its owner, in microseconds since the Unix epoch.
	Since int64
	// Moving is set while the symbol is being handed over.
	Moving bool
}

// Move is a change of a symbol's owner. From is empty if it had none, To if it gets none.
type Move struct{ Symbol, From, To string }

// Plan returns the owner of each symbol. current holds the present owners, or the next
// ones for symbols that are being handed over. The package comment lists what Plan
// guarantees. It does not modify its arguments.
func Plan(members []Member, symbols []Symbol, current map[string]string) map[string]string {
	p := newPlan(members, symbols)
	if len(p.members) == 0 {
		return map[string]string{}
	}
	p.place(p.keep(current))
	p.balance()
	return p.owners()
}

// PlanMove is Plan with the named symbols moved to a member. The symbols that have had their
// owners longest make room. Plan changes nothing of the result, so all of its moves must begin
// together. A named symbol is elsewhere in the result if Plan would take it from the member.
func PlanMove(members []Member, symbols []Symbol, current map[string]string, named []string, to string) map[string]string {
	newcomers, pinned := slices.Clone(members), slices.Clone(symbols)
	for i := range newcomers {
		newcomers[i].Joined = math.MaxInt64
	}
	named = slices.Sorted(slices.Values(named))
	for i, s := range pinned {
		if _, ok := slices.BinarySearch(named, s.Name); ok {
			pinned[i].Pin = to
		}
	}
	return Plan(members, symbols, Plan(newcomers, pinned, current))
}

// Moves returns the differences between current and planned, sorted by symbol.
func Moves(current, planned map[string]string) []Move {
	var moves []Move
	for symbol, to := range planned {
		if from := current[symbol]; from != to {
			moves = append(moves, Move{Symbol: symbol, From: from, To: to})
		}
	}
	for symbol, from := range current {
		if _, ok := planned[symbol]; !ok && from != "" {
			moves = append(moves, Move{Symbol: symbol, From: from})
		}
	}
	slices.SortFunc(moves, func(a, b Move) int { return strings.Compare(a.Symbol, b.Symbol) })
	return moves
}

package consensus

import (
	"cmp"
	"slices"
)

// MaxVoters is the maximum number of voters that ChooseServers selects.
const MaxVoters = 5

// Node is a node that is online, as ChooseServers needs to know it.
type Node struct {
	Name, Directory, Address string // see Server
	Zone                     string // empty for none
	Draining                 bool   // it may be stopped soon
	Ineligible               bool   // it must not vote
}

// ChooseServers returns the members that the group should have, sorted by name. current is the present group, and gone
// has the names to remove, online or not.
//
// All other members are kept, including offline ones, because they may return. The exception is an offline member whose
// address an online node has taken over.
//
// The number of voters is odd and at most MaxVoters. They are spread over zones, and otherwise change as little as
// possible. Online nodes replace voters that are offline or draining. An offline voter without a replacement keeps its
// vote, so that the next failure is not the only voter's. Therefore, if current has a quorum online, so does the result.
// The number of voters shrinks if stopping the draining nodes would end the quorum. If nobody can vote, ChooseServers
// returns current.
func ChooseServers(current []Server, online []Node, gone map[string]bool, leader string) []Server {
	candidates := candidatesOf(current, online, gone, leader)
	seats := countSeats(candidates)
	if seats == 0 {
		return slices.Clone(current)
	}
	votes := make(map[string]int) // by zone
	for i := range seats {
		slices.SortFunc(candidates[i:], func(a, b candidate) int {
			return cmp.Or(cmp.Compare(b.availability, a.availability), cmp.Compare(votes[a.Zone], votes[b.Zone]),
				cmp.Compare(b.seniority, a.seniority), cmp.Compare(a.Name, b.Name))
		})
		votes[candidates[i].Zone]++
	}
	chosen := make([]Server, len(candidates))
	for i, c := range candidates {
		chosen[i] = Server{Name: c.Name, Directory: c.Directory, Address: c.Address, Voter: i < seats}
	}
	slices.SortFunc(chosen, func(a, b Server) int { return cmp.Compare(a.Name, b.Name) })
	return chosen
}

// candidate is a future member of the group.
type candidate struct {
	Node
	availability availability
	seniority    seniority
}

// availability says how useful a node's vote would be, from least to most.
type availability int

const (
	unavailable availability = iota // ineligible, or offline without a vote
	offlineVoter
	draining
	available
)

// seniority is a node's present role in the group, from lowest to highest.
type seniority int

const (
	newcomer seniority = iota
	nonVoter
	voter
	leading
)

func candidatesOf(current []Server, online []Node, gone map[string]bool, leader string) []candidate {
	online = slices.DeleteFunc(slices.Clone(online), func(n Node) bool { return gone[n.Name] })
	var candidates []candidate
	for _, s := range current {
		replaced := slices.ContainsFunc(online, func(n Node) bool { return n.Name == s.Name || n.Address == s.Address })
		if gone[s.Name] || replaced {
			continue
		}
		c := candidate{Node: Node{Name: s.Name, Directory: s.Directory, Address: s.Address}, seniority: nonVoter}
		if s.Voter {
			c.availability, c.seniority = offlineVoter, voter
		}
		candidates = append(candidates, c)
	}
	members := byName(current)
	for _, n := range online {
		c := candidate{Node: n, availability: available}
		switch {
		case n.Ineligible:
			c.availability = unavailable
		case n.Draining:
			c.availability = draining
		}
		switch s, member := members[n.Name]; {
		case !member || s.Directory != n.Directory:
		case !s.Voter:
			c.seniority = nonVoter
		case n.Name == leader:
			c.seniority = leading
		default:
			c.seniority = voter
		}
		candidates = append(candidates, c)
	}
	return candidates
}

// countSeats returns the number of voters that the group should have.
func countSeats(candidates []candidate) int {
	count, voters := make(map[availability]int), 0
	for _, c := range candidates {
		count[c.availability]++
		if c.seniority >= voter && c.availability != unavailable {
			voters++
		}
	}
	seats := min(max(count[available]+count[draining], voters), MaxVoters)
	if count[draining] > 0 && count[available] > 0 {
		seats = min(seats, 2*count[available]-1) // those that stay are a majority
	}
	return max(0, seats-1+seats%2)
}

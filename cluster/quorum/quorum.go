// Package quorum works out which nodes can keep a cluster trading, from what they report about each other. It does no I/O.
//
// Raft needs only heartbeats to keep a leader, and these need neither a disk nor an open port on the leader. Trading needs a
// team: a majority of the voters whose disks keep up and who can all call each other, and a node that can call all of them and
// send orders. A leader outside of every team hands over to one. It stays if there is none, so a fault that all nodes have
// causes no election. Failure tolerance is the number of nodes that can be lost while a team remains.
//
// Package node/member exchanges the reports and acts on the results.
package quorum

import (
	"errors"
	"fmt"
	"slices"
)

// Report is what a node tells all others regularly. The zero value describes a healthy node.
type Report struct {
	// Leader is the leader that the node is in contact with; empty for none.
	Leader string `json:"leader,omitempty"`
	// Unreachable has the nodes that it cannot call, that cannot call it, or that have failed according to its gossip.
	Unreachable []string `json:"unreachable,omitempty"`
	// Stalled has the nodes that are stuck, or whose disks do not keep the log: itself, and those that have told it so.
	Stalled []string `json:"stalled,omitempty"`
	// Silent has the voters that do not answer its Raft requests. Only a leader knows any.
	Silent []string `json:"silent,omitempty"`
	// NoOrders is set if the node cannot send orders.
	NoOrders bool `json:"no_orders,omitempty"`
	// Applied is the index of the last command that the leader has applied. Other nodes send 0.
	Applied uint64 `json:"applied,omitempty"`
}

// maxNames limits each list of a Report.
const maxNames = 1000

// Validate returns an error if a report is too large, or checkName refuses one of its names.
func (r Report) Validate(checkName func(string) error) (err error) {
	if n := max(len(r.Unreachable), len(r.Stalled), len(r.Silent)); n > maxNames {
		return fmt.Errorf("a list has %d nodes: want at most %d", n, maxNames)
	}
	if r.Leader != "" {
		err = checkName(r.Leader)
	}
	for _, name := range slices.Concat(r.Unreachable, r.Stalled, r.Silent) {
		if invalid := checkName(name); invalid != nil {
			return errors.Join(err, invalid)
		}
	}
	return err
}

// View is a node's knowledge of its cluster.
type View struct {
	Voters []string // all, including those that are down
	Nodes  []string // the voters and non-voters that can be in a team
	// Reports has the recent report of each node that has sent one, by name.
	Reports map[string]Report
}

// Linked reports whether two nodes can call each other, as far as either has told.
func (v View) Linked(a, b string) bool {
	return !slices.Contains(v.Reports[a].Unreachable, b) && !slices.Contains(v.Reports[b].Unreachable, a)
}

// Stalled reports whether a node is stuck, or its disk does not keep the log.
func (v View) Stalled(node string) bool {
	if own, ok := v.Reports[node]; ok {
		return slices.Contains(own.Stalled, node)
	}
	for _, r := range v.Reports {
		if slices.Contains(r.Stalled, node) {
			return true
		}
	}
	return false
}

// Successors returns the voters to which the leader should hand over, sorted. There are none if it should stay.
func (v View) Successors(leader string) (voters []string) {
	for _, team := range v.teams() {
		if slices.Contains(team, leader) {
			return nil
		}
		// Without a report from any of its members, nothing is known about a team's links.
		if slices.ContainsFunc(team, func(node string) bool { _, known := v.Reports[node]; return known }) {
			voters = append(voters, team[:v.majority()]...)
		}
	}
	slices.Sort(voters)
	return slices.Compact(voters)
}

// Works reports whether there is a team.
func (v View) Works() bool { return len(v.teams()) > 0 }

// Tolerance returns how many nodes can fail, whichever they are, so that a team remains.
func (v View) Tolerance() (failures int) {
	for teams := v.tradingTeams(); survives(teams, failures+1); {
		failures++
	}
	return failures
}

// Needed returns the nodes that are in every team, sorted.
func (v View) Needed() []string {
	teams := v.tradingTeams()
	return slices.DeleteFunc(slices.Sorted(slices.Values(v.Nodes)), func(node string) bool {
		return len(teams) == 0 || len(without(teams, node)) > 0
	})
}

// survives reports whether one of the teams remains after any number of failures. The worst failures must hit each
// team, so it is enough to try those of the first.
func survives(teams [][]string, failures int) bool {
	if len(teams) == 0 || failures == 0 {
		return len(teams) > 0
	}
	return !slices.ContainsFunc(teams[0], func(node string) bool { return !survives(without(teams, node), failures-1) })
}

func without(teams [][]string, node string) [][]string {
	return slices.DeleteFunc(slices.Clone(teams), func(team []string) bool { return slices.Contains(team, node) })
}

func (v View) majority() int { return len(v.Voters)/2 + 1 }

// teams returns each team as its voters, followed by the node that sends orders, which may be one of them. If no team can
// send orders, as during an outage of the exchange, it returns the majorities alone.
func (v View) teams() (teams [][]string) {
	nodes := slices.DeleteFunc(slices.Clone(v.Nodes), v.Stalled)
	voters := slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return !slices.Contains(v.Voters, node) })
	majorities := v.majorities(nil, voters)
	for _, majority := range majorities {
		for _, node := range nodes {
			if !v.Reports[node].NoOrders && v.linkedToAll(node, majority) {
				teams = append(teams, append(slices.Clip(majority), node))
			}
		}
	}
	if len(teams) == 0 {
		return majorities
	}
	return teams
}

// tradingTeams is teams, but returns none if the only nodes that can send orders are outside of them.
func (v View) tradingTeams() [][]string {
	teams := v.teams()
	for _, r := range v.Reports {
		if !r.NoOrders && len(teams) > 0 && len(teams[0]) == v.majority() {
			return nil
		}
	}
	return teams
}

// majorities returns all ways to complete chosen to a majority of linked voters from rest.
func (v View) majorities(chosen, rest []string) (all [][]string) {
	if len(chosen) == v.majority() {
		return [][]string{chosen}
	}
	for i, node := range rest {
		if v.linkedToAll(node, chosen) {
			all = append(all, v.majorities(append(slices.Clip(chosen), node), rest[i+1:])...)
		}
	}
	return all
}

func (v View) linkedToAll(node string, others []string) bool {
	return !slices.ContainsFunc(others, func(other string) bool { return !v.Linked(node, other) })
}

// BrokenLinks returns the links between the nodes that do not work. Each is listed under the end that is more probably at
// fault: the one with more broken links, or else the one that is not the leader.
func (v View) BrokenLinks(leader string) map[string][]string {
	broken := make(map[string][]string)
	for _, a := range v.Nodes {
		broken[a] = slices.DeleteFunc(slices.Clone(v.Nodes), func(b string) bool { return v.Linked(a, b) })
	}
	blamed := make(map[string][]string)
	for a, others := range broken {
		for _, b := range others {
			if more := len(others) - len(broken[b]); more > 0 || more == 0 && a != leader && (b == leader || a > b) {
				blamed[a] = append(blamed[a], b)
			}
		}
	}
	return blamed
}

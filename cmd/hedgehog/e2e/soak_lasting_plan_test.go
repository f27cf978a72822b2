//go:build linux

package e2e_test

import (
	"fmt"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// Faults that only TestLastingFaults draws.
const (
	diskHung     faultKind = "disk hung"
	diskSlow     faultKind = "disk slow"
	gossipIn     faultKind = "gossip port closed inbound"
	gossipOut    faultKind = "gossip port closed outbound"
	peerIn       faultKind = "peer port closed inbound"
	peerOut      faultKind = "peer port closed outbound"
	requestsLost faultKind = "packets to the exchange lost"
	answersLost  faultKind = "packets from the exchange lost"
	logBlocked   faultKind = "log not read"
	logDamaged   faultKind = "raft log damaged"
	writesFail   faultKind = "writes fail"
)

var lastingKinds = []faultKind{
	diskHung, diskSlow, diskFull, gossipIn, gossipOut, peerIn, peerOut, requestsLost, answersLost, bridged, isolated, deaf, mute, killed, paused,
	logBlocked, logDamaged, writesFail,
}

// lastingFault is a fault that stays until the rules have been checked.
type lastingFault struct {
	kind  faultKind
	leads bool          // it is aimed at the leader
	stall time.Duration // of a slow disk
	// victim and other are set when the leader is known. other is the far end of a cut link.
	victim, other string
}

// name is what the flag -fault selects.
func (f lastingFault) name() string {
	if f.leads {
		return "leader: " + string(f.kind)
	}
	return "follower: " + string(f.kind)
}

func (f lastingFault) String() string {
	detail := map[faultKind]string{bridged: " and " + f.other, diskSlow: ", stalls of " + f.stall.String()}[f.kind]
	return fmt.Sprintf("%s (%s%s)", f.name(), f.victim, detail)
}

// drawLasting returns each kind of fault twice, once for the leader and once for a follower. These take turns, and the first half
// has every kind.
func drawLasting(r *rand.Rand) (faults []lastingFault) {
	order := r.Perm(len(lastingKinds))
	shift := 1 - len(order)%2 // so that each kind has one even and one odd place
	for i, k := range slices.Concat(order, order[shift:], order[:shift]) {
		faults = append(faults, newLastingFault(r, lastingKinds[k], i%2 == 0))
	}
	return faults
}

func newLastingFault(r *rand.Rand, kind faultKind, leads bool) lastingFault {
	return lastingFault{kind: kind, leads: leads, stall: 125 * time.Millisecond << r.IntN(6)}
}

// aim chooses the nodes of up to two faults. Their victims differ.
func aim(r *rand.Rand, faults []lastingFault, names []string, leader string) {
	followers := without(names, leader)
	r.Shuffle(len(followers), func(i, j int) { followers[i], followers[j] = followers[j], followers[i] })
	for i := range faults {
		f := &faults[i]
		if f.victim = followers[i]; f.leads {
			f.victim = leader
		}
		others := without(followers, f.victim)
		f.other = others[r.IntN(len(others))]
	}
}

// damage is what the injected faults leave of a cluster in which all nodes vote. It uses nothing that a node reports.
type damage struct {
	names  []string
	faults []lastingFault
}

// works reports whether a node runs, has a working disk and reaches the exchange.
func (d damage) works(name string) bool {
	return !slices.ContainsFunc(d.faults, func(f lastingFault) bool {
		return f.victim == name &&
			slices.Contains([]faultKind{killed, paused, writesFail, diskHung, diskSlow, diskFull, requestsLost, answersLost}, f.kind)
	})
}

// connected reports whether two nodes reach each other on both ports, in both directions.
func (d damage) connected(a, b string) bool {
	return a == b || !slices.ContainsFunc(d.faults, func(f lastingFault) bool {
		if f.victim != a && f.victim != b {
			return false
		}
		if f.kind == bridged {
			return f.other == a || f.other == b
		}
		return slices.Contains([]faultKind{gossipIn, gossipOut, peerIn, peerOut, isolated, deaf, mute}, f.kind)
	})
}

// majority returns the nodes that belong to any majority whose members work and reach each other.
func (d damage) majority() (members []string) {
	for _, group := range subsets(d.names, len(d.names)/2+1) {
		if !slices.ContainsFunc(group, func(a string) bool {
			return !d.works(a) || slices.ContainsFunc(group, func(b string) bool { return !d.connected(a, b) })
		}) {
			members = append(members, group...)
		}
	}
	slices.Sort(members)
	return slices.Compact(members)
}

// worstLoss returns the count nodes whose loss leaves the least of a majority. Among equal choices, it prefers nodes without a fault,
// and then those that come first in order.
func (d damage) worstLoss(order []string, count int) []string {
	left := func(lost []string) (score int) {
		after := damage{d.names, slices.Clone(d.faults)}
		for _, name := range lost {
			after.faults = append(after.faults, lastingFault{kind: killed, victim: name})
			if slices.ContainsFunc(d.faults, func(f lastingFault) bool { return f.victim == name || f.kind == bridged && f.other == name }) {
				score++
			}
		}
		return score + len(after.majority())*len(d.names)
	}
	return slices.MinFunc(subsets(order, min(count, len(order))), func(a, b []string) int { return left(a) - left(b) })
}

// subsets returns all subsets of a size.
func subsets(names []string, size int) (all [][]string) {
	for set := range uint(1) << len(names) {
		if bits.OnesCount(set) != size {
			continue
		}
		var subset []string
		for i, name := range names {
			if set&(1<<i) != 0 {
				subset = append(subset, name)
			}
		}
		all = append(all, subset)
	}
	return all
}

func TestMajorityFollowsFromTheFaults(t *testing.T) {
	cut := lastingFault{kind: bridged, victim: "a", other: "b"}
	for _, test := range []struct {
		nodes           int
		faults          []lastingFault
		majority, worst string
	}{
		{3, nil, "[a b c]", "[a]"},
		{3, []lastingFault{{kind: diskHung, victim: "a"}}, "[b c]", "[b]"},
		{3, []lastingFault{{kind: peerIn, victim: "b"}}, "[a c]", "[a]"},
		{3, []lastingFault{cut}, "[a b c]", "[c]"},
		{3, []lastingFault{cut, {kind: answersLost, victim: "c"}}, "[]", "[a]"},
		{3, []lastingFault{cut, {kind: diskFull, victim: "b"}}, "[a c]", "[c]"},
		{5, []lastingFault{cut}, "[a b c d e]", "[c d]"},
		{5, []lastingFault{{kind: gossipOut, victim: "a"}, {kind: paused, victim: "c"}}, "[b d e]", "[b d]"},
	} {
		d := damage{[]string{"a", "b", "c", "d", "e"}[:test.nodes], test.faults}
		if majority, worst := fmt.Sprint(d.majority()), fmt.Sprint(d.worstLoss(d.names, test.nodes/2)); majority != test.majority || worst != test.worst {
			t.Errorf("%d nodes with %v: majority %s and worst loss %s, want %s and %s", test.nodes, test.faults, majority, worst, test.majority, test.worst)
		}
	}
}

func TestEachLastingFaultHitsTheLeaderAndAFollower(t *testing.T) {
	names := make(map[string]bool)
	for i, f := range drawLasting(rand.New(rand.NewPCG(1, 1))) {
		if names[f.name()] = true; f.leads != (i%2 == 0) {
			t.Errorf("fault %d is %q, want the leader and followers in turns", i, f.name())
		}
	}
	if len(names) != 2*len(lastingKinds) {
		t.Errorf("%d different faults, want %d", len(names), 2*len(lastingKinds))
	}
}

package cluster

import (
	"maps"
	"slices"

	"hedgehog/cluster/assign"
)

// Plan returns the planned owner of each assigned symbol if the given peers may own
// symbols. Peers that are not members yet get none, and unhealthy or draining ones only
// as candidates describes.
func Plan(state *State, eligible []Peer) map[string]string {
	return assign.Plan(planInputs(state, eligible))
}

// PlanMove is Plan with symbols moved to a node, and others moved to make room; see assign.PlanMove.
func PlanMove(state *State, eligible []Peer, named []string, node string) map[string]string {
	members, symbols, current := planInputs(state, eligible)
	return assign.PlanMove(members, symbols, current, named, node)
}

// MayOwn reports whether Plan divides the symbols among nodes that include this one.
func MayOwn(state *State, eligible []Peer, node string) bool {
	return slices.ContainsFunc(candidates(state, eligible), func(p Peer) bool { return p.Name == node })
}

func planInputs(state *State, eligible []Peer) (members []assign.Member, symbols []assign.Symbol, current map[string]string) {
	present := make(map[string]bool, len(eligible))
	for _, p := range candidates(state, eligible) {
		present[p.Name] = true
		m := state.Members[p.Name]
		members = append(members, assign.Member{Name: p.Name, Zone: p.Zone, Weight: max(m.Weight, 1), Joined: m.Joined.UnixMicro()})
	}
	current = make(map[string]string)
	for _, s := range state.Symbols {
		if !s.Enabled {
			continue
		}
		a := state.Assignments[s.Name]
		symbols = append(symbols, assign.Symbol{Name: s.Name, Weight: max(s.Weight, 1), Pin: s.Pin, Since: a.Since.UnixMicro(), Moving: present[a.Next]})
		switch {
		case present[a.Next]:
			current[s.Name] = a.Next // a handover that has begun is not reverted without need
		case a.Node != "":
			current[s.Name] = a.Node
		}
	}
	return members, symbols, current
}

// candidates returns the peers among which the symbols are divided. These are the healthy ones that are not draining,
// and other owners as long as no peer is better or they have Grace. So an unhealthy node without symbols gets some only
// if no node is left to keep them, and a fault that all nodes have moves nothing.
func candidates(state *State, eligible []Peer) []Peer {
	peers := slices.DeleteFunc(slices.Clone(eligible), func(p Peer) bool {
		_, member := state.Members[p.Name]
		return !member
	})
	if len(peers) == 0 {
		return nil
	}
	othersStay := slices.ContainsFunc(peers, func(p Peer) bool { return !state.Members[p.Name].Draining })
	draining := func(p Peer) bool { return othersStay && state.Members[p.Name].Draining }
	// A drain outweighs every fault but those that prevent orders.
	penalty := func(p Peer) int {
		penalty := int(p.Rank)
		if p.Rank == NoOrders {
			penalty *= 2
		}
		if draining(p) {
			penalty += int(NoOrders)
		}
		return penalty
	}
	best := penalty(slices.MinFunc(peers, func(a, b Peer) int { return penalty(a) - penalty(b) }))
	owners := make(map[string]int64)
	for _, a := range state.Assignments {
		owners[a.Node] = max(owners[a.Node], a.Incarnation)
	}
	var chosen []Peer
	for _, p := range peers {
		incarnation, owns := owners[p.Name]
		if penalty(p) == 0 || owns && incarnation == p.Incarnation && (penalty(p) == best || p.Grace && !draining(p)) {
			chosen = append(chosen, p)
		}
	}
	if len(chosen) > 0 {
		return chosen
	}
	return slices.DeleteFunc(peers, func(p Peer) bool { return penalty(p) != best })
}

// changes returns the assignments that can be committed now to get from the state
// to the plan. It revokes the leases that stand in the way of others.
func (c *Controller) changes(in inputs, plan map[string]string) []Assignment {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.prune(in.state)
	runs := make(map[string]int64, len(in.peers))
	for _, p := range in.peers {
		runs[p.Name] = p.Incarnation
	}
	var changes []Assignment
	waiting := false
	for _, symbol := range symbolsOf(in.state) {
		switch next, step := c.change(symbol, in.state, plan[symbol], runs); step {
		case stepCommit:
			changes = append(changes, next)
		case stepWait:
			waiting = true
		}
	}
	c.last = decision{in, plan, len(changes) == 0 && !waiting}
	return changes
}

// nextStep is what a symbol needs next to get to its planned owner.
type nextStep int

const (
	stepNone   nextStep = iota // it is there
	stepWait                   // wait for a node or for a lease to expire
	stepCommit                 // commit a new assignment
)

// change returns the next step for one symbol, and the assignment to commit for
// stepCommit. target is the planned owner, or empty for none. The caller holds mu.
func (c *Controller) change(symbol string, state *State, target string, runs map[string]int64) (Assignment, nextStep) {
	a := state.Assignments[symbol]
	a.Symbol = symbol
	if target == "" && state.Symbols[symbol].Enabled {
		return c.orphan(a)
	}
	if a.Node == target && (target == "" || a.Incarnation == runs[target] && c.revoked[symbol] != a.Epoch) {
		if a.Next == "" {
			return a, stepNone
		}
		a.Next = "" // cancel the handover
		return a, stepCommit
	}
	next := Assignment{Symbol: symbol, Node: target, Incarnation: runs[target], Epoch: a.Epoch + 1, Since: c.config.Now()}
	if a.Node == "" {
		return next, stepCommit
	}
	owner := incarnationID(a.Node, a.Incarnation)
	alive := a.Node != target && runs[a.Node] == a.Incarnation && a.Incarnation != 0 && !c.leaving(owner) && c.renewing(owner)
	if alive && target != "" && c.revoked[symbol] != a.Epoch {
		if a.Next != target {
			a.Next = target
			return a, stepCommit
		}
		if !c.mayRevoke(symbol, target, runs[target]) {
			return a, stepWait
		}
	}
	c.revoke(symbol, a.Epoch)
	if free, _ := c.leases.Free(owner, symbol, a.Epoch); !free {
		return a, stepWait
	}
	return next, stepCommit
}

// orphan returns the next step for a symbol that no node can take over. Its owner
// keeps it, unless it is leaving. The caller holds mu.
func (c *Controller) orphan(a Assignment) (Assignment, nextStep) {
	owner := incarnationID(a.Node, a.Incarnation)
	if a.Node == "" || !c.leaving(owner) {
		return a, stepNone
	}
	c.revoke(a.Symbol, a.Epoch)
	if free, _ := c.leases.Free(owner, a.Symbol, a.Epoch); !free {
		return a, stepWait
	}
	return Assignment{Symbol: a.Symbol, Epoch: a.Epoch + 1, Since: c.config.Now()}, stepCommit
}

// mayRevoke reports whether a handover can go on: the next owner is ready, or the
// handover has waited for ControllerConfig.HandoverTimeout. The caller holds mu.
func (c *Controller) mayRevoke(symbol, next string, run int64) bool {
	if n := c.nodes[incarnationID(next, run)]; n != nil && n.ready[symbol] {
		return true
	}
	now := c.config.Now()
	if c.handovers[symbol].next != next {
		c.handovers[symbol] = handover{next, now} // a new leader starts the wait again
	}
	return now.Sub(c.handovers[symbol].since) > c.config.HandoverTimeout
}

// prune removes entries about former epochs and finished handovers. The caller holds
// mu.
func (c *Controller) prune(state *State) {
	maps.DeleteFunc(c.revoked, func(symbol string, epoch uint64) bool { return state.Assignments[symbol].Epoch > epoch })
	maps.DeleteFunc(c.handovers, func(symbol string, h handover) bool { return state.Assignments[symbol].Next != h.next })
}

// symbolsOf returns the symbols that are to be assigned or still have an assignment,
// sorted.
func symbolsOf(state *State) []string {
	var names []string
	for name, s := range state.Symbols {
		if s.Enabled {
			names = append(names, name)
		}
	}
	for name, a := range state.Assignments {
		if !state.Symbols[name].Enabled && (a.Node != "" || a.Next != "") {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

package consensus

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
)

// stepKind is a kind of membership change.
type stepKind int

const (
	stepDone     stepKind = iota // nothing left to do
	stepAdd                      // add the server without a vote, or change its address
	stepPromote                  // make it a voter, or change a voter's address
	stepTransfer                 // transfer leadership to it
	stepDemote                   // remove its vote
	stepRemove                   // remove it from the group
	stepWait                     // nothing can be done safely for it yet
)

func (k stepKind) String() string {
	return [...]string{"done", "add", "promote", "transfer leadership to", "demote", "remove", "wait for"}[k]
}

// step is one membership change. It affects a single server, as the library requires.
type step struct {
	kind   stepKind
	server Server
}

func (s step) String() string { return fmt.Sprintf("%v %s", s.kind, s.server.Name) }

// nextStep returns the first step from the group current to the group want, taken by
// the leader self. healthy are the servers that respond and have caught up with the
// log.
//
// The steps are made in this order:
//   - changed addresses, so that every server can be reached
//   - new servers, without a vote
//   - votes for healthy servers
//   - votes removed, first from servers that do not respond, once all promotions
//     are done
//   - removed servers
//   - the leader's own vote
//
// A step is postponed if the healthy voters would not be a majority after it. If
// servers are to swap addresses, one of them is removed and added again. So is a server that
// has another directory.
func nextStep(current, want []Server, self string, healthy map[string]bool) step {
	p := plan{current: current, want: byName(want), have: byName(current), self: self, healthy: healthy}
	maps.DeleteFunc(p.want, func(name string, w Server) bool { // the former server has to go first
		s, member := p.have[name]
		return member && s.Directory != w.Directory
	})
	for _, find := range []func() (step, bool){p.changeAddress, p.add, p.promote, p.demote, p.remove, p.breakAddressCycle, p.transferLeadership} {
		if next, ok := find(); ok {
			return next
		}
	}
	if p.blocked.Name != "" {
		return step{stepWait, p.blocked}
	}
	return step{kind: stepDone}
}

// plan holds the input of nextStep and what its methods find out.
type plan struct {
	current          []Server
	want, have       map[string]Server
	self             string
	healthy          map[string]bool
	promotionPending bool   // a server cannot be promoted yet
	blocked          Server // the first server whose change is postponed
}

func byName(servers []Server) map[string]Server {
	m := make(map[string]Server, len(servers))
	for _, s := range servers {
		m[s.Name] = s
	}
	return m
}

func (p *plan) changeAddress() (step, bool) {
	for _, s := range p.current {
		w, ok := p.want[s.Name]
		if !ok || w.Address == s.Address || p.addressInUse(w.Address) {
			continue
		}
		kind := stepAdd
		if s.Voter {
			kind = stepPromote
		}
		return step{kind, w}, true
	}
	return step{}, false
}

func (p *plan) add() (step, bool) {
	for _, w := range sorted(p.want) {
		if _, ok := p.have[w.Name]; ok {
			continue
		}
		if !p.addressInUse(w.Address) {
			return step{stepAdd, w}, true
		}
		p.block(w)
	}
	return step{}, false
}

func (p *plan) promote() (step, bool) {
	for _, s := range p.current {
		w, ok := p.want[s.Name]
		if !ok || !w.Voter || s.Voter || w.Address != s.Address {
			continue
		}
		if p.healthy[s.Name] && p.keepsQuorum(w) {
			return step{stepPromote, w}, true
		}
		p.promotionPending = true
		p.block(w)
	}
	return step{}, false
}

func (p *plan) demote() (step, bool) {
	if p.promotionPending {
		return step{}, false
	}
	for _, healthy := range []bool{false, true} {
		for _, s := range p.current {
			if w := p.want[s.Name]; !s.Voter || w.Voter || s.Name == p.self || p.healthy[s.Name] != healthy {
				continue
			}
			s.Voter = false
			if p.keepsQuorum(s) {
				return step{stepDemote, s}, true
			}
			p.block(s)
		}
	}
	return step{}, false
}

func (p *plan) remove() (step, bool) {
	for _, s := range p.current {
		if _, ok := p.want[s.Name]; !ok && !s.Voter {
			return step{stepRemove, s}, true
		}
	}
	return step{}, false
}

// breakAddressCycle removes one of the servers that wait for each other's addresses. A
// voter is demoted first.
func (p *plan) breakAddressCycle() (step, bool) {
	for _, s := range p.current {
		w, ok := p.want[s.Name]
		if !ok || w.Address == s.Address || s.Name == p.self || !p.addressHolderWanted(w.Address) {
			continue
		}
		if !s.Voter {
			return step{stepRemove, s}, true
		}
		s.Voter = false
		if p.keepsQuorum(s) {
			return step{stepDemote, s}, true
		}
		p.block(s)
	}
	return step{}, false
}

// transferLeadership transfers leadership to a future voter when only this node's own
// vote is left to remove.
func (p *plan) transferLeadership() (step, bool) {
	if me := p.have[p.self]; !me.Voter || p.want[p.self].Voter || p.blocked.Name != "" {
		return step{}, false
	}
	for _, s := range p.current {
		if s.Voter && p.want[s.Name].Voter && p.healthy[s.Name] {
			return step{stepTransfer, s}, true
		}
	}
	p.block(p.have[p.self])
	return step{}, false
}

// addressInUse reports whether a present member has the address.
func (p *plan) addressInUse(address string) bool {
	return slices.ContainsFunc(p.current, func(s Server) bool { return s.Address == address })
}

// addressHolderWanted reports whether the member that has the address stays in the
// group.
func (p *plan) addressHolderWanted(address string) bool {
	return slices.ContainsFunc(p.current, func(s Server) bool {
		_, wanted := p.want[s.Name]
		return s.Address == address && wanted
	})
}

// keepsQuorum reports whether the healthy voters are a majority after the member has
// been changed to s.
func (p *plan) keepsQuorum(s Server) bool {
	voters, healthy := 0, 0
	for _, member := range p.current {
		if member.Name == s.Name {
			member = s
		}
		if member.Voter {
			voters++
			if p.healthy[member.Name] {
				healthy++
			}
		}
	}
	return healthy > voters/2
}

// block records that the change of s is postponed.
func (p *plan) block(s Server) {
	if p.blocked.Name == "" {
		p.blocked = s
	}
}

func sorted(servers map[string]Server) []Server {
	return slices.SortedFunc(maps.Values(servers), func(a, b Server) int { return cmp.Compare(a.Name, b.Name) })
}

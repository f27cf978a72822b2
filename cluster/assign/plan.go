package assign

import (
	"cmp"
	"slices"
	"strings"
)

// plan is the working state of Plan.
type plan struct {
	members []*member // by name
	byName  map[string]*member
	symbols []*symbol // by descending weight, then by name
	total   int       // weight of all symbols
	weight  int       // of all members
}

type member struct {
	name    string
	weight  int
	zone    *zone
	hash    uint64
	joined  int64
	minLoad int // its share, rounded down
	maxLoad int // its share, rounded up
	load    int // total weight of its symbols
	symbols []*symbol
}

type zone struct{ weight, load int }

type symbol struct {
	name   string
	weight int
	pin    string
	pinned bool // Pin is a member
	hash   uint64
	since  int64
	moving bool
}

// newPlan returns a plan with the members and their shares, and with
// all symbols, none of them placed.
func newPlan(members []Member, symbols []Symbol) *plan {
	p := &plan{byName: make(map[string]*member)}
	for _, s := range symbols {
		w := weight(s.Weight)
		p.symbols = append(p.symbols, &symbol{name: s.Name, pin: s.Pin, weight: w, hash: hash(s.Name), since: max(s.Since, 0), moving: s.Moving})
		p.total += w
	}
	zones := make(map[string]*zone)
	for _, m := range members {
		z := zones[m.Zone]
		if z == nil {
			z = new(zone)
			zones[m.Zone] = z
		}
		w := weight(m.Weight)
		z.weight += w
		p.weight += w
		p.members = append(p.members, &member{name: m.Name, weight: w, zone: z, hash: hash(m.Name), joined: m.Joined})
	}
	for _, m := range p.members {
		m.minLoad = p.total * m.weight / p.weight
		m.maxLoad = (p.total*m.weight + p.weight - 1) / p.weight
		p.byName[m.name] = m
	}
	slices.SortFunc(p.members, func(a, b *member) int { return strings.Compare(a.name, b.name) })
	// Heavy symbols are placed first, so that light ones fill the gaps.
	slices.SortFunc(p.symbols, func(a, b *symbol) int {
		return cmp.Or(cmp.Compare(b.weight, a.weight), strings.Compare(a.name, b.name))
	})
	return p
}

func weight(w int) int { return min(max(w, 1), MaxWeight) }

// keep places each symbol on the member that it is pinned to, or else on its current
// owner. It returns the symbols that have neither.
func (p *plan) keep(current map[string]string) (unplaced []*symbol) {
	for _, s := range p.symbols {
		m := p.byName[s.pin]
		s.pinned = m != nil
		if m == nil {
			m = p.byName[current[s.name]]
		}
		if m == nil {
			unplaced = append(unplaced, s)
			continue
		}
		m.add(s)
	}
	return unplaced
}

// place gives each symbol to a member with room: first within the share rounded down,
// then within the share rounded up. A symbol too heavy for both goes to any member below
// its share.
func (p *plan) place(unplaced []*symbol) {
	for _, s := range unplaced {
		m := p.best(s, false, func(m *member) bool { return m.load+s.weight <= m.minLoad })
		if m == nil {
			m = p.best(s, true, func(m *member) bool { return m.load+s.weight <= m.maxLoad })
		}
		if m == nil {
			// Such a member exists, as the placed load is less than the sum of all shares.
			m = p.best(s, true, func(m *member) bool { return m.load < m.maxLoad })
		}
		m.add(s)
	}
}

// best returns the member with the highest score for the symbol among those that fit, or
// nil if none does. If spread is set, members in less loaded zones come first.
func (p *plan) best(s *symbol, spread bool, fits func(*member) bool) *member {
	var best *member
	var bestScore uint64
	for _, m := range p.members {
		if !fits(m) {
			continue
		}
		score, order := score(m, s), 0
		if best != nil {
			if spread {
				order = m.zone.compare(best.zone)
			}
			order = cmp.Or(order, cmp.Compare(bestScore, score))
		}
		if best == nil || order < 0 {
			best, bestScore = m, score
		}
	}
	return best
}

// owners returns the owner of each symbol.
func (p *plan) owners() map[string]string {
	owners := make(map[string]string, len(p.symbols))
	for _, m := range p.members {
		for _, s := range m.symbols {
			owners[s.name] = m.name
		}
	}
	return owners
}

func (m *member) add(s *symbol) {
	m.symbols = append(m.symbols, s)
	m.load += s.weight
	m.zone.load += s.weight
}

// remove removes and returns the symbol at index i.
func (m *member) remove(i int) *symbol {
	s := m.symbols[i]
	m.symbols = slices.Delete(m.symbols, i, i+1)
	m.load -= s.weight
	m.zone.load -= s.weight
	return s
}

// compare compares the load of two zones relative to their weights.
func (z *zone) compare(other *zone) int {
	return cmp.Compare(z.load*other.weight, other.load*z.weight)
}

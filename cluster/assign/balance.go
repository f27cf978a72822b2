package assign

import (
	"cmp"
	"math"
	"slices"
)

// balance moves single symbols until no move brings the members closer to their shares.
// The measure is the sum of all imbalances. Each move reduces it, so balance ends, and
// members that have their share are left alone.
//
// If all symbols have weight 1, every member ends up with its share. With heavier
// symbols, a member can exceed its share by less than the weight of the heaviest: as long
// as one exceeds it by more, some other member is below its share, and moving any symbol
// from the first to the second reduces the sum.
func (p *plan) balance() {
	for p.moveOne() {
	}
}

// moveOne moves one symbol, if possible from the member furthest above its share to the
// one furthest below. It returns false if no move reduces the imbalance.
func (p *plan) moveOne() bool {
	if !slices.ContainsFunc(p.members, func(m *member) bool { return m.imbalance(0) > 0 }) {
		return false
	}
	givers, takers := slices.Clone(p.members), slices.Clone(p.members)
	slices.SortStableFunc(givers, func(a, b *member) int {
		return cmp.Compare(b.excess(), a.excess())
	})
	slices.SortStableFunc(takers, func(a, b *member) int {
		return cmp.Or(cmp.Compare(b.deficit(), a.deficit()), a.zone.compare(b.zone))
	})
	for _, from := range givers {
		for _, to := range takers {
			i := bestMove(from, to)
			if i < 0 {
				continue
			}
			for _, other := range givers {
				if other == from || other.excess() != from.excess() {
					continue
				}
				if j := bestMove(other, to); j >= 0 && to.claim(other.symbols[j]) > to.claim(from.symbols[i]) {
					from, i = other, j
				}
			}
			to.add(from.remove(i))
			return true
		}
	}
	return false
}

// bestMove returns the index of the symbol whose move from one member to the other
// reduces the imbalance most, or -1 if none does. Among equals it returns the one to which
// the new member has the highest claim, and then the highest score.
func bestMove(from, to *member) int {
	before := from.imbalance(0) + to.imbalance(0)
	best, bestGain, bestClaim, bestScore := -1, 0, int64(0), uint64(0)
	if from == to || before == 0 {
		return best
	}
	for i, s := range from.symbols {
		if s.pinned {
			continue
		}
		gain := before - from.imbalance(-s.weight) - to.imbalance(s.weight)
		if gain <= 0 || gain < bestGain {
			continue
		}
		claim, score := to.claim(s), score(to, s)
		if cmp.Or(cmp.Compare(gain, bestGain), cmp.Compare(claim, bestClaim), cmp.Compare(score, bestScore)) > 0 {
			best, bestGain, bestClaim, bestScore = i, gain, claim, score
		}
	}
	return best
}

// claim orders the symbols that the member could take, so that balancing spares those that users have
// moved. A member that returns takes the symbols that have moved last, which are those that it has
// lost. A new member has lost none, and takes those that have moved first.
func (m *member) claim(s *symbol) int64 {
	switch {
	case s.moving:
		return math.MinInt64
	case s.since > m.joined:
		return s.since
	default:
		return -s.since
	}
}

// imbalance returns how far the member would be from its share if its load changed by
// change.
func (m *member) imbalance(change int) int {
	load := m.load + change
	return max(m.minLoad-load, load-m.maxLoad, 0)
}

// excess returns how far the member is above its share.
func (m *member) excess() int { return max(m.load-m.maxLoad, 0) }

// deficit returns how far the member is below its share.
func (m *member) deficit() int { return max(m.minLoad-m.load, 0) }

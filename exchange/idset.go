package exchange

import (
	"cmp"
	"slices"
	"sort"
)

// IDSet is a set of trade ids: sorted runs that are not empty, and neither overlap nor touch. Its methods do not change it.
type IDSet []IDRun

// IDs returns the set of the ids in [first, end).
func IDs(first, end int64) IDSet { return IDSet{}.With(IDRun{first, end}) }

// With returns the union of s and runs, which may be in any order.
func (s IDSet) With(runs ...IDRun) (union IDSet) {
	runs = slices.Concat(runs, s)
	slices.SortFunc(runs, func(a, b IDRun) int { return cmp.Compare(a.First, b.First) })
	for _, r := range runs {
		switch last := len(union) - 1; {
		case r.End <= r.First:
		case last >= 0 && r.First <= union[last].End:
			union[last].End = max(union[last].End, r.End)
		default:
			union = append(union, r)
		}
	}
	return union
}

// Without returns the ids of s that are not in other.
func (s IDSet) Without(other IDSet) (rest IDSet) {
	for _, r := range s {
		for _, o := range other.from(r.First) {
			if o.First >= r.End {
				break
			}
			if o.First > r.First {
				rest = append(rest, IDRun{r.First, o.First})
			}
			r.First = o.End
		}
		if r.First < r.End {
			rest = append(rest, r)
		}
	}
	return rest
}

// Intersect returns the ids that are in both sets.
func (s IDSet) Intersect(other IDSet) IDSet { return s.Without(s.Without(other)) }

// Contains reports whether id is in the set.
func (s IDSet) Contains(id int64) bool {
	s = s.from(id)
	return len(s) > 0 && s[0].First <= id
}

// Last returns the n highest ids.
func (s IDSet) Last(n int64) IDSet {
	for i, r := range slices.Backward(s) {
		if r.End-r.First >= n {
			return s[i+1:].With(IDRun{r.End - n, r.End})
		}
		n -= r.End - r.First
	}
	return s
}

// from returns the runs that have id or higher ones.
func (s IDSet) from(id int64) IDSet {
	return s[sort.Search(len(s), func(i int) bool { return s[i].End > id }):]
}

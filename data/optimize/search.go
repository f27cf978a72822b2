package optimize

import (
	"math/rand/v2"

	"hedgehog/exchange/decimal"
)

// observation is the score of a combination that has been tried.
type observation struct {
	combination int
	score       decimal.Decimal
}

// search proposes the combinations to try in one window.
type search interface {
	// next returns combinations that it has not returned before, in the order in which they are tried. It
	// returns none when the search is complete. observed must contain all combinations that next has
	// returned before.
	next(observed []observation) []int
}

// search returns the search for one window.
func (c Config) search() search {
	size, _ := space(c.Parameters).size() // in range: Validate has checked it
	n, _ := c.trialsPerWindow()
	switch s := newSampler(size, c.Seed); c.Method {
	case Random:
		return &randomSearch{sampler: s, trials: n}
	case TPE:
		return &tpeSearch{space: c.Parameters, sampler: s, trials: n}
	default:
		return gridSearch(size)
	}
}

// gridSearch proposes all combinations in order. Its value is their number.
type gridSearch int

func (g gridSearch) next(observed []observation) []int {
	if len(observed) > 0 {
		return nil
	}
	all := make([]int, g)
	for i := range all {
		all[i] = i
	}
	return all
}

// randomSearch proposes a uniform random sample of the combinations.
type randomSearch struct {
	sampler *sampler
	trials  int
}

func (r *randomSearch) next(observed []observation) []int {
	if len(observed) > 0 {
		return nil
	}
	return r.sampler.drawMany(r.trials)
}

// sampler draws combinations uniformly without replacement.
type sampler struct {
	rng   *rand.Rand
	size  int // number of combinations
	drawn map[int]bool
}

func newSampler(size int, seed uint64) *sampler {
	return &sampler{rng: rand.New(rand.NewPCG(seed, 0)), size: size, drawn: make(map[int]bool)}
}

// take marks a combination as drawn. It returns false if it was drawn before.
func (s *sampler) take(combination int) bool {
	if s.drawn[combination] {
		return false
	}
	s.drawn[combination] = true
	return true
}

// draw returns a combination that was not drawn before. There must be one.
func (s *sampler) draw() int {
	for {
		if combination := s.rng.IntN(s.size); s.take(combination) {
			return combination
		}
	}
}

func (s *sampler) drawMany(n int) []int {
	many := make([]int, n)
	for i := range many {
		many[i] = s.draw()
	}
	return many
}

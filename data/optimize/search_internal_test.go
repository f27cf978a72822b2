package optimize

import (
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/strategy/builtin/naive"
)

// runSearch runs a search until it is complete and returns the proposed combinations with their scores.
func runSearch(tb testing.TB, score func(settings []decimal.Decimal) decimal.Decimal, method Method, trials int, seed uint64, parameters ...string) []observation {
	tb.Helper()
	c := Config{Method: method, Trials: trials, Seed: seed}
	for _, text := range parameters {
		p, err := ParseParameter(&naive.Definition, text)
		if err != nil {
			tb.Fatal(err)
		}
		c.Parameters = append(c.Parameters, p)
	}
	var all []observation
	for search := c.search(); ; {
		combinations := search.next(all)
		if len(combinations) == 0 {
			return all
		}
		for _, combination := range combinations {
			var settings []decimal.Decimal
			for i, at := range space(c.Parameters).indices(combination) {
				settings = append(settings, c.Parameters[i].Values[at])
			}
			all = append(all, observation{combination, score(settings)})
		}
	}
}

// hill is a score with a single maximum of 0, at the settings 0.037, 0.061 and 0.02.
func hill(settings []decimal.Decimal) decimal.Decimal {
	height := decimal.Zero
	for i, top := range []string{"0.037", "0.061", "0.02"} {
		distance := settings[i].Sub(decimal.RequireFromString(top)).Shift(3)
		height = height.Sub(distance.Mul(distance))
	}
	return height
}

func TestTPEFindsBetterSettingsThanRandom(t *testing.T) {
	best := func(method Method, seed uint64) decimal.Decimal {
		all := runSearch(t, hill, method, 200, seed, "profit_target=0.001:0.1:100", "rebuy_interval=0.001:0.1:100", "buy_down_interval=0.001:0.1:100")
		if len(all) != 200 {
			t.Fatalf("%s: %d trials, want 200", method, len(all))
		}
		top := all[0].score
		for _, o := range all {
			top = decimal.Max(top, o.score)
		}
		return top
	}
	better := 0
	for seed := range uint64(10) {
		if best(TPE, seed).GreaterThan(best(Random, seed)) {
			better++
		}
	}
	if better < 9 {
		t.Errorf("TPE is better than Random with %d of 10 seeds, want at least 9", better)
	}
}

func TestSmallSpaceIsSearchedCompletely(t *testing.T) {
	for _, method := range []Method{Random, TPE} {
		seen := make(map[int]int)
		first := func(settings []decimal.Decimal) decimal.Decimal { return settings[0] }
		for _, o := range runSearch(t, first, method, 1000, 1, "profit_target=0.001:0.01:10", "chunks=1:6:6") {
			seen[o.combination]++
		}
		if len(seen) != 60 {
			t.Errorf("%s: %d combinations tried, want all 60", method, len(seen))
		}
		for combination, n := range seen {
			if n != 1 {
				t.Errorf("%s: combination %d was tried %d times", method, combination, n)
			}
		}
	}
}

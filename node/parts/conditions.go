package parts

import (
	"maps"
	"slices"

	"hedgehog/strategy"
	"hedgehog/strategy/manual"
)

// clusterConditions is the part of the cluster's state on which the conditions of books depend. Its map and its slice are
// replaced, never changed.
type clusterConditions struct {
	halt          strategy.HaltLevel
	mixedVersions bool
	lost          map[string]bool // symbols whose quote asset has reached a limit of losses
	full          []string        // names of the baskets that may open no other symbol
}

// of returns the conditions of a book. Nothing is bought after a limit of losses is reached. Orders by hand are not tried
// again, so they still go to the log, which names the limit.
func (c *clusterConditions) of(symbol string, s *strategy.Settings) strategy.Conditions {
	halt := c.halt
	if halt == strategy.NotHalted && c.lost[symbol] && s.Strategy != manual.Name {
		halt = strategy.HaltBuying
	}
	return strategy.Conditions{Halt: halt, BasketFull: slices.Contains(c.full, s.Book), MixedVersions: c.mixedVersions}
}

func (c *clusterConditions) equal(o *clusterConditions) bool {
	return c.halt == o.halt && c.mixedVersions == o.mixedVersions && maps.Equal(c.lost, o.lost) && slices.Equal(c.full, o.full)
}

// setConditions takes the cluster's conditions, and has those of books published that differ from before. The caller
// holds r.mu.
func (r *Runner) setConditions(next clusterConditions) {
	before := r.conditions
	r.conditions = next
	if before.equal(&next) {
		return
	}
	for symbol, s := range r.settings {
		for _, b := range s.Books {
			if c := next.of(symbol, &b); c != before.of(symbol, &b) {
				r.unpublished.conditions[bookKey{symbol, b.Book}] = c
			}
		}
	}
	signal(r.notify)
}

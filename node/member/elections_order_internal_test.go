package member

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/api"
)

func TestElectionsWereListedOutOfOrder(t *testing.T) {
	const now = 1000 * exchange.Second
	for name, learned := range map[string][]Election{
		"at the same time":     {{3, "a", now}, {5, "c", now}, {4, "b", now}},
		"by a clock that lags": {{3, "a", now}, {4, "b", now - exchange.Second}, {5, "c", now}},
		"the first one last":   {{5, "c", now}, {4, "b", now}, {3, "a", now + exchange.Second}},
	} {
		m := New(Config{Name: "n1"}, Environment{Now: time.Now}, nil, nil)
		for _, e := range learned {
			m.elected(e)
		}
		events, leaders := m.Events(MaxEvents), ""
		slices.SortStableFunc(events, func(a, b api.ClusterEvent) int { return cmp.Compare(a.TimeUS, b.TimeUS) })
		for _, e := range events {
			leaders += e.Node
		}
		if leaders != "abc" {
			t.Errorf("%s: the leaders are listed as %s", name, leaders)
		}
	}
}

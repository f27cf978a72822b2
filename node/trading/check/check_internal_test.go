package check

import (
	"encoding/json"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/audit"
)

func TestNodesTakeTurnsInTheOrderOfTheirNames(t *testing.T) {
	for after, want := range map[string][3]int{"": {0, 1, 2}, "a": {2, 0, 1}, "b": {2, 0, 1}, "c": {1, 2, 0}, "e": {0, 1, 2}} {
		for i, node := range []string{"a", "c", "e"} {
			if got := turnOf(node, after, []string{"e", "a", "c"}); got != want[i] {
				t.Errorf("after %q, %s has the turn %d, want %d", after, node, got, want[i])
			}
		}
	}
}

// No statement that is accepted keeps the nodes from reading, or its evidence from expiring.
func FuzzStatement(f *testing.F) {
	f.Add(`{"report":{"time_us":99000000,"next_us":104000000,"findings":[{"kind":"not sold"}],"prices":{"A":{"value":"1.5"}}},"reads":true}`)
	f.Add(`{"report":{"time_us":900000000,"next_us":905000000}}`)
	f.Add(`{"report":{"time_us":99000000,"next_us":905000000}}`)
	f.Add(`{"report":{},"watches":{"A":{"answered":{"":900000000}}}}`)
	f.Add(`{}`)
	f.Fuzz(func(t *testing.T, text string) {
		const now, later = exchange.Micros(100e6), exchange.Micros(200e6)
		var s Statement
		if json.Unmarshal([]byte(text), &s) != nil || s.validate(now) != nil {
			return
		}
		if next := (&audit.Report{Time: later, Next: later + audit.Every}); s.Report.Fresh(later) || !next.Supersedes(s.Report) {
			t.Errorf("report %+v lasts", s.Report)
		}
		for _, w := range s.Watches {
			e := audit.Evidence{Now: later, Checked: true, Watch: w}
			if got := e.Confirm(new(strategy.Position), strategy.Protection{State: strategy.ProtectedByNode}); got.State != strategy.Unprotected {
				t.Errorf("watch %+v lasts", w)
			}
		}
	})
}

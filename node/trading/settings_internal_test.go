package trading

import (
	"testing"

	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

func TestTradersGetOnlySettingsThatHaveChanged(t *testing.T) {
	f := newSettingsFeed(newNode())
	grid, naive := strategy.DefaultSettings("grid"), strategy.DefaultSettings("naive")
	stored := func(books ...strategy.Settings) replicated.ClusterState {
		return replicated.ClusterState{Settings: []replicated.Settings{{Symbol: "XRPUSDT", Books: books}}}
	}
	f.StateChanged(stored(grid, naive))
	if len(f.unpublished.settings) != 2 {
		t.Errorf("of two new books, %d are published", len(f.unpublished.settings))
	}
	f.unpublished = newChanges()
	naive.Status = strategy.On
	f.StateChanged(stored(grid, naive))
	if _, ok := f.unpublished.settings[bookKey{"XRPUSDT", "naive"}]; !ok || len(f.unpublished.settings) != 1 {
		t.Errorf("after a change of naive, the settings of %v are published", f.unpublished.settings)
	}
	f.unpublished = newChanges()
	halted := stored(grid, naive)
	halted.Halt.Level = strategy.HaltCancel
	f.StateChanged(halted)
	if c := f.unpublished.conditions; len(c) != 2 || c[bookKey{"XRPUSDT", "grid"}].Halt != strategy.HaltCancel || len(f.unpublished.settings) > 0 {
		t.Errorf("after a halt, %v is published, want only the conditions of both books with the halt", f.unpublished)
	}
	f.unpublished = newChanges()
	halted.FullBaskets = []string{"grid"}
	f.StateChanged(halted)
	if c := f.unpublished.conditions; len(c) != 1 || !c[bookKey{"XRPUSDT", "grid"}].BasketFull || len(f.unpublished.settings) > 0 {
		t.Errorf("after a basket has become full, %v is published, want only the conditions of its book", f.unpublished)
	}
}

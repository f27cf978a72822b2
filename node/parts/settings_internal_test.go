package parts

import (
	"testing"

	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

func TestTradersGetOnlySettingsThatHaveChanged(t *testing.T) {
	r := &Runner{notify: make(chan struct{}, 1), settings: make(map[string]replicated.Settings), unpublished: make(map[bookKey]strategy.Settings)}
	grid, naive := strategy.DefaultSettings("grid"), strategy.DefaultSettings("naive")
	stored := func(books ...strategy.Settings) replicated.ClusterState {
		return replicated.ClusterState{Settings: []replicated.Settings{{Symbol: "XRPUSDT", Books: books}}}
	}
	r.StateChanged(stored(grid, naive), nil, nil)
	if len(r.unpublished) != 2 {
		t.Errorf("of two new books, %d are published", len(r.unpublished))
	}
	clear(r.unpublished)
	naive.Status = strategy.On
	r.StateChanged(stored(grid, naive), nil, nil)
	if _, ok := r.unpublished[bookKey{"XRPUSDT", "naive"}]; !ok || len(r.unpublished) != 1 {
		t.Errorf("after a change of naive, the settings of %v are published", r.unpublished)
	}
	clear(r.unpublished)
	halted := stored(grid, naive)
	halted.Halt.Level = strategy.HaltCancel
	r.StateChanged(halted, nil, nil)
	if len(r.unpublished) != 2 || r.unpublished[bookKey{"XRPUSDT", "grid"}].Halt != strategy.HaltCancel {
		t.Errorf("after a halt, the settings %v are published, want those of both books with the halt", r.unpublished)
	}
}

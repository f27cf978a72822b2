package parts

import (
	"context"
	"sync"
	"testing"

	"hedgehog/data/bus"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

func TestTradersGetOnlySettingsThatHaveChanged(t *testing.T) {
	r := &Runner{notify: make(chan struct{}, 1), settings: make(map[string]replicated.Settings), unpublished: newChanges()}
	grid, naive := strategy.DefaultSettings("grid"), strategy.DefaultSettings("naive")
	stored := func(books ...strategy.Settings) replicated.ClusterState {
		return replicated.ClusterState{Settings: []replicated.Settings{{Symbol: "XRPUSDT", Books: books}}}
	}
	r.StateChanged(stored(grid, naive), nil, nil)
	if len(r.unpublished.settings) != 2 {
		t.Errorf("of two new books, %d are published", len(r.unpublished.settings))
	}
	r.unpublished = newChanges()
	naive.Status = strategy.On
	r.StateChanged(stored(grid, naive), nil, nil)
	if _, ok := r.unpublished.settings[bookKey{"XRPUSDT", "naive"}]; !ok || len(r.unpublished.settings) != 1 {
		t.Errorf("after a change of naive, the settings of %v are published", r.unpublished.settings)
	}
	r.unpublished = newChanges()
	halted := stored(grid, naive)
	halted.Halt.Level = strategy.HaltCancel
	r.StateChanged(halted, nil, nil)
	if c := r.unpublished.conditions; len(c) != 2 || c[bookKey{"XRPUSDT", "grid"}].Halt != strategy.HaltCancel || len(r.unpublished.settings) > 0 {
		t.Errorf("after a halt, %v is published, want only the conditions of both books with the halt", r.unpublished)
	}
	r.unpublished = newChanges()
	halted.FullBaskets = []string{"grid"}
	r.StateChanged(halted, nil, nil)
	if c := r.unpublished.conditions; len(c) != 1 || !c[bookKey{"XRPUSDT", "grid"}].BasketFull || len(r.unpublished.settings) > 0 {
		t.Errorf("after a basket has become full, %v is published, want only the conditions of its book", r.unpublished)
	}
}

// With the new conditions and the old settings, a stopped book would sell.
func TestUpgradeTurnsExitsOffBeforeMixedVersionsEnd(t *testing.T) {
	r := &Runner{bus: bus.New(), notify: make(chan struct{}, 1), settings: make(map[string]replicated.Settings), unpublished: newChanges()}
	settings, conditions := strategy.DefaultSettings("grid"), strategy.Conditions{MixedVersions: true}
	stored := func(version int, s strategy.Settings) replicated.ClusterState {
		return replicated.ClusterState{Version: version, Settings: []replicated.Settings{{Symbol: "XRPUSDT", Books: []strategy.Settings{s}}}}
	}
	r.StateChanged(stored(replicated.ProtectionVersion-1, settings), nil, nil)
	upgraded := settings
	upgraded.ExitsOff = true
	r.StateChanged(stored(replicated.ProtectionVersion, upgraded), nil, nil)

	sub := r.bus.Subscribe(bus.Options{}, bus.Settings("XRPUSDT"), bus.Conditions("XRPUSDT", "grid"))
	defer sub.Close()
	ctx, stop := context.WithCancel(t.Context())
	var publishing sync.WaitGroup
	defer publishing.Wait()
	defer stop()
	publishing.Go(func() { _ = r.PublishSettings(ctx) })
	for conditions.MixedVersions {
		m, err := sub.Next(ctx)
		if err != nil {
			t.Fatal(err)
		}
		switch e := m.Event.(type) {
		case *strategy.Settings:
			settings = *e
		case *strategy.Conditions:
			conditions = *e
		}
		if settings.ExitsApply(conditions) {
			t.Fatalf("the exits apply after %+v", m.Event)
		}
	}
}

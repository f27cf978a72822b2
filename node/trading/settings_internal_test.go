package trading

import (
	"context"
	"sync"
	"testing"

	"hedgehog/data/bus"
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

// With the new conditions and the old settings, a stopped book would sell.
func TestUpgradeTurnsExitsOffBeforeMixedVersionsEnd(t *testing.T) {
	f := newSettingsFeed(newNode())
	settings, conditions := strategy.DefaultSettings("grid"), strategy.Conditions{Version: strategy.V02}
	stored := func(version strategy.ClusterVersion, s strategy.Settings) replicated.ClusterState {
		return replicated.ClusterState{Version: version, Settings: []replicated.Settings{{Symbol: "XRPUSDT", Books: []strategy.Settings{s}}}}
	}
	f.StateChanged(stored(strategy.V02, settings))
	upgraded := settings
	upgraded.ExitsOff = true
	f.StateChanged(stored(strategy.V03, upgraded))

	sub := f.node.Bus.Subscribe(bus.Options{}, bus.Settings("XRPUSDT"), bus.Conditions("XRPUSDT", "grid"))
	defer sub.Close()
	ctx, stop := context.WithCancel(t.Context())
	var publishing sync.WaitGroup
	defer publishing.Wait()
	defer stop()
	publishing.Go(func() { _ = f.Run(ctx) })
	for conditions.Version.Before(strategy.V03) {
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

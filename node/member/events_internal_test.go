package member

import (
	"fmt"
	"slices"
	"testing"

	"hedgehog/cluster"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

func TestEventsSince(t *testing.T) {
	var h history
	add := func(count int) {
		for range count {
			h.add(api.ClusterEvent{Text: fmt.Sprint(h.added)})
		}
	}
	var seen uint64
	for _, step := range []struct {
		added, events int
		first         string
	}{
		{0, 0, ""}, {3, 3, "0"}, {0, 0, ""}, {2, 2, "3"},
		{MaxEvents, MaxEvents, "5"},
		{MaxEvents + 7, MaxEvents, "1012"}, // the oldest events have been dropped
	} {
		add(step.added)
		var events []api.ClusterEvent
		events, seen = h.since(seen)
		if len(events) != step.events || len(events) > 0 && events[0].Text != step.first {
			t.Errorf("after %d more: %d events %+v, want %d from %s on", step.added, len(events), events[:min(1, len(events))], step.events, step.first)
		}
	}
	if events, _ := h.since(0); len(events) != MaxEvents {
		t.Errorf("%d events since 0, want all that are kept", len(events))
	}
}

func TestTradingEventsAreTheChangesOfTheState(t *testing.T) {
	var m Member
	update := func(halt strategy.HaltLevel, symbol, name string, status strategy.Status) {
		books := []strategy.Settings{{Book: name, Strategy: name, Status: status}}
		m.trading.update(replicated.ClusterState{
			Halt: replicated.Halt{Level: halt, Time: 1}, Settings: []replicated.Settings{{Symbol: symbol, Books: books}},
		}, 2)
	}
	update(strategy.HaltBuying, "A", "grid", strategy.On) // what the node finds at its start
	update(strategy.NotHalted, "B", "manual", strategy.On)
	update(strategy.NotHalted, "A", "grid", strategy.On)
	update(strategy.NotHalted, "A", "grid", strategy.Shutdown)
	update(strategy.NotHalted, "A", "grid", strategy.Stopping)
	update(strategy.NotHalted, "A", "grid", strategy.Off)
	update(strategy.NotHalted, "C", "dca", strategy.Off)
	update(strategy.HaltSell, "C", "dca", strategy.On)
	m.trading.forgetState()
	update(strategy.NotHalted, "D", "dca", strategy.On)
	want := []api.TradingEvent{
		{TimeUS: 1, Kind: api.TradingResumed},
		{TimeUS: 2, Kind: api.StrategyFinishing, Symbol: "A", Book: "grid"},
		{TimeUS: 2, Kind: api.StrategyStopped, Symbol: "A", Book: "grid"},
		{TimeUS: 1, Kind: api.TradingHalted, Level: strategy.HaltSell},
		{TimeUS: 2, Kind: api.StrategyStarted, Symbol: "C", Book: "dca"},
	}
	if got := m.TradingEvents(100); !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	for i := range MaxEvents {
		update(strategy.NotHalted, fmt.Sprint(i), "grid", strategy.On)
	}
	if got := m.TradingEvents(2 * MaxEvents); len(got) != MaxEvents || got[0].Symbol != "0" {
		t.Errorf("%d events from %+v on, want the latest %d", len(got), got[0], MaxEvents)
	}
}

func TestNodeThatCatchesUpDatesAChangeOfOwnerAtItsAssignment(t *testing.T) {
	var h history
	before := new(cluster.State)
	for i, owner := range []string{"a", "b", ""} {
		at := exchange.Minutes(i + 1)
		after := &cluster.State{Assignments: map[string]cluster.Assignment{"A": {Node: owner, Epoch: uint64(i + 1), Since: at.Time()}}}
		h.owners(before, after, exchange.Day)
		if got := h.latest(1)[0]; got.TimeUS != at {
			t.Errorf("%+v, want the time %d", got, at)
		}
		before = after
	}
}

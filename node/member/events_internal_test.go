package member

import (
	"fmt"
	"slices"
	"testing"

	"hedgehog/cluster"
	"hedgehog/cluster/gossip"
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

func TestChangeOfOwnerHasTheNodesTimeUnlessTheNodeHasMissedIt(t *testing.T) {
	const start, second = exchange.Day, exchange.Second
	for name, c := range map[string]struct {
		assigned, applied exchange.Micros
		events            int
	}{
		"before the start":        {start - 20*second, start + second, 0},
		"after the start":         {start + second, start + 2*second, 1},
		"by a clock that is late": {start - 100*second, start + 200*second, 1},
	} {
		h := history{started: start}
		after := &cluster.State{Assignments: map[string]cluster.Assignment{"A": {Node: "a", Epoch: 1, Since: c.assigned.Time()}}}
		h.owners(new(cluster.State), after, c.applied)
		if len(h.events) != c.events || c.events > 0 && h.events[0].TimeUS != c.applied {
			t.Errorf("assigned %s: events %+v, want %d at %d", name, h.events, c.events, c.applied)
		}
	}
}

func TestEventsNameEachStateOfAMember(t *testing.T) {
	var h history
	for _, tt := range []struct {
		state         gossip.State
		failure, want string
	}{
		{gossip.Failed, "", "has failed"},
		{gossip.Left, "", "has left"},
		{gossip.Alive, "disk full", "is alive"},
		{gossip.Left, "disk full", "has left: disk full"},
	} {
		m := gossip.Member{Name: "n1", State: tt.state}
		m.Meta.Failure = tt.failure
		h.members([]gossip.Member{m}, 1)
		got := h.latest(1)
		if len(got) != 1 || got[0].Text != tt.want {
			t.Errorf("events %+v, want %q", got, tt.want)
		}
	}
}

func TestSymbolDoesNotMoveFromItsOwnNode(t *testing.T) {
	for former, want := range map[string]string{"": "assigned (epoch 2)", "c": "assigned (epoch 2)", "b": "moved here from b (epoch 2)"} {
		var h history
		before := cluster.State{Assignments: map[string]cluster.Assignment{"A": {Node: former, Epoch: 1}}}
		after := cluster.State{Assignments: map[string]cluster.Assignment{"A": {Node: "c", Epoch: 2}}}
		h.owners(&before, &after, 1)
		events := h.latest(2)
		if len(events) != 1 || events[0].Text != want {
			t.Errorf("from %q: %+v, want %q", former, events, want)
		}
	}
}

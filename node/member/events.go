package member

import (
	"fmt"
	"sync"

	"hedgehog/cluster"
	"hedgehog/cluster/gossip"
	"hedgehog/exchange"
	"hedgehog/exchange/human/phrase"
	"hedgehog/node/api"
)

// MaxEvents is how many events of the cluster a node keeps.
const MaxEvents = 1000

// history keeps the latest events in the cluster as this node saw them. Its zero value is
// empty.
type history struct {
	started exchange.Micros // of the node

	mu     sync.Mutex
	events []api.ClusterEvent
	added  uint64                  // total number, including dropped ones
	states map[string]gossip.State // latest states of the members
}

func (h *history) add(e api.ClusterEvent) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.events = append(h.events, e)
	h.added++
	if excess := len(h.events) - MaxEvents; excess > 0 {
		h.events = append([]api.ClusterEvent(nil), h.events[excess:]...)
	}
}

// latest returns up to limit events, oldest first.
func (h *history) latest(limit int) []api.ClusterEvent {
	h.mu.Lock()
	defer h.mu.Unlock()
	from := max(0, len(h.events)-limit)
	return append([]api.ClusterEvent{}, h.events[from:]...)
}

// since returns the kept events after the first seen ones, oldest first, and how many there
// have been in all.
func (h *history) since(seen uint64) (events []api.ClusterEvent, added uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	unseen := min(h.added-min(seen, h.added), uint64(len(h.events)))
	return append([]api.ClusterEvent{}, h.events[uint64(len(h.events))-unseen:]...), h.added
}

// hasMissed reports whether a starting node catches up with an assignment from before its start. That is no event of this node, whose
// events have the time of its own clock. The assignment's time is that of the leader's clock, which can be wrong.
func (h *history) hasMissed(a cluster.Assignment, now exchange.Micros) bool {
	return h.started != 0 && now-h.started < exchange.Minute && exchange.MicrosOf(a.Since) < h.started
}

// owners adds the changes of owners since the state before.
func (h *history) owners(before, changed *cluster.State, now exchange.Micros) {
	if before == nil {
		return
	}
	for symbol, a := range changed.Assignments {
		b := before.Assignments[symbol]
		hadOtherOwner := b.Node != "" && b.Node != a.Node
		switch {
		case a.Epoch != b.Epoch && h.hasMissed(a, now):
		case a.Epoch != b.Epoch && a.Node == "":
			h.add(api.ClusterEvent{TimeUS: now, Kind: "owner", Symbol: symbol,
				Text: fmt.Sprintf(phrase.Unassigned+" from %s (epoch %d)", b.Node, a.Epoch)})
		case a.Epoch != b.Epoch && !hadOtherOwner:
			h.add(api.ClusterEvent{TimeUS: now, Kind: "owner", Symbol: symbol, Node: a.Node,
				Text: fmt.Sprintf(phrase.Assigned+" (epoch %d)", a.Epoch)})
		case a.Epoch != b.Epoch:
			h.add(api.ClusterEvent{TimeUS: now, Kind: "owner", Symbol: symbol, Node: a.Node,
				Text: fmt.Sprintf(phrase.MovedHere+" from %s (epoch %d)", b.Node, a.Epoch)})
		case a.Next != b.Next && a.Next != "":
			h.add(api.ClusterEvent{TimeUS: now, Kind: "owner", Symbol: symbol, Node: a.Next, Text: phrase.TakingOver + " from " + a.Node})
		}
	}
}

// RulesChanged adds the event that the exchange has changed the status or the filters of a symbol.
func (m *Member) RulesChanged(symbol, text string) {
	m.events.add(api.ClusterEvent{TimeUS: m.micros(), Kind: "rules", Symbol: symbol, Text: text})
	m.changed.Notify()
}

var stateTexts = map[gossip.State]string{gossip.Alive: phrase.IsAlive, gossip.Failed: phrase.HasFailed, gossip.Left: phrase.HasLeft}

// members adds the members that have joined, left or failed.
func (h *history) members(members []gossip.Member, now exchange.Micros) {
	h.mu.Lock()
	before := h.states
	h.states = make(map[string]gossip.State, len(members))
	for _, m := range members {
		h.states[m.Name] = m.State
	}
	h.mu.Unlock()
	for _, m := range members {
		if before[m.Name] != m.State {
			text := stateTexts[m.State]
			if m.State != gossip.Alive && m.Meta.Failure != "" {
				text += ": " + m.Meta.Failure
			}
			h.add(api.ClusterEvent{TimeUS: now, Kind: "member", Node: m.Name, Text: text})
		}
	}
}

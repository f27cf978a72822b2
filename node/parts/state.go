package parts

import (
	"hedgehog/cluster"
	"hedgehog/node/api"
	"hedgehog/node/process/metrics"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// StateChanged takes over new settings after a change of the replicated state. before is nil at the start.
func (r *Runner) StateChanged(stored replicated.ClusterState, before, changed *cluster.State) {
	r.books.Settings.StateChanged(stored) // before SetRoles can start a trader of a new book
	r.mu.Lock()
	for _, s := range stored.Settings {
		r.settings[s.Symbol] = s
	}
	r.mu.Unlock()
	if before == nil {
		return
	}
	for symbol, a := range changed.Assignments {
		if how, ok := takeoverBy(r.member.Name(), before.Assignments[symbol], a); ok {
			r.metrics.ObserveTakeover(how)
			r.takeovers.begin(before.Assignments[symbol], a, how)
		}
	}
}

// takeoverBy reports whether a symbol came to the node from another one, and how.
func takeoverBy(node string, before, after cluster.Assignment) (how metrics.Takeover, ok bool) {
	switch {
	case after.Epoch == before.Epoch, after.Node != node, before.Node == "", before.Node == node:
		return "", false
	case before.Next == node:
		return metrics.HandedOver, true
	default:
		return metrics.FailedOver, true
	}
}

// APISettings converts stored settings to the type of the API.
func APISettings(s replicated.Settings) api.Settings {
	return api.Settings{
		Symbol: s.Symbol, Streaming: s.Streaming, Aggregating: s.Aggregating,
		Collecting: api.Collecting(s.Collecting),
		Books:      append([]strategy.Settings{}, s.Books...),
	}
}

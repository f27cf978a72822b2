package member

import (
	"slices"
	"sync"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/manual"
)

// tradingHistory keeps the latest halts, and changes of the books' status. Its zero value is empty.
type tradingHistory struct {
	mu       sync.Mutex
	events   []api.TradingEvent
	halt     strategy.HaltLevel
	statuses map[string]map[string]strategy.Status // by symbol and book; nil before the first state
}

// update adds what has changed since the state before. stored may have only some symbols. The first state adds nothing.
func (h *tradingHistory) update(stored replicated.ClusterState, now exchange.Micros) {
	h.mu.Lock()
	defer h.mu.Unlock()
	var changes []api.TradingEvent
	if halt := stored.Halt; halt.Level != h.halt {
		kind := api.TradingHalted
		if halt.Level == strategy.NotHalted {
			kind = api.TradingResumed
		}
		changes = append(changes, api.TradingEvent{TimeUS: halt.Time, Kind: kind, Level: halt.Level, By: halt.By, Reason: halt.Reason})
	}
	h.halt = stored.Halt.Level
	first := h.statuses == nil
	if first {
		h.statuses = make(map[string]map[string]strategy.Status)
	}
	for _, s := range stored.Settings {
		before := h.statuses[s.Symbol]
		h.statuses[s.Symbol] = make(map[string]strategy.Status, len(s.Books))
		for _, b := range s.Books {
			h.statuses[s.Symbol][b.Book] = b.Status
			if kind := kindOf(b.Status); kind != kindOf(before[b.Book]) && b.Strategy != manual.Name {
				changes = append(changes, api.TradingEvent{TimeUS: now, Kind: kind, Symbol: s.Symbol, Book: b.Book})
			}
		}
	}
	if !first {
		h.events = append(h.events, changes...)
		h.events = slices.Delete(h.events, 0, max(0, len(h.events)-MaxEvents))
	}
}

// kindOf returns the event with which a book gets a status. One that does not exist counts as stopped.
func kindOf(status strategy.Status) api.TradingEventKind {
	switch status {
	case strategy.On:
		return api.StrategyStarted
	case strategy.Shutdown:
		return api.StrategyFinishing
	default:
		return api.StrategyStopped
	}
}

// forgetState makes the next state count as the first. A snapshot does not tell when its changes were made.
func (h *tradingHistory) forgetState() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.statuses = nil
}

// TradingEvents returns up to limit of the latest halts, and starts and stops of strategies, oldest first.
func (m *Member) TradingEvents(limit int) []api.TradingEvent {
	h := &m.trading
	h.mu.Lock()
	defer h.mu.Unlock()
	return append([]api.TradingEvent{}, h.events[max(0, len(h.events)-limit):]...)
}

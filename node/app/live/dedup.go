package live

import "hedgehog/exchange"

// Deduplicator filters duplicate trades out of the events of a symbol. They occur during
// a handover, while the old and the new owner both publish. The zero value is ready to use.
type Deduplicator struct {
	lastID   int64
	lastTime exchange.Micros
}

// IsNew reports whether an event is not a duplicate. Only live and backfilled trades can
// be duplicates. A trade is new if its id or its time is later than that of the last one:
// the exchange may restart the ids of a symbol.
func (f *Deduplicator) IsNew(event any) bool {
	t, ok := event.(*exchange.TradeEvent)
	if !ok || t.Source == exchange.Replay {
		return true
	}
	if t.ID <= f.lastID && t.TradeTime <= f.lastTime {
		return false
	}
	f.lastID, f.lastTime = t.ID, t.TradeTime
	return true
}

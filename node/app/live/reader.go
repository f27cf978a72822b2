package live

import (
	"context"

	"hedgehog/data/bus"
	"hedgehog/exchange"
)

// Reader reads the events of a topic for a client, without duplicates, and counts those that the client misses.
//
// Any event is lost if the client's queue is full. Live trades are also lost on their way to the queue: no node streams
// them during a failover or while the exchange's stream reconnects, and they are then fetched only for the history.
// Their consecutive ids show every such gap, whatever its cause.
type Reader struct {
	sub    *bus.Subscription
	trades Deduplicator
	seen   uint64 // sub.Dropped at the latest event
	// The missed events as the ids and the queue have counted them. A dropped trade is in both counts, though not always
	// at the same event, so the client has been told the greater one.
	byID, byQueue uint64
}

// NewReader returns a Reader of a lossy subscription.
func NewReader(sub *bus.Subscription) *Reader { return &Reader{sub: sub} }

// Next returns the next message, and the number of events that were missed before it. The message has no event if it is a
// duplicate. Next blocks and fails as bus.Subscription.Next does.
func (r *Reader) Next(ctx context.Context) (m bus.Message, missed uint64, err error) {
	before := r.trades
	if m, err = r.sub.Next(ctx); err != nil || !r.trades.IsNew(m.Event) {
		return bus.Message{}, 0, err
	}
	told := max(r.byID, r.byQueue)
	if t, ok := m.Event.(*exchange.TradeEvent); !ok || t.Source == exchange.Replay {
		r.byQueue = told // only the queue counts such events
	} else if before != (Deduplicator{}) && t.ID > before.lastID {
		r.byID += uint64(t.ID - before.lastID - 1)
	}
	dropped := r.sub.Dropped()
	r.byQueue, r.seen = r.byQueue+dropped-r.seen, dropped
	if r.sub.Waiting() == 0 { // no later gap is due to what has been dropped so far
		r.byID = max(r.byID, r.byQueue)
	}
	return m, max(r.byID, r.byQueue) - told, nil
}

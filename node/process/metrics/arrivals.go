package metrics

import (
	"sync/atomic"
	"time"

	"hedgehog/exchange"
)

// maxArrivals is the number of trades whose arrival is remembered. It exceeds the number of
// trades that can wait in a trader's queue.
const maxArrivals = 256

// Arrivals records when the latest trades of a symbol arrived. Add must not be called
// concurrently with itself. The other methods are safe for concurrent use.
type Arrivals struct {
	metrics *Metrics
	trades  [maxArrivals]arrival // ring buffer, indexed by trade id
	sent    atomic.Int64         // when the exchange sent the last trade, in µs since the epoch; 0 if not known
	lag     atomic.Int64         // time from then to the trade's arrival, in ns
}

// arrival is the arrival of a trade, in ns since the start of the node. The id is 0 while Add
// replaces the entry, so that readers detect it.
type arrival struct{ id, at atomic.Int64 }

// Arrivals returns a new recorder for the trades of a symbol.
func (m *Metrics) Arrivals() *Arrivals { return &Arrivals{metrics: m} }

// Add records that a trade has just arrived. The lag is measured only if clock is not zero.
func (a *Arrivals) Add(t *exchange.TradeEvent, clock exchange.ClockEstimate) {
	now := a.metrics.now()
	entry := &a.trades[uint64(t.ID)%maxArrivals]
	entry.id.Store(0)
	entry.at.Store(int64(now.Sub(a.metrics.started)))
	entry.id.Store(t.ID)
	if t.EventTime != 0 && !clock.IsZero() {
		lag := clock.Exchange(now).Sub(t.EventTime.Time())
		a.lag.Store(int64(lag))
		a.sent.Store(int64(t.EventTime))
		a.metrics.lag.Observe(max(lag, 0).Seconds()) // the clock's error can make it negative
	}
}

// ObserveDecision records that the trader has just decided to act on a trade. It does
// nothing if the trade's arrival is no longer remembered.
func (a *Arrivals) ObserveDecision(id int64) {
	entry := &a.trades[uint64(id)%maxArrivals]
	if id == 0 || entry.id.Load() != id {
		return
	}
	at := entry.at.Load()
	if entry.id.Load() != id {
		return // replaced in the meantime
	}
	took := a.metrics.now().Sub(a.metrics.started) - time.Duration(at)
	a.metrics.decisions.Observe(max(took, 0).Seconds())
}

// LastTrade has the times of the latest trade.
type LastTrade struct {
	Sent exchange.Micros // when the exchange sent it, by the exchange's clock
	Lag  time.Duration   // time from then to its arrival; the clock's error can make it negative
}

// Last returns the times of the latest trade. It returns false if none has arrived, or if its
// times are not known.
func (a *Arrivals) Last() (LastTrade, bool) {
	l := LastTrade{Sent: exchange.Micros(a.sent.Load()), Lag: time.Duration(a.lag.Load())}
	return l, l.Sent != 0
}

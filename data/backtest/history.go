package backtest

import (
	"fmt"
	"sync"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// History returns what is known of the trades in [from, to), which is before a backtest. They are only used to build candles
// of the given length, so they may be estimated from candles, and their ids do not matter.
type History func(minutes int, from, to exchange.Micros) Trades

// before returns the candles that a node would get from the exchange if it started at the given time. h may be nil.
func (h History) before(start exchange.Micros, minutes int) (trader.CandleBuilder, error) {
	b := trader.NewCandleBuilder(minutes)
	if h == nil {
		return b, nil
	}
	from := exchange.CandleStart(start, minutes) - exchange.Minutes(strategy.MaxCandles*minutes)
	for trades, err := range h(minutes, max(from, 0), start) {
		if err != nil {
			return b, fmt.Errorf("read the history before %s: %w", stamp(start), err)
		}
		b.Add(trades)
	}
	return b, nil
}

// warmUp gives the book the candles of its symbol from before the first trade.
func (r *run) warmUp() error {
	if p := r.config.period; p != nil { // its past begins with them
		return p.candles.failure()
	}
	loaded := make(map[int]bool)
	for _, s := range r.book.Candles().Missing() {
		if s.Symbol != "" || loaded[s.Minutes] {
			continue
		}
		loaded[s.Minutes] = true
		b, err := r.config.History.before(r.now, s.Minutes)
		if err != nil {
			return err
		}
		r.book.Candles().Preload(r.now, b)
	}
	return nil
}

// Candles has the candles of all trades of a search, and of the history before them. It builds those of a length when
// they are first needed. It is safe for concurrent use.
type Candles struct {
	history History
	batches [][]exchange.Trade

	mu    sync.Mutex
	built map[int]builtCandles // by length in minutes
	err   error                // of the history
}

type builtCandles struct {
	strategy.Candles
	warm bool // the history has had trades
}

// NewCandles returns the candles of the trades, which must not change. No batch may be empty. history may be nil.
func NewCandles(history History, batches [][]exchange.Trade) *Candles {
	return &Candles{history: history, batches: batches, built: make(map[int]builtCandles)}
}

// History returns the candles of a length that depend on the history, and none if there is no history.
func (c *Candles) History(minutes int) (strategy.Candles, error) {
	all, first := c.all(minutes), c.batches[0][0].Time
	if !all.warm {
		return strategy.Candles{}, c.failure()
	}
	return all.Between(first, min(first+exchange.Minutes(minutes), all.Time), minutes), c.failure()
}

// all returns the closed candles of a length. If the history cannot be read, they lack it, and failure says why.
func (c *Candles) all(minutes int) builtCandles {
	c.mu.Lock()
	defer c.mu.Unlock()
	if all, ok := c.built[minutes]; ok {
		return all
	}
	b, err := c.history.before(c.batches[0][0].Time, minutes)
	if err != nil {
		c.err = err
	}
	warm := b.Closed().Time != 0
	for _, batch := range c.batches {
		b.Add(batch)
	}
	c.built[minutes] = builtCandles{b.Closed(), warm}
	return c.built[minutes]
}

func (c *Candles) failure() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err
}

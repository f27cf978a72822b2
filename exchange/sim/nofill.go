package sim

import (
	"errors"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// NoFillRange returns the range of prices, from low to high inclusive, at which a trade of the
// symbol fills or triggers no open order, and liquidates no position. It is valid until the next bill, or until an
// order is placed, filled or cancelled. If there is no such price, low is higher than high.
func (e *Engine) NoFillRange(symbol string) (low, high exchange.Units, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	m, err := e.market(symbol)
	if err != nil {
		return 0, 0, err
	}
	s := m.rules.PriceScale()
	from, to := int64(0), s.Max()
	if len(m.book.bids) > 0 {
		from = s.Ceil(m.book.bids[0].Price)
	}
	if len(m.book.asks) > 0 {
		to = s.Floor(m.book.asks[0].Price)
	}
	for _, o := range m.book.stops { // a trade at the stop price triggers it
		if o.triggeredBy(decimal.Zero) {
			from = max(from, s.Floor(o.StopPrice)+1)
		} else {
			to = min(to, s.Ceil(o.StopPrice)-1)
		}
	}
	for _, a := range m.holders {
		if p := &a.ledger(symbol).position; p.Size.IsPositive() {
			from = max(from, s.Floor(p.priceAt(p.MaintenanceRate(&m.rules)))+1)
		} else if p.Size.IsNegative() {
			to = min(to, s.Ceil(p.priceAt(p.MaintenanceRate(&m.rules)))-1)
		}
	}
	return s.Units(from), s.Units(to), nil
}

// AddTrades makes many trades at once, at prices that fill no order according to NoFillRange. It is
// faster than Trade, for backtests. The trades count for the average price, but are not
// added to the history or delivered to listeners. Ids must rise. At the first invalid
// trade AddTrades returns an error; the trades before it are made. An Engine with a data
// directory returns an error, because AddTrades does not write to its log.
func (e *Engine) AddTrades(symbol string, trades []exchange.Trade) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	m, err := e.market(symbol)
	if err != nil {
		return fmt.Errorf("add trades of %s: %w", symbol, err)
	}
	if e.log != nil {
		return fmt.Errorf("add trades of %s: %w", symbol, errPersistent)
	}
	last := m.average.last.ID
	for i := range trades {
		if t := &trades[i]; t.ID <= last || t.Price <= 0 || t.Quantity <= 0 {
			if i > 0 {
				m.average.add(trades[:i]...)
			}
			return fmt.Errorf("trade %s %d: want an id above %d, and price %s and quantity %s above 0",
				symbol, t.ID, last, t.Price, t.Quantity)
		}
		last = trades[i].ID
	}
	if len(trades) > 0 {
		m.average.add(trades...)
		m.book.takers = nil
	}
	e.counts.Trades += int64(len(trades))
	return nil
}

// Prune deletes an account's closed orders and its fills in a symbol, and reuses their memory. A closed order stays while its
// list is open. Like AddTrades it is for backtests, and is not logged.
func (e *Engine) Prune(account, symbol string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	s := e.state
	l := s.account(account).ledger(symbol)
	l.fills = l.fills[:0]
	l.orders = slices.DeleteFunc(l.orders, func(o *order) bool {
		if !o.Status.Done() || o.other != nil && !o.other.Status.Done() || slices.Contains(o.market.book.takers, o) {
			return false
		}
		delete(o.market.orders, o.ID)
		s.spare = append(s.spare, o)
		return true
	})
}

var errPersistent = errors.New("the engine keeps its state in a data directory")

package checkertest

import (
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// money contains the amounts that count towards the risk limits.
type money struct {
	used      decimal.Decimal // cost of the holdings and of open buy orders, in the quote asset
	positions int             // number of open positions
}

func (m money) add(n money) money { return money{m.used.Add(n.used), m.positions + n.positions} }
func (m money) sub(n money) money { return money{m.used.Sub(n.used), m.positions - n.positions} }

// RecordLimits records new limits of the cluster. If Config.LogRecorded is set, call it in the order of the
// log. Otherwise the limits apply to all following entries of the journal.
func (c *Checker) RecordLimits(l strategy.Limits) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.limits = l
}

// RecordHalt records that the log stops or resumes trading, in the order of the log.
func (c *Checker) RecordHalt(level strategy.HaltLevel) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.halted = level != strategy.NotHalted
}

// loggedBook is the money of a book according to its steps in the log.
type loggedBook struct {
	revision  int64 // of the latest step
	positions map[int64]money
	remainder decimal.Decimal // cost of the remainder
	money                     // of all positions
}

// checkStep checks the orders of a step against the halt and the limits. refused contains the reasons for the
// orders that the log has refused, by client order id.
func (c *Checker) checkStep(s *symbolState, step *strategy.Step, refused map[string]*strategy.Refusal) {
	b := s.logged[step.Book]
	if b == nil {
		b = &loggedBook{positions: make(map[int64]money)}
		s.logged[step.Book] = b
	}
	if step.Revision <= b.revision {
		return // the step was proposed twice
	}
	b.revision = step.Revision
	b.used = b.used.Add(step.RemainderCost).Sub(b.remainder)
	b.remainder = step.RemainderCost
	var buys []string
	opened := 0 // number of positions
	for _, p := range step.Positions {
		_, known := b.positions[p.Number]
		before, after := b.positions[p.Number], moneyOf(p, refused)
		b.positions[p.Number], b.money = after, b.money.add(after).sub(before)
		for i := range p.Orders {
			if o := &p.Orders[i]; o.Side == exchange.Buy && refused[o.ClientID] == nil && slices.Contains(step.Orders, o.ClientID) {
				buys = append(buys, o.ClientID)
				if !known {
					opened, known = opened+1, true
				}
			}
		}
	}
	if edge := step.Time % exchange.Minute; edge > clockError && edge < exchange.Minute-clockError { // near the edge, nodes may count orders towards another minute
		c.countOrders(step.Time, len(step.Orders)-step.Extended-len(refused))
	}
	if c.halted {
		c.checks(NotDuringHalt)
	}
	if len(buys) == 0 {
		return
	}
	last := buys[len(buys)-1]
	if c.halted {
		c.violateAt(step.Time, NotDuringHalt, step.Symbol, "the log has taken %s", last)
	}
	c.checkLimits(s, step.Time, last, opened > 0)
	c.noteBasketOrders(s, step.Book, buys, opened > 0 && opened == b.money.positions)
}

// moneyOf returns the money of a position in the log.
func moneyOf(p *strategy.Position, refused map[string]*strategy.Refusal) (m money) {
	if !p.Held.IsZero() {
		m.used = p.Invested()
	}
	for i := range p.Orders {
		o := &p.Orders[i]
		if refused[o.ClientID] != nil || o.Refused != nil {
			continue
		}
		m.used = m.used.Add(o.Unspent())
		if p.End == 0 {
			m.positions = 1
		}
	}
	return m
}

// The limit for orders applies to each minute. clockError is the maximum difference between the clocks that
// determine the minute of an order.
const clockError = exchange.Second

// countOrders counts the orders of a minute.
func (c *Checker) countOrders(at exchange.Micros, count int) {
	if at/exchange.Minute > c.minute {
		c.minute, c.orders = at/exchange.Minute, 0
	}
	if at/exchange.Minute == c.minute {
		c.orders += count
	}
}

// countAccepted counts an order in the journal. The log may have counted a buy order up to a second before
// the exchange accepted it, and thus before sell orders that were accepted within that second. These are
// counted later.
func (c *Checker) countAccepted(o *order) {
	const delay = exchange.Second + clockError
	if edge := o.Time % exchange.Minute; c.cfg.LogRecorded || edge < delay || edge > exchange.Minute-clockError {
		return
	}
	if o.Side == exchange.Sell {
		c.sells = append(c.sells, o.Time)
		return
	}
	for len(c.sells) > 0 && c.sells[0] < o.Time-delay {
		c.countOrders(c.sells[0], 1)
		c.sells = c.sells[1:]
	}
	c.countOrders(o.Time, 1)
}

// checkLimits checks the money of all books and the number of orders, after the buy order with the id was
// allowed. opens reports whether the order has opened a position.
func (c *Checker) checkLimits(s *symbolState, at exchange.Micros, id string, opens bool) {
	asset := s.rules.QuoteAsset
	var all, same money // of all symbols, and of those with the same quote asset
	for _, other := range c.symbols {
		m := other.money(c.cfg.LogRecorded)
		all = all.add(m)
		if other.rules.QuoteAsset == asset {
			same = same.add(m)
		}
	}
	limits := c.limits.Assets[asset]
	for _, l := range []struct {
		what        string
		used, limit decimal.Decimal
	}{
		{asset, same.used, limits.Budget},
		{asset + " for the symbol", s.money(c.cfg.LogRecorded).used, limits.SymbolBudget},
	} {
		if l.limit.Sign() > 0 && c.applies(WithinLimits, false) && l.used.GreaterThan(l.limit) {
			c.violateAt(at, WithinLimits, s.rules.Name, "with %s, %s %s are in use, and the limit is %s", id, l.used, l.what, l.limit)
		}
	}
	if limit := c.limits.Positions; opens && limit > 0 && all.positions > limit {
		c.violateAt(at, WithinLimits, s.rules.Name, "with %s, %d positions are open, and the limit is %d", id, all.positions, limit)
	}
	if limit := c.limits.OrdersPerMinute; limit > 0 && at/exchange.Minute == c.minute && c.orders > limit {
		c.violateAt(at, WithinLimits, s.rules.Name, "%s is order %d of the minute, and the limit is %d", id, c.orders, limit)
	}
}

// money returns the money of all books of the symbol, according to the log or the journal.
func (s *symbolState) money(log bool) (m money) {
	if log {
		for _, b := range s.logged {
			m = m.add(b.money)
		}
		return m
	}
	for _, b := range s.books {
		m = m.add(b.money)
	}
	return m
}

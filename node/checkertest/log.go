package checkertest

import (
	"cmp"
	"slices"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// giveUpAfter is the time after strategy.Order.SendBy for which a trader waits for an order that the
// exchange does not have. Then it continues without the order.
const giveUpAfter = exchange.Minute

// statusDelay is the maximum time for which a trader may still decide according to the old status of
// a book, after its node has applied a new one. It includes the error of the node's estimate of the
// exchange's clock.
const statusDelay = exchange.Second

// bookStatus is the status of a book according to the replicated log.
type bookStatus struct {
	index uint64 // of the latest log entry that has changed the settings
	off   bool
	// keepsDeal means that the book begins no deal, but lets its open one buy.
	keepsDeal bool
	// stoppedAt contains the time at which each node applied that the book was stopped. It is nil while the
	// book is on.
	stoppedAt map[string]exchange.Micros
}

// RecordStep records that a node has applied a step. If it is called for several nodes, the first call
// counts. refused contains the reasons for the orders that the log has refused, by client order id.
func (c *Checker) RecordStep(step *strategy.Step, refused map[string]*strategy.Refusal) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.symbols[step.Symbol]
	if s == nil {
		return
	}
	for _, p := range step.Positions {
		for i := range p.Orders {
			if o := p.Orders[i]; s.intents[o.ClientID] == nil {
				o.Refused = refused[o.ClientID]
				s.intents[o.ClientID], s.began[o.ClientID] = &o, p.Start
			}
			if o, intent := &p.Orders[i], s.intents[p.Orders[i].ClientID]; slices.Contains(step.Orders, o.ClientID) {
				intent.SendBy, intent.Refused = o.SendBy, cmp.Or(intent.Refused, refused[o.ClientID]) // committed again with a new deadline
			}
			if o := &p.Orders[i]; o.Sole && !c.cfg.OtherCoins {
				s.intents[o.ClientID].Sole = true
			}
		}
	}
	if step.Progress.Task != 0 {
		s.book(bookKey(trader.Prefix("", 0, step.Symbol, step.Book))).hasTasks = true
	}
	c.checkStep(s, step, refused)
}

// RecordStatus records that a node has applied the log entry at index, after which a book has the
// settings.
func (c *Checker) RecordStatus(at exchange.Micros, node string, index uint64, symbol string, settings *strategy.Settings) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.symbols[symbol]
	if s == nil {
		return
	}
	b := &s.book(bookKey(trader.Prefix("", 0, symbol, settings.Book))).status
	if index < b.index {
		return // the node is behind
	}
	switch _, known := b.stoppedAt[node]; {
	case settings.Status == strategy.On:
		b.stoppedAt = nil
	case b.stoppedAt == nil, b.keepsDeal && !settings.KeepsDeal:
		b.stoppedAt = map[string]exchange.Micros{node: at}
	case !known:
		b.stoppedAt[node] = at
	}
	b.index, b.off = index, settings.Status == strategy.Off
	b.keepsDeal = settings.KeepsDeal
}

// ExpectLate records that the exchange will accept an order, and the other one of its list, after it has answered that
// the outcome is unknown. By then the order's deadline can have passed, and the symbol can have another
// owner. The same holds for the cancellation of the order that it replaces.
func (c *Checker) ExpectLate(clientID string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.late[clientID] = true
	for _, s := range c.symbols {
		if intent := s.intents[clientID]; intent != nil && intent.Cancels != "" {
			c.lateCancel[intent.Cancels] = true
		}
	}
}

// ExpectLateCancel records that the exchange will cancel an order, and the other one of its list, after it has answered
// the request. By then the symbol can have another owner.
func (c *Checker) ExpectLateCancel(clientID string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lateCancel[clientID] = true
}

// among reports whether a set of client order ids has an order or the other one of its list.
func (s *symbolState) among(ids map[string]bool, clientID string) bool {
	intent := s.intents[clientID]
	return ids[clientID] || intent != nil && ids[intent.Pair]
}

// checkIntent checks a newly accepted order of a node against the replicated log.
func (c *Checker) checkIntent(s *symbolState, o *order, node string) {
	if !c.cfg.LogRecorded {
		return
	}
	c.checks(IntentFirst)
	intent := s.intents[o.ClientOrderID]
	if intent == nil {
		c.violate(IntentFirst, o.Symbol, "%s, but no node has applied a step with it", describe(o.JournalEntry))
		return
	}
	if intent.Refused != nil {
		c.violate(WithinLimits, o.Symbol, "%s, but the log has refused it: %s", describe(o.JournalEntry), intent.Refused)
	}
	if c.applies(InTime, s.among(c.late, o.ClientOrderID)) && o.Time > intent.SendBy {
		c.violate(InTime, o.Symbol, "%s, %s after its deadline", describe(o.JournalEntry), o.Time.Time().Sub(intent.SendBy.Time()))
	}
	o.givenUp = o.Time > intent.SendBy+giveUpAfter
	s.givenUp = s.givenUp || o.givenUp
	status := &s.book(bookKey(o.id.Prefix)).status
	stopped, known := status.stoppedAt[node]
	if known {
		c.checks(StoppedMeansStopped)
	}
	decided := intent.Time
	if status.keepsDeal { // a deal's purchases are planned when it begins
		decided = s.began[o.ClientOrderID]
	}
	if known && o.Side == exchange.Buy && decided > stopped+statusDelay {
		c.violate(StoppedMeansStopped, o.Symbol, "%s was decided on at %s, but %s knew at %s that the book was stopped",
			describe(o.JournalEntry), decided.Time().Format("15:04:05.000000"), node, stopped.Time().Format("15:04:05.000000"))
	}
}

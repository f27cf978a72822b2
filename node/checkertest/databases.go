package checkertest

import (
	"maps"
	"slices"

	"hedgehog/exchange"
)

// TradeRange is the range of a symbol's trade ids that must be stored.
type TradeRange struct {
	First int64 // 0: the lowest stored id
	Last  int64 // 0: the highest stored id
}

// FinalState is the state of a cluster at the end of a run.
type FinalState struct {
	// Databases are the databases of all nodes, including dead ones.
	Databases []Database
	// Settled is a time by the exchange's clock. Orders and positions that changed
	// later are ignored, because the nodes may still be processing them. Choose it so
	// that everything before has had time to be stored and replicated.
	Settled exchange.Micros
	// Trades are the trades that must be stored, by symbol.
	Trades map[string]TradeRange
}

// CheckDatabases checks the databases of the nodes against the journal so far, which
// must be complete. The orders of traded symbols must have been collected.
func (c *Checker) CheckDatabases(end FinalState) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.checkSameState(end.Databases)
	for _, symbol := range slices.Sorted(maps.Keys(end.Trades)) {
		c.checkTrades(symbol, end.Trades[symbol], end.Databases)
	}
	data := mergeDatabases(end.Databases)
	for _, symbol := range slices.Sorted(maps.Keys(c.symbols)) {
		s := c.symbols[symbol]
		c.checkOrders(s, data, end.Settled)
	}
	c.checkLog(data.latest.Books, data.latest.Positions, end.Settled)
	c.checkSums(data.latest)
	c.checkUnknownOrders(data)
}

// checkSameState checks that nodes which have applied the same log entries have the
// same state.
func (c *Checker) checkSameState(databases []Database) {
	first := make(map[uint64]Database)
	for _, db := range databases {
		other, there := first[db.Index]
		if !there {
			first[db.Index] = db
			continue
		}
		c.checks(SameState)
		for i := range max(len(db.State), len(other.State)) {
			if a, b := rowAt(other, i), rowAt(db, i); a != b {
				c.violate(SameState, "", "after entry %d %s has %q where %s has %q", db.Index, other.Node, a, db.Node, b)
				break
			}
		}
	}
}

func rowAt(db Database, i int) string {
	if i < len(db.State) {
		return db.State[i]
	}
	return ""
}

// checkTrades checks that the databases together contain all trades of the range, and
// that they agree on each trade.
func (c *Checker) checkTrades(symbol string, want TradeRange, databases []Database) {
	c.checks(NoGap)
	type copyOf struct {
		*exchange.TradeEvent
		node string
	}
	stored := make(map[int64]copyOf)
	var watermark int64
	for _, db := range databases {
		watermark = max(watermark, db.Watermarks[symbol])
		for i := range db.Trades[symbol] {
			t := &db.Trades[symbol][i]
			other, there := stored[t.ID]
			switch {
			case !there:
				stored[t.ID] = copyOf{t, db.Node}
			case c.applies(SameTrades, false) && t.Trade() != other.Trade():
				c.violate(SameTrades, symbol, "trade %d is %s at %s (%d) on %s and %s at %s (%d) on %s", t.ID,
					other.Quantity, other.Price, other.TradeTime, other.node, t.Quantity, t.Price, t.TradeTime, db.Node)
			}
		}
	}
	ids := slices.Sorted(maps.Keys(stored))
	if len(ids) == 0 {
		c.violate(NoGap, symbol, "no trade is stored")
		return
	}
	last := max(want.Last, watermark, ids[len(ids)-1])
	next := ids[0]
	if want.First != 0 {
		next = want.First
	}
	for _, id := range append(ids, last+1) {
		if id > next {
			c.violate(NoGap, symbol, "trades %d to %d are missing (wanted are %d to %d, the watermark is %d)", next, id-1, want.First, want.Last, watermark)
		}
		next = max(next, id+1)
	}
}

// RecentOrders is the number of orders per symbol that a new owner reads from the exchange.
// The owner must have stored these itself; older ones may be stored by other nodes.
const RecentOrders = 1000

// checkOrders checks that every order is stored exactly as the exchange reports it, by
// the symbol's owner if the order is recent.
func (c *Checker) checkOrders(s *symbolState, data storedData, settled exchange.Micros) {
	ids := slices.Sorted(maps.Keys(s.orders))
	for i, id := range ids {
		o := s.orders[id]
		if !c.applies(OrdersKnown, o.updated > settled) {
			continue
		}
		at := data.all
		if own := data.byNode[s.owner()]; own != nil && i >= len(ids)-RecentOrders {
			at = own
		}
		key := orderKey{o.Symbol, id}
		row, there := at.orders[key]
		if !there {
			c.violate(OrdersKnown, o.Symbol, "%s has not stored %s", at.node, describe(o.JournalEntry))
			continue
		}
		c.checks(OrdersExact)
		if !c.matches(o, row) {
			c.violate(OrdersExact, o.Symbol, "%s has stored %s %s, %s of %s executed at %s for %s; the exchange has %s with %s executed for %s", at.node,
				row.ClientID, row.Status, row.ExecutedQuantity, row.OriginalQuantity, row.Price, row.QuoteQuantity, describe(o.JournalEntry), o.executed, o.quote)
		}
		c.checkFills(s, o, at.node, at.fills[key])
	}
}

// matches reports whether the stored order equals the exchange's.
func (c *Checker) matches(o *order, row exchange.Order) bool {
	return row.ClientID == o.ClientOrderID && row.Side == o.Side && c.sameStatus(row.Status, o.status) && row.Price.Equal(o.Price) &&
		c.sameQuantity(row.OriginalQuantity, o) && row.ExecutedQuantity.Equal(o.executed) && c.sameValue(row.QuoteQuantity, o)
}

// checkFills checks that the stored fills of an order are those in the journal.
func (c *Checker) checkFills(s *symbolState, o *order, node string, stored map[int64]exchange.Fill) {
	for _, f := range o.fills {
		row, there := stored[f.tradeID]
		if !there {
			c.violate(OrdersKnown, o.Symbol, "%s has not stored the fill of order %d by trade %d", node, o.OrderID, f.tradeID)
			continue
		}
		if row.Side != o.Side || !row.Price.Equal(f.price) || !row.Quantity.Equal(f.quantity) || row.CommissionAsset != f.asset || !row.Commission.Equal(f.commission) {
			c.violate(OrdersExact, o.Symbol, "%s has stored the fill of order %d by trade %d as %s %s at %s, commission %s %s; the exchange has %s %s at %s, commission %s %s", node,
				o.OrderID, f.tradeID, row.Side, row.Quantity, row.Price, row.Commission, row.CommissionAsset, o.Side, f.quantity, f.price, f.commission, f.asset)
		}
	}
	if len(stored) > len(o.fills) {
		c.violate(OrdersExact, o.Symbol, "%s has stored %d fills of order %d, the exchange has %d", node, len(stored), o.OrderID, len(o.fills))
	}
}

// checkUnknownOrders checks that no order is stored that the exchange does not have.
func (c *Checker) checkUnknownOrders(data storedData) {
	for _, key := range slices.SortedFunc(maps.Keys(data.all.orders), orderKey.compare) {
		s := c.symbols[key.symbol]
		if s == nil || s.orders[key.id] == nil {
			row := data.all.orders[key]
			c.violate(OrdersExact, key.symbol, "order %d %s is stored and was never accepted", key.id, row.ClientID)
		}
	}
}

package checkertest

import (
	"strconv"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/okxserver"
)

// OKXClientID returns the client order id of a trader for the one that OKX has.
func OKXClientID(id string) string { return strings.ReplaceAll(id, "Z", "-") }

// OKXJournal translates the journal of the simulated exchange to the orders that nodes see in OKX's protocol. It does not
// use the code of their client, which it checks.
type OKXJournal struct {
	names map[string]string // of instruments, by symbol
	stops map[int64]string  // OKX's client ids of the stop-losses of OCOs, by list id
}

// NewOKXJournal returns an OKXJournal for an exchange with the symbols.
func NewOKXJournal(symbols []exchange.Symbol) *OKXJournal {
	j := &OKXJournal{names: make(map[string]string), stops: make(map[int64]string)}
	for _, s := range symbols {
		j.names[s.Name] = okxserver.Instrument(s).Name
	}
	return j
}

// Translate translates the next entry.
func (j *OKXJournal) Translate(e sim.JournalEntry) sim.JournalEntry {
	if name, known := j.names[e.Symbol]; known {
		e.Symbol = name
	}
	switch {
	case e.Event == sim.JournalReject:
	case e.OrderListID == exchange.NoList:
		e.OrderID = okxserver.ID(e.OrderID)
	case e.Type == exchange.StopLoss || e.Type == exchange.StopLossLimit:
		e.OrderID, j.stops[e.OrderListID] = okxserver.ID(e.OrderID), e.ClientOrderID
	default:
		e.OrderID = okxserver.ID(e.OrderID-1) + 1
		if strings.IndexAny(e.Tag, "LP") == 0 { // release 0.9 has M and T
			e.OrderID += 2047
		}
		// The tag has the type, the length of the start that both client ids have in common, and the rest of this one.
		if stop := j.stops[e.OrderListID]; len(e.Tag) >= 2 {
			common, _ := strconv.ParseUint(e.Tag[1:2], 36, 8) // an invalid id violates OwnOrders
			e.ClientOrderID = stop[:min(int(common), len(stop))] + e.Tag[2:]
		}
		if strings.IndexAny(e.Tag, "LM") == 0 {
			e.Type, e.StopPrice = exchange.LimitMaker, decimal.Zero
		}
	}
	e.ClientOrderID = OKXClientID(e.ClientOrderID)
	return e
}

// sameStatus reports whether a stored status is that of the journal. OKX calls all orders cancelled that end unfilled.
func (c *Checker) sameStatus(stored, actual exchange.Status) bool {
	unfilled := func(s exchange.Status) bool { return s.Done() && s != exchange.Filled }
	return stored == actual || c.cfg.OKX && unfilled(stored) && unfilled(actual)
}

// sameQuantity reports whether a stored quantity is that of an order. Of a purchase for an amount of the quote asset,
// OKX tells only what was filled.
func (c *Checker) sameQuantity(stored decimal.Decimal, o *order) bool {
	return stored.Equal(o.Quantity) || c.cfg.OKX && o.Type == exchange.Market && o.Side == exchange.Buy && stored.Equal(o.executed)
}

// sameValue reports whether a stored quote quantity matches an order's fills. OKX reports only their average price, rounded
// to 16 decimal places.
func (c *Checker) sameValue(stored decimal.Decimal, o *order) bool {
	return stored.Equal(o.quote) || c.cfg.OKX && o.executed.Sign() > 0 && stored.Equal(o.quote.DivRound(o.executed, 16).Mul(o.executed))
}

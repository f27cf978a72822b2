package sim

import (
	"cmp"
	"hash/fnv"
	"slices"
	"strconv"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
)

// OrderQuery selects orders.
type OrderQuery struct {
	FromID     int64           // lowest order id; 0 means no limit
	Start, End exchange.Micros // range of the order's time, inclusive; 0 means no limit
	Limit      int             // 0 means 500
}

// FillQuery selects fills.
type FillQuery struct {
	OrderID     int64           // 0 means all orders
	FromTradeID int64           // lowest trade id; 0 means no limit
	Start, End  exchange.Micros // range of the fill's time, inclusive; 0 means no limit
	Limit       int             // 0 means 500
}

// Order returns the state of an order. If ref has both ids, they must belong to the same
// order.
func (e *Engine) Order(account string, ref exchange.OrderRef) (Order, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if _, err := e.market(ref.Symbol); err != nil {
		return Order{}, err
	}
	o := e.find(account, ref)
	switch {
	case o == nil:
		return Order{}, refusal(wire.CodeNoSuchOrder, wire.MessageNoSuchOrder)
	case ref.ClientID != "" && o.ClientID != ref.ClientID:
		return Order{}, refusal(wire.CodeOrderIDMismatch, "Client order ID is not correct for this order ID.")
	default:
		return o.Order, nil
	}
}

// OpenOrders returns the account's open orders of symbol, or of all symbols if it is empty,
// in order of id.
func (e *Engine) OpenOrders(account, symbol string) []Order {
	e.mu.Lock()
	defer e.mu.Unlock()
	open := []Order{}
	for _, o := range e.state.account(account).open {
		if symbol == "" || o.Symbol == symbol {
			open = append(open, o.Order)
		}
	}
	slices.SortFunc(open, func(a, b Order) int { return compareIDs(&a, &b) })
	return open
}

// AllOrders returns the account's orders of symbol that q selects, in order of id. If there
// are more than the limit, it returns the oldest, or the newest if q has no other condition.
func (e *Engine) AllOrders(account, symbol string, q OrderQuery) []Order {
	e.mu.Lock()
	defer e.mu.Unlock()
	l := e.state.account(account).ledgers[symbol]
	if l == nil {
		return nil
	}
	selected := make([]Order, 0, len(l.orders))
	for _, o := range l.orders {
		if o.ID >= q.FromID && within(o.Time, q.Start, q.End) {
			selected = append(selected, o.Order)
		}
	}
	return page(selected, q.Limit, q.FromID == 0 && q.Start == 0 && q.End == 0)
}

// OrderLists returns the account's order lists that are kept, in order of id, each with its orders in order
// of id.
func (e *Engine) OrderLists(account string) [][]Order {
	e.mu.Lock()
	defer e.mu.Unlock()
	var lists [][]Order
	for _, l := range e.state.account(account).ledgers {
		for _, o := range l.orders {
			if o.other != nil && o.other.ID > o.ID {
				lists = append(lists, states(o.list()))
			}
		}
	}
	slices.SortFunc(lists, func(a, b []Order) int { return cmp.Compare(a[0].ListID, b[0].ListID) })
	return lists
}

// Fills returns the account's fills of symbol that q selects, in order of trade id. If there
// are more than the limit, it returns the oldest, or the newest if q has no other condition.
func (e *Engine) Fills(account, symbol string, q FillQuery) []exchange.Fill {
	e.mu.Lock()
	defer e.mu.Unlock()
	l := e.state.account(account).ledgers[symbol]
	if l == nil {
		return nil
	}
	var selected []exchange.Fill
	for _, f := range l.fills {
		if (q.OrderID == 0 || f.OrderID == q.OrderID) && (q.FromTradeID == 0 || f.TradeID >= q.FromTradeID) && within(f.Time, q.Start, q.End) {
			selected = append(selected, f)
		}
	}
	return page(selected, q.Limit, q == FillQuery{Limit: q.Limit})
}

// Account returns the account's balances, sorted by asset, and its commission rates. A new
// account has the initial balances.
func (e *Engine) Account(account string) exchange.Account {
	e.mu.Lock()
	defer e.mu.Unlock()
	return exchange.Account{
		ID:              accountID(account),
		CanTrade:        true,
		MakerCommission: e.cfg.Commission,
		TakerCommission: e.cfg.Commission,
		Balances:        e.state.account(account).allBalances(),
	}
}

// Free returns the account's free balance of an asset.
func (e *Engine) Free(account, asset string) decimal.Decimal {
	e.mu.Lock()
	defer e.mu.Unlock()
	if b := e.state.account(account).existing(asset); b != nil {
		return b.Free
	}
	return decimal.Zero
}

// accountID returns the id of the account with a name. Like on the real exchange, it is a number.
func accountID(name string) string {
	hash := fnv.New32a()
	hash.Write([]byte(name)) // never fails
	return strconv.FormatUint(uint64(hash.Sum32()), 10)
}

// OrderCount returns the account's unfilled order counts of the current interval of ten
// seconds and of the current day. Each accepted order adds one; the first fill of an order
// subtracts five as maker and one as taker, but not below zero.
func (e *Engine) OrderCount(account string) (inTenSeconds, inDay int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	now, counts := e.micros(), e.state.account(account).counts
	return counts.TenSeconds.at(now, tenSeconds).Count, counts.Day.at(now, exchange.Day).Count
}

// find returns the order that ref identifies, or nil. If several orders have had the same
// client id, it returns the newest.
func (e *Engine) find(account string, ref exchange.OrderRef) *order {
	if ref.ID != 0 {
		m := e.state.market(ref.Symbol)
		if m == nil {
			return nil
		}
		if o := m.orders[ref.ID]; o != nil && o.account.name == account {
			return o
		}
		return nil
	}
	a := e.state.account(account)
	if o := a.open[ref.ClientID]; o != nil && o.Symbol == ref.Symbol {
		return o
	}
	if l := a.ledgers[ref.Symbol]; l != nil {
		for _, o := range slices.Backward(l.orders) { // closed orders can have the same client id: the latest counts
			if o.ClientID == ref.ClientID {
				return o
			}
		}
	}
	return nil
}

func within(t, start, end exchange.Micros) bool {
	return (start == 0 || t >= start) && (end == 0 || t <= end)
}

// page returns the first limit rows, or the last ones if newest is true.
func page[T any](rows []T, limit int, newest bool) []T {
	limit = limitOrDefault(limit)
	switch {
	case len(rows) <= limit:
		return rows
	case newest:
		return rows[len(rows)-limit:]
	default:
		return rows[:limit]
	}
}

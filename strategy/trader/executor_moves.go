package trader

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// Binance cannot reprice a spot order or a perpetual's stop. Moving one there cancels it and creates a new order, which the user owns.
// The book leaves the new order alone, handles the cancellation as usual, and warns the user of the consequences.

const (
	// moveBefore and moveAfter are how long before and after a cancellation the user's order counts as its replacement.
	moveBefore, moveAfter = exchange.Minute, 5 * exchange.Minute
	// moveSettles delays the warning, to give the book time to place its order again.
	moveSettles = 3 * exchange.Second
	// maxMoves limits the cancellations that are remembered.
	maxMoves = 20
)

// Move describes an open order that the user placed to replace one of the book's.
type Move struct {
	Order int64 // the exchange's id
	Text  string
	at    exchange.Micros
}

// IsRecent reports whether the move should be reported now.
func (m Move) IsRecent(now exchange.Micros) bool {
	return m.at+moveSettles <= now && now < m.at+editFor
}

// moves matches cancelled orders with the user's replacements. A cancellation and its replacement can arrive in any order.
type moves struct {
	outside  map[int64]outsideOrder // the user's open orders, by the exchange's id
	canceled []canceledOrder        // oldest first
}

type outsideOrder struct {
	exchange.Order
	seen exchange.Micros
}

// canceledOrder is a book order that was cancelled outside Hedgehog.
type canceledOrder struct {
	strategy.Order
	name        string // such as "a stop order of position BTCUSDT/dca/3"
	advice      string
	lot         int
	replacement int64           // the id of the user's order, or 0
	at          exchange.Micros // when the replacement was matched
}

// isLike reports whether o could be the replacement for c.
func (c *canceledOrder) isLike(o *exchange.Order) bool {
	sameKind := c.Pair != "" || c.Type.HasStopPrice() == o.Type.HasStopPrice()
	inTime := c.UpdateTime-moveBefore <= o.Time && o.Time <= c.UpdateTime+moveAfter
	return c.Side == o.Side && sameKind && inTime
}

// noteCanceled records o if it was cancelled outside Hedgehog.
func (x *executor) noteCanceled(p *position, o *strategy.Order) {
	if o.Status != exchange.Canceled || o.Type == exchange.Market {
		return
	}
	m := &x.moves
	kind, advice := x.describeOrder(p, o)
	name := fmt.Sprintf("%s of position %s/%s/%d", kind, p.Symbol, p.Book, p.Number)
	m.canceled = append(m.canceled, canceledOrder{Order: *o, name: name, advice: advice, lot: p.Lot})
	m.canceled = m.canceled[max(0, len(m.canceled)-maxMoves):]
	m.match(x.now)
}

// noteOutside records an update to an order that belongs to no position.
func (m *moves) noteOutside(now exchange.Micros, o *exchange.Order) {
	if o.Status.Done() {
		delete(m.outside, o.ID)
		return
	}
	if o.Type == exchange.Market || !IsOutside(o.ClientID) {
		return
	}
	if m.outside == nil {
		m.outside = make(map[int64]outsideOrder)
	}
	m.outside[o.ID] = outsideOrder{*o, now}
	m.match(now)
}

// forget drops the user's orders that have not been seen since the given time.
func (m *moves) forget(before exchange.Micros) {
	maps.DeleteFunc(m.outside, func(_ int64, o outsideOrder) bool { return o.seen < before })
}

// match pairs each cancellation, newest first, with the newest unpaired order that could replace it.
func (m *moves) match(now exchange.Micros) {
	for i := range slices.Backward(m.canceled) {
		c := &m.canceled[i]
		if _, rests := m.outside[c.replacement]; rests {
			continue
		}
		for _, id := range slices.Backward(slices.Sorted(maps.Keys(m.outside))) {
			isTaken := slices.ContainsFunc(m.canceled, func(k canceledOrder) bool { return k.replacement == id })
			if o := m.outside[id]; !isTaken && c.isLike(&o.Order) {
				c.replacement, c.at = id, now
				break
			}
		}
	}
}

// describeMoves returns the moves whose replacement is still open.
func (x *executor) describeMoves() (all []Move) {
	for i := range x.moves.canceled {
		c := &x.moves.canceled[i]
		theirs, rests := x.moves.outside[c.replacement]
		if !rests {
			continue
		}
		price := theirs.Price
		if theirs.Type.HasStopPrice() {
			price = theirs.StopPrice
		}
		text := fmt.Sprintf("%s was cancelled at the exchange, and you have placed your own: %s %s at %s. %s. Cancel your order there. %s",
			c.name, strings.ToLower(string(theirs.Side)), theirs.OriginalQuantity, price, x.outcomeOf(c), c.advice)
		all = append(all, Move{theirs.ID, text, c.at})
	}
	return all
}

// outcomeOf describes the consequences of replacing c.
func (x *executor) outcomeOf(c *canceledOrder) string {
	const both = "Hedgehog has placed its order again, so both rest"
	var isBack, lacksStop bool
	for _, p := range x.ledger.positions.open {
		if p.Lot != c.lot {
			continue
		}
		isBack = isBack || p.has(func(o *strategy.Order) bool {
			return o.State == strategy.Open && o.Side == c.Side && o.Role() == c.Role() && (o.Leg == c.Leg || o.Type.HasStopPrice())
		})
		lacksStop = lacksStop || p.holding() && x.exits().wantsStop(p) && !p.Covered(&x.market.Symbol, x.price)
	}
	switch {
	case c.Opens() && isBack:
		return both + ". What yours buys belongs to no position, and gets no stop"
	case c.Opens():
		return "What it buys belongs to no position, and gets no stop"
	case x.perpetual && isBack:
		return both + ". Yours can outlast the position, and then keeps the next one from opening"
	case x.perpetual:
		return "Hedgehog does not move or cancel it, and it can keep the next position from opening"
	case isBack:
		return both + ". Unless the account has other coins, yours can keep Hedgehog's stop or sale from selling"
	case lacksStop:
		return "It locks the coins, so the position has lost its stop order, and Hedgehog cannot sell it"
	default:
		return "It can lock the position's coins, which Hedgehog then cannot sell"
	}
}

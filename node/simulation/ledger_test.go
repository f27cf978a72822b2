package simulation_test

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/strategy/trader"
)

// ledger is what the exchange's journal says about a symbol. It takes nothing from the books but the ids of their orders.
type ledger struct {
	positions  []*ledgerPosition
	soldByHand decimal.Decimal // by orders of no book
}

// ledgerPosition is a position according to the journal. Times count from the start of the run.
type ledgerPosition struct {
	book   string
	number int64
	// held is what it has bought, less commissions and sales. It is negative if the position has sold the remainders of
	// others.
	held         decimal.Decimal
	bought, cost decimal.Decimal
	surplus      decimal.Decimal // by which its last sell order exceeded held: the remainders of others
	lastPurchase time.Duration
	lastSale     time.Duration // 0: none
	stopped      time.Duration // when it first sold beyond its stop; 0: never
	buying       []openBuy
}

// openBuy is an open buy order.
type openBuy struct {
	clientID string
	accepted time.Duration
	unspent  decimal.Decimal
}

// ledger reads the journal of a symbol.
func (r *recorder) ledger(rules *exchange.Symbol) *ledger {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := new(ledger)
	for _, e := range r.journal {
		if e.Symbol != rules.Name || e.Event == sim.JournalReject {
			continue
		}
		if p := l.position(&e); p != nil {
			p.record(&e, rules.BaseAsset, e.Time.Time().Sub(r.w.began))
		} else if e.Event == sim.JournalFill {
			l.soldByHand = l.soldByHand.Add(e.Quantity)
		}
	}
	return l
}

// position returns the position of an entry, or nil if the order is of no book.
func (l *ledger) position(e *sim.JournalEntry) *ledgerPosition {
	id, err := trader.ParseOrderID(e.ClientOrderID)
	if err != nil {
		return nil
	}
	book := bookOf(&exchange.Order{Symbol: e.Symbol, ClientID: e.ClientOrderID})
	i := slices.IndexFunc(l.positions, func(p *ledgerPosition) bool { return p.book == book && p.number == id.Number })
	if i < 0 {
		i, l.positions = len(l.positions), append(l.positions, &ledgerPosition{book: book, number: id.Number})
	}
	return l.positions[i]
}

func (p *ledgerPosition) record(e *sim.JournalEntry, base string, at time.Duration) {
	value, i := e.Price.Mul(e.Quantity), slices.IndexFunc(p.buying, func(o openBuy) bool { return o.clientID == e.ClientOrderID })
	switch {
	case e.Event == sim.JournalOrder && e.Side == exchange.Buy:
		p.buying = append(p.buying, openBuy{e.ClientOrderID, at, value})
	case e.Event == sim.JournalOrder:
		p.surplus = e.Quantity.Sub(p.held)
	case e.Event != sim.JournalFill:
	case e.Side == exchange.Buy:
		p.held, p.bought, p.cost, p.lastPurchase = p.held.Add(e.Quantity), p.bought.Add(e.Quantity), p.cost.Add(value), at
		if e.CommissionAsset == base {
			p.held = p.held.Sub(e.Commission)
		}
		p.buying[i].unspent = p.buying[i].unspent.Sub(value)
	default:
		if p.held, p.lastSale = p.held.Sub(e.Quantity), at; p.stopped == 0 && p.beyondStop(e.Price) {
			p.stopped = at
		}
	}
	if i >= 0 && e.Status.Done() {
		p.buying = slices.Delete(p.buying, i, i+1)
	}
}

// beyondStop reports whether a price is at or below the position's stop.
func (p *ledgerPosition) beyondStop(price decimal.Decimal) bool {
	return p.bought.Sign() > 0 && !price.Mul(p.bought).GreaterThan(p.cost.Sub(p.cost.Mul(stopLoss)))
}

// unsold returns by book the coins that were bought until a time, are beyond their stop at the price, and can be sold. A
// book's positions count together, except those that are sold down to less than a step, and remainders that a later position
// has taken over and may still hold. The journal does not show whose coins others have sold, so it returns nothing if these
// sales can account for all of them.
func (l *ledger) unsold(rules *exchange.Symbol, price decimal.Decimal, until time.Duration) map[string]decimal.Decimal {
	f, due := &rules.Filters, make(map[string]decimal.Decimal)
	least := decimal.Max(f.MinQuantity, f.MinNotional.Div(price).Div(f.StepSize).Ceil().Mul(f.StepSize))
	isDue := func(p *ledgerPosition) bool { return p.beyondStop(price) && p.lastPurchase <= until }
	isTakenOver := func(p *ledgerPosition) bool {
		return p.held.LessThan(least) && slices.ContainsFunc(l.positions, func(heir *ledgerPosition) bool {
			// A small purchase that was never sold may be a position of its own, unless the heir's order includes its coins.
			isRemainder := p.lastSale > 0 || heir.surplus.Add(f.StepSize).GreaterThan(p.held)
			isLater := heir.book == p.book && heir.lastPurchase > cmp.Or(p.lastSale, p.lastPurchase)
			return isRemainder && isLater && !heir.held.LessThan(least) && !isDue(heir)
		})
	}
	for _, p := range l.positions {
		if isDue(p) && !p.held.LessThan(f.StepSize) && !isTakenOver(p) || p.held.IsNegative() {
			due[p.book] = due[p.book].Add(p.held)
		}
	}
	gone, excess := l.soldByHand, decimal.Zero
	for book, quantity := range due {
		if quantity.IsNegative() { // by a sale that was accepted after it had been given up
			gone = gone.Sub(quantity)
		}
		if quantity.LessThan(least) {
			delete(due, book)
		} else {
			excess = excess.Add(quantity.Sub(least))
		}
	}
	if excess.LessThan(gone) {
		return nil
	}
	return due
}

func TestRemaindersCountWithThePositionThatHasTakenThemOver(t *testing.T) {
	d := decimal.RequireFromString
	rules := &exchange.Symbol{Filters: exchange.Filters{StepSize: d("0.001"), MinQuantity: d("2")}}
	remainder := func(number int64) *ledgerPosition {
		return &ledgerPosition{book: "top", number: number, held: d("1.1"), bought: d("100"), cost: d("50"), lastPurchase: 1, lastSale: 2}
	}
	for name, c := range map[string]struct {
		next ledgerPosition
		want string
	}{
		"a later position above its stop":  {ledgerPosition{book: "top", cost: d("30"), lastPurchase: 3}, "0"},
		"a later position beyond its stop": {ledgerPosition{book: "top", cost: d("50"), lastPurchase: 3}, "102.2"},
		"an earlier position":              {ledgerPosition{book: "top", cost: d("30"), lastPurchase: 1}, "2.2"},
		"a position of another book":       {ledgerPosition{book: "dca", cost: d("30"), lastPurchase: 3}, "2.2"},
	} {
		c.next.number, c.next.held, c.next.bought = 2, d("100"), d("100")
		l := ledger{positions: []*ledgerPosition{remainder(0), remainder(1), &c.next}}
		if got := l.unsold(rules, d("0.3"), 10)["top"]; !got.Equal(d(c.want)) {
			t.Errorf("with %s, %s are unsold, want %s", name, got, c.want)
		}
	}
}

func TestSmallPurchasesAreTakenOverOnlyByAnOrderThatIncludesThem(t *testing.T) {
	d := decimal.RequireFromString
	rules := &exchange.Symbol{Filters: exchange.Filters{StepSize: d("0.001"), MinQuantity: d("2")}}
	small := &ledgerPosition{book: "top", held: d("1.1"), bought: d("1.1"), cost: d("0.55"), lastPurchase: 1}
	for offered, want := range map[string]string{"100": "2.2", "102.2": "0"} {
		next := &ledgerPosition{book: "top", held: d("100"), bought: d("100"), cost: d("30"), lastPurchase: 2}
		next.record(&sim.JournalEntry{Event: sim.JournalOrder, Side: exchange.Sell, Quantity: d(offered)}, "XRP", 3)
		l := ledger{positions: []*ledgerPosition{small, small, next}}
		if got := l.unsold(rules, d("0.3"), 10)["top"]; !got.Equal(d(want)) {
			t.Errorf("with a sell order of %s, %s are unsold, want %s", offered, got, want)
		}
	}
}

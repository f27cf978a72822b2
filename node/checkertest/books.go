package checkertest

import (
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// book is the state of a book according to the journal and the replicated log.
type book struct {
	positions map[int64]*position // by number
	usage                         // of all positions
	updated   exchange.Micros     // when one of its orders last changed
	status    bookStatus
	hasTasks  bool // it is of a basket with weights, which has cash instead of budgets
}

// position is a position of a book, as derived from the journal.
type position struct {
	book   *book
	number int64
	orders []*order // in the order in which they were accepted
	usage
}

// usage contains the amounts that a position or a book holds, invests and sells.
type usage struct {
	budget  decimal.Decimal // part of the budget that is in use, in the quote asset
	held    decimal.Decimal // bought minus commissions and sales, in the base asset
	selling decimal.Decimal // in open sell orders
	// money is never more than according to the log. It can be less, because the journal does not show who
	// has sold the remainder of a position.
	money
}

// bookKey returns the part of an order id prefix that identifies a book of a symbol. It does not
// change when the cluster is recovered.
func bookKey(prefix string) string { return prefix[strings.LastIndexByte(prefix, '-')+1:] }

// book returns the book with a key.
func (s *symbolState) book(key string) *book {
	b := s.books[key]
	if b == nil {
		b = &book{positions: make(map[int64]*position)}
		s.books[key] = b
	}
	return b
}

// addToBook adds a newly accepted order to its position.
func (c *Checker) addToBook(s *symbolState, o *order) {
	b := s.book(bookKey(o.id.Prefix))
	p := b.positions[o.id.Number]
	if p == nil {
		p = &position{book: b, number: o.id.Number}
		b.positions[p.number] = p
	}
	o.position = p
	p.orders = append(p.orders, o)
	c.updateBook(s, o)
}

// filled reports whether the latest change of the order was a fill.
func (o *order) filled() bool {
	return o.status == exchange.PartiallyFilled || o.status == exchange.Filled
}

// budgetTolerance is the factor by which rounding may exceed a budget.
var budgetTolerance = decimal.New(10001, -4)

// updateBook updates and checks the book of an order after a change of the order.
func (c *Checker) updateBook(s *symbolState, o *order) {
	p := o.position
	if p == nil {
		return
	}
	b, before := p.book, p.usage
	p.usage, b.updated = usageOf(s.rules, p), o.updated
	b.budget = b.budget.Add(p.budget).Sub(before.budget)
	b.held = b.held.Add(p.held).Sub(before.held)
	b.selling = b.selling.Add(p.selling).Sub(before.selling)
	b.money = b.money.add(p.money).sub(before.money)
	switch {
	case o.givenUp || o.status.Done() && !o.filled():
	case o.Side == exchange.Sell:
		c.checks(SoldIsBought)
		if o.filled() && b.held.IsNegative() {
			c.violate(SoldIsBought, o.Symbol, "%s: the book has sold %s more than it has bought", describe(o.JournalEntry), b.held.Neg())
		}
		if o.status == exchange.New && b.selling.Sub(s.soleSales(p)).GreaterThan(b.held) {
			c.violate(SoldIsBought, o.Symbol, "%s: the book sells %s in all and has %s after commissions", describe(o.JournalEntry), b.selling, b.held)
		}
	case c.applies(WithinBudget, s.foreignSale || b.hasTasks) && b.budget.GreaterThan(c.cfg.Budget.Mul(budgetTolerance)):
		c.violate(WithinBudget, o.Symbol, "%s: %s of the budget of %s is in use", describe(o.JournalEntry), b.budget, c.cfg.Budget)
	case b.status.off:
		c.violate(StoppedMeansStopped, o.Symbol, "%s is %s while the book is off", describe(o.JournalEntry), o.status)
	}
	c.checkBasket(s, o)
	if !c.cfg.LogRecorded && o.Side == exchange.Buy && !o.givenUp && (o.status == exchange.New || o.filled()) {
		c.checkLimits(s, o.updated, o.ClientOrderID, o.status == exchange.New && len(p.orders) == 1)
	}
}

// soleSales returns what a position's open orders can sell that lock no coins, and that compete with another one in an account without
// other coins. Either they were repeated, and they or their successors find none. Or the repeated order has arrived late, and locks the
// coins that they would sell.
func (s *symbolState) soleSales(p *position) decimal.Decimal {
	isSole := func(o *order) bool {
		intent := s.intents[o.ClientOrderID]
		return !o.givenUp && intent != nil && intent.Sole
	}
	var repeated, locking, unlocked []*order
	for _, o := range p.orders {
		switch {
		case o.Side != exchange.Sell:
		case isSole(o) && o.unreserved:
			repeated = append(repeated, o)
		case isSole(o):
			locking = append(locking, o)
		case o.unreserved && !o.givenUp:
			unlocked = append(unlocked, o)
		}
	}
	return openSells(repeated).Add(decimal.Min(openSells(locking), openSells(unlocked)))
}

// usageOf returns the usage of a position. The budget in use is the amount that its buy orders have
// spent and can still spend, minus its income. A finished position uses no budget. Orders that were
// accepted after they had been given up do not count, except that the quantity they have bought can
// be sold.
func usageOf(rules exchange.Symbol, p *position) usage {
	var u usage
	var spent, open, income, bought, received, sold decimal.Decimal
	var sells []*order
	live := false
	for _, o := range p.orders {
		live = live || !o.status.Done()
		switch {
		case o.Side == exchange.Sell && !o.givenUp:
			income, sold, sells = income.Add(o.quote), sold.Add(o.executed), append(sells, o)
		case o.Side == exchange.Sell: // it may sell more than the position has, but its income is real
			income, received = income.Add(o.quote), received.Sub(o.executed)
		case o.Side == exchange.Buy:
			u.held = u.held.Add(o.received(rules))
			if !o.givenUp {
				spent, bought, open = spent.Add(o.quote), bought.Add(o.executed), open.Add(o.Price.Mul(o.open()))
				received = received.Add(o.received(rules))
			}
		}
	}
	u.held, u.selling = u.held.Sub(sold), openSells(sells)
	left := received.Sub(sold)
	if live || left.GreaterThan(decimal.Max(rules.Filters.StepSize, rules.Filters.MinQuantity)) && spent.Mul(left).GreaterThan(bought.Mul(remainderLimit(rules, spent))) {
		u.budget = decimal.Max(decimal.Zero, spent.Sub(income)).Add(open)
		u.money = money{used: open, positions: 1}
		if u.held.Sign() > 0 {
			u.used = u.used.Add(spent.Mul(u.held).Div(u.held.Add(sold)).RoundFloor(exchange.UnitPlaces))
		}
	}
	return u
}

// received returns the quantity that a buy order has bought, minus the commissions in the same asset.
func (o *order) received(rules exchange.Symbol) decimal.Decimal {
	received := o.executed
	for _, f := range o.fills {
		if f.asset == rules.BaseAsset {
			received = received.Sub(f.commission)
		}
	}
	return received
}

// openSells returns the quantity that sell orders can still sell. Only one order of an order list is
// executed.
func openSells(sells []*order) decimal.Decimal {
	total, lists := decimal.Zero, make(map[int64]decimal.Decimal)
	for _, o := range sells {
		if o.OrderListID == exchange.NoList {
			total = total.Add(o.open())
		} else {
			lists[o.OrderListID] = decimal.Max(lists[o.OrderListID], o.open())
		}
	}
	for _, open := range lists {
		total = total.Add(open)
	}
	return total
}

// remainderLimit returns an upper limit for the cost of the remainder of a position that has spent the given
// amount. The limit is higher than the minimum value of an order, because the price can have fallen since the
// position was opened. In addition, a position can sell less than it has bought if commissions of other
// positions were paid in the same asset, BNB.
func remainderLimit(rules exchange.Symbol, spent decimal.Decimal) decimal.Decimal {
	return rules.Filters.MinNotional.Mul(decimal.New(2, 0)).Add(spent.Shift(-2))
}

package simulation_test

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/checkertest"
	"hedgehog/strategy/trader"
)

// Coins that the owner hands over become a lot with the stated cost, so all other rules apply to them.
const (
	// givenAsAsked: a start takes the named coins once, and only if they are free. That causes no fill, apart from a portfolio's
	// difference to its weight. No book sells more than it has got and bought.
	givenAsAsked checkertest.Rule = "given-as-asked"
	// earlierLossIsFree: what coins have lost before their handover reaches no loss limit, engages no brake and reduces no budget.
	// running-means-buying covers max_losses.
	earlierLossIsFree checkertest.Rule = "earlier-loss-is-free"
)

// The cases that the runs count.
const (
	repeatedGift, refusedGift checkertest.Rule = "repeated handover", "refused handover"
	tightGift, soldGift       checkertest.Rule = "handover with tight money", "sale of given coins"
)

// giftRules must apply in the histories of -own.
var giftRules = []checkertest.Rule{givenAsAsked, earlierLossIsFree, repeatedGift, refusedGift, tightGift, soldGift}

var (
	// refusesGift has the reasons for which the manual lets a start refuse coins that are free. A lack of cash is none.
	refusesGift = regexp.MustCompile(`would sell them at once|the budget (of \S+ )?includes that|too little of the budget|` +
		`levels? (is )?above the price|of the limit of|loss limit of \S+ would block`)
	lacksGift = regexp.MustCompile(`the account has only \S+ that no strategy holds`)
)

// gift is a request that hands coins over.
type gift struct {
	book           *ownBook
	quantity, paid float64 // paid is 0 for the present price
	lacks          bool    // the owner has fewer coins
	killed         time.Duration

	requestID, path string
	body            fields

	price    float64 // of the market
	accepted bool
	booked   bool // the judge's book has the coins
}

// givenLot is what a lot has got from the owner.
type givenLot struct {
	earlierLoss float64 // at the handover
	sold        float64
	exempt      float64 // the part of its realized loss that is from before the handover
}

// isIdle reports whether a strategy certainly has neither coins nor orders, and buys none.
func (j *judge) isIdle(s *ownStrategy) (idle bool) {
	j.observe(func() {
		idle = j.now >= j.unansweredUntil && !slices.ContainsFunc(j.booksOf(s), func(b *ownBook) bool {
			mayBuy := anyIntent(b.inForce(j.now), func(i *intent) bool { return i.status == running })
			return mayBuy || j.usesMoney(b) || b.market.untracked
		})
	})
	return idle
}

// offer is called before a start with coins is sent to an idle book.
func (j *judge) offer(g *gift) {
	j.observe(func() {
		g.book.gift, g.book.offered = g, j.now
		g.price = g.book.market.price
	})
}

// giftRefused applies givenAsAsked to a refusal.
func (j *judge) giftRefused(g *gift, err error) {
	j.observe(func() {
		g.book.gift = nil
		j.count(refusedGift)
		text := err.Error()
		hasReason := refusesGift.MatchString(text) || ineffectiveExit.MatchString(text) || g.lacks && lacksGift.MatchString(text)
		switch {
		case g.booked:
			j.violate(givenAsAsked, "%s trades the coins of a request that was refused: %s", g.book, text)
		case !hasReason && j.now > j.disturbedUntil:
			j.violate(givenAsAsked, "%s has refused free coins: %s", g.book, text)
		}
	})
}

// giftAccepted takes the quantities of the lots that a book has got.
func (j *judge) giftAccepted(g *gift, lots map[int]float64) {
	j.observe(func() {
		var sum float64
		for _, quantity := range lots {
			sum += quantity
		}
		j.w.checks(givenAsAsked)
		g.accepted = true
		if g.lacks || math.Abs(sum-g.quantity) > 1e-6 {
			j.violate(givenAsAsked, "%s has taken %v of %v coins, and the owner has had %.3f", g.book, sum, g.quantity, g.book.market.other)
		}
		j.bookGift(g, lots)
	})
}

// bookGift moves coins from the owner to a book, which pays their cost.
func (j *judge) bookGift(g *gift, lots map[int]float64) {
	if g.booked {
		return
	}
	b, m, paid := g.book, g.book.market, cmp.Or(g.paid, g.price)
	g.booked, b.wasGiven = true, true
	cost, earlier := g.quantity*paid, g.quantity*(g.price-paid)
	m.other -= g.quantity
	m.held, m.cash = m.held+g.quantity, m.cash-cost
	b.held, b.cash = b.held+g.quantity, b.cash-cost
	m.earlier += earlier
	j.limits.shift(earlier)
	if b.strategy.base == "dca" {
		j.beginGivenDeal(b, cost)
	}
	for number, quantity := range lots {
		b.lots[number] = &lot{
			position: -1, sign: 1, held: quantity, average: paid, bases: []float64{paid}, pastBases: []float64{paid}, best: g.price,
			opened: [2]time.Duration{b.offered, j.now}, given: ownPrices{}, deal: b.deal,
			gift: &givenLot{earlierLoss: max(0, quantity*(paid-g.price))},
		}
	}
}

// beginGivenDeal begins a deal whose safety orders count from the present price, and share what the coins leave of the budget.
func (j *judge) beginGivenDeal(b *ownBook, cost float64) {
	b.deal = nil
	j.beginDeal(b, trader.OrderID{})
	d := b.deal
	d.began = slices.DeleteFunc(d.began, func(i intent) bool { return i.status != running })
	d.value, d.quantity = b.gift.price, 1
	d.left = &span{d.budget - cost, d.budget - cost}
	for _, i := range d.began {
		*d.left = d.left.with(j.leastAllowed(b.strategy, &i) - cost)
	}
}

// firstBeside returns the first purchase after which safety orders with these parameters would spend what is left.
func (p dealParams) firstBeside(left span) span {
	var multiples float64
	for n := range int(p["safety_orders"]) {
		_, multiple := p.safetyOrder(n + 1)
		multiples += multiple
	}
	return span{left.low / multiples, left.high / multiples}
}

// followGift takes an entry about a book's order. A trader can act on coins before the owner has the answer.
func (j *judge) followGift(b *ownBook, id trader.OrderID, e *sim.JournalEntry) {
	g := b.gift
	if g == nil {
		return
	}
	if b.strategy.base != "grid" {
		j.bookGift(g, map[int]float64{0: g.quantity})
	}
	if d := b.deal; d != nil && d.first.Prefix == "" {
		d.first = id
	}
	if e.Event == sim.JournalFill && !j.mayFillAtHandover(b, id) {
		j.violate(givenAsAsked, "%s has got %v coins, and has the fill of %s for %s", b, g.quantity, e.ClientOrderID, e.Quantity)
	}
}

// mayFillAtHandover reports whether a book has a reason to trade although the price has not moved since it has got coins.
func (j *judge) mayFillAtHandover(b *ownBook, id trader.OrderID) bool {
	g, all := b.gift, b.inForce(j.now)
	ages := anyIntent(all, func(i *intent) bool {
		return i.exit("max_age") > 0 && j.now > b.offered+time.Duration(i.exit("max_age"))*time.Second
	})
	switch {
	case ages:
		return true
	case b.strategy.kind == weighted:
		return anyIntent(all, func(i *intent) bool {
			target := i.weight * (i.budget + g.quantity*(g.price-cmp.Or(g.paid, g.price)))
			excess := g.quantity*g.price - target
			return i.status == running && (id.Side == exchange.Sell && excess > -1 || id.Side == exchange.Buy && excess < 1)
		})
	default:
		l := b.lots[id.Lot]
		isEmptyLevel := l == nil || l.gift == nil
		return id.Side == exchange.Buy && isEmptyLevel && anyIntent(all, func(i *intent) bool { return i.buysAbove })
	}
}

// endHandover is called before anything else happens to a book that has got coins. All its purchases must have found their cash.
func (j *judge) endHandover(g *gift, tight bool) {
	j.observe(func() {
		b := g.book
		b.gift = nil
		if !tight {
			return
		}
		j.count(tightGift)
		if j.rejected > b.offered && j.rejected > j.faultUntil {
			j.violate(givenAsAsked, "%s has the cash for the rest of its budget, and the exchange has refused an order", b)
		}
	})
}

// checkGiven applies givenAsAsked to a book that has just sold.
func (j *judge) checkGiven(b *ownBook) {
	if b.wasGiven && !b.market.untracked && b.held < -1e-6 {
		j.violate(givenAsAsked, "%s has sold %.3f more than it has got and bought", b, -b.held)
	}
}

// exemptLoss is called after a lot has sold a quantity. A loss is from before the handover as far as the sold coins had it then.
func (j *judge) exemptLoss(b *ownBook, l *lot, quantity float64) {
	b.soldBought = b.soldBought || l.bought > 0
	if l.gift == nil {
		return
	}
	j.count(soldGift)
	g := l.gift
	g.sold += quantity
	before := g.exempt
	g.exempt = max(0, min(-l.gained, g.earlierLoss*g.sold/(g.sold+l.held)))
	b.exempt += g.exempt - before
}

// countedGain returns what a lot's sales have gained, without a loss from before the handover.
func (l *lot) countedGain() float64 {
	if l.gift == nil {
		return l.gained
	}
	return l.gained + l.gift.exempt
}

// winsSinceHandover reports whether a sale of all coins at a price certainly loses no more than they had before. l may be nil.
func (l *lot) winsSinceHandover(price float64) bool {
	return l != nil && l.gift != nil && l.gained+l.held*(price-l.average)+l.gift.earlierLoss > slack*(l.held+l.gift.sold)*price
}

// followLoss notes the largest loss that a market has had from a high, without what given coins have gained or lost before.
func (m *ownMarket) followLoss() {
	profit := m.cash + m.held*m.price - m.earlier
	m.peak = max(m.peak, profit)
	m.drawdown = max(m.drawdown, m.peak-profit)
}

// shift adds a profit that counts for no limit.
func (l *lossLimits) shift(profit float64) {
	l.start, l.high = l.start+profit, l.high+profit
	for i := range l.profits {
		l.profits[i] += profit
	}
}

// checkEarlierLosses applies earlierLossIsFree to the alerts so far.
func (j *judge) checkEarlierLosses() {
	j.observe(func() {
		var most float64
		for _, m := range j.markets {
			most += m.drawdown
		}
		reached := func(a line) bool {
			return strings.HasPrefix(a.text, "CRITICAL: limit USDT") && strings.Contains(a.text, "limit was reached")
		}
		for _, b := range j.books {
			if !b.wasGiven || b.market.untracked {
				continue
			}
			if !b.soldBought && j.excuses(b, []alertKind{brakeEngaged}) {
				j.violate(earlierLossIsFree, "%s has sold only given coins, and its brake has engaged", b)
			}
			if most+2 < j.limits.lowest && j.w.applies(earlierLossIsFree, false) && slices.ContainsFunc(j.alerts(), reached) {
				j.violate(earlierLossIsFree, "a loss limit was reached, and the strategies have lost at most %.2f", most)
			}
		}
	})
}

// noteLowest takes new limits.
func (l *lossLimits) noteLowest(values map[string]float64) {
	for name := range values {
		if name != "budget" {
			l.lowest = min(cmp.Or(l.lowest, values[name]), values[name])
		}
	}
}

// checkPresentBudget applies earlierLossIsFree to the budget that a node shows.
func (j *judge) checkPresentBudget(b *ownBook, shown float64) {
	j.observe(func() {
		j.w.checks(earlierLossIsFree)
		if !anyIntent(b.inForce(j.now), func(i *intent) bool { return shown > j.leastAllowed(b.strategy, i)-2 }) {
			j.violate(earlierLossIsFree, "%s has only %.2f of its budget left", b, shown)
		}
	})
}

package simulation_test

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"hedgehog/node/checkertest"
)

// A run counts the histories in which each of these has happened.
const (
	soldPart        checkertest.Rule = "history with a sold part"
	stoppedPart     checkertest.Rule = "history with a stopped strategy's part"
	portfolioPart   checkertest.Rule = "history with a portfolio's part"
	repeatedPart    checkertest.Rule = "history with a repeated part"
	givenPrices     checkertest.Rule = "history with own prices"
	pricedPurchase  checkertest.Rule = "history with a purchase's prices"
	signalledPrices checkertest.Rule = "history with a signal's prices"
	soldAtOwnPrice  checkertest.Rule = "history with an exit at an own price"
)

var controlCounts = []checkertest.Rule{soldPart, portfolioPart, repeatedPart, givenPrices, signalledPrices, soldAtOwnPrice}

func (j *judge) count(event checkertest.Rule) {
	if !slices.Contains(j.counted, event) {
		j.counted = append(j.counted, event)
		j.w.checks(event)
	}
}

// parts is what the owner has asked to sell of a position.
type parts struct {
	asked   time.Duration // when the first request that may have been accepted was sent, or 0
	known   time.Duration // until when the latest one may be on its way
	maySell float64       // the quantity that may still be sold
	mayKeep float64       // the least that the owner may have asked to keep
	keep    float64       // the quantity down to which it must be sold, or 0
	due     time.Duration // since when
	final   time.Duration // from when it must buy nothing more, or 0
}

func (j *judge) lotOf(b *ownBook, number int) (l *lot) {
	j.observe(func() { l = b.lots[number] })
	return l
}

// isCalm reports whether nodes certainly know a book's coins and the price, and have carried out the earlier commands.
func (j *judge) isCalm(b *ownBook) (calm bool) {
	j.observe(func() {
		calm = !b.market.untracked && j.now > max(j.active+2*time.Second, j.disturbedUntil, j.unansweredUntil, b.market.unwatchedUntil)
	})
	return calm
}

// checkRefused applies soldAsAsked to the answer to a request that must be refused.
func (j *judge) checkRefused(b *ownBook, err error, what string) {
	j.observe(func() {
		j.w.checks(soldAsAsked + " (refusals)")
		if err == nil {
			j.violate(soldAsAsked, "%s has accepted %s", b, what)
		}
	})
}

// askPart is called before a request to sell a share of the coins that the owner sees, or with 0 of those that are held. It returns nil
// if the part or the rest would be too small to judge.
func (j *judge) askPart(b *ownBook, number int, seen, share float64) (answered func(accepted, repeated bool)) {
	// A portfolio that is still trading takes the share of another quantity than the owner sees.
	exact := b.strategy.kind != weighted || j.isCalm(b)
	j.observe(func() {
		l := b.lots[number]
		if l == nil {
			answered = func(bool, bool) {}
			return
		}
		seen = cmp.Or(seen, l.held)
		if seen*min(share, 1-share)*b.market.price < leastPart {
			return
		}
		p, before, keep, bought := &l.parts, l.parts, seen*(1-share), l.bought-max(0, l.held-seen)
		more := max(0, max(seen, l.held)-keep-p.maySell)
		p.asked, p.known, p.maySell, p.mayKeep = cmp.Or(p.asked, j.now), forever, p.maySell+more, min(cmp.Or(p.mayKeep, keep), keep)
		answered = func(accepted, repeated bool) {
			j.observe(func() {
				j.active, p.known = j.now, j.known()
				switch {
				case accepted && exact:
					p.keep, p.due = keep+l.bought-bought, j.now
					j.forbidPurchases(b, l, share)
				case !accepted && !repeated:
					p.asked, p.known, p.maySell, p.mayKeep = before.asked, before.known, p.maySell-more, before.mayKeep
				}
			})
		}
	})
	if answered != nil && !exact {
		j.rebalance([]*ownBook{b})
		j.observe(func() {
			b.change(soldShare(share), false, 0)
			b.shares = append(b.shares, share)
		})
	}
	return answered
}

// forbidPurchases takes an accepted part. It ends a position's purchases, or lowers a portfolio's target.
func (j *judge) forbidPurchases(b *ownBook, l *lot, share float64) {
	if b.strategy.kind != weighted {
		l.parts.final = cmp.Or(l.parts.final, j.known())
		return
	}
	b.rebalancing = 0
	b.change(soldShare(share), true, j.known())
}

func soldShare(share float64) func(*intent) {
	return func(i *intent) { i.sold = 1 - (1-i.sold)*(1-share) }
}

// diluteParts takes a portfolio's new money, of which no part was sold.
func (j *judge) diluteParts(s *ownStrategy, i *intent, deposit float64) {
	if i.sold == 0 || deposit <= 0 {
		return
	}
	value := i.budget
	for _, b := range j.booksOf(s) {
		value += b.cash
		for _, l := range b.lots {
			value += l.sign * l.held * b.market.price
		}
	}
	value = max(0, value)
	i.sold *= value / (value + deposit)
}

// add takes a purchase. One that overtakes a request may be sold with its part, and need not be.
func (p *parts) add(now time.Duration, quantity float64) {
	if now < p.known {
		p.maySell += quantity
	}
	if p.keep > 0 {
		p.keep += quantity
	}
}

func (p *parts) forbidPurchase(now time.Duration) bool { return p.final != 0 && now > p.final }

// owesPart reports whether an accepted part has yet to be sold.
func (l *lot) owesPart(price float64) bool {
	return l.parts.keep > 0 && (l.held-l.parts.keep)*price >= dustValue
}

// sellPart takes the fill of a part, and reports whether the owner has asked for it.
func (j *judge) sellPart(b *ownBook, l *lot, quantity float64) bool {
	j.countPart(b)
	within := func(asked float64) bool { return (quantity-asked)*b.market.price < dustValue }
	asked := l.parts.asked != 0 && within(l.parts.maySell)
	l.parts.maySell = max(0, l.parts.maySell-quantity)
	slices.Sort(b.shares)
	if at := slices.IndexFunc(b.shares, func(share float64) bool { return within(share * l.held) }); at >= 0 && !asked {
		b.shares, asked = slices.Delete(b.shares, at, at+1), true
	}
	return asked
}

func (j *judge) countPart(b *ownBook) {
	j.count(soldPart)
	if b.strategy.kind == weighted {
		j.count(portfolioPart)
	}
	if everyIntent(b.settled, func(i *intent) bool { return i.status == stopped }) {
		j.count(stoppedPart)
	}
}

// solvedUnsold reports whether an alert that starts with text calls a position's sale solved, and cannot mean a part that was sold.
func (j *judge) solvedUnsold(l *lot, text string) bool {
	return slices.ContainsFunc(j.alerts(), func(a line) bool {
		meansPart := l.parts.asked != 0 && l.filled > l.parts.asked && a.at < max(l.filled, j.disturbedUntil, j.unansweredUntil)+2*alertBound
		return strings.HasPrefix(a.text, text) && !meansPart
	})
}

// yieldsToPart reports whether a part explains a missing limit sale: those up to its price offer all that the owner keeps.
func (j *judge) yieldsToPart(o *missingOrder, l *lot) bool {
	offered := j.offered(o.book, o.id.Lot, o.Price.InexactFloat64()*(1+slack))
	return l.parts.asked != 0 && (min(l.held, l.parts.mayKeep)-offered)*o.book.market.price < dustValue
}

// buysPartBack reports whether a portfolio's position exceeds what its parts have left of its weight. Its prices can be seconds old.
func (j *judge) buysPartBack(b *ownBook, i *intent) bool {
	l := b.lots[0]
	if i.sold == 0 || l == nil {
		return false
	}
	j.w.checks(boughtAsAsked + " (after a portfolio's part)")
	former := func(m *ownMarket) float64 {
		if j.now < max(m.moved, m.unwatchedUntil)+restPeriod {
			return cmp.Or(m.former, m.price)
		}
		return m.price
	}
	value := i.budget
	for _, member := range j.booksOf(b.strategy) {
		if member.market.untracked {
			return false
		}
		value += member.cash
		for _, l := range member.lots {
			value += l.held * max(l.sign*member.market.price, l.sign*former(member.market))
		}
	}
	return l.held*min(b.market.price, former(b.market))/max(1, l.leverage) > 1.03*math.Abs(i.weight)*(1-i.sold)*value+dustValue
}

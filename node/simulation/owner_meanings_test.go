package simulation_test

import (
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/api"
)

// These methods record the meanings that do not change an intent.

// exists reports whether the owner has certainly started a book, and not removed it.
func (j *judge) exists(b *ownBook) (exists bool) {
	j.observe(func() { exists = everyIntent(b.settled, func(i *intent) bool { return i.budget > 0 }) })
	return exists
}

// holds reports whether a book holds coins that nothing may be selling.
func (j *judge) holds(books []*ownBook) (holds bool) {
	j.observe(func() {
		for _, b := range books {
			for _, l := range b.lots {
				holds = holds || !l.mayExit && !l.mayPlan
			}
		}
	})
	return holds
}

// restart means "start again", which allows purchases after a pause or a sale at the exchange.
func (j *judge) restart(books []*ownBook) {
	j.observe(func() {
		for _, b := range books {
			b.pausedSince, b.abandonedFrom = 0, 0
			b.soldUnseen = false
			b.ending = bookEnd{mayCome: b.ending.mayCome}
			j.forgetSale(b)
		}
	})
}

// notStopped takes the warnings of a stop. They can tell the owner that it does not reach a basket.
func (j *judge) notStopped(books []*ownBook, warnings []string) {
	j.observe(func() {
		for _, b := range books {
			if strings.Contains(strings.Join(warnings, " "), "basket "+b.strategy.name+" can still choose") {
				b.change(func(i *intent) { i.status = running }, false, 0)
			}
		}
	})
}

// forgetSale ends the wait for the alert about a sale at the exchange. That says that the book buys no more, which is no
// news once the owner has stopped it, and false after a start.
func (j *judge) forgetSale(b *ownBook) {
	j.expected = slices.DeleteFunc(j.expected, func(e expectation) bool { return e.explanation == soldOutside(b) })
}

func soldOutside(b *ownBook) string {
	return "the owner has sold the coins of " + b.String() + " at the exchange"
}

// rebalance allows a portfolio to sell for new weights or a new budget.
func (j *judge) rebalance(books []*ownBook) {
	j.observe(func() {
		for _, b := range books {
			b.weighted, b.rebalancing = j.known(), j.known()+actBound
			if l := b.lots[0]; l != nil && b.strategy.kind == weighted {
				l.parts.keep = 0 // the new target replaces a part that is still due
			}
		}
	})
}

// orderSale is called before a command to sell. allow notes the reason in a position, and reports whether all of it is meant.
// confirm takes whether the command was accepted.
func (j *judge) orderSale(b *ownBook, allow func(number int, l *lot) bool) (confirm func(accepted bool)) {
	var meant []*lot
	mark := func() {
		for number, l := range b.lots {
			if allow(number, l) {
				meant = append(meant, l)
			}
		}
	}
	j.observe(mark)
	return func(accepted bool) {
		j.observe(func() {
			for _, l := range meant {
				if j.active = j.now; accepted {
					l.becomeDue(j.now, "the owner has ordered its sale")
				}
			}
			mark() // a purchase can have filled meanwhile
		})
	}
}

// withdraw is called before the owner ends an order of some books, and done after that.
func (j *judge) withdraw(books ...*ownBook) (done func()) {
	until := func(at func() time.Duration) {
		j.observe(func() {
			for _, b := range books {
				b.withdrawnUntil = at()
			}
			j.missing = slices.DeleteFunc(j.missing, func(o *missingOrder) bool { return slices.Contains(books, o.book) })
		})
	}
	until(func() time.Duration { return forever })
	return func() { until(j.known) }
}

// replaceSales is called before a manual sale, and done after it. It takes the place of the limit sales that are missing by then.
func (j *judge) replaceSales(b *ownBook) (done func()) {
	var before []*missingOrder
	j.observe(func() { before = slices.Clone(j.missing) })
	return func() {
		j.observe(func() {
			j.missing = slices.DeleteFunc(j.missing, func(o *missingOrder) bool {
				return o.book == b && o.Side == exchange.Sell && slices.Contains(before, o)
			})
		})
	}
}

// touch is setPrice for a single small trade. Call returned once the price is back. A take-profit that rests at the exchange sells what
// that trade takes, and is no reason to sell the rest for less.
func (j *judge) touch(m *ownMarket, price float64) (returned func()) {
	var resting []*lot
	j.observe(func() {
		for _, b := range j.booksIn(m) {
			for number, l := range b.lots {
				settled := j.now > max(b.changed, j.disturbedUntil, j.active+time.Second)
				nearer := l.mayTakeProfit(b.inForce(j.now), price*(1-2*slack))
				if settled && !l.mayExit && !nearer && (l.held-j.offered(b, number, price))*price < dustValue {
					resting = append(resting, l)
				}
			}
		}
	})
	j.setPrice(m.name, price)
	return func() {
		j.observe(func() {
			for _, l := range resting {
				l.mayExit = false
			}
		})
	}
}

// tradeBeside is called before the owner buys other coins at the exchange. It reports false if they could hide that coins are missing.
func (j *judge) tradeBeside(m *ownMarket) (ok bool) {
	j.observe(func() { ok, j.transfers = !m.untracked, true })
	return ok
}

func (j *judge) otherCoins(m *ownMarket) (quantity float64) {
	j.observe(func() { quantity = m.other })
	return quantity
}

// webhookAnswered takes the outcome of a webhook message. Nobody reads its answer, so a refusal needs an alert.
func (j *judge) webhookAnswered(s *ownStrategy, err error) {
	if refused, ok := errors.AsType[*api.StatusError](err); ok && (refused.Status == http.StatusBadRequest || refused.Status == http.StatusConflict) {
		j.observe(func() { j.expect(dueIsSold, "a webhook message was refused", "signal refused", s.name) })
	}
}

// resume restarts the loss limits that were reached.
func (j *judge) resume() {
	j.observe(func() {
		settled := !slices.ContainsFunc(j.markets, func(m *ownMarket) bool { return j.now < max(m.moved, j.blindUntil)+stopOrderBound })
		j.limits.resume(j.profit(), settled)
	})
}

// sellOutside is called before the owner sells all coins of a symbol at the exchange.
func (j *judge) sellOutside(m *ownMarket) {
	j.observe(func() {
		for _, b := range j.booksIn(m) {
			if len(b.lots) > 0 && !m.untracked {
				b.abandonedFrom, b.abandoned = max(j.now, m.unwatchedUntil)+actBound, slices.Collect(maps.Keys(b.lots))
				selling := slices.ContainsFunc(slices.Collect(maps.Values(b.lots)), func(l *lot) bool { return l.mayExit || l.mayPlan })
				alert := m.name + ", strategy " + b.strategy.name + ":"
				told := j.stands(0, "sold elsewhere", alert) || j.stands(0, m.name, b.strategy.name, "switched off") // a new script starts nothing
				if !selling && !told && everyIntent(b.settled, func(i *intent) bool { return i.status == running && !i.script.isBroken() }) {
					j.expect(boughtAsAsked, soldOutside(b), "sold elsewhere", alert)
				}
			}
			for _, l := range b.lots { // the proceeds belong to the book
				b.cash += l.sign * l.held * m.price
				sold := l.held
				l.gained, l.held = l.gained+l.sign*sold*(m.price-l.average), 0
				j.exemptLoss(b, l, sold)
			}
			clear(b.lots)
			j.realize(b.strategy)
		}
		m.soldFor = !m.untracked
		m.untracked, j.transfers, j.limits.unobservable = true, true, true
	})
}

// untrack ends the rules about a symbol's single positions, before the owner buys what a restore will lose.
func (j *judge) untrack(m *ownMarket) {
	j.observe(func() {
		m.untracked, m.soldFor = true, false
		for _, b := range j.booksIn(m) {
			if b.strategy.kind == manualOrders {
				b.change(func(i *intent) { i.status = running }, false, 0)
				b.abandonedFrom = 0
			}
		}
	})
}

// share ends the rules about a perpetual's single positions, before the owner trades it at the exchange. Those of
// futuresAccount go on.
func (j *judge) share(m *ownMarket) {
	j.untrack(m)
	j.observe(func() {
		j.transfers, j.limits.unobservable, j.calmUntil = true, true, 0
		for _, b := range j.booksIn(m) {
			clear(b.lots)
		}
	})
}

// unwatch notes that nodes may see no trades of a symbol for a time.
func (j *judge) unwatch(m *ownMarket, d time.Duration) {
	j.delayOrders(d)
	j.observe(func() { m.unwatchedUntil, j.limits.unobservable = max(m.unwatchedUntil, j.now+d+failoverBound), true })
}

// prolongUnwatched repeats unwatch for the symbols that the owner has switched off.
func (j *judge) prolongUnwatched() {
	for _, m := range j.markets {
		var off bool
		j.observe(func() { off = m.switchedOff })
		if off {
			j.unwatch(m, time.Second)
		}
	}
}

// loseMembers is untrack for the symbols that a basket may have chosen, and has bought, since a backup.
func (j *judge) loseMembers(backup time.Duration) {
	j.observe(func() {
		chosen := (backup-commandLag)/time.Minute < j.now/time.Minute
		for _, b := range j.books {
			if chosen && b.strategy.kind == rotating && !b.strategy.given && b.ordered > backup {
				b.market.untracked, b.market.soldFor = true, false
			}
		}
	})
}

// restore is called before all nodes are replaced with those of a backup. The restore command warns about what is lost.
func (j *judge) restore(halted bool) {
	var calm bool
	j.observe(func() {
		calm = j.now > max(j.disturbedUntil, j.unansweredUntil) && !slices.ContainsFunc(j.markets, func(m *ownMarket) bool { return m.untracked })
	})
	j.blind(outcomeWait + restartBound)
	j.observe(func() {
		if j.transfers, j.limits.unobservable, j.expected, j.missing = true, true, nil, nil; calm {
			j.w.checks(figuresTrue)
			j.calmFrom, j.calmUntil = j.now, j.blindUntil
		}
		for _, b := range j.books {
			b.pausedSince, b.abandonedFrom, b.withdrawnUntil, b.ceiling = 0, 0, j.known(), nil
			for number := range b.closed {
				b.closed[number] = false
			}
			if b.strategy.kind == weighted { // its latest exits and signals are lost
				b.change(func(i *intent) { i.weight = 0.5 }, false, 0)
			}
			if halted {
				b.change(func(i *intent) { i.halt = "halt" }, true, j.now)
			}
			for _, l := range b.lots {
				l.trailed, l.mustTrail, l.due, l.closing, l.moving.raised = 0, false, 0, 0, nil
			}
		}
	})
}

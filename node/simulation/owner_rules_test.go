package simulation_test

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/node/checkertest"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
)

// The eight rules. None of them names a command.
const (
	// stopsHold: a held position's stop is never looser than the owner asked for, unless a warning or an alert says so.
	stopsHold checkertest.Rule = "stops-hold"
	// dueIsSold: within 30 seconds of an accepted sale or an exit, the coins are sold, or a critical alert says that they are not.
	dueIsSold checkertest.Rule = "due-is-sold"
	// boughtAsAsked: nothing is bought after a stop, halt, loss limit, pause, sale at the exchange or portfolio's exit, or beyond a budget.
	boughtAsAsked checkertest.Rule = "bought-as-asked"
	// figuresTrue: holdings, profit, a portfolio's value and alerts match the journal.
	figuresTrue checkertest.Rule = "figures-true"
	// soldAsAsked: every sale has an exit, a command, a rebalancing or the strategy's plan as its reason.
	soldAsAsked checkertest.Rule = "sold-as-asked"
	// ordersStay: a limit order of the owner, a stopped strategy or a deal that ends unasked returns, or an alert says that it has not.
	ordersStay checkertest.Rule = "orders-stay"
	// shownRests: a stop or target that is shown rests at the exchange, or the answer says that a node watches it. Nodes that shut down
	// leave the stop orders there, or say which are missing.
	shownRests checkertest.Rule = "shown-means-resting"
	// runningBuys: after the last command, a running strategy whose money is idle buys at its next chance, or a standing alert says why not.
	runningBuys checkertest.Rule = "running-means-buying"
)

var ownerRules = []checkertest.Rule{
	stopsHold, dueIsSold, boughtAsAsked, figuresTrue, soldAsAsked, ordersStay, shownRests, runningBuys, catchesUp,
}

// stopOrderBound is the time for a stop order to follow a change. It waits ten seconds for further fills.
const stopOrderBound = 15 * time.Second

func (j *judge) violate(rule checkertest.Rule, format string, args ...any) {
	if j.broken == "" {
		j.broken, j.violation = rule, fmt.Sprintf("at %.1f: %s", j.now.Seconds(), fmt.Sprintf(format, args...))
	}
}

// exempt counts the use of an exemption from a rule.
func (j *judge) exempt(rule checkertest.Rule, why string) {
	j.w.applies(rule+checkertest.Rule(" ("+why+")"), true)
}

func (j *judge) failed() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.broken != ""
}

// report passes the first violation to the recorder, which may be holding its lock when the judge finds it.
func (j *judge) report() {
	if j.failed() {
		j.w.recorder.addViolation(string(j.broken), "%s", j.violation)
	}
}

// waits reports whether a rule has yet to be decided.
func (j *judge) waits() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.waiting && j.broken == ""
}

func (b *ownBook) String() string { return b.strategy.name + " in " + b.market.name }

// stands reports whether the owner has an alert with all the words that came at a time or later, and no message that it has ended.
// Of several alerts with the same kind and symbol, the others end first.
func (j *judge) stands(since time.Duration, words ...string) bool {
	open, wanted := make(map[string]int), make(map[string]int) // by kind and symbol
	for _, l := range j.alerts() {
		state, rest, _ := strings.Cut(l.text, ": ")
		name := strings.TrimSpace(rest[:strings.IndexAny(rest+":", ":,(")])
		if state == "Solved" || state == "No longer due" {
			open[name] = max(open[name]-1, 0)
			wanted[name] = min(wanted[name], open[name])
		} else if state != "CRITICAL" && state != "WARNING" && state != "NOTICE" {
			continue // a message about a trade excuses nothing
		} else if open[name]++; l.at >= since && !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(l.text, word) }) {
			wanted[name]++
		}
	}
	return slices.ContainsFunc(slices.Collect(maps.Values(wanted)), func(n int) bool { return n > 0 })
}

// hasAlert reports whether a delivered alert starts with text, and came at a time or later.
func (j *judge) hasAlert(since time.Duration, text string) bool {
	return slices.ContainsFunc(j.alerts(), func(a line) bool { return a.at >= since && strings.HasPrefix(a.text, text) })
}

// checkSale applies dueIsSold to a position.
func (j *judge) checkSale(b *ownBook, number int, all []intent) {
	l, m, watched := b.lots[number], b.market, j.now >= j.blindUntil
	if l.exit.track(j.now, watched && l.mustExit(all, j.now, m.price)) >= quietTime {
		l.becomeDue(time.Duration(l.exit), "an exit applies")
	}
	// A new owner of the symbol decides on the same candle, as long as that is the latest.
	switch decided := max(l.closing+20*time.Second, j.blindUntil+quietTime, m.unwatchedUntil+quietTime); {
	case l.closing == 0:
	case b.changed > l.closing || decided > l.closing+55*time.Second:
		l.closing = 0
	case j.now >= decided:
		l.becomeDue(decided-20*time.Second, "its script sells")
		l.closing = 0
	}
	if j.solvedUnsold(l, fmt.Sprintf("Solved: not sold %s, %s/%d ", m.name, b.strategy.name, l.position)) {
		j.violate(figuresTrue, "the sale of lot %d of %s is reported as solved, and it holds %.3f", number, b, l.held)
	}
	since, why := time.Duration(l.due), l.dueFor
	if l.flat.track(j.now, b.strategy.kind == weighted && everyIntent(all, func(i *intent) bool { return i.weight == 0 && i.status != stopped })); since == 0 {
		since, why = time.Duration(l.flat), "its weight is 0"
	}
	if l.broken.track(j.now, everyIntent(all, func(i *intent) bool { return i.script.isBroken() && i.status != stopped })); since == 0 {
		since, why = time.Duration(l.broken), "its script cannot decide"
	}
	if since == 0 && l.owesPart(m.price) {
		since, why = l.parts.due, "a part has been due"
	}
	j.waiting = j.waiting || l.exit != 0 && l.due == 0 || l.closing != 0
	switch {
	case since == 0:
	case j.excuses(b, forUnsoldCoins):
		if !l.excused && j.now > since+actBound {
			j.exempt(dueIsSold, "critical alert")
			l.excused = true
		}
		j.waiting = j.waiting || !l.excused || j.now < j.unansweredUntil+2*actBound
	case j.now <= max(since, j.blindUntil)+actBound:
		j.waiting = true
	case l.dueFor == "an exit applies" && l.exit == 0 && j.hasAlert(since, "No longer due: not sold "+m.name+", "+b.strategy.name):
		j.exempt(dueIsSold, "told that the price has recovered")
		l.due = 0
	default:
		j.violate(dueIsSold, "%s still holds %.3f in lot %d, although %s since %.1f, and no critical alert says so",
			b, l.held, number, why, since.Seconds())
	}
}

func (l *lot) becomeDue(at time.Duration, why string) {
	if l.due == 0 {
		l.due, l.dueFor = timer(at), why
	}
}

// covers reports whether the open stop orders of a position sell it all at a price, or earlier.
func (j *judge) covers(b *ownBook, number int, stop, margin float64) bool {
	l, quantity := b.lots[number], 0.0
	for _, o := range j.orders {
		if o.book == b && o.id.Lot == number && o.Type.HasStopPrice() && l.beyond(stop, o.StopPrice.InexactFloat64(), -margin) {
			quantity += o.Quantity.InexactFloat64()
		}
	}
	return quantity > 0 && (l.held-quantity)*b.market.price < dustValue
}

// checkStopOrders applies stopsHold to a position's orders at the exchange.
func (j *judge) checkStopOrders(b *ownBook, number int, all []intent) {
	l := b.lots[number]
	stop, _ := l.requiredStops(all, 0)
	stop = l.tighter(stop, j.followTrailingStop(l, all))
	if stop > 0 && !l.stopCounted {
		j.w.checks(stopsHold)
		l.stopCounted = true
	}
	lacking := l.uncovered.track(j.now, stop > 0 && !l.mayExit && j.now >= j.blindUntil && !j.covers(b, number, stop, slack))
	since, bound := time.Duration(l.uncovered), stopOrderBound
	if since < j.disturbedUntil+actBound {
		bound = alertBound
	}
	switch {
	case since == 0:
	case lacking <= bound:
		j.waiting = true
	case j.excuses(b, forMissingStop):
		j.exempt(stopsHold, "alert")
		l.uncovered = 0
	default:
		j.violate(stopsHold, "lot %d of %s has had no stop order at %.2f for %v, and no alert says so", number, b, stop, lacking.Round(time.Second))
	}
}

// loosens reports whether a change would certainly loosen the stop of a held position. asked has the parts that are meant to.
func (j *judge) loosens(books []*ownBook, asked, change func(*intent)) (loosens bool) {
	j.observe(func() {
		for _, b := range books {
			before := b.inForce(j.now)
			if len(before) > 1 || b.market.untracked {
				continue
			}
			wanted, after := before[0], before[0]
			asked(&wanted)
			change(&after)
			for _, l := range b.lots {
				from, _ := l.requiredStops([]intent{wanted}, 0)
				present, _ := l.requiredStops(before, 0)
				from, _ = l.extremes([]float64{from, present}) // a stop that stays where it is has not been loosened
				to, _ := l.requiredStops([]intent{after}, 0)
				must, may := l.ownStops()
				loosens = loosens || from > 0 && !l.mayExit && !l.mayPlan && must == may && (to == 0 || l.beyond(to, from, slack))
			}
		}
	})
	return loosens
}

// checkWarned applies stopsHold to the answer to a command that loosens a stop without being meant to.
func (j *judge) checkWarned(warnings []string) {
	j.observe(func() {
		j.w.checks(stopsHold)
		if !slices.ContainsFunc(warnings, warnsOfLooserStop.MatchString) {
			j.violate(stopsHold, "a command has loosened a stop that the owner has not named, and its warnings are %q", warnings)
		}
	})
}

// checkPurchase applies boughtAsAsked to a buy order or its fill. position is nil if it holds nothing yet.
func (j *judge) checkPurchase(b *ownBook, position *lot, leg int, e *sim.JournalEntry) {
	j.checkEnd(b, e)
	filled := e.Event == sim.JournalFill
	if filled && e.Type != exchange.Market && j.now < j.disturbedUntil+commandLag {
		j.exempt(boughtAsAsked, "a fault may have kept the order from being cancelled")
		return
	}
	j.w.checks(boughtAsAsked)
	all, s := b.inForce(j.now), b.strategy
	var own, spent, total float64
	for _, other := range j.books {
		for _, l := range other.lots {
			cost := l.held * l.average
			if l.perpetual {
				cost /= l.leverage
			}
			if total += cost; other.strategy == s {
				own += cost
			}
		}
		if other.strategy == s {
			spent -= other.cash
		}
	}
	sized := filled // at the price of its fill
	if filled && onPerpetuals() && j.now-b.market.moved < time.Second {
		sized = false
		j.exempt(boughtAsAsked, "contracts were counted before the price moved")
	}
	within := func(used, budget float64) bool { return !sized || used <= 1.03*budget+dustValue }
	withinBudget := anyIntent(all, func(i *intent) bool { return within(own, j.allowed(s, i)) })
	if b.deal != nil { // a deal keeps the budget with which it has begun
		withinBudget = within(own, j.dealBudget(s))
	}
	if everyIntent(all, func(i *intent) bool { return i.status == finishing }) {
		j.w.checks(finishingPurchase)
	}
	forbidden := ""
	switch {
	case !anyIntent(all, func(i *intent) bool { return i.mayOrder(leg) }):
		forbidden = "it is stopped or halted"
	case s.kind == weighted && !anyIntent(all, func(i *intent) bool { return i.weight != 0 }):
		forbidden = "its weight is 0"
	case position != nil && !b.market.untracked && position.parts.forbidPurchase(j.now):
		forbidden = "the owner has sold a part of that position"
	case position != nil && !b.market.untracked && position.isTrailing():
		forbidden = "its trail has started"
	case leg >= strategy.FirstAddedLeg && b.deal != nil && j.now > b.deal.addsUntil:
		forbidden = "the owner has withdrawn the added funds"
	case sized && everyIntent(all, func(i *intent) bool { return j.buysPartBack(b, i) }):
		forbidden = "the owner has sold that share of its weight"
	case b.pausedSince != 0 && j.now > b.pausedSince:
		forbidden = "it pauses after an exit or a loss"
	case b.soldUnseen, b.abandonedFrom != 0 && j.now > max(b.abandonedFrom, j.disturbedUntil+actBound):
		forbidden = "the owner has sold its coins at the exchange"
	case len(j.limits.reached) > 0 && !j.limits.unobservable:
		forbidden = fmt.Sprint("a loss limit was reached: ", j.limits.reached)
	case !anyIntent(all, func(i *intent) bool { return i.budgetLimit == 0 || within(total, i.budgetLimit) }):
		forbidden = fmt.Sprintf("all books have then spent %.0f", total)
	case s.kind == weighted && !onPerpetuals() && !anyIntent(all, func(i *intent) bool { return within(spent, i.budget) }):
		forbidden = fmt.Sprintf("it has then spent %.0f more than it has got", spent)
	case s.kind != weighted && s.kind != manualOrders && !withinBudget:
		forbidden = fmt.Sprintf("it then holds coins for %.0f", own)
	}
	if forbidden != "" {
		j.violate(boughtAsAsked, "%s buys, although %s", b, forbidden)
	}
}

// checkReason applies soldAsAsked to a fill. The leg in the order id distinguishes exits from the strategy's sales.
func (j *judge) checkReason(b *ownBook, l *lot, leg int, e *sim.JournalEntry) {
	if b.market.untracked {
		j.exempt(soldAsAsked, "coins have left the account")
		return
	}
	j.w.checks(soldAsAsked)
	if l.due != 0 || l.exit != 0 || l.flat != 0 || l.closing != 0 {
		j.w.checks(dueIsSold)
	}
	justified := l.mayPlan
	switch s := b.strategy; {
	case leg == strategy.ForcedLeg:
		justified = true
		alert := map[bool]string{true: "CRITICAL: liquidation ", false: "WARNING: forced close "}[onPaper() || strings.HasPrefix(e.ClientOrderID, "autoclose")]
		j.expect(soldAsAsked, "the exchange has closed contracts of "+b.String(), alert+b.market.name)
		if !l.mayExit { // the book closes the rest
			l.mayExit, l.mayExitAt = true, j.now
		}
	case leg == strategy.PartLeg, leg == portfolio.PartLeg && s.kind == weighted:
		justified = j.sellPart(b, l, e.Quantity.InexactFloat64())
	case leg > strategy.MaxLeg:
		justified = l.mayExit
		j.countOwnExit(l, e.Price.InexactFloat64())
	case s.kind == weighted:
		justified = j.now < max(b.rebalancing, j.disturbedUntil+outcomeWait) || anyIntent(b.inForce(j.now), func(i *intent) bool { return i.drifts || i.weight == 0 })
	case s.hasScript() && leg == 1:
		l.offerSold += e.Quantity.InexactFloat64()
		justified = (e.Price.InexactFloat64() >= offerPrice || l.mayExit) && l.offerSold < offerQuantity+0.01
	case s.base == "dca":
		reached := l.perpetual && l.moving.reachedTarget // a sale that the price has passed is a market order
		justified = (e.Type != exchange.Market || reached) && l.moving.mayOffer
	case s.base != "": // the judge computes no indicators
		justified = e.Type != exchange.Market || s.base == "trend" || s.base == "reversion"
	}
	if !justified {
		j.violate(soldAsAsked, "%s has sold %s at %s with order %s, for no reason", b, e.Quantity, e.Price, e.ClientOrderID)
	}
}

// expect demands a new alert with some words.
func (j *judge) expect(rule checkertest.Rule, explanation string, words ...string) {
	j.w.checks(rule)
	j.expected = append(j.expected, expectation{rule, words, j.now - time.Second, explanation})
}

// checkAlerts checks that the expected alerts arrive, and no false ones.
func (j *judge) checkAlerts() {
	j.expected = slices.DeleteFunc(j.expected, func(e expectation) bool { return j.stands(e.since, e.words...) })
	for _, e := range j.expected {
		if j.waiting = true; j.now > max(e.since, j.blindUntil)+alertBound {
			j.violate(e.rule, "at %.1f %s, and no alert has followed", e.since.Seconds(), e.explanation)
		}
	}
	if j.now < j.calmUntil {
		j.waiting = true
		for _, kind := range []string{"orders differ", "coins differ", "unprotected"} {
			if j.stands(j.calmFrom, "CRITICAL: "+kind) {
				j.violate(figuresTrue, "the restored cluster has raised the alarm %q during its own wait", kind)
			}
		}
	}
}

// figures are the answers that figuresTrue compares with the journal.
type figures struct {
	positions []*api.Position
	overview  api.Overview
	baskets   []api.Basket
}

// isQuiet reports whether nothing has happened since quietTime before a time.
func (j *judge) isQuiet(at time.Duration) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return at >= max(j.active, j.blindUntil)+quietTime
}

func (j *judge) checkFigures(f *figures) {
	j.observe(func() {
		comparable := true
		for _, m := range j.markets[:len(ownerCoins)] {
			shown := 0.0
			for _, p := range f.positions {
				if p.Symbol == m.name {
					shown += p.Signed(p.Held).InexactFloat64()
				}
			}
			same := math.Abs(shown-m.held)*m.price < dustValue*2
			switch {
			case m.untracked:
				comparable = comparable && same && m.soldFor
			case same:
				j.checkShownStops(m, f.positions)
				comparable = comparable && j.now > m.unwatchedUntil+quietTime
			case j.now < max(j.disturbedUntil, j.unansweredUntil),
				slices.ContainsFunc(j.booksIn(m), func(b *ownBook) bool { return j.excuses(b, forWrongHolding) }):
				j.exempt(figuresTrue, "fault or alert")
				comparable = false
			default:
				j.violate(figuresTrue, "the positions in %s hold %.3f, and the account %.3f", m.name, shown, m.held)
			}
		}
		if comparable && j.now >= max(j.disturbedUntil, j.unansweredUntil) {
			j.checkMoney(f)
		}
	})
}

// checkShownStops applies stopsHold and shownRests to what the positions of a symbol show.
func (j *judge) checkShownStops(m *ownMarket, positions []*api.Position) {
	for _, b := range j.booksIn(m) {
		for _, p := range positions {
			l := b.lots[p.Lot]
			if p.Symbol != m.name || p.Book != b.strategy.name || l == nil || p.Protection == nil {
				continue
			}
			j.checkShownOrders(b, p)
			shown := p.StopPrice.InexactFloat64()
			if _, stop := l.requiredStops(b.inForce(j.now), 0.11); stop > 0 && !l.mayExit {
				if j.w.checks(stopsHold); shown == 0 || l.beyond(shown, stop, slack) {
					j.violate(stopsHold, "lot %d of %s shows a stop at %.2f, and the owner means %.2f", p.Lot, b, shown, stop)
				}
			}
		}
	}
}

// checkMoney applies figuresTrue to the profit and to the value of a portfolio.
func (j *judge) checkMoney(f *figures) {
	j.w.checks(figuresTrue)
	shown, tolerance := 0.0, 2+0.001*j.volume+j.lateBills
	for _, a := range f.overview.Assets {
		shown += a.Realized.Add(a.Unrealized).InexactFloat64()
	}
	if math.Abs(shown-j.profit()) > tolerance {
		j.violate(figuresTrue, "the profit is shown as %.2f, and is %.2f", shown, j.profit())
	}
	for _, shown := range f.baskets {
		books := slices.DeleteFunc(j.booksOf(nil), func(b *ownBook) bool { return b.strategy.name != shown.Name })
		all := books[0].inForce(j.now)
		value := all[0].budget
		for _, b := range books {
			if value += b.cash; b.market.untracked || j.now < max(b.market.moved, b.market.unwatchedUntil)+stopOrderBound || len(all) > 1 {
				value = math.NaN() // its prices are up to ten seconds old
			}
			for _, l := range b.lots {
				value += l.sign * l.held * b.market.price
			}
		}
		if shown.Value != nil && math.Abs(shown.Value.InexactFloat64()-value) > tolerance+2*dustValue {
			j.violate(figuresTrue, "portfolio %s is shown as worth %s, and is worth %.2f", shown.Name, shown.Value, value)
		}
	}
}

// checkTransfers applies figuresTrue to a comparison of the books with the account.
func (j *judge) checkTransfers(all []api.Difference) {
	j.observe(func() {
		if !j.w.applies(figuresTrue, j.transfers || j.unansweredUntil > 0) {
			return
		}
		for _, d := range all {
			if !d.Problem && d.Order == "" {
				j.violate(figuresTrue, "reconcile reports a transfer that never happened: %s", d.Text)
			}
		}
	})
}

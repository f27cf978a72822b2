package simulation_test

import (
	"fmt"
	"math"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/checkertest"
	"hedgehog/strategy/trader"
)

// The rules for a grid on a perpetual, beside those of a ladder. They need only the journal, the true prices and the user's commands.
const (
	// withinRange: an entry leaves no more contracts than the lots of all levels.
	withinRange checkertest.Rule = "within-range"
	// lotsOnce: an entry leaves no more lots than there are lines that a recent trade has passed.
	lotsOnce checkertest.Rule = "lots-once"
	// addsWhileOn: a grid that the user has stopped, or whose stop at the stop price has filled, adds nothing until it is started.
	addsWhileOn checkertest.Rule = "adds-while-on"
	// sellsAtLine: a limit sale has the price of a line. Only one that fills at once can have another, which is near the market.
	sellsAtLine checkertest.Rule = "sells-at-line"
	// stopAtPrice: no stop is looser than the stop price.
	stopAtPrice checkertest.Rule = "stop-at-price"
)

// The cases that the runs count.
const (
	severalLots, partialSale checkertest.Rule = "entry for several lots", "sale of a part"
	marketSale, renewal      checkertest.Rule = "sale of a part at the market", "sale after 50 entries"
)

// gridRules must apply in all kinds of seeds with grids.
var gridRules = []checkertest.Rule{
	withinRange, lotsOnce, addsWhileOn, sellsAtLine, stopAtPrice, withinBudget, askedLeverage, severalLots, partialSale, marketSale,
}

// entriesOfPosition is the number of entries after which a grid sells its whole position.
const entriesOfPosition = 50

// gridTerms are what the user has asked of a grid. As in the matrix, the prices are those of a long one, and are mirrored at 100.
type gridTerms struct {
	direction        direction
	best, worst      float64 // the ends of the range
	levels           int
	geometric        bool
	budget           float64
	leverage         int
	stop, takeProfit float64 // takeProfit can be 0
	on               bool
}

// settings returns all of the terms but the status.
func (t gridTerms) settings() fields {
	takeProfit := "0"
	if t.takeProfit > 0 {
		takeProfit = fmt.Sprint(t.direction.mirror(t.takeProfit))
	}
	return fields{"strategy": "grid-" + string(t.direction), "params": t.params(), "budget": fmt.Sprint(t.budget), "leverage": t.leverage,
		"stop_price": fmt.Sprint(t.stopPrice()), "take_profit_price": takeProfit, "pause": "0s"}
}

func (t gridTerms) params() fields {
	lower, upper := t.span()
	spacing := map[bool]string{false: "arithmetic", true: "geometric"}[t.geometric]
	return fields{"lower": fmt.Sprint(lower), "upper": fmt.Sprint(upper), "levels": fmt.Sprint(t.levels), "spacing": spacing}
}

func (t gridTerms) stopPrice() float64 { return t.direction.mirror(t.stop) }

func (t gridTerms) span() (lower, upper float64) {
	best, worst := t.direction.mirror(t.best), t.direction.mirror(t.worst)
	return min(best, worst), max(best, worst)
}

// lines returns the true prices of the lines, the best first. Lot i, from 1, is bought beyond line i and sold at line i-1.
func (t gridTerms) lines() (lines []float64) {
	lower, upper := t.span()
	for i := range t.levels + 1 {
		part := float64(i) / float64(t.levels)
		price := lower + part*(upper-lower)
		if t.geometric {
			price = lower * math.Pow(upper/lower, part)
		}
		lines = append(lines, math.Round(1e4*price)/1e4)
	}
	if t.direction == long {
		slices.Reverse(lines)
	}
	return lines
}

// lot returns the quantity of a level by the manual's formula.
func (t gridTerms) lot() float64 {
	lines, cost := t.lines(), 0.0
	last := lines[t.levels]
	for _, line := range lines[1:] {
		cost += last/float64(t.leverage) + math.Abs(line-last)
	}
	return math.Floor(1000*0.98*t.budget/cost+tolerance) / 1000
}

// passed returns the number of lots whose lines a true price has passed.
func (t gridTerms) passed(price float64) (lots int) {
	for _, line := range t.lines()[1:] {
		if t.direction.sign()*(line-price) > tolerance {
			lots++
		}
	}
	return lots
}

// askedTerms are terms with the time in which they may be in force. While a command has no answer, several are.
type askedTerms struct {
	gridTerms
	until time.Duration // 0: they still may
}

// gridState is what the rules above know of a symbol.
type gridState struct {
	asked    []*askedTerms
	starting bool          // a start may yet be carried out
	ended    time.Duration // when a stop at the stop price has filled since the latest start; 0: none has
	leverage int           // of the latest entry
	entries  int           // of the present position
	// Losses reduce the budget. highest is the best result at the end of a position, and lost the largest fall from it.
	highest, lost float64
	funded        float64 // the funding up to the end of the latest position

	markShift float64       // the fraction by which the mark price differs from the last one
	shifted   time.Duration // since when
	marks     []float64     // the extremes of the mark prices that have differed
}

// expectGrid applies the rules to a symbol. Call it before the first entry.
func (a *futuresAccount) expectGrid(symbol string, terms gridTerms) {
	a.expectLadder(symbol, ladderTerms{direction: terms.direction})
	a.withGrid(symbol, func(c *contracts) { c.grid = &gridState{asked: []*askedTerms{{gridTerms: terms}}} })
}

// withGrid calls use under the account's lock.
func (a *futuresAccount) withGrid(symbol string, use func(*contracts)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	use(a.symbols[symbol])
}

// noteMark takes a change of the mark price's distance from the last price. A mark price at the stop price ends a grid too.
func (a *futuresAccount) noteMark(symbol string, shift float64) {
	a.withGrid(symbol, func(c *contracts) {
		if c == nil || c.grid == nil {
			return
		}
		g := c.grid
		if g.markShift != 0 {
			low, high := c.ladder.pricesSince(g.shifted)
			g.marks = append(g.marks, low*(1+g.markShift), high*(1+g.markShift))
		}
		g.markShift, g.shifted = shift, a.w.now()
	})
}

// since returns the terms that may have been in force at any time from one on.
func (g *gridState) since(from time.Duration) (all []gridTerms) {
	for _, t := range g.asked {
		if t.until == 0 || t.until >= from {
			all = append(all, t.gridTerms)
		}
	}
	return all
}

// present returns the terms that may be in force now.
func (g *gridState) present() []gridTerms { return g.since(math.MaxInt64) }

// ask notes a command before it is sent. Call accepted or refused once that is certain.
func (a *futuresAccount) ask(symbol string, mean func(*gridTerms)) (accepted, refused func()) {
	var meant []gridTerms
	var added []*askedTerms
	a.withGrid(symbol, func(c *contracts) {
		for _, t := range c.grid.present() {
			mean(&t)
			meant = append(meant, t)
			if !slices.Contains(c.grid.present(), t) {
				added = append(added, &askedTerms{gridTerms: t})
				c.grid.asked = append(c.grid.asked, added[len(added)-1])
			}
		}
	})
	end := func(ends func(*askedTerms) bool) {
		a.withGrid(symbol, func(c *contracts) {
			for _, t := range c.grid.asked {
				if t.until == 0 && ends(t) {
					t.until = a.w.now()
				}
			}
		})
	}
	accepted = func() { end(func(t *askedTerms) bool { return !slices.Contains(meant, t.gridTerms) }) }
	refused = func() { end(func(t *askedTerms) bool { return slices.Contains(added, t) }) }
	return accepted, refused
}

// decidedSince returns the earliest time whose prices and settings can have led to an order. Faults can have delayed both.
func (a *futuresAccount) decidedSince(e *sim.JournalEntry) time.Duration {
	sent, known := a.sent[e.ClientOrderID]
	if !known { // an attached stop
		sent = a.w.now()
	}
	from := sent - staleBound
	for from > 0 && a.sighted(e.Symbol, from, sent) < staleBound {
		from -= time.Second
	}
	return from
}

// followGrid takes an entry of the journal, after the ladder has. before is the cluster's former size.
func (a *futuresAccount) followGrid(c *contracts, e *sim.JournalEntry, before float64) {
	id, err := trader.ParseOrderID(e.ClientOrderID)
	switch {
	case err != nil:
	case id.Side == exchange.Buy && e.Event == sim.JournalOrder:
		a.checkGridEntry(c, id, e)
	case id.Side == exchange.Buy && e.Event == sim.JournalFill:
		a.checkGridSize(c, e, math.Abs(c.own-before))
	case e.Event == sim.JournalOrder, e.Event == sim.JournalAmend:
		a.checkGridExit(c, e)
	case e.Event == sim.JournalFill:
		a.followGridSale(c, e)
	}
	if g := c.grid; same(c.own, 0) && !same(before, 0) {
		result := c.ownCash + c.funding
		g.highest = max(g.highest, result)
		if err != nil || e.Type != exchange.Limit || g.lost > 0 { // its own sale does not resize the lots
			unread := max(0, c.funding-g.funded) // a start can precede the bill for funding that the position has received
			g.lost = max(g.lost, g.highest-result+unread)
		}
		g.funded = c.funding
		g.entries = 0
	}
}

// checkGridEntry takes an entry that is accepted.
func (a *futuresAccount) checkGridEntry(c *contracts, id trader.OrderID, e *sim.JournalEntry) {
	g := c.grid
	terms := g.since(a.decidedSince(e))
	reopens := id.Leg == 0 && g.ended != 0 && a.sent[e.ClientOrderID] > g.ended
	isOn := slices.ContainsFunc(terms, func(t gridTerms) bool { return t.on })
	a.expect(addsWhileOn, false, isOn && !reopens, e)
	if id.Leg == 0 {
		a.expect(askedLeverage, false, slices.ContainsFunc(terms, func(t gridTerms) bool { return t.leverage == e.Leverage }), e)
	}
}

// checkGridSize takes a fill that has added a quantity. An order that its node has given up can come on top, as for addsOnce.
func (a *futuresAccount) checkGridSize(c *contracts, e *sim.JournalEntry, quantity float64) {
	from := a.decidedSince(e)
	low, high := c.ladder.pricesSince(from)
	worst := map[direction]float64{long: low, short: high}[c.ladder.direction]
	var whole, asked, lot, budget float64
	for _, t := range c.grid.since(from) {
		lot = max(lot, t.lot())
		t.leverage = max(t.leverage, e.Leverage) // a position keeps its own
		whole = max(whole, t.lot()*float64(t.levels))
		asked = max(asked, t.lot()*float64(t.passed(worst)))
		budget = max(budget, t.budget)
	}
	held := math.Abs(c.own)
	limit := func(rule checkertest.Rule, holds bool) {
		a.expect(rule, !holds && a.isVeryLate(e.ClientOrderID), holds, e)
	}
	limit(withinRange, held < whole+tolerance)
	limit(lotsOnce, held < asked+tolerance)
	limit(withinBudget, c.ladder.margin <= budget)

	c.grid.leverage = e.Leverage
	c.grid.entries++
	if quantity > 1.5*lot {
		a.w.checks(severalLots)
	}
}

// checkGridExit takes an exit that is accepted or amended.
func (a *futuresAccount) checkGridExit(c *contracts, e *sim.JournalEntry) {
	from := a.decidedSince(e)
	terms := c.grid.since(from)
	hasLine := func(t gridTerms) bool {
		return slices.ContainsFunc(t.lines(), func(line float64) bool { return same(line, e.Price.InexactFloat64()) })
	}
	isTight := func(t gridTerms) bool {
		return t.direction.sign()*(e.StopPrice.InexactFloat64()-t.stopPrice()) > -tolerance
	}
	switch {
	case e.Type.HasStopPrice():
		a.expect(stopAtPrice, false, slices.ContainsFunc(terms, isTight), e)
	case e.Type == exchange.Limit:
		low, high := c.ladder.pricesSince(from)
		price := e.Price.InexactFloat64()
		isPassed := map[direction]bool{long: high > price, short: low < price}[c.ladder.direction]
		a.expect(sellsAtLine, false, isPassed || slices.ContainsFunc(terms, hasLine), e)
	}
}

// followGridSale takes the fill of an exit.
func (a *futuresAccount) followGridSale(c *contracts, e *sim.JournalEntry) {
	g, holds := c.grid, !same(c.own, 0)
	differs := func(t gridTerms) bool { return !same(t.stopPrice(), e.StopPrice.InexactFloat64()) }
	switch {
	case e.Type.HasStopPrice():
		if !g.starting && !slices.ContainsFunc(g.present(), differs) {
			g.ended = a.w.now()
		}
	case holds && e.Type == exchange.Market:
		a.w.checks(marketSale)
	case holds:
		a.w.checks(partialSale)
	case g.entries >= entriesOfPosition:
		a.w.checks(renewal)
	}
}

package simulation_test

import (
	"cmp"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/checkertest"
	"hedgehog/strategy/trader"
)

var grids = flag.Bool("grids", false, "with a futures account: trade grid-long and grid-short; with -owner on spot: trade grids with buy_above, spacing and trail_up, and set prices that end a strategy")

// endHolds: once the stop price or the take-profit price is reached, only buy orders that the log had before a node could hear of it
// reach the exchange. They fill only until their cancellation can arrive, or while a fault keeps the nodes from cancelling.
const endHolds checkertest.Rule = "end-holds"

// TestOwnerOfGrids runs the first histories of -owner -grids.
func TestOwnerOfGrids(t *testing.T) {
	defer func(before bool) { *grids = before }(*grids)
	*grids = true
	runHistories(t, 3, false)
}

// endPrices are a stop price and a take-profit price, as factors of the present price. 0 is none.
type endPrices struct{ stop, takeProfit float64 }

func (d *dice) endPrices() endPrices {
	return endPrices{pick(d, 0, 0.75, 0.85, 0.85, 0.945), pick(d, 0, 0, 1.15, 1.28)}
}

// flags returns the prices in tenths, which suit every tick size of a history.
func (p endPrices) flags(price float64) exitFlags {
	return exitFlags{"stop_price": math.Round(10*price*p.stop) / 10, "take_profit_price": math.Round(10*price*p.takeProfit) / 10}
}

// drawEndingStart completes a start with prices around the present one. Each start names all, since a book keeps those of an earlier one.
func (d *dice) drawEndingStart(c change, s *ownStrategy) (string, func(*ownerRun)) {
	ends, reach := d.endPrices(), pick(d, 0, 0.07, 0.2, 0.2)
	buysAbove, spacing := !d.oneIn(4), pick(d, "arithmetic", "geometric")
	trails := d.oneIn(2) && reach > 0
	if s.base == "grid" {
		delete(c.trading, "params")
	}
	meaning := fmt.Sprintf("start %s in %v with %s, %v %v, and the ends %v", s.name, s.symbols, c.money(), c.flags, c.trading, ends)
	if s.base == "grid" {
		meaning += fmt.Sprintf("; range ±%v, buy_above %t, %s, trail_up %t", reach, buysAbove, spacing, trails)
	}
	return meaning, func(r *ownerRun) {
		price, _ := r.judge.price(r.symbols[s.symbols[0]])
		start, middle := c, 0.0
		start.flags = c.flags.with(ends.flags(price))
		if s.base == "grid" {
			if reach > 0 {
				middle = price
			}
			start.trading["params"] = fields{
				"levels": "4", "width": "0.19", "lower": fmt.Sprintf("%.0f", middle*(1-reach)), "upper": fmt.Sprintf("%.0f", middle*(1+reach)),
				"buy_above": fmt.Sprint(buysAbove), "spacing": spacing, "trail_up": fmt.Sprint(trails),
			}
		}
		start.mean = func(i *intent) {
			c.mean(i)
			i.middle, i.buysAbove = middle, buysAbove && s.base == "grid"
		}
		r.apply(s, start)
	}
}

// drawEndEvents inserts a change of the prices, and a move beyond one of them. The market then recovers, and the owner may start again.
func (d *dice) drawEndEvents(seed uint64) {
	d.Rand = rand.New(rand.NewPCG(seed, 139))
	h, s := d.history, d.history.strategies[0]
	insert := func(actions ...action) {
		h.actions = slices.Insert(h.actions, len(h.strategies)+d.IntN(1+d.IntN(len(h.actions)-len(h.strategies))), actions...)
	}
	ends := d.endPrices()
	insert(action{meaning: fmt.Sprintf("give %s the ends %v", s.name, ends), routes: settingsRoutes, do: func(r *ownerRun) {
		price, _ := r.judge.price(r.symbols[s.symbols[0]])
		r.apply(s, change{flags: ends.flags(price)})
	}})

	name, unseen := pick(d, "stop_price", "stop_price", "take_profit_price"), d.oneIn(2)
	lasts := pick[time.Duration](d, 0, 4, 40) * time.Second
	visit := action{meaning: fmt.Sprintf("the price passes the %s of %s for %v; no node runs at first: %t", name, s.name, lasts, unseen)}
	visit.do = func(r *ownerRun) { r.passEnd(s, name, lasts, unseen) }
	visit.wait = 20 * time.Second
	restart := action{routes: settingsRoutes, wait: 4 * time.Second}
	restart.meaning, restart.do = drawStart(d, s)
	insert(pick(d, []action{visit}, []action{visit, restart})...)
	if s.base == "grid" {
		insert(d.drawGridChange(s)...)
	}
}

// drawGridChange returns a fall in which a grid buys, and then a change of its levels.
func (d *dice) drawGridChange(s *ownStrategy) []action {
	fall := action{meaning: "the price of the grid falls by 8 %", wait: 8 * time.Second, do: func(r *ownerRun) {
		symbol := r.symbols[s.symbols[0]]
		price, _ := r.judge.price(symbol)
		r.move(symbol, math.Round(0.92*price))
	}}
	params := pick(d, fields{"levels": "3"}, fields{"levels": "3", "buy_above": "false"})
	changed := action{meaning: fmt.Sprintf("give %s the parameters %v", s.name, params), routes: settingsRoutes, wait: 4 * time.Second}
	changed.do = func(r *ownerRun) { r.apply(s, change{trading: fields{"params": params}}) }
	return []action{fall, changed}
}

// passEnd moves the price beyond one that ends a strategy, and back after a time. With unseen, the nodes are down for ten seconds.
func (r *ownerRun) passEnd(s *ownStrategy, name string, lasts time.Duration, unseen bool) {
	const down = 10 * time.Second
	r.faulty.Wait()
	b, end := r.judge.booksOf(s)[0], 0.0
	r.judge.observe(func() { end = b.settled[0].exit(name) })
	if end == 0 {
		return
	}
	var returns time.Duration
	if unseen {
		returns = down
		r.judge.blind(down + restartBound)
		r.judge.orderUnanswered()
		r.killAll()
	}
	before, _ := r.judge.price(b.market.name)
	r.move(b.market.name, math.Round(end*map[string]float64{"stop_price": 99, "take_profit_price": 101}[name])/100)
	if lasts < returns {
		time.Sleep(lasts)
		r.move(b.market.name, before)
		time.Sleep(returns - lasts)
		r.endOutage()
		time.Sleep(restartBound)
		return
	}
	time.Sleep(returns)
	r.endOutage()
	r.pass(lasts - returns)
	r.move(b.market.name, before)
}

// checkGridSale applies soldAsAsked to a new order: a grid's lot keeps the price of its sale, unless a take-profit may be nearer.
func (j *judge) checkGridSale(b *ownBook, id trader.OrderID, e *sim.JournalEntry) {
	l := b.lots[id.Lot]
	isSale := id.Side == exchange.Sell && id.Leg == 0 && e.Type.HasPrice()
	if b.strategy.base != "grid" || !isSale || l == nil {
		return
	}
	_, ownTarget := l.ownTargets()
	hasTakeProfit := anyIntent(b.inForce(j.now), func(i *intent) bool { return i.exit("take_profit") > 0 })
	isSmall := e.Price.Mul(e.Quantity).InexactFloat64() < 11 // its price may be that of the minimum order
	if ownTarget > 0 || hasTakeProfit || isSmall {
		return
	}
	price := e.Price.InexactFloat64()
	l.gridSale = cmp.Or(l.gridSale, price)
	if math.Abs(price-l.gridSale) > 0.11 { // a new tick size rounds it
		j.violate(soldAsAsked, "%s has moved the sale of a lot from %v to %v with order %s", b, l.gridSale, price, e.ClientOrderID)
	}
}

// endsAt reports whether a price ends the book.
func (i *intent) endsAt(price float64) bool {
	target := i.exit("take_profit_price")
	return price <= i.exit("stop_price") || target > 0 && price >= target
}

func (i *intent) end() { i.status, i.selling = min(i.status, finishing), true }

// bookEnd is what the judge knows about the end of a book since its latest start.
type bookEnd struct {
	at         time.Duration // since when every node that runs can know of it; 0: none must
	stopFilled bool          // a stop order at the stop price has filled, which a node learns even after the market has recovered
	mayCome    time.Duration // until when a node may act on a price that it has seen
}

// followEnd lets a book end when the price has reached one of its ends.
func (j *judge) followEnd(b *ownBook) {
	m, all, e := b.market, b.inForce(j.now), &b.ending
	reaches := func(i *intent) bool { return i.endsAt(m.price) }
	if anyIntent(all, func(i *intent) bool { return reaches(i) && !i.selling }) {
		e.mayCome = j.known()
	}
	if j.now < e.mayCome {
		b.change((*intent).end, false, 0)
	}
	reached := e.stopFilled || everyIntent(all, reaches)
	getsNoTrades := j.now < m.unwatchedUntil || j.lineUntil != 0
	mayBeMissed := e.at < max(j.disturbedUntil, b.changed)
	switch {
	case getsNoTrades, !reached && mayBeMissed:
		e.at = 0
	case reached && e.at == 0:
		e.at = j.now
	}
	isStored := e.at != 0 && j.now >= max(e.at, j.disturbedUntil, m.quietUntil)+quietTime
	if isStored && anyIntent(b.settled, func(i *intent) bool { return !i.selling }) {
		j.w.checks(endHolds)
		b.change((*intent).end, true, j.now)
	}
}

// noteStopFill takes the fill of a sale.
func (j *judge) noteStopFill(b *ownBook, e *sim.JournalEntry) {
	atStopPrice := func(i *intent) bool { return e.StopPrice.InexactFloat64() == i.exit("stop_price") }
	if e.StopPrice.IsPositive() && everyIntent(b.inForce(j.now), atStopPrice) {
		b.ending.stopFilled = true
	}
}

// noteLogged takes the ids of the orders that a step allows to be sent.
func (j *judge) noteLogged(ids []string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, id := range ids {
		j.loggedAt[id] = j.w.now()
	}
}

// checkEnd applies endHolds to a buy order or its fill.
func (j *judge) checkEnd(b *ownBook, e *sim.JournalEntry) {
	// After a restore, the log is not recorded. An order was decided on no later than it arrived.
	logged := cmp.Or(j.loggedAt[e.ClientOrderID], j.now)
	j.loggedAt[e.ClientOrderID] = logged
	if b.ending.at == 0 {
		return
	}
	oneWay := j.w.line.most()
	heard := b.ending.at + oneWay + tradeLag
	cancelled := heard + 3*oneWay + tradeLag // a cancellation may have to await the order's answer
	rests := e.Event == sim.JournalFill && e.Type != exchange.Market
	switch {
	case logged > heard:
		j.violate(endHolds, "%s has ended at %.1f, and has decided on the purchase %s at %.1f",
			b, b.ending.at.Seconds(), e.ClientOrderID, logged.Seconds())
	case rests && j.now > max(cancelled, j.disturbedUntil+commandLag):
		j.violate(endHolds, "%s has ended at %.1f, and its buy order %s was still open", b, b.ending.at.Seconds(), e.ClientOrderID)
	}
}

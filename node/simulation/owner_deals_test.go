package simulation_test

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

var deals = flag.Bool("deals", false, "with -owner, or with a futures account: trade dca with a trail, a base order, an RSI and many safety orders")

// TestOwnerOfDeals runs the first histories of -owner -deals.
func TestOwnerOfDeals(t *testing.T) {
	defer func(before bool) { *deals = before }(*deals)
	*deals = true
	runHistories(t, 3, false)
}

// drawDeal gives a start of dca its parameters. Each start names all, since a book keeps those of an earlier one.
func (d *dice) drawDeal(c *change, s *ownStrategy) {
	params := fields{
		"profit_target": "0.05", "trail": pick(d, "0", "0.02", "0.02", "0.04"), "first_scale": pick(d, "0.5", "1", "3"),
		"safety_orders": "2", "deviation": "0.03", "step_scale": "1.5", "volume_scale": "1.5",
	}
	if d.history.perpetuals() { // so that the leverage reaches a third safety order
		params["step_scale"] = "1"
	}
	if s.manyOrders {
		maps.Copy(params, fields{"safety_orders": "22", "deviation": "0.0113", "step_scale": "1", "volume_scale": "1", "first_scale": "3"})
	}
	if s.manyOrders && d.history.perpetuals() { // the margin stop must not come before the last one
		params["deviation"] = "0.0043"
	}
	if s.short {
		c.trading["strategy"] = s.name
	}
	if s.awaitsRSI {
		maps.Copy(params, fields{"rsi_below": "60", "rsi_period": "2", "rsi_minutes": "1"})
	}
	c.trading["params"] = params
}

// drawDealEvents inserts a higher budget after a fall, and the candles that give an RSI its first signal.
func (d *dice) drawDealEvents(seed uint64) {
	d.Rand = rand.New(rand.NewPCG(seed, 138))
	h, s := d.history, d.history.strategies[0]
	moveAll := func(r *ownerRun, factor float64) {
		for _, n := range s.symbols {
			r.moveBy(r.symbols[n], s.mirror(factor))
		}
	}
	fall, budget, orders := pick(d, 0.96, 0.9, 0.9), pick(d, 1200.0, 2400), "3"
	if h.perpetuals() { // short of the margin stop
		fall = max(fall, 0.92)
	}
	if s.manyOrders {
		orders = "23"
	}
	funds := action{routes: settingsRoutes, wait: 8 * time.Second}
	funds.meaning = fmt.Sprintf("after a fall by the factor %v, give %s the budget %v and %s safety orders", fall, s.name, budget, orders)
	funds.do = func(r *ownerRun) {
		moveAll(r, fall)
		r.pass(stopOrderBound)
		r.apply(s, change{budget: budget, trading: fields{"params": fields{"safety_orders": orders}}})
	}
	h.actions = slices.Insert(h.actions, len(h.strategies)+d.IntN(len(h.actions)-len(h.strategies)), funds)
	if !s.awaitsRSI {
		return
	}
	signal := action{meaning: "one candle rises, and the next one falls", do: func(r *ownerRun) {
		for _, factor := range []float64{1.03, 0.97} {
			moveAll(r, factor)
			r.pass(time.Minute)
		}
	}}
	h.actions = slices.Insert(h.actions, len(h.strategies), signal)
}

// dealKinds are the owner's commands during a deal.
func dealKinds() []actionKind {
	return []actionKind{
		{draw: drawNextPlan, routes: settingsRoutes},
		{draw: drawFunds, routes: []string{"POST /positions/deal"}},
		{draw: drawFinish, routes: slices.Concat(settingsRoutes, stopRoutes, []string{"POST /halt"})},
	}
}

// drawDealCommands inserts each of dealKinds for each strategy that is dca. They are more often early, during its first deal.
func (d *dice) drawDealCommands(seed uint64) {
	d.Rand = rand.New(rand.NewPCG(seed, 148))
	h := d.history
	for _, s := range h.strategies {
		for _, k := range dealKinds() {
			if s.base != "dca" {
				continue
			}
			a := action{routes: k.routes, wait: pick[time.Duration](d, 0, 4, 20) * time.Second}
			a.meaning, a.do = k.draw(d, s)
			at := d.IntN(1 + d.IntN(1+d.IntN(len(h.actions)-len(h.strategies))))
			h.actions = slices.Insert(h.actions, len(h.strategies)+at, a)
		}
	}
}

// dealFall is a move of the price that passes a safety order.
const dealFall = 0.96

// fall moves the price of a book against its deal, once the latest command must have had its effect.
func (r *ownerRun) fall(b *ownBook) {
	r.pass(commandLag + time.Second)
	r.moveBy(b.market.name, b.strategy.mirror(dealFall))
	r.pass(commandLag + time.Second)
}

func drawNextPlan(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	params := pick(d, nil, fields{"profit_target": "0.08"}, fields{"trail": pick(d, "0", "0.03")}, fields{"safety_orders": "1"},
		fields{"safety_orders": "3", "deviation": "0.015", "volume_scale": "2"})
	c := change{budget: pick(d, 0.0, 400, 3000), trading: fields{}}
	if params != nil {
		c.trading["params"] = params
	}
	return fmt.Sprintf("during a deal, change %s to %s, %v; the price falls", s.name, c.money(), c.trading), func(r *ownerRun) {
		b, _ := r.heldPosition(s, 0)
		r.apply(s, c)
		r.fall(b)
	}
}

func drawFinish(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	commands := pick(d, []string{"finish"}, []string{"finish"}, []string{"stop", "finish"}, []string{"stop", "finish"},
		[]string{"finish", "stop"}, []string{"finish", "halt"}, []string{"halt", "finish"})
	whole, stop := s.isBasket() && !d.oneIn(3), pick(d, "stop", "stop buying")
	meaning := fmt.Sprintf("during a deal, %v %s; the price falls; start again", commands, s.name)
	if whole {
		meaning += fmt.Sprintf("; for the whole basket, a stop is %q", stop)
	}
	return meaning, func(r *ownerRun) {
		b, _ := r.heldPosition(s, 0)
		if !r.judge.exists(b) {
			return
		}
		for _, how := range commands {
			switch {
			case how == "halt":
				r.halt(how)
				defer r.halt("")
			case !whole:
				r.stopBook(s, how, false)
			case how == "stop":
				r.stopBasket(s, stop)
			default:
				r.stopBasket(s, how)
			}
		}
		r.pass(actBound + commandLag) // a safety order that was cancelled would be missed by now
		r.fall(b)
		r.apply(s, change{starts: true})
	}
}

func drawFunds(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	n, amount, factor, pauses := d.IntN(100), pick(d, 100.0, 700), pick(d, 0, 0.985, 0.985), d.repetitions()
	withdraws := d.oneIn(3)
	meaning := fmt.Sprintf("add %v to a deal of %s at %v times the price, and repeat that after %v; withdraw it: %t; the price falls",
		amount, s.name, factor, pauses, withdraws)
	return meaning, func(r *ownerRun) {
		b, p := r.heldPosition(s, n)
		if p == nil {
			return
		}
		body := requestFor(p, fields{"spend": fmt.Sprint(amount), "request_id": r.requestID()})
		if price, _ := r.judge.price(b.market.name); factor > 0 {
			body["price"] = fmt.Sprintf("%.2f", s.mirror(factor)*price)
		}
		answered := r.judge.addFunds(b, amount)
		var answer api.ChangedDeal
		repeated, err := r.send(http.MethodPost, "/positions/deal", body, &answer)
		if err != nil {
			answered(!repeated, nil)
			return
		}
		answered(false, addedOrder(b, &answer, amount))
		for _, pause := range pauses {
			r.pass(pause)
			_, _ = r.send(http.MethodPost, "/positions/deal", body, nil) // it means nothing
		}
		if withdraws {
			r.withdrawFunds(b, p)
		}
		r.fall(b)
	}
}

// addedOrder returns the limit order that an answer promises for an amount. A perpetual has none.
func addedOrder(b *ownBook, answer *api.ChangedDeal, amount float64) *ownOrder {
	if onFutures() {
		return nil
	}
	last := len(answer.Deal.Added) - 1
	o := &ownOrder{book: b, id: trader.OrderID{Number: answer.Number, Side: exchange.Buy, Leg: strategy.FirstAddedLeg + last}}
	o.ClientOrderID, o.Side = "for added funds", exchange.Buy
	o.Price = answer.Deal.Added[last].Price
	o.Quantity = decimal.NewFromFloat(amount / o.Price.InexactFloat64())
	return o
}

func (r *ownerRun) withdrawFunds(b *ownBook, p *api.Position) {
	defer r.judge.withdraw(b)()
	if _, err := r.send(http.MethodPost, "/positions/deal", requestFor(p, fields{"spend": "0"}), nil); err == nil {
		r.judge.observe(func() { b.deal.addsUntil = r.judge.known() })
	}
}

// mirror returns the factor that is as good for the strategy as another is for a long position.
func (s *ownStrategy) mirror(factor float64) float64 {
	if s.short {
		return 2 - factor
	}
	return factor
}

// prepareLadder applies the rules for additions to the first strategy.
func (r *ownerRun) prepareLadder() {
	s, terms := r.strategies[0], ladderTerms{direction: long}
	if s.short {
		terms.direction = short
	}
	r.venue.futures.expectLadder(r.symbols[s.symbols[0]], terms)
	r.drawSaleHabit()
}

// trail returns the gain beyond which the strategy's stop follows the price, and its distance, which is 0 if it has no trail.
func (i *intent) trail() (from, distance float64) {
	if trailsDeal(i) {
		return i.params["profit_target"], i.params["trail"]
	}
	return trailFrom, i.script.trail
}

func trailsDeal(i *intent) bool { return i.params["trail"] > 0 }

func (l *lot) hasTrail() bool { return l.deal != nil && everyIntent(l.deal.began, trailsDeal) }

// isTrailing reports whether dca's trail has certainly started, which ends the position's safety orders.
func (l *lot) isTrailing() bool {
	hasStop := l.ownStop > 0 || l.watchedTrail() > 0
	return hasStop && len(l.given) == 0 && l.hasTrail()
}

// isTrailsWin reports whether a fill is certainly the take-profit of dca's trail, which is no loss. l may be nil.
func (l *lot) isTrailsWin(e *sim.JournalEntry) bool {
	if l == nil || !l.hasTrail() {
		return false
	}
	return e.Type.HasStopPrice() && l.gained >= 0 && l.sign*(e.Price.InexactFloat64()-l.average) > l.average*slack
}

package simulation_test

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange/sim"
)

var deals = flag.Bool("deals", false, "with -owner, or with a futures account: trade dca with a trail, a base order, an RSI and many safety orders")

// TestOwnerOfDeals runs the first histories of -owner -deals.
func TestOwnerOfDeals(t *testing.T) {
	defer func(before bool) { *deals = before }(*deals)
	*deals = true
	runHistories(t, 3, false)
}

// dealTarget is the profit_target of -deals.
const dealTarget = 0.05

// drawDeal gives a start of dca its parameters. Each start names all, since a book keeps those of an earlier one.
func (d *dice) drawDeal(c *change, s *ownStrategy) {
	trail := pick(d, 0, 0.02, 0.02, 0.04)
	params := fields{
		"profit_target": fmt.Sprint(dealTarget), "trail": fmt.Sprint(trail), "first_scale": pick(d, "0.5", "1", "3"),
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
	mean := c.mean
	c.trading["params"] = params
	c.mean = func(i *intent) {
		mean(i)
		i.dealTrail = trail
	}
}

// drawDealEvents inserts added funds after a fall, and the candles that give an RSI its first signal.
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
	if i.dealTrail > 0 {
		return dealTarget, i.dealTrail
	}
	return trailFrom, i.script.trail
}

func trailsDeal(i *intent) bool { return i.dealTrail > 0 }

// isTrailing reports whether dca's trail has certainly started, which ends the position's safety orders.
func (l *lot) isTrailing(all []intent) bool {
	hasStop := l.ownStop > 0 || l.watchedTrail() > 0
	return hasStop && len(l.given) == 0 && everyIntent(all, trailsDeal)
}

// isTrailsWin reports whether a fill is certainly the take-profit of dca's trail, which begins no pause. l may be nil.
func (l *lot) isTrailsWin(all []intent, e *sim.JournalEntry) bool {
	if l == nil || !everyIntent(all, trailsDeal) {
		return false
	}
	return e.Type.HasStopPrice() && l.gained >= 0 && l.sign*(e.Price.InexactFloat64()-l.average) > l.average*slack
}

// mayBeTrailsWin reports whether dca's trail may have ended a position with a profit.
func (l *lot) mayBeTrailsWin(all []intent) bool {
	_, stop := l.ownStops()
	return stop > 0 && l.gained > 0 && anyIntent(all, trailsDeal)
}

package simulation_test

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"hedgehog/node/api"
)

var patient = flag.Bool("patient", false, "with -owner: give commands while the books are at rest, so that their forecasts can be compared")

const (
	// restBound limits the wait for books to come to rest.
	restBound = 3 * time.Minute
	// orderDelay is the round trip that keeps an order in flight until the next command, and within its deadline.
	orderDelay = 400 * time.Millisecond

	unforeseen = "a command without a forecast"
)

var (
	// forecastRoutes answer with their effects. A halt has them only in a dry run.
	forecastRoutes = []string{
		"PATCH /symbols", "PATCH /symbols/{symbol}", "POST /symbols/start", "POST /baskets/{name}/start", "PATCH /baskets/{name}",
		"POST /baskets/{name}/stop", "POST /baskets/{name}/stop-now", "POST /baskets/{name}/signals", "PUT /limits", "POST /cluster/assign", "POST /halt",
		"POST /allow-real-money", "POST /baskets/{name}/finish",
	}
	// idleRoutes change nothing that a book acts on.
	idleRoutes = []string{
		"POST /strategies", "DELETE /strategies/{name}", "DELETE /baskets/{name}", "POST /baskets/{name}/secret", "POST /halt/unclaimed",
	}
)

// patientKinds are the actions of a patient owner. Those with routes are commands that have a forecast.
func patientKinds() []actionKind {
	configured, signals := ofKinds(builtIn, scripted, weighted, rotating), []string{"POST /baskets/{name}/signals"}
	withScript := func(_ *history, s *ownStrategy) bool { return s.hasScript() }
	onSpot := func(h *history, _ *ownStrategy) bool { return !h.perpetuals() }
	perpetual := func(h *history, _ *ownStrategy) bool { return h.perpetuals() }
	spotPortfolio := func(h *history, s *ownStrategy) bool { return s.kind == weighted && !h.perpetuals() }
	stops := append([]string{"PATCH /symbols/{symbol}"}, stopRoutes...)
	return []actionKind{
		{weight: 5, fits: configured, draw: drawStart, routes: settingsRoutes},
		{weight: 5, fits: anyone, draw: drawExits, routes: settingsRoutes},
		{weight: 4, fits: anyone, draw: drawLevel, routes: settingsRoutes},
		{weight: 4, fits: configured, draw: drawOtherSettings, routes: settingsRoutes},
		{weight: 7, fits: withScript, draw: drawVersion, routes: settingsRoutes},
		{weight: 4, fits: ofKinds(weighted), draw: drawWeights, routes: settingsRoutes},
		{weight: 3, fits: spotPortfolio, draw: drawDrift, routes: settingsRoutes},
		{weight: 4, fits: perpetual, draw: drawLeverage, routes: settingsRoutes},
		{weight: 6, fits: ofKinds(weighted), draw: drawOneSignal, routes: signals},
		{weight: 3, fits: anyone, draw: drawStop, routes: stops},
		{weight: 3, fits: ofKinds(weighted, rotating), draw: drawChangeAfterStop, routes: slices.Concat(stops, settingsRoutes)},
		{weight: 3, fits: anyone, draw: drawBudgetLimits, routes: []string{"PUT /limits"}},
		{weight: 1, fits: anyone, draw: drawLimits, routes: []string{"PUT /limits"}},
		{weight: 2, fits: anyone, draw: drawPause, routes: append([]string{"POST /halt"}, settingsRoutes...)},
		{weight: 2, fits: anyone, draw: drawSwitchOff, needsRest: true, routes: append([]string{"POST /cluster/assign"}, settingsRoutes...)},
		{weight: 4, fits: ofKinds(manualOrders), draw: drawPurchase, routes: limitOrders.routes},
		{weight: 2, fits: ofKinds(manualOrders), draw: drawLimitOrders, routes: limitOrders.routes},
		{weight: 8, fits: anyone, draw: drawMove, market: true},
		{weight: 1, fits: onSpot, draw: drawSmallTrade, market: true},
		{weight: 1, fits: anyone, draw: drawRestart, market: true},
	}
}

// drawPatiently adds the actions of a patient owner. Every third command has a second one, which does not wait.
func (d *dice) drawPatiently() {
	h, kinds := d.history, patientKinds()
	for n, s := range h.strategies {
		if !s.isBasket() && !d.oneIn(3) { // a start often buys; a basket that is at work would only get a note
			d.follow(&h.actions[n], &actionKind{draw: drawLevel, routes: settingsRoutes}, s)
		}
	}
	for len(h.actions) < 14 {
		s := pick(d, h.strategies...)
		k := d.kind(kinds, s, func(*actionKind) bool { return true })
		a := action{routes: k.routes}
		if a.meaning, a.do = k.draw(d, s); !k.market && d.oneIn(3) {
			d.follow(&a, d.kind(kinds, s, func(k *actionKind) bool { return !k.market && !k.needsRest }), s)
		}
		h.actions = append(h.actions, a)
	}
}

// follow adds a second action to a, which comes while the orders of the first are in flight.
func (d *dice) follow(a *action, k *actionKind, s *ownStrategy) {
	meaning, second := k.draw(d, s)
	first := a.do
	a.meaning, a.routes = a.meaning+"; while its orders are in flight, "+meaning, slices.Concat(a.routes, k.routes)
	a.do = func(r *ownerRun) { r.hurry(first, second) }
}

// hurry slows orders down, and begins the second action as soon as the first has one in flight.
func (r *ownerRun) hurry(first, second func(*ownerRun)) {
	for _, m := range r.machines {
		defer (&faultInjector{w: r.world}).intercept(m, orders, func(serve func()) {
			time.Sleep(orderDelay - r.line.roundTrip)
			serve()
		})()
	}
	first(r)
	for end := r.now() + commandLag; !r.recorder.undecided() && r.now() < end; {
		time.Sleep(50 * time.Millisecond)
	}
	r.hurries = true
	second(r)
	r.hurries = false
}

// drawLevel draws exits near the price, beyond it after a move, and far from it.
func drawLevel(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	name := pick(d, "stop_loss", "stop_loss", "trailing_stop", "take_profit")
	c := change{flags: exitFlags{name: pick(d, 0, 0.02, 0.02, 0.08, 0.25)}}
	return fmt.Sprintf("change the exits of %s to %v", s.name, c.flags), func(r *ownerRun) { r.apply(s, c) }
}

func drawWeights(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	c := change{viaStart: true}
	for range s.symbols {
		c.weights = append(c.weights, pick(d, 0, d.weight(s), d.weight(s), d.weight(s)))
	}
	return fmt.Sprintf("give %s the weights %v", s.name, c.weights), func(r *ownerRun) { r.apply(s, c) }
}

func drawDrift(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	drift := pick(d, "0", "0.01", "0.01", "0.2")
	c := change{viaStart: true, basket: fields{"drift": drift}, mean: func(i *intent) { i.drifts = drift != "0" }}
	return fmt.Sprintf("give %s the drift %s", s.name, drift), func(r *ownerRun) { r.apply(s, c) }
}

func drawLeverage(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	leverage := pick(d, 2, 4, ownerLeverage)
	c := change{trading: fields{"leverage": leverage}, mean: func(i *intent) { i.leverage = leverage }, viaStart: s.isBasket() && d.oneIn(2)}
	return fmt.Sprintf("give %s the leverage %d, with its start: %t", s.name, leverage, c.viaStart), func(r *ownerRun) { r.apply(s, c) }
}

func drawOneSignal(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	weight := pick(d, 0, d.weight(s), d.weight(s), d.weight(s))
	return fmt.Sprintf("signal the weight %v", weight), func(r *ownerRun) {
		r.signal(s, "/baskets/"+s.name+"/signals", fields{"weight": weight}, func(i *intent) { i.weight = weight })
	}
}

// drawChangeAfterStop draws a stop, and then a change that uses the basket's start.
func drawChangeAfterStop(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	stops, stop := drawStop(d, s)
	c := change{budget: 3000, viaStart: true}
	return stops + "; raise the budget with its start", func(r *ownerRun) {
		stop(r)
		r.apply(s, c)
	}
}

// drawBudgetLimits lowers the limit for all books, and then raises or removes it.
func drawBudgetLimits(d *dice, _ *ownStrategy) (string, func(*ownerRun)) {
	low, high := map[string]float64{"budget": pick(d, 100.0, 400, 800)}, pick(d, nil, nil, map[string]float64{"budget": 1500})
	if d.oneIn(2) {
		limits := pick(d, low, high)
		return fmt.Sprintf("set the limits %v", limits), func(r *ownerRun) { r.setLimits(limits) }
	}
	return fmt.Sprintf("set the limits %v, and then %v", low, high), func(r *ownerRun) {
		r.setLimits(low)
		r.setLimits(high)
	}
}

// meanwhile draws what happens before a change is taken back.
func (d *dice) meanwhile(s *ownStrategy) (string, func(*ownerRun)) {
	if s.kind == manualOrders {
		return pick(d, drawMove, drawLevel)(d, s)
	}
	return pick(d, drawMove, drawMove, drawLevel, drawOtherSettings)(d, s)
}

func drawPause(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	level := pick(d, "halt", "halt", "sell")
	meanwhile, do := d.meanwhile(s)
	return fmt.Sprintf("set the halt to %q; %s; resume", level, meanwhile), func(r *ownerRun) {
		r.halt(level)
		do(r)
		r.halt("")
	}
}

func drawSwitchOff(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	what := pick(d, "streaming", "assigned")
	meanwhile, do := d.meanwhile(s)
	return fmt.Sprintf("turn %q off; %s; turn it on", what, meanwhile), func(r *ownerRun) {
		m := r.judge.markets[s.symbols[0]]
		r.switchMarket(m, what, false)
		do(r)
		r.switchMarket(m, what, true)
	}
}

// awaitRest lets a patient owner wait until a command's effects can be told from what happens anyway.
func (r *ownerRun) awaitRest() {
	candles := slices.ContainsFunc(r.strategies, (*ownStrategy).followsCandles)
	r.awaitJudge(func() bool {
		needed := 2 * restPeriod
		if r.judge.isLimited() {
			needed = retryBound + restPeriod
		}
		return r.hurries || r.judge.atRest() && (!candles || r.now()%time.Minute+needed < time.Minute-commandLag)
	})
}

// awaitComparison lets a patient owner wait until the forecasts have been compared.
func (r *ownerRun) awaitComparison() {
	r.awaitJudge(func() bool { return r.judge.comparison == nil })
}

func (r *ownerRun) awaitJudge(done func() bool) {
	for end := r.now() + restBound; *patient && r.now() < end; time.Sleep(time.Second) {
		var is bool
		r.judge.observe(func() { is = done() || r.judge.broken != "" })
		if is {
			return
		}
	}
}

// sendCompared is send for a route with a forecast. A patient owner often sends a dry run first.
func (r *ownerRun) sendCompared(method, path string, body, answer any) (repeated bool, err error) {
	var rests bool
	r.judge.observe(func() { rests = r.judge.atRest() })
	halts := path == "/halt" && body.(fields)["level"] != ""
	tries := *patient && rests && (halts || r.randomInt("dry run", 2) == 0)
	r.hurries = false
	if halts && !tries {
		return r.sendUnforeseen(method, path, body, answer)
	}
	answered := r.judge.beginForecast(r.recorder.undecided())
	var dry, made outcomeOfChange
	if tries {
		dry = r.dryRun(method, path, body)
	}
	var content json.RawMessage
	repeated, err = r.repeat(method, path, body, &content)
	if made = readChange(content, err); err == nil && answer != nil {
		err = json.Unmarshal(content, answer)
	}
	if halts && made.accepted() {
		made = dry
	}
	if !made.accepted() {
		answered(nil, repeated)
	} else {
		answered(&made.Effects, repeated)
		r.logf("forecast: %s", describeForecasts(made.Effects))
	}
	if tries && !halts {
		r.judge.checkSameOutcome(dry, made)
	}
	return repeated, err
}

// sendUnforeseen is send for a command without a forecast.
func (r *ownerRun) sendUnforeseen(method, path string, body, answer any) (repeated bool, err error) {
	interrupt := func() { r.judge.observe(func() { r.judge.interrupt(unforeseen, restPeriod) }) }
	interrupt()
	defer interrupt()
	return r.repeat(method, path, body, answer)
}

// outcomeOfChange is what the answers to a change and to its dry run have in common.
type outcomeOfChange struct {
	api.DryRun
	status int // 0: there was no answer
}

func (o *outcomeOfChange) accepted() bool { return o.status == http.StatusOK }

func readChange(content []byte, err error) (o outcomeOfChange) {
	if refused, ok := errors.AsType[*api.StatusError](err); ok {
		o.status = refused.Status
	} else if err == nil && (len(content) == 0 || json.Unmarshal(content, &o.DryRun) == nil) {
		o.status = http.StatusOK
	}
	if len(o.Effects.Books) == 0 {
		o.Effects.Books = nil
	}
	return o
}

func (o outcomeOfChange) String() string {
	return fmt.Sprintf("status %d, failed %v, %s", o.status, slices.Sorted(maps.Keys(o.Failed)), describeForecasts(o.Effects))
}

// dryRun sends a change as a dry run, and checks that it has changed nothing.
func (r *ownerRun) dryRun(method, path string, body any) outcomeOfChange {
	j := r.judge
	var entries int
	j.observe(func() { entries = j.entries })
	requested := r.recorder.lastRequested()
	var content json.RawMessage
	_, err := r.repeat(method, api.DryRunPath+path, body, &content)
	time.Sleep(commandLag)
	last := r.recorder.lastRequested()
	j.observe(func() {
		switch {
		case !j.w.applies(dryRunIsDry, j.comparison.exemption != ""):
		case last != requested:
			j.violate(dryRunIsDry, "after the dry run of %s %s, the log has the entry %s", method, path, last)
		case j.entries != entries:
			j.violate(dryRunIsDry, "after the dry run of %s %s, the journal has %d more entries", method, path, j.entries-entries)
		}
	})
	return readChange(content, err)
}

// checkSameOutcome applies dryRunIsDry to the answers of a dry run and its change.
func (j *judge) checkSameOutcome(dry, made outcomeOfChange) {
	j.observe(func() {
		why := j.comparison.exemption
		if j.w.applies(dryRunIsDry+" (same forecast)", why != "" && !strings.HasPrefix(why, noted)) && dry.String() != made.String() {
			j.violate(dryRunIsDry, "the dry run has answered with %v, and the change with %v", dry, made)
		}
	})
}

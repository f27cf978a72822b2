package simulation_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/node/checkertest"
	"hedgehog/strategy"
)

// TestPerpetualGrids runs the first seed of -grids at Binance's futures, and the first history of its owner at OKX's.
func TestPerpetualGrids(t *testing.T) {
	defer func(g, o bool, n int) { *grids, *owner, *seeds = g, o, n }(*grids, *owner, *seeds)
	*grids, *seeds = true, 1
	if *worker != "" {
		runWorkerSeeds(t)
		return
	}
	for _, p := range []protocolName{binanceFutures, okxFutures} {
		useProtocol(t, p)
		*owner = p == okxFutures
		startWorkers(t)
	}
}

// withGrids reports whether grids trade in a futures account.
func withGrids() bool { return *grids && onFutures() }

// The rules that a seed checks once its faults have ended.
const (
	// followsPrice: a grid that is on holds the lots that the price asks for, and their stop.
	followsPrice checkertest.Rule = "follows-price"
	// endsAtPrice: the stop price and the take-profit price close the position for good. Otherwise, only the user ends a grid.
	endsAtPrice checkertest.Rule = "ends-at-price"
)

// The cases that the seeds count.
const endAtStop, endAtProfit checkertest.Rule = "end at the stop price", "end at the take-profit price"

const (
	// followBound is the time in which a grid follows the price. An entry can wait for the next minute of the request limit.
	followBound = time.Minute + startBound
	// agingTime is the time in which a position collects its entries before the faults.
	agingTime = 4 * time.Minute
	// tightGridMoney is what a tight wallet has for four budgets. After losses, it must still allow a start.
	tightGridMoney = 800
	gridBook       = "grid"
)

// gridSeedRules returns the rules and the cases that many seeds must reach.
func gridSeedRules() []checkertest.Rule {
	rules := slices.Concat(ladderRules, gridRules, orderRules, []checkertest.Rule{
		followsPrice, endsAtPrice, endAtStop, endAtProfit,
		exitReduces, entersFlat, ownContracts, stopFirst, stopEnds, "profit", "fees", "wallet", "funding", "liquidation",
	})
	if *owner {
		return append(rules, gridCommandCases()...)
	}
	return append(rules, renewal)
}

// gridRun is a ladderRun in which grid-long and grid-short trade all symbols. Its prices are those of a long grid, unless they are
// called true.
type gridRun struct {
	*ladderRun
	dice    *dice // only for the run's own goroutine
	walking atomic.Bool
}

// runGrids runs a seed. Every sixth has a tight wallet, every twelfth a tight budget limit, and every eighth an old position.
func runGrids(w *world) error {
	r := &gridRun{ladderRun: &ladderRun{perpetualRun: newPerpetualRun(w), books: make(map[string]*ladderBook)}}
	r.dice = r.diceFor("grids")
	r.configure = func(c *node.Config) {
		c.Profile = "lan"
		alertByTelegram(c)
	}
	if r.seed%6 == 4 {
		r.money = tightGridMoney
	}
	begins, ages := tradingFrom-quietStart, r.seed%8 == 7 && !*owner
	if ages {
		begins -= agingTime
	}
	time.Sleep(begins - time.Minute)
	if err := r.openMarket(); err != nil {
		return err
	}
	for _, symbol := range r.symbols {
		terms := r.dice.gridTerms(pick(r.dice, long, short))
		r.books[symbol] = &ladderBook{ladderTerms: ladderTerms{direction: terms.direction}, price: 100}
		r.venue.futures.expectGrid(symbol, terms)
	}
	return r.play(func() {
		defer r.prepareFutures()()
		r.drawSaleHabit()
		for _, symbol := range r.symbols {
			defer background(func(ctx context.Context) { r.makeTrades(ctx, symbol) })()
		}
		time.Sleep(begins - r.now())
		r.formCluster()
		r.startGrids()
		if ages {
			r.agePosition(r.symbols[0])
		}
		r.walking.Store(true)
		time.Sleep(tradingFrom - r.now())
		r.tradeWithFaults()
		r.walking.Store(false)
		r.recover()
		r.moveCalmly()
		if *owner {
			r.commandCalmly()
		}
		r.endGrids()
		r.insist(http.MethodPost, "/halt", fields{"level": "sell"}, nil)
		positions := r.skipToBills()
		r.judgeAccount(positions)
		r.checkFees(positions)
	})
}

func (r *gridRun) diceFor(what string) *dice {
	return &dice{Rand: rand.New(rand.NewPCG(r.seed, r.hash(what)))}
}

// gridTerms draws terms. Each range suits each leverage and stop price, and its arithmetic lines are whole ticks.
func (d *dice) gridTerms(direction direction) gridTerms {
	worst := pick(d, 93.0, 94, 95)
	return gridTerms{
		direction: direction, best: worst + 12, worst: worst, levels: pick(d, 4, 6, 12, 24), geometric: d.oneIn(4),
		budget: pick(d, 300.0, 400, 500), leverage: pick(d, 1, 2, 3, 4), stop: pick(d, 91, 92, 92.5), takeProfit: pick(d, 0.0, 109),
	}
}

// termsOf returns one of a grid's present terms.
func (r *gridRun) termsOf(symbol string) (terms gridTerms) {
	r.venue.futures.withGrid(symbol, func(c *contracts) { terms = c.grid.present()[0] })
	return terms
}

func (r *gridRun) move(symbol string, price float64) {
	r.setPrice(symbol, r.books[symbol].direction.mirror(price))
}

func (r *gridRun) held(symbol string) float64 { return math.Abs(r.venue.futures.of(symbol).own) }

func (r *gridRun) hasTightLimit() bool { return r.seed%12 == 2 }

func (r *gridRun) startGrids() {
	if r.hasTightLimit() {
		r.insist(http.MethodPut, "/limits", fields{"assets": fields{"USDT": fields{"budget": fmt.Sprint(tightMoney)}}}, nil)
	}
	for _, symbol := range r.symbols {
		r.start(symbol)
	}
}

// start starts a grid with all of its terms, which leaves no doubt about them.
func (r *gridRun) start(symbol string) {
	terms := r.termsOf(symbol)
	terms.on = true
	settings := terms.settings()
	settings["status"] = "on"
	r.insistOn(symbol, gridCommand{settings: settings, mean: func(t *gridTerms) { *t = terms }})
}

// gridCommand is a change of a grid's settings, and what the user means by it.
type gridCommand struct {
	settings fields
	mean     func(*gridTerms)
}

// send sends a command once.
func (r *gridRun) send(symbol string, command gridCommand) error {
	a, starts := r.venue.futures, command.settings["status"] == "on"
	var wasStarting bool
	a.withGrid(symbol, func(c *contracts) {
		wasStarting = c.grid.starting
		if starts {
			c.grid.starting, c.grid.ended = true, 0
		}
	})
	accepted, refused := a.ask(symbol, command.mean)
	err := r.call(http.MethodPatch, "/symbols/"+symbol, fields{"book": gridBook, "trading": command.settings}, nil)
	answer, answered := errors.AsType[*api.StatusError](err)
	switch {
	case err == nil:
		accepted()
		a.withGrid(symbol, func(c *contracts) { c.grid.starting = false })
	case answered && answer.Status < http.StatusInternalServerError:
		refused()
		a.withGrid(symbol, func(c *contracts) { c.grid.starting = wasStarting })
	}
	return err
}

// insistOn repeats a command until it succeeds.
func (r *gridRun) insistOn(symbol string, command gridCommand) {
	for began := r.now(); ; time.Sleep(time.Second) {
		err := r.send(symbol, command)
		if err == nil {
			return
		}
		if r.now()-began > startBound {
			r.must(fmt.Errorf("%v for %s: %w", command.settings, symbol, err))
		}
	}
}

// makeTrades repeats a price, or lets it swing through the range. Its gaps pass several lines, the stop price or the liquidation price.
func (r *gridRun) makeTrades(ctx context.Context, symbol string) {
	d, trend := r.diceFor(symbol), -0.4
	for exchange.Sleep(ctx, time.Duration(200e6+d.IntN(1500e6))) == nil {
		price := r.books[symbol].direction.mirror(r.priceOf(symbol))
		if d.oneIn(4) {
			trend = -trend
		}
		switch {
		case !r.walking.Load():
		case price < 92, price > 108:
			price = pick(d, price, 94, 100)
		case r.now() > tradingFrom && d.oneIn(15):
			price = pick(d, price+3, price+3, price-3, price-3, 90, 110, 70)
			offer(r.gapped, symbol)
		default:
			price += trend + d.Float64() - 0.5
		}
		r.move(symbol, price)
	}
}

// agePosition makes round trips until a position has nearly all of its entries, so that its last sale meets the faults.
func (r *gridRun) agePosition(symbol string) {
	terms, entries := r.termsOf(symbol), 0
	step := (terms.best - terms.worst) / float64(terms.levels)
	for sign := -1.0; entries < entriesOfPosition-2 && r.now() < tradingFrom-10*time.Second; sign = -sign {
		before := r.held(symbol)
		r.move(symbol, 100+1.01*sign*step)
		for end := r.now() + 5*time.Second; same(r.held(symbol), before) && r.now() < end; {
			time.Sleep(100 * time.Millisecond)
		}
		r.venue.futures.withGrid(symbol, func(c *contracts) { entries = c.grid.entries })
	}
}

func (r *gridRun) tradeWithFaults() {
	if *owner {
		defer background(r.commandAtRandom)()
	}
	r.injectFaults()
	r.injector.heal()
}

// recover waits for the end of all faults. The user then closes their own contracts, and starts the grids that have ended.
func (r *gridRun) recover() {
	r.awaitLateOrders()
	r.awaitSight()
	for _, symbol := range r.symbols {
		if c := r.venue.futures.of(symbol); !same(c.size, c.own) {
			r.tradeByHand(symbol, c.own-c.size)
		}
		r.move(symbol, 100.1)
	}
	time.Sleep(raceBound)
	for _, symbol := range r.symbols {
		r.awaitLiquidation(symbol)
		r.restart(symbol)
	}
}

// awaitLiquidation waits until the nodes know that the account no longer has a position. A late bill can still end its grid.
func (r *gridRun) awaitLiquidation(symbol string) {
	for end := r.now() + followBound; same(r.held(symbol), 0) && r.now() < end; time.Sleep(time.Second) {
		var open []api.Position
		r.insist(http.MethodGet, "/positions?symbol="+symbol, nil, &open)
		if !slices.ContainsFunc(open, func(p api.Position) bool { return p.Held.IsPositive() }) {
			return
		}
	}
}

// awaitSight waits until the nodes have had the time to recover from the latest fault.
func (r *gridRun) awaitSight() {
	a := r.venue.futures
	a.mu.Lock()
	recovered := a.blindUntil
	a.mu.Unlock()
	time.Sleep(recovered - r.now())
}

// restart starts a grid unless it is certainly on. The others get no command, which could wake one that is stuck.
func (r *gridRun) restart(symbol string) {
	var present []gridTerms
	var mayHaveEnded bool
	r.venue.futures.withGrid(symbol, func(c *contracts) {
		present = c.grid.present()
		low, high := c.ladder.pricesSince(0)
		mayHaveEnded = c.ladder.userClosed != 0 || slices.ContainsFunc(c.grid.since(0), func(t gridTerms) bool {
			a, b := t.direction.mirror(low), t.direction.mirror(high)
			stops := func(mark float64) bool { return t.direction.mirror(mark) <= t.stop }
			return min(a, b) <= t.stop || slices.ContainsFunc(c.grid.marks, stops) || t.takeProfit > 0 && max(a, b) >= t.takeProfit
		})
	})
	if r.isDelisted(symbol) {
		return
	}
	if len(present) == 1 && present[0].on {
		settings := r.settingsOf(symbol)
		if settings.Status == strategy.On {
			return
		}
		r.expect(endsAtPrice, mayHaveEnded, "%s is %s, although no price has reached an end: %s", symbol, settings.Status, settings.Reason)
	}
	r.start(symbol)
}

func (r *gridRun) settingsOf(symbol string) strategy.Settings {
	var settings api.Settings
	r.insist(http.MethodGet, "/symbols/"+symbol, nil, &settings)
	return settings.Books[0]
}

func (r *gridRun) isDelisted(symbol string) bool { return r.venue.futures.of(symbol).announced != 0 }

// mayLackLots reports whether a grid has a reason to hold less than the price asks for.
func (r *gridRun) mayLackLots(symbol string) bool {
	r.world.mu.Lock()
	defer r.world.mu.Unlock()
	// After OKX has refused a position's only stop, its strategy opens none for an hour.
	isBarred := slices.ContainsFunc(r.alerts, func(l line) bool { return strings.HasPrefix(l.text, "CRITICAL: forced close "+symbol) })
	return isBarred || r.money == tightGridMoney || r.hasTightLimit()
}

// moveCalmly moves all prices to and fro without faults. After a fall, there is only one right size.
func (r *gridRun) moveCalmly() {
	r.awaitSizes(1)
	for _, price := range []float64{96.2, 103.2, 99.2} {
		for _, symbol := range r.symbols {
			r.move(symbol, price)
		}
		if price < 100 {
			r.awaitSizes(0)
		} else {
			r.awaitSizes(1)
		}
	}
}

// awaitSizes applies followsPrice to the grids that are on. They may hold so many lots more than the price has passed.
func (r *gridRun) awaitSizes(spare int) {
	for _, symbol := range r.symbols {
		if !r.termsOf(symbol).on || !r.applies(followsPrice, r.isDelisted(symbol)) {
			continue
		}
		fault := r.sizeFault(symbol, spare)
		for end := r.now() + followBound; fault != "" && r.now() < end; fault = r.sizeFault(symbol, spare) {
			time.Sleep(500 * time.Millisecond)
		}
		if fault != "" {
			r.recorder.addViolation(string(followsPrice), "at %.3f: %s %s", r.now().Seconds(), symbol, fault)
		}
	}
}

// sizeFault returns how a position differs from what its terms and its price ask for, or "".
func (r *gridRun) sizeFault(symbol string, spare int) (fault string) {
	terms, price, mayLack := r.termsOf(symbol), r.priceOf(symbol), r.mayLackLots(symbol)
	r.venue.futures.withGrid(symbol, func(c *contracts) {
		small, large, held, lots := terms, terms, math.Abs(c.own), terms.passed(price)
		small.budget -= budgetStep * terms.budget * math.Ceil(c.grid.lost/(budgetStep*terms.budget))
		if held > 0 { // a position keeps its leverage
			small.leverage, large.leverage = min(terms.leverage, c.grid.leverage), max(terms.leverage, c.grid.leverage)
		}
		// What a resized lot lacks can be too little for an order.
		least, most := small.lot()*float64(lots)-minimumOrder/terms.worst, large.lot()*float64(lots+spare)
		switch {
		case held > most+tolerance, held < least && !mayLack:
			fault = fmt.Sprintf("holds %.3f at %v, want %.3f to %.3f for %+v", held, price, least, most, terms)
		case same(held, 0):
		case !c.ladder.covers(held):
			fault = "has contracts without a stop"
		case slices.ContainsFunc(c.stops, func(s *stopOrder) bool { return c.open[s.ClientOrderID] && s.isLooser(terms) }):
			fault = fmt.Sprintf("has a stop beyond its stop price %v", terms.stopPrice())
		}
	})
	return fault
}

const (
	// minimumOrder is more than the smallest value of an order.
	minimumOrder = 6
	// budgetStep is the part of a budget to which the losses that reduce it are rounded up.
	budgetStep = 0.01
)

func (s *stopOrder) isLooser(t gridTerms) bool {
	return t.direction.sign()*(s.StopPrice.InexactFloat64()-t.stopPrice()) < -tolerance
}

// endGrids moves each price beyond one that ends its grid, and back into the range.
func (r *gridRun) endGrids() {
	symbols := slices.DeleteFunc(slices.Clone(r.symbols), r.isDelisted)
	for _, symbol := range symbols {
		end, price := endAtStop, r.termsOf(symbol).stop-0.5
		if takeProfit := r.termsOf(symbol).takeProfit; takeProfit > 0 && r.dice.oneIn(2) {
			end, price = endAtProfit, takeProfit+0.5
		}
		r.checks(end)
		r.move(symbol, price)
	}
	holds := func(symbol string) bool { return !same(r.held(symbol), 0) }
	time.Sleep(staleBound)
	for end := r.now() + actBound; slices.ContainsFunc(symbols, holds) && r.now() < end; {
		time.Sleep(time.Second)
	}
	for _, symbol := range symbols {
		r.expect(endsAtPrice, !holds(symbol), "%s holds %.3f beyond its end", symbol, r.held(symbol))
		r.move(symbol, 97)
	}
	time.Sleep(2 * raceBound)
	for _, symbol := range symbols {
		r.expect(endsAtPrice, !holds(symbol), "%s holds %.3f after its end", symbol, r.held(symbol))
	}
}

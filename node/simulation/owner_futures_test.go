package simulation_test

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"net/http"
	"slices"
	"time"

	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/node/checkertest"
)

// lessIsLess: if |weight| × budget or the leverage falls and the direction stays, the size never exceeds that before the command, and
// the stop is never looser.
const lessIsLess checkertest.Rule = "less-is-less"

// futuresKinds are the further actions of a history with a futures account.
func futuresKinds() []actionKind {
	signals := []string{"POST /baskets/{name}/signals", "POST /baskets/{name}/secret"}
	return []actionKind{
		{weight: 6, fits: ofKinds(weighted), draw: drawLess, routes: slices.Concat(settingsRoutes, signals)},
		{weight: 2, fits: anyone, draw: drawLess, routes: slices.Concat(settingsRoutes, signals)},
		{weight: 3, fits: ofKinds(weighted), draw: drawExitMessage, routes: signals},
		{weight: 3, fits: anyone, draw: drawMark},
		{weight: 2, fits: anyone, draw: drawHeldStops},
		{weight: 2, fits: anyone, draw: drawDeleveraging},
		{weight: 1, fits: anyone, draw: drawDelisting},
		{weight: 2, fits: anyone, draw: drawServerFault},
	}
}

// meant returns one of a book's present meanings, and the direction of its position, which is 1 without one.
func (j *judge) meant(b *ownBook) (i intent, sign float64) {
	j.observe(func() { i, sign = b.settled[0], math.Copysign(1, b.market.held) })
	return i, sign
}

func drawLess(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	gain, part, unconfirmed := pick(d, 0.3, 0.3, 0.08, -0.04, -0.08), pick(d, 0.5, 0.8, 0.95), d.oneIn(4)
	what := pick(d, []string{"budget"}, []string{"weight"}, []string{"leverage", "weight"}, []string{"leverage", "budget"}, []string{"weight", "budget"})
	meaning := fmt.Sprintf("after a gain of %v, multiply the %v of %s by %v; the exchange ignores settings: %t", gain, what, s.name, part, unconfirmed)
	return meaning, func(r *ownerRun) {
		b := r.judge.booksOf(s)[0]
		_, sign := r.judge.meant(b)
		r.moveBy(b.market.name, 1+sign*gain)
		r.pass(12 * time.Second) // until a portfolio has the new price
		if unconfirmed {
			r.breakServer(ignoredSettings, 10*time.Second)
		}
		for _, setting := range what {
			switch i, _ := r.judge.meant(b); {
			case setting == "leverage":
				lower := max(1, int(float64(i.leverage)*part))
				r.apply(s, change{trading: fields{"leverage": lower}, mean: func(i *intent) { i.leverage = lower }})
			case setting == "weight" && s.kind == weighted:
				weight := math.Round(i.weight*part*1000) / 1000
				r.signal(s, "/baskets/"+s.name+"/signals", fields{"weight": weight}, func(i *intent) { i.weight = weight })
			default:
				r.apply(s, change{budget: math.Round(i.budget * part), viaStart: s.kind == weighted})
			}
		}
	}
}

// signal sends a message about a portfolio's first symbol.
func (r *ownerRun) signal(s *ownStrategy, path string, message fields, mean func(*intent)) {
	r.awaitRest()
	books := r.judge.booksOf(s)
	message["request_id"], message["symbol"] = r.requestID(), books[0].market.name
	settle := r.judge.begin(books[:1], mean)
	r.judge.rebalance(books)
	var answer struct{ Fate string }
	repeated, err := r.send(http.MethodPost, path, message, &answer)
	settle(err == nil && answer.Fate != "outdated", repeated || answer.Fate == "outdated")
	r.judge.rebalance(books)
}

// drawExitMessage draws an exit that may have a further field. Unless it is refused, it means the weight 0.
func drawExitMessage(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	action := pick(d, "exit", "exit", "exit_long", "exit_short")
	further := pick(d, fields{}, fields{"weight": 0.5}, fields{"weight": -0.5}, fields{"position": "long"}, fields{"position": "short"})
	return fmt.Sprintf("send %s the action %s with %v", s.name, action, further), func(r *ownerRun) {
		message := fields{"action": action}
		maps.Copy(message, further)
		if path := r.webhook(s); path != "" {
			r.signal(s, path, message, func(i *intent) {
				if action == "exit" || action == "exit_long" == (i.weight > 0) {
					i.weight = 0
				}
			})
		}
	}
}

func drawMark(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	loss, lasts := pick(d, -0.12, 0.07, 0.12, 0.12, 0.3), pick[time.Duration](d, 2, 20, 20)*time.Second
	return fmt.Sprintf("the mark price of %s is worse than the last price by %v, for %v", s.name, loss, lasts), func(r *ownerRun) {
		b := r.judge.booksOf(s)[0]
		_, sign := r.judge.meant(b)
		r.judge.observe(func() {
			b.market.markShift = -sign * loss
			r.judge.interrupt("the price moves", lasts+restPeriod)
		})
		r.setMark(b.market.name, -sign*loss)
		r.pass(lasts)
		r.setMark(b.market.name, 0)
		r.judge.observe(func() { b.market.markShift = 0 })
	}
}

func drawHeldStops(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	loss := pick(d, 0.07, 0.12, 0.12)
	return fmt.Sprintf("the stops of %s do not trigger, and it loses %v", s.name, loss), func(r *ownerRun) {
		b := r.judge.booksOf(s)[0]
		_, sign := r.judge.meant(b)
		r.holdStops(b.market.name, true)
		r.moveBy(b.market.name, 1-sign*loss)
		r.pass(passedBound + 3*time.Second)
		r.holdStops(b.market.name, false)
	}
}

func drawDeleveraging(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	quantity := pick[int64](d, 2, 1000)
	return fmt.Sprintf("the exchange deleverages up to %d contracts of %s", quantity, s.name), func(r *ownerRun) {
		r.must(r.venue.engine.Deleverage(account, r.symbols[s.symbols[0]], decimal.NewFromInt(quantity)))
	}
}

func drawDelisting(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	restarts, restart := drawRestart(d, s) // nodes read the exchange info at their start
	settles := d.oneIn(3)
	return fmt.Sprintf("the exchange announces the delisting for %s; %s; it is settled: %t", s.name, restarts, settles), func(r *ownerRun) {
		r.announceDelisting(r.symbols[s.symbols[0]])
		restart(r)
		if settles {
			r.settleSymbol(r.symbols[s.symbols[0]])
		}
	}
}

func drawServerFault(d *dice, _ *ownStrategy) (string, func(*ownerRun)) {
	fault, lasts := pick(d, serverFaults...), pick[time.Duration](d, 8, 40)*time.Second
	return fmt.Sprintf("the exchange %s, for %v", fault.name, lasts), func(r *ownerRun) { r.breakServer(fault, lasts) }
}

func (r *ownerRun) breakServer(f futuresFault, d time.Duration) {
	f.lasts(r.world, d)
	if f.orders {
		r.judge.disturb(d)
	} else {
		r.judge.observe(func() { r.judge.incomeFails = true })
	}
}

// closeAndCount ends a history: it closes all positions, and compares the profit with the wallet unless the owner has traded too.
func (r *ownerRun) closeAndCount() {
	shared := slices.ContainsFunc(r.symbols, func(s string) bool { return r.venue.futures.of(s).shared })
	if r.judge.failed() || !r.applies("profit", shared) {
		return
	}
	r.routes = []string{"POST /halt"}
	r.halt("sell")
	for end := r.now() + billsBound; !r.judge.failed(); {
		r.pass(5 * time.Second)
		var profits []api.Profit
		_, err := r.send(http.MethodGet, "/profit", nil, &profits)
		shown, gained := 0.0, r.venue.engine.Free(account, "USDT").InexactFloat64()-initialBalance
		for _, p := range profits {
			shown += p.Realized.InexactFloat64()
		}
		if err == nil && same(shown, gained) && !r.venue.futures.waits() {
			return
		}
		if r.now() > end {
			r.recorder.addViolation("profit", "the profit is shown as %.4f, and the wallet has gained %.4f; error: %v", shown, gained, err)
			return
		}
	}
}

// ceiling is what a book had before the owner asked for less.
type ceiling struct {
	held float64
	stop float64 // 0: the owner has changed the exits since
}

// stake returns the margin that a book is meant to use. It is negative for a portfolio's short position.
func (b *ownBook) stake(i *intent) float64 {
	if b.strategy.kind == weighted {
		return i.weight * (1 - i.sold) * i.budget
	}
	return i.budget
}

// setCeiling is called before a command changes a book's meaning.
func (j *judge) setCeiling(b *ownBook, mean func(*intent)) {
	var less, more, exits bool
	for _, before := range b.settled {
		after := before
		after.take(mean)
		from, to := b.stake(&before), b.stake(&after)
		less = less || math.Abs(to) < math.Abs(from) || after.leverage < before.leverage
		more = more || math.Abs(to) > math.Abs(from) || after.leverage > before.leverage || from*to <= 0
		exits = exits || after.exit("stop_loss") != before.exit("stop_loss")
	}
	switch l := b.lots[0]; {
	case more:
		b.ceiling, b.raised = nil, j.now
	case l == nil && !b.reopens: // its position may have ended
		b.ceiling = nil
	case less && l != nil && b.ceiling == nil && b.ordered > b.raised: // otherwise an earlier command may still enlarge it
		stop, _ := l.requiredStops(b.inForce(j.now), 0)
		b.ceiling = &ceiling{l.held, stop}
	}
	if exits && b.ceiling != nil {
		b.ceiling.stop = 0
	}
}

// checkCeiling applies lessIsLess to a new stop order, or to a position that has grown.
func (j *judge) checkCeiling(b *ownBook, e *sim.JournalEntry) {
	c, l := b.ceiling, cmp.Or(b.lots[0], b.previous)
	if c == nil || l == nil || b.market.untracked || !onFutures() {
		return
	}
	if b.strategy.base == "dca" { // a deal keeps its budget and its leverage, by planHolds and askedLeverage
		return
	}
	j.w.checks(lessIsLess)
	if stop := e.StopPrice.InexactFloat64(); e.Event == sim.JournalOrder && l.beyond(stop, c.stop, slack) {
		j.violate(lessIsLess, "the owner has asked for less, and the stop of %s has moved from %.2f to %.2f", b, c.stop, stop)
	} else if l.held > c.held+tolerance {
		j.violate(lessIsLess, "the owner has asked for less, and %s has grown from %.3f to %.3f", b, c.held, l.held)
	}
}

package simulation_test

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/api"
)

// This file has the actions that control one position. Their meanings and rules are in owner_parts_test.go and owner_prices_test.go.

var control = flag.Bool("control", false, "with -owner: also sell parts of positions and give them own prices, in the protocol of -protocol")

const (
	// leastPart is the lowest value of the parts and rests that the owner asks for, so that no price makes them dust.
	leastPart = 3 * dustValue
	// belowMinimum is a quantity that no exchange accepts.
	belowMinimum = 0.0004
)

func controlKinds() []actionKind {
	signals := []string{"POST /baskets/{name}/signals", "POST /baskets/{name}/secret"}
	return []actionKind{
		{weight: 5, fits: anyone, draw: drawPart, routes: []string{"POST /positions/close"}},
		{weight: 1, fits: anyone, draw: drawTinyPart, routes: []string{"POST /positions/close"}},
		{weight: 6, fits: anyone, draw: drawOwnPrices, routes: []string{"POST /positions/exits"}},
		{weight: 4, fits: ofKinds(manualOrders), draw: drawPricedPurchase, routes: []string{"POST /orders"}},
		{weight: 3, fits: ofKinds(manualOrders), draw: drawPartBesideOffers, routes: []string{"POST /orders", "POST /positions/close"}},
		{weight: 6, fits: ofKinds(weighted), draw: drawPartSignal, routes: signals},
		{weight: 8, fits: ofKinds(weighted), draw: drawPricedSignal, routes: signals},
	}
}

// drawControl inserts the actions of -control. They are more often early, when there are positions.
func (d *dice) drawControl(seed uint64) {
	d.Rand = rand.New(rand.NewPCG(seed, 87))
	h, kinds := d.history, controlKinds()
	for range 5 {
		s, at := pick(d, h.strategies...), len(h.strategies)+d.IntN(1+d.IntN(len(h.actions)-len(h.strategies)))
		insert := func(k *actionKind) {
			a := action{routes: k.routes, wait: pick[time.Duration](d, 0, 0, 1, 4, 4, 20) * time.Second}
			a.meaning, a.do = k.draw(d, s)
			h.actions = slices.Insert(h.actions, at, a)
			at++
		}
		switch {
		case d.oneIn(10):
			insert(&actionKind{draw: drawStopWithCoins, routes: []string{"PATCH /symbols/{symbol}"}})
		case h.faults && !*patient && d.oneIn(5):
			insert(&actionKind{draw: drawFault})
		}
		insert(d.kind(kinds, s, func(*actionKind) bool { return true }))
	}
}

// heldPosition returns one of a strategy's positions with coins, or nil. If there is none, the price first falls to its nearest bid.
func (r *ownerRun) heldPosition(s *ownStrategy, n int) (*ownBook, *api.Position) {
	r.awaitRest()
	b := r.judge.booksOf(s)[n%len(s.symbols)]
	held := func() []*api.Position {
		return slices.DeleteFunc(r.positionsOf(b), func(p *api.Position) bool { return r.judge.lotOf(b, p.Lot) == nil || p.Held.IsZero() })
	}
	open := held()
	if len(open) == 0 {
		time.Sleep(2 * time.Second)
		if o, found := r.judge.nearestLimit(b.market, exchange.Buy); found && o.book == b && o.Side == exchange.Buy {
			r.move(b.market.name, cents(o.Price.InexactFloat64()-0.1))
			time.Sleep(time.Second)
			r.awaitRest()
		}
		open = held()
	}
	if len(open) == 0 {
		return b, nil
	}
	return b, open[n/2%len(open)]
}

func cents(price float64) float64 { return math.Round(price*100) / 100 }

func requestFor(p *api.Position, more fields) fields {
	body := fields{"symbol": p.Symbol, "book": p.Book, "number": p.Number}
	maps.Copy(body, more)
	return body
}

func drawStopWithCoins(_ *dice, s *ownStrategy) (string, func(*ownerRun)) {
	return "stop " + s.name + " in its first symbol if it holds coins", func(r *ownerRun) {
		if b, p := r.heldPosition(s, 0); p != nil {
			body := fields{"book": s.name, "trading": fields{"status": "stopping"}}
			r.command([]*ownBook{b}, func(i *intent) { i.status = stopped }, http.MethodPatch, "/symbols/"+b.market.name, body, nil)
		}
	}
}

// repetitions draws the pauses after which a request is sent again.
func (d *dice) repetitions() []time.Duration {
	return pick(d, nil, nil, []time.Duration{0}, []time.Duration{4 * time.Second}, []time.Duration{0, time.Second})
}

func drawPart(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	n, share, pauses := d.IntN(100), pick(d, 0.25, 0.5, 0.5, 0.7), d.repetitions()
	return fmt.Sprintf("sell %v of a position of %s, and repeat the request after %v", share, s.name, pauses), func(r *ownerRun) {
		b, p := r.heldPosition(s, n)
		if p == nil {
			return
		}
		held := p.Held.InexactFloat64()
		answered := r.judge.askPart(b, p.Lot, held, share)
		if answered == nil {
			return
		}
		body := requestFor(p, fields{"keep": fmt.Sprintf("%.6f", held*(1-share))})
		repeated, err := r.send(http.MethodPost, "/positions/close", body, nil)
		answered(err == nil, repeated)
		if err == nil {
			r.sendAgain(pauses, "/positions/close", body)
		}
	}
}

// sendAgain repeats an accepted request. That means nothing, so the judge does not learn of it.
func (r *ownerRun) sendAgain(pauses []time.Duration, path string, body fields) {
	for _, pause := range pauses {
		r.pass(pause)
		if _, err := r.repeat(http.MethodPost, path, body, nil); err == nil {
			r.judge.observe(func() { r.judge.count(repeatedPart) })
		}
	}
}

func drawPartBesideOffers(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	meaning, sellPart := drawPart(d, s)
	return "offer coins at two prices; " + meaning, func(r *ownerRun) {
		r.sell(s, "2", 1.09)
		r.sell(s, "2", 1.04)
		sellPart(r)
	}
}

func drawTinyPart(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	n, what := d.IntN(100), pick(d, "sell", "keep")
	if d.history.perpetuals() { // the exchange closes any rest
		what = "sell"
	}
	return fmt.Sprintf("%s less than the minimum order of a position of %s", what, s.name), func(r *ownerRun) {
		r.pass(quietTime + time.Second)
		b, p := r.heldPosition(s, n)
		if p == nil || !r.judge.isCalm(b) {
			return
		}
		keep := map[string]float64{"sell": p.Held.InexactFloat64() - belowMinimum, "keep": belowMinimum}[what]
		_, err := r.send(http.MethodPost, "/positions/close", requestFor(p, fields{"keep": fmt.Sprintf("%.8f", keep)}), nil)
		if what == "keep" || p.Sold.IsZero() { // otherwise it can count as a repetition, which sells nothing either
			r.judge.checkRefused(b, err, "a part or a rest below the minimum order")
		}
	}
}

// offsets are own prices by their names in the API, as fractions of the price. 0 removes one, and a negative one has been passed.
type offsets map[string]float64

func (d *dice) offsets() offsets {
	stop, target := pick(d, 0.02, 0.06, 0.06, 0.15, 0.35), pick(d, 0.02, 0.05, 0.1, 0.35)
	if d.oneIn(8) {
		return offsets{pick(d, stopField, stopField, targetField): -0.02}
	}
	return pick(d, offsets{stopField: stop}, offsets{targetField: target}, offsets{stopField: stop, targetField: target})
}

func (all offsets) passed() bool { return all[stopField] < 0 || all[targetField] < 0 }

// from returns the prices for a position with a direction.
func (all offsets) from(price, sign float64) exitFlags {
	prices := exitFlags{}
	for name, distance := range all {
		prices[name] = 0
		if distance != 0 {
			prices[name] = cents(price * (1 + map[string]float64{stopField: -sign, targetField: sign}[name]*distance))
		}
	}
	return prices
}

func drawOwnPrices(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	n, steps, pause := d.IntN(100), []offsets{d.offsets()}, pick[time.Duration](d, 0, 1, 5, 5)*time.Second
	for range d.IntN(3) {
		steps = append(steps, pick(d, d.offsets(), d.offsets(), offsets{stopField: 0}, offsets{targetField: 0}))
	}
	return fmt.Sprintf("give a position of %s own prices at the offsets %v, with pauses of %v", s.name, steps, pause), func(r *ownerRun) {
		for step, wanted := range steps {
			if step > 0 {
				r.pass(pause)
			}
			b, p := r.heldPosition(s, n)
			if p == nil {
				return
			}
			r.setOwnPrices(b, p, wanted)
		}
	}
}

func (r *ownerRun) setOwnPrices(b *ownBook, p *api.Position, wanted offsets) {
	price, _ := r.judge.price(b.market.name)
	prices := wanted.from(price, float64(p.Signed(p.Held).Sign()))
	body := requestFor(p, prices.fields())
	if wanted.passed() && r.judge.isCalm(b) {
		_, err := r.send(http.MethodPost, "/positions/exits", body, nil)
		r.judge.checkRefused(b, err, "a price that sells at once")
		return
	}
	l := r.judge.lotOf(b, p.Lot)
	answered := r.judge.givePrices(b, p.Lot, prices)
	var answer struct{ Warnings []string }
	repeated, err := r.send(http.MethodPost, "/positions/exits", body, &answer)
	certain := err == nil && l != nil && l == r.judge.lotOf(b, p.Lot)
	answered(certain, err == nil || repeated, false)
	if certain && !repeated {
		r.judge.checkPriceWarnings(b, l, prices, answer.Warnings)
	}
}

func drawPricedPurchase(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	wanted, factor := d.offsets(), pick(d, 0, 0, 0.99)
	return fmt.Sprintf("buy at %v times the price, with own prices at the offsets %v", factor, wanted), func(r *ownerRun) {
		r.awaitRest()
		b := r.judge.booksOf(s)[0]
		price, _ := r.judge.price(b.market.name)
		prices := wanted.from(price, 1)
		if wanted.passed() && r.judge.isCalm(b) {
			_, err := r.buyWith(s, 0, prices.fields(), nil)
			r.judge.checkRefused(b, err, "a purchase with a price that sells at once")
			return
		}
		var opened api.Position
		answered := r.judge.pricePurchase(b, prices)
		repeated, err := r.buyWith(s, factor, prices.fields(), &opened)
		answered(&opened, err == nil, repeated)
	}
}

// signalPath returns the route for a portfolio's signals, or that of its webhook.
func (r *ownerRun) signalPath(s *ownStrategy, webhook bool) string {
	path := "/baskets/" + s.name + "/signals"
	if webhook && !*patient { // a webhook's answer has no forecast
		return cmp.Or(r.webhook(s), path)
	}
	return path
}

func drawPartSignal(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	share, pauses, webhook, confirms := pick(d, 0.25, 0.5, 0.5, 0.7), d.repetitions(), d.oneIn(3), d.oneIn(2)
	overridden := pick(d, nil, nil, fields{"weight": 0.5}, fields{"position": "flat"})
	meaning := fmt.Sprintf("signal close_part %v with %v, and again after %v; as a webhook: %t; then signal the same weight: %t",
		share, overridden, pauses, webhook, confirms)
	return meaning, func(r *ownerRun) {
		r.awaitRest()
		b, path := r.judge.booksOf(s)[0], r.signalPath(s, webhook)
		answered := r.judge.askPart(b, 0, 0, share)
		if answered == nil {
			return
		}
		body := fields{"request_id": r.requestID(), "symbol": b.market.name, "close_part": share}
		maps.Copy(body, overridden)
		var answer struct{ Fate string }
		repeated, err := r.send(http.MethodPost, path, body, &answer)
		answered(err == nil && (answer.Fate == "accepted" || answer.Fate == "done"), repeated)
		if err == nil {
			r.sendAgain(pauses, path, body)
		}
		if i, _ := r.judge.meant(b); confirms {
			r.signal(s, r.signalPath(s, false), fields{"weight": i.weight}, func(next *intent) { next.weight = i.weight })
		}
	}
}

func drawPricedSignal(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	wanted, other, keeps, webhook := d.offsets(), d.weight(s), d.oneIn(2), d.oneIn(3)
	meaning := fmt.Sprintf("signal the weight %v with own prices at the offsets %v; keep the present weight: %t; as a webhook: %t",
		other, wanted, keeps, webhook)
	return meaning, func(r *ownerRun) {
		r.awaitRest()
		weight := other
		if i, _ := r.judge.meant(r.judge.booksOf(s)[0]); keeps {
			weight = cmp.Or(i.weight, other)
		}
		r.signalPrices(s, r.signalPath(s, webhook), weight, wanted)
	}
}

// signalPrices sends a weight with own prices, and awaits the signal's status. A price that has been passed makes it an exit.
func (r *ownerRun) signalPrices(s *ownStrategy, path string, weight float64, wanted offsets) {
	j, books := r.judge, r.judge.booksOf(s)
	b, sign := books[0], math.Copysign(1, weight)
	price, _ := j.price(b.market.name)
	prices, meant := wanted.from(price, sign), weight
	if wanted.passed() && j.isCalm(b) {
		meant = 0
	}
	body := prices.fields()
	body["request_id"], body["symbol"], body["weight"] = r.requestID(), b.market.name, weight
	answered := j.givePrices(b, 0, prices)
	settle := j.begin(books[:1], func(i *intent) { i.weight = meant })
	j.rebalance(books)
	var answer struct{ Fate string }
	repeated, err := r.send(http.MethodPost, path, body, &answer)
	settle(err == nil && answer.Fate != "outdated", repeated || answer.Fate == "outdated")
	j.rebalance(books)
	possible := err == nil || repeated
	for end := r.now() + restPeriod; err == nil && answer.Fate == "accepted" && r.now() < end; {
		time.Sleep(time.Second)
		_, err = r.repeat(http.MethodPost, path, body, &answer) // a repetition returns the current status
	}
	l, pending := j.lotOf(b, 0), err != nil || answer.Fate == "accepted"
	if l == nil || l.sign != sign { // the prices wait for the entry of a stopped book
		j.observe(func() {
			pending = pending || anyIntent(b.inForce(j.now), func(i *intent) bool { return i.status != running })
		})
	}
	certain := err == nil && l != nil && l.sign == sign && (answer.Fate == "done" || answer.Fate == "unchanged")
	answered(certain, possible, pending || answer.Fate == "expired")
	j.observe(func() {
		if certain {
			j.count(signalledPrices)
		}
		if possible && (pending || wanted.passed() && meant != 0) { // it depends on the price that the book sees when it acts
			b.change(func(i *intent) { i.weight = 0 }, false, 0)
			b.change(func(i *intent) { i.weight = weight }, false, 0)
		}
	})
}

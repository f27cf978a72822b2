package simulation_test

import (
	"math"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
)

// chanceCandles is the length of a chance to buy. For the indicators, the price rises, falls and rises again. The first rise
// must outweigh an earlier crash, or the RSI would never cross its limit from above.
const chanceCandles = 10

// checkBuying ends a history with runningBuys. The owner resumes trading, and gives each idle strategy a chance.
func (r *ownerRun) checkBuying() {
	j := r.judge
	r.routes = append([]string{"POST /halt", "POST /baskets/{name}/signals"}, settingsRoutes...)
	if r.sellsLast {
		r.logf("owner: halts and sells")
		r.halt("sell")
		r.pass(10 * time.Second)
	}
	var halted bool
	j.observe(func() { halted = anyIntent(j.books[0].settled, func(i *intent) bool { return i.halt != "" }) })
	if halted {
		r.halt("")
	}
	for _, s := range r.strategies {
		r.expectPurchase(s)
	}
}

// expectPurchase applies runningBuys to a strategy.
func (r *ownerRun) expectPurchase(s *ownStrategy) {
	j := r.judge
	var expected bool
	j.observe(func() { expected = j.expectsPurchase(s) })
	if !expected {
		return
	}
	r.logf("owner: expects a purchase of %s", s.name)
	settled := r.giveChance(s)
	j.observe(func() {
		j.w.checks(runningBuys)
		if !settled {
			j.violate(runningBuys, "%s is running and has bought nothing at its chance, and no alert says why", s.name)
		}
	})
}

// expectsPurchase reports whether a strategy is certainly running, and uses none of its money.
func (j *judge) expectsPurchase(s *ownStrategy) bool {
	if s.kind == manualOrders || j.broken != "" {
		return false
	}
	for _, b := range j.booksOf(s) {
		runs := everyIntent(b.settled, func(i *intent) bool { return i.status == running && i.halt == "" })
		if !runs || j.usesMoney(b) {
			return false
		}
		if b.mayPause {
			j.exempt(runningBuys, "the owner has asked for a pause")
			return false
		}
	}
	return true
}

// usesMoney reports whether a book has a position or a buy order at the exchange.
func (j *judge) usesMoney(b *ownBook) bool {
	for _, o := range j.orders {
		if o.book == b && o.id.Side == exchange.Buy {
			return true
		}
	}
	return len(b.lots) > 0
}

// giveChance reports whether an idle strategy orders a purchase, or an alert says why it cannot.
// An alert about a portfolio's weights is not enough: its advice must lead to the purchase.
func (r *ownerRun) giveChance(s *ownStrategy) (settled bool) {
	j := r.judge
	began := r.now()
	isDelisted := func(b *ownBook) bool {
		rules, err := r.venue.engine.Symbol(b.market.name)
		return err == nil && rules.Status == sim.StatusSettling
	}
	delisted := slices.ContainsFunc(j.booksOf(s), isDelisted)
	settles := func(b *ownBook) bool {
		lacksCoins := b.market.untracked && j.excuses(b, forTakenCoins)
		lacksMarket := delisted && j.excuses(b, []alertKind{marketHalted})
		explained := lacksCoins || lacksMarket || j.excuses(b, forNoPurchase)
		return b.ordered >= began || explained
	}
	for candle := range chanceCandles {
		if s.kind == weighted {
			r.renewWeights(s)
		} else {
			r.moveForEntry(s, candle)
		}
		for range 12 {
			time.Sleep(5 * time.Second)
			j.observe(func() { settled = slices.ContainsFunc(j.booksOf(s), settles) })
			if settled {
				return true
			}
		}
	}
	return false
}

// moveForEntry sets the prices for a candle of a strategy's chance.
func (r *ownerRun) moveForEntry(s *ownStrategy, candle int) {
	for _, n := range s.symbols {
		price, _ := r.judge.price(r.symbols[n])
		var middle float64
		b := r.judge.booksOf(s)[0]
		r.judge.observe(func() { middle = b.settled[0].middle })
		switch {
		case s.hasScript():
			price = 100
		case middle > 0: // a grid buys only within its range
			price = middle
		case candle >= 4 && candle < 7:
			price *= 0.94
		default:
			price *= 1.06
		}
		r.move(r.symbols[n], math.Round(price))
	}
}

// renewWeights sends the next signal of a portfolio's webhook. Without one, it gives the weights that a standing alert advises.
func (r *ownerRun) renewWeights(s *ownStrategy) {
	const weight = 0.3
	if r.secret != "" {
		r.signal(s, "/baskets/"+s.name+"/signals", fields{"weight": weight}, func(i *intent) { i.weight = weight })
		return
	}
	var advised bool
	r.judge.observe(func() { advised = r.judge.excuses(r.judge.booksOf(s)[0], []alertKind{noWeights}) })
	if !advised {
		return
	}
	var advice api.Overview
	r.insist(http.MethodGet, "/overview", nil, &advice)
	weights := make([]float64, len(s.symbols))
	for n, b := range r.judge.booksOf(s) {
		named := regexp.MustCompile(`--weights \S*` + regexp.QuoteMeta(b.market.name) + `=([-\d.]+)%`)
		for _, issue := range advice.Issues {
			if m := named.FindStringSubmatch(issue.Text); m != nil {
				percent, err := strconv.ParseFloat(m[1], 64)
				r.must(err)
				weights[n] = percent / 100
			} else if strings.Contains(issue.Text, "--weights ASSET=PERCENT") {
				weights[n] = weight
			}
		}
	}
	r.apply(s, change{viaStart: true, weights: weights})
}

func TestPortfolioBuysAgainAfterAnEmergencySale(t *testing.T) {
	useProtocol(t, binanceSpot)
	mix := &ownStrategy{kind: weighted, name: "mix", symbols: []int{0, 1}}
	sell := action{routes: append([]string{"POST /halt"}, settingsRoutes...), do: func(r *ownerRun) {
		r.apply(mix, change{starts: true, budget: 1000, weights: []float64{0.6, 0.4}})
		r.pass(10 * time.Second)
		r.halt("sell")
	}}
	h := history{strategies: []*ownStrategy{mix}, actions: []action{sell}}
	r := runWorld(t, 1, nil, h.run)
	if r.failure() != "" || r.usage[runningBuys].Checked != 1 {
		t.Errorf("%d purchases were expected, want 1; %s", r.usage[runningBuys].Checked, r.failure())
	}
}

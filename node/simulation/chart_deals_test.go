package simulation_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/checkertest"
)

// The rules of -chart for a basket that waits for signals; see doc.go.
const (
	oneDealPerEntry checkertest.Rule = "one-deal-per-entry"
	exitSells       checkertest.Rule = "exit-sells"
	entryBuys       checkertest.Rule = "entry-buys"
)

// doubtBound is how long an exit that may be a copy can wait: five seconds, and then for the next report of prices.
const doubtBound = 16 * time.Second

// hasChartDeals reports whether a seed of -chart has a second run, with such a basket.
func hasChartDeals(seed uint64) bool { return seed%3 == 0 }

// TestChartDeals runs a seed with three nodes on spot, and one with dca-short.
func TestChartDeals(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // like the workers
	for seed, p := range map[uint64]protocolName{3: binanceSpot, 6: binanceFutures} {
		useProtocol(t, p)
		if failure := runWorld(t, seed, nil, onDrawnLine(runChartDeals)).failure(); failure != "" {
			t.Errorf("-chart -protocol %s: %s", p, failure)
		}
	}
}

// dealsRun is a run in which the charts begin and end the deals of dca.
type dealsRun struct {
	*chartRun
	side chartSide // of the deals
}

func runChartDeals(w *world) error {
	r := dealsRun{chartRun: &chartRun{matrixRun: &matrixRun{world: w, matrixPlan: matrixPlan{varied: true}}}, side: 1}
	r.dice = &dice{Rand: rand.New(rand.NewPCG(w.seed, 154))}
	if err := r.openMarket(); err != nil {
		return err
	}
	settings := chartSettings(chartBudget)
	settings["strategy"] = "dca"
	settings["params"] = fields{"safety_orders": "1", "deviation": "0.015", "profit_target": "0.03"}
	if onFutures() {
		terms := ladderTerms{direction: long, distances: []float64{0.015}}
		if w.seed%12 >= 6 {
			r.side, settings["strategy"], terms.direction = -1, "dca-short", short
		}
		for _, symbol := range r.symbols {
			r.venue.futures.expectLadder(symbol, terms)
		}
	}
	return r.play(func() {
		r.repeatPrices()
		defer background(func(ctx context.Context) {
			for exchange.Sleep(ctx, tradeEvery+1) == nil {
				r.repeatPrices()
			}
		})()
		r.startBasket(fields{"symbols": r.symbols, "trading": settings, "on_signal": true})
		for n := 0; n < chartRounds && len(r.recorder.violations()) == 0; n++ {
			r.playRound()
		}
		r.checkAlerts()
	})
}

// playRound moves the prices, which can end deals. Then the charts trade in up to three seconds.
func (r *dealsRun) playRound() {
	d := r.dice
	for _, c := range r.charts {
		c.beginRound(pick(d, -0.07, -0.02, -0.01, 0.01, 0.02, 0.07), false)
	}
	r.repeatPrices()
	time.Sleep(chartRest)
	r.awaitSecond()
	recovered := r.changeOwner()
	late := d.oneIn(3) // then a second has one order, and alerts are held back
	var all, held []chartAlert
	for left := pick(d, 1, 1, 2, 3); left > 0; left-- {
		bar := r.drawBars(late)
		all = append(all, bar...)
		if held = append(held, bar...); !late || left == 1 || d.oneIn(2) {
			r.sendAlerts(held)
			held = nil
		}
		r.awaitSecond()
		if left == 1 && d.oneIn(3) {
			for i := range bar {
				bar[i].second = bar[i].second.Add(time.Second)
			}
			r.sendAlerts(bar)
		}
	}
	recovered()
	time.Sleep(doubtBound)
	r.awaitRest()
	for _, c := range r.charts {
		r.judge(c, slices.DeleteFunc(slices.Clone(all), func(a chartAlert) bool { return a.symbol != c.symbol || !a.turns() }))
	}
}

// drawBars returns the alerts of all charts for this second. None is lost.
func (r *dealsRun) drawBars(single bool) (alerts []chartAlert) {
	second := r.venue.now().UTC().Truncate(time.Second)
	for _, c := range r.charts {
		lots := c.lots
		bar := c.drawBar(r.dice, second)
		for single && len(bar) > 1 {
			c.lots = lots
			bar = c.drawBar(r.dice, second)
		}
		for i := range bar {
			bar[i].lost = false
		}
		r.logf("chart: %s: %v", c.symbol, bar)
		alerts = append(alerts, bar...)
	}
	return alerts
}

// judge compares the journal of a symbol with its chart's changes of direction in this round.
func (r *dealsRun) judge(c *chart, turns []chartAlert) {
	c.mu.Lock()
	side, deals := c.heldSide(), c.openings
	c.mu.Unlock()
	fail := func(rule checkertest.Rule, format string, args ...any) {
		r.recorder.addViolation(string(rule), "at %.0f: %s %s after %v", r.now().Seconds(), c.symbol, fmt.Sprintf(format, args...), turns)
	}
	entries := slices.DeleteFunc(slices.Clone(turns), func(a chartAlert) bool { return a.to != r.side })
	r.checks(oneDealPerEntry)
	if deals > len(entries) {
		fail(oneDealPerEntry, "has begun %d deals", deals)
	}
	if sideOf(c.lots) != r.side {
		r.checks(exitSells)
		if side != 0 {
			fail(exitSells, "is %s", side)
		}
		return
	}
	// A second entry within seconds counts as a copy, and an exit can outdate the entry of its second.
	if last := len(turns) - 1; len(entries) == 1 && (last == 0 || turns[last-1].second.Before(turns[last].second)) {
		r.checks(entryBuys)
		if side != r.side {
			fail(entryBuys, "is %s", side)
		}
	}
}

package simulation_test

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/node/api"
	"hedgehog/node/checkertest"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// This file has what a perpetualRun does differently with a futures account.

// futuresRules are the rules and the cases that many seeds must reach.
var futuresRules = append([]checkertest.Rule{
	exitReduces, entersFlat, ownContracts, "never-adopts", "closed", "profit", "own-profit", "excess", "wallet", "funding", "liquidation", "adl", "late order", "manual trade",
	stopFirst, stopEnds, entersListed, askedLeverage,
}, orderRules...)

// prepareFutures draws the exchange's habits, and starts its funding. The returned function ends that.
func (r *perpetualRun) prepareFutures() (stop func()) {
	r.market.journal, r.market.step = func(e sim.JournalEntry) {
		if isForced(&e) || e.Event == sim.JournalFunding {
			r.checks(checkertest.Rule(e.Event))
		}
		id, err := trader.ParseOrderID(e.ClientOrderID)
		isEntry := err == nil && id.Side == exchange.Buy && e.Event == sim.JournalOrder
		if isEntry && !withGrids() { // their owner changes the leverage, so checkGridEntry applies the rule
			want := r.tapes[e.Symbol].leverage
			r.expect(askedLeverage, e.Leverage == want, "%s has the leverage %d, want %d", e.ClientOrderID, e.Leverage, want)
		}
	}, nil
	r.drawHabits()
	r.venue.changeFaults(func(f *binanceserver.Faults) {
		f.FillFirst, f.RenameTriggered, f.ExitsBlocked = r.choose("fill first", 2) == 0, r.choose("renamed", 2) == 0, r.choose("blocked", 4) == 0
	})
	if r.choose("unconfirmed", 4) == 0 { // the first entries meet it
		ignoredSettings.lasts(r.world, tradingFrom-quietStart+10*time.Second-r.now())
	}
	return r.venue.futures.run()
}

// run pays funding and watches the stops, until the returned function is called.
func (a *futuresAccount) run() (stop func()) {
	funding, watching := background(a.w.venue.front.RunFunding), background(a.watchStops)
	return func() {
		funding()
		watching()
	}
}

// userTrades reports whether the user trades the last symbol too.
func (r *perpetualRun) userTrades() bool { return onFutures() && r.seed%3 == 0 }

// disturbExchange causes faults of the exchange until ctx is canceled.
func (r *perpetualRun) disturbExchange(ctx context.Context, f *faultInjector) {
	interrupting := func(fault func()) func() {
		return func() {
			r.venue.futures.blind(rereadBound) // until the stream is back
			fault()
		}
	}
	endStreams := r.venue.front.ExpireListenKeys
	if atOKX() {
		endStreams = f.upgradeExchange
	}
	faults := []func(){
		f.acceptLate, f.acceptLate, f.acceptLate, f.hideOrders, f.lagQueries, f.slowExchange, f.failingExchange, interrupting(f.dropStreams), f.reorderUpdates,
		f.refuseOrders, f.expireOrders, f.refuseStops, f.lagPositions, f.shiftMark, f.deleverage, interrupting(endStreams),
		f.breakServer, f.breakServer, f.driftMark, f.holdStops,
	}
	if atOKX() {
		faults = append(faults, f.failAttachedStops, f.attachLate, f.repeatFrames)
	}
	if symbol := r.symbols[r.choose("delisted", 3)]; r.seed%4 == 1 { // the user trades another one
		r.announceDelisting(symbol)
		faults = append(faults, func() { r.settleSymbol(symbol) })
	}
	if symbol := r.symbols[len(r.symbols)-1]; r.userTrades() {
		byHand := func() { r.tradeByHand(symbol, float64(f.random.IntN(7))-3.5) }
		faults = append(faults, byHand, byHand, byHand, r.replaceByHand)
	}
	for exchange.Sleep(ctx, f.randomDuration(200*time.Millisecond, 5*time.Second)) == nil {
		faults[f.random.IntN(len(faults))]()
	}
}

// tradeBeforeEntry has the user hold a position in the last symbol when its portfolio gets a signal to enter. The portfolio has had a
// position before, since the exchange refuses the settings of a first entry beside the user's contracts.
func (r *perpetualRun) tradeBeforeEntry() {
	last := len(r.symbols) - 1
	symbol := r.symbols[last]
	signal := func(weight string) {
		r.insist(http.MethodPost, fmt.Sprintf("/baskets/p%d/signals", last), fields{"request_id": weight, "weights": fields{symbol: weight}}, nil)
	}
	// An entry can wait for the next minute of the request limit.
	r.awaitWithin(time.Minute+startBound, "there is a position", func() bool { return r.venue.futures.of(symbol).cash != 0 })
	signal("0")
	r.await("it is closed", func() bool { return same(r.venue.futures.of(symbol).size, 0) })
	r.tradeByHand(symbol, 2)
	time.Sleep(raceBound)
	signal("0.1")
	r.after(raceBound, func() { r.tradeByHand(symbol, -2) })
}

// replaceByHand has the user close all or half of the last symbol's position, and open as much again.
func (r *perpetualRun) replaceByHand() {
	symbol := r.symbols[len(r.symbols)-1]
	if size := r.venue.futures.of(symbol).size / float64(1+r.randomInt("replaced part", 2)); math.Abs(size) > 0.01 {
		r.tradeByHand(symbol, -size)
		time.Sleep(r.randomDuration("replacement", time.Millisecond, 500*time.Millisecond))
		r.tradeByHand(symbol, size)
	}
}

func (f *faultInjector) refuseStops() {
	f.serverFault(f.randomDuration(time.Second, 6*time.Second), "refuses stops",
		func(v *binanceserver.Faults) { v.StopsRefused = true }, func(v *binanceserver.Faults) { v.StopsRefused = false })
}

func (f *faultInjector) failAttachedStops() {
	f.serverFault(f.randomDuration(time.Second, 15*time.Second), "fails to attach stops",
		func(v *binanceserver.Faults) { v.AttachedStopsFail = true }, func(v *binanceserver.Faults) { v.AttachedStopsFail = false })
}

func (f *faultInjector) attachLate() {
	lag := f.randomDuration(10*time.Millisecond, 4*time.Second)
	late := func(id string) time.Duration {
		f.w.recorder.checker.ExpectLate(clientIDOf(id))
		return lag
	}
	f.serverFault(f.randomDuration(time.Second, 15*time.Second), "attaches stops "+lag.String()+" late",
		func(v *binanceserver.Faults) { v.AttachLate = late }, func(v *binanceserver.Faults) { v.AttachLate = nil })
}

func (f *faultInjector) lagPositions() {
	lag := f.randomDuration(10*time.Millisecond, time.Second)
	f.serverFault(f.randomDuration(time.Second, 6*time.Second), "shows positions "+lag.String()+" late",
		func(v *binanceserver.Faults) { v.PositionLag = lag }, func(v *binanceserver.Faults) { v.PositionLag = 0 })
}

// shiftMark liquidates a symbol's position of one direction, although no trade reaches its stop.
func (f *faultInjector) shiftMark() {
	symbol := f.randomSymbol()
	f.w.setMark(symbol, []float64{-0.3, 0.3}[f.random.IntN(2)])
	f.w.setMark(symbol, 0)
}

func (f *faultInjector) deleverage() {
	f.w.atExchange(f.w.venue.engine.Deleverage(account, f.randomSymbol(), decimal.New(1+f.random.Int64N(6000), -3)))
}

// tradeByHand has the user buy a quantity at the exchange, or sell a negative one.
func (w *world) tradeByHand(symbol string, quantity float64) {
	if s, err := w.venue.engine.Symbol(symbol); err == nil && s.Status == sim.StatusSettling {
		return
	}
	w.logf("the user trades %v of %s at the exchange", quantity, symbol)
	if w.checks("manual trade"); w.venue.front.TradeByHand(account, symbol, decimal.RequireFromString(fmt.Sprintf("%.3f", quantity))) != nil {
		w.recorder.addViolation("exchange", "the user's order is refused")
	}
}

// judgeAccount compares all positions, books and wallets with the journal, once all bills are booked.
func (r *perpetualRun) judgeAccount(positions []*api.Position) {
	r.checkAdoption(positions)
	r.checkExcess(positions)
	r.judgeFutures()
}

// awaitLateOrders waits until the exchange has accepted all orders that it will, and the nodes have had time to react.
func (r *perpetualRun) awaitLateOrders() {
	r.world.mu.Lock()
	until := r.venue.lateUntil
	r.world.mu.Unlock()
	if until > 0 {
		r.checks("late order")
	}
	time.Sleep(until + actBound - r.now())
}

// judgeFutures compares each node's books and wallet with the journal, after all positions have ended.
func (r *perpetualRun) judgeFutures() {
	time.Sleep(settleTime)
	initial := r.initialMoney().InexactFloat64()
	wallet, flat := initial, true
	for _, symbol := range r.symbols {
		c := r.venue.futures.of(symbol)
		wallet, flat = wallet+c.cash+c.feesInBNB, flat && same(c.size, 0)
		r.expect("closed", math.Abs(c.own) < tolerance && len(c.open) == 0, "the cluster has left %.3f of %s, and the orders %v", c.own, symbol, c.open)
	}
	r.expect("traded", wallet != initial, "no position was opened")
	for _, name := range r.names {
		var profits []api.Profit
		var balances []api.Balance
		r.must(r.callAPI(r.tb.Context(), r.machines[name], http.MethodGet, "/profit", nil, &profits))
		r.must(r.callAPI(r.tb.Context(), r.machines[name], http.MethodGet, "/balances", nil, &balances))
		shown := make(map[string]earnings)
		for _, p := range profits {
			shown[p.Symbol] = earnings{p.Realized.InexactFloat64(), p.Funding.InexactFloat64()}
		}
		for _, symbol := range r.symbols {
			if c, got := r.venue.futures.of(symbol), shown[symbol]; r.applies("profit", c.shared) {
				r.expect("profit", same(got.profit, c.cash) && same(got.funding, c.funding), "%s shows %+v for %s, want %v with %v of funding", name, got, symbol, c.cash, c.funding)
			} else {
				r.expect("own-profit", same(got.profit-got.funding, c.ownCash), "%s shows %+v for %s, want %v before funding", name, got, symbol, c.ownCash)
			}
		}
		for _, b := range balances {
			if b.Asset == "USDT" && flat {
				r.expect("wallet", same(b.Free.InexactFloat64(), wallet) && b.Locked.IsZero() && b.Margin.IsZero(), "%s shows %+v, want %v, all free", name, b, wallet)
			}
		}
	}
}

// checkExcess checks that the positions know how many of the user's contracts their orders have closed.
func (r *perpetualRun) checkExcess(positions []*api.Position) {
	var booked, closed float64
	for _, p := range positions {
		booked += p.Excess().InexactFloat64()
	}
	r.venue.futures.mu.Lock()
	for _, o := range r.venue.futures.overreaches {
		closed += o.quantity
	}
	r.venue.futures.mu.Unlock()
	r.expect("excess", same(booked, closed), "the cluster has closed %.3f of the user's contracts, and reports %.3f", closed, booked)
}

// checkAdoption checks that no position has bought more than its own entries have.
func (r *perpetualRun) checkAdoption(positions []*api.Position) {
	filled := make(map[string]float64)
	r.recorder.mu.Lock()
	for _, e := range r.recorder.journal {
		if e.Event == sim.JournalFill {
			filled[e.ClientOrderID] += e.Quantity.InexactFloat64()
		}
	}
	r.recorder.mu.Unlock()
	for _, p := range positions {
		for _, o := range p.Orders {
			if o.Intent() == exchange.Buy && o.Leg != strategy.ForcedLeg { // that only takes back an excess
				r.expect("never-adopts", same(o.ExecutedQuantity.InexactFloat64(), filled[o.ClientID]),
					"%s has opened %s of %s, and the journal has %v", o.ClientID, o.ExecutedQuantity, p.Symbol, filled[o.ClientID])
			}
		}
	}
}

package simulation_test

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/node/api"
	"hedgehog/node/checkertest"
)

// TestLadders runs the first seeds of -deals with a futures account.
func TestLadders(t *testing.T) {
	defer func(d bool, n int) { *deals, *seeds = d, n }(*deals, *seeds)
	*deals, *seeds = true, 2
	if *worker != "" {
		runWorkerSeeds(t)
		return
	}
	for _, p := range []protocolName{binanceFutures, okxFutures} {
		useProtocol(t, p)
		startWorkers(t)
	}
}

// TestOwnerOfLadders runs the first histories of -owner -deals with a futures account.
func TestOwnerOfLadders(t *testing.T) {
	defer func(before bool) { *deals = before }(*deals)
	*deals = true
	useProtocol(t, okxFutures)
	runHistories(t, 2, false)
}

// withLadders reports whether dca trades in a futures account.
func withLadders() bool { return *deals && onFutures() }

const (
	ladderBudget = 400
	// tightMoney is what a tight wallet has for four budgets, or what a tight limit allows.
	tightMoney = 500
	// rsiHistory is the time for which an RSI needs candles.
	rsiHistory = 30 * time.Minute
)

// The cases that the seeds count.
const (
	fullLadder, tightWallet checkertest.Rule = "last safety order", "wallet nearly used up"
	trailedDeal, gatedDeal  checkertest.Rule = "deal with a trail", "deal after an RSI"
)

// ladderSeedRules returns the rules and the cases that many seeds must reach.
func ladderSeedRules() []checkertest.Rule {
	return slices.Concat(ladderRules, orderRules, []checkertest.Rule{
		addsAtLevel, withinBudget, stopFailsBesideSale, fullLadder, tightWallet, trailedDeal, gatedDeal,
		exitReduces, entersFlat, ownContracts, stopFirst, stopEnds, askedLeverage, "profit", "fees", "wallet", "funding", "liquidation",
	})
}

// ladderRun is a perpetualRun in which dca and dca-short trade all symbols.
type ladderRun struct {
	*perpetualRun
	books map[string]*ladderBook // by symbol
	still atomic.Value           // the name of a symbol whose price does not walk
}

// ladderBook is dca in a symbol.
type ladderBook struct {
	ladderTerms
	settings      fields
	trails, gated bool
	price         float64 // of the last trade; guarded by the run's mu
}

func (d direction) dealStrategy() string {
	if d == short {
		return "dca-short"
	}
	return "dca"
}

// runLadders runs a seed. Every third has a tight wallet, and every sixth a tight budget limit.
func runLadders(w *world) error {
	r := &ladderRun{perpetualRun: newPerpetualRun(w), books: make(map[string]*ladderBook)}
	if w.seed%3 == 1 { // the user does not trade in these
		r.money = tightMoney
	}
	time.Sleep(tradingFrom - rsiHistory)
	if err := r.openMarket(); err != nil {
		return err
	}
	for _, symbol := range r.symbols {
		r.books[symbol] = r.drawBook(symbol)
		r.venue.futures.expectLadder(symbol, r.books[symbol].ladderTerms)
	}
	return r.play(func() {
		r.makeCandles()
		defer r.prepareFutures()()
		r.drawSaleHabit()
		for _, symbol := range r.symbols {
			defer background(func(ctx context.Context) { r.walk(ctx, symbol) })()
		}
		time.Sleep(tradingFrom - quietStart - r.now())
		r.formCluster()
		r.startDeals()
		if r.userTrades() && r.seed%2 == 0 {
			r.tradeBesideDeal()
		}
		time.Sleep(tradingFrom - r.now())
		r.injectFaults()
		r.injector.heal()
		r.passStops()
		r.insist(http.MethodPost, "/halt", fields{"level": "sell"}, nil)
		r.awaitLateOrders()
		positions := r.skipToBills()
		r.judgeAccount(positions)
		r.checkFees(positions)
		r.countDeals()
	})
}

// drawBook draws a symbol's settings. Its last safety order is at most 6 % from the first price, which leverage 8 reaches.
func (r *ladderRun) drawBook(symbol string) *ladderBook {
	d := &dice{Rand: rand.New(rand.NewPCG(r.seed, r.hash("dca in "+symbol)))}
	b := &ladderBook{ladderTerms: ladderTerms{direction: pick(d, long, short), budget: ladderBudget}, price: 100}
	orders, deviation, scale := pick(d, 1, 2, 3, 5), pick(d, 0.004, 0.008), pick(d, 1, 1.2)
	for i, distance := 0, 0.0; i < orders; i++ {
		distance += deviation * math.Pow(scale, float64(i))
		b.distances = append(b.distances, distance)
	}
	params := fields{
		"safety_orders": fmt.Sprint(orders), "deviation": fmt.Sprint(deviation), "step_scale": fmt.Sprint(scale),
		"volume_scale": pick(d, "1", "1.5"), "first_scale": pick(d, "0.5", "1", "3"), "profit_target": pick(d, "0.006", "0.012"),
	}
	b.trails, b.gated = d.oneIn(4), d.oneIn(5)
	if b.trails {
		params["trail"] = "0.003"
	}
	if b.gated {
		params["rsi_below"], params["rsi_period"], params["rsi_minutes"] = "70", "2", "1"
	}
	r.tapes[symbol].leverage = pick(d, 1, 3, 5, 8)
	b.settings = fields{"status": "on", "strategy": b.direction.dealStrategy(), "params": params,
		"budget": fmt.Sprint(ladderBudget), "leverage": r.tapes[symbol].leverage, "pause": "0s"}
	if exit := pick(d, "", "", "stop_loss", "stop_loss", "trailing_stop"); exit != "" {
		b.settings[exit] = "0.05"
	}
	return b
}

// drawSaleHabit lets the seed choose how a resting sale gets along with other exits.
func (r *matrixRun) drawSaleHabit() {
	r.venue.changeFaults(func(f *binanceserver.Faults) {
		switch r.choose("sale habit", 6) {
		case 0, 1:
			f.LimitExits = sim.LimitExitsBlock
		case 2:
			f.LimitExits = sim.LimitExitsStay
		case 3:
			f.LaterExitRefused = true
		}
	})
}

// makeCandles gives the RSI its past. It ends two minutes before the faults.
func (r *ladderRun) makeCandles() {
	for ; r.now() < tradingFrom-2*time.Minute; time.Sleep(time.Minute) {
		for _, symbol := range r.symbols {
			r.setPrice(symbol, 99.5+float64(r.randomInt("candle of "+symbol, 100))/100)
		}
	}
}

func (r *ladderRun) priceOf(symbol string) float64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.books[symbol].price
}

func (r *ladderRun) setPrice(symbol string, price float64) {
	price = math.Round(price*100) / 100
	r.mu.Lock()
	moved := r.books[symbol].price != price
	r.books[symbol].price = price
	r.mu.Unlock()
	if moved {
		r.logf("market: %s is at %v", symbol, price)
	}
	r.trade(symbol, price)
}

// walk moves a price in trends, more often against the deals, until the faults end. Its gaps pass several safety orders, a stop or
// a liquidation price.
func (r *ladderRun) walk(ctx context.Context, symbol string) {
	d := &dice{Rand: rand.New(rand.NewPCG(r.seed, r.hash(symbol)))}
	sign, margin, trend := r.books[symbol].direction.sign(), 1/float64(max(r.tapes[symbol].leverage, 3)), -0.003
	for {
		pause := time.Duration(200e6 + d.IntN(1500e6))
		if exchange.Sleep(ctx, pause) != nil {
			return
		}
		if r.now() > tradingFrom+5*time.Minute && !d.oneIn(5) { // to save time
			continue
		}
		if d.oneIn(6) {
			trend = pick(d, -0.003, -0.003, 0.005)
		}
		gain := trend + (d.Float64()-0.5)*0.006
		switch {
		case r.now() > tradingFrom+tradingTime, r.still.Load() == symbol:
			gain = 0
		case r.now() > tradingFrom && d.oneIn(20):
			gain = pick(d, 0.03, -0.03, -0.03, -0.6*margin, -0.6*margin, -1.1*margin)
			offer(r.gapped, symbol)
		}
		r.setPrice(symbol, r.priceOf(symbol)*(1+sign*gain))
	}
}

func (r *ladderRun) startDeals() {
	if r.seed%6 == 2 {
		r.insist(http.MethodPut, "/limits", fields{"assets": fields{"USDT": fields{"budget": fmt.Sprint(tightMoney)}}}, nil)
	}
	for _, symbol := range r.symbols {
		r.insist(http.MethodPatch, "/symbols/"+symbol, fields{"book": "deal", "trading": r.books[symbol].settings}, nil)
	}
}

// tradeBesideDeal has the user add contracts to the last symbol's position, and hold them while the price passes all safety orders.
func (r *ladderRun) tradeBesideDeal() {
	symbol := r.symbols[len(r.symbols)-1]
	b := r.books[symbol]
	r.still.Store(symbol) // a walk would use up the safety orders while they can still race with the user
	defer r.still.Store("")
	time.Sleep(2 * raceBound)
	if same(r.venue.futures.of(symbol).own, 0) {
		return
	}
	if r.seed%4 == 2 { // only the check before an addition is sent can then see the user's contracts
		r.breakStreams(orderStreams, true, r.names...)
		r.after(time.Second, func() { r.changeVenue(func(v *venue) { clear(v.silenced) }) })
	}
	r.tradeByHand(symbol, b.direction.sign())
	time.Sleep(raceBound)
	r.setPrice(symbol, r.priceOf(symbol)*(1-b.direction.sign()*b.distances[len(b.distances)-1]))
	r.after(raceBound, func() { r.tradeByHand(symbol, -b.direction.sign()) })
}

// passStops waits until the nodes have recovered. It then moves each price beyond its position's stop, and gives stopCloses its time.
func (r *ladderRun) passStops() {
	a := r.venue.futures
	a.mu.Lock()
	recovered := a.blindUntil
	a.mu.Unlock()
	time.Sleep(recovered - r.now())
	for _, symbol := range r.symbols {
		if stop := a.latestStop(symbol); stop > 0 {
			r.setPrice(symbol, stop*(1-r.books[symbol].direction.sign()*2*slack))
		}
	}
	for end := r.now() + passedBound + 3*time.Second; r.now() < end; {
		time.Sleep(2 * time.Second)
		if !a.isPastStop() {
			return
		}
	}
}

// skipToBills is awaitBills, but the nodes are off while positions await their funding, which saves simulating them.
func (r *ladderRun) skipToBills() []*api.Position {
	r.awaitPositions("open", actBound+outcomeBound, func(p *api.Position) bool { return p.End == 0 })
	r.judgeOverreaches() // while their alerts can arrive
	r.noteFailure(r.names, billsBound+restartBound)
	r.killAll()
	time.Sleep(billsBound)
	r.endOutage()
	return r.awaitPositions("unbilled", billsBound, func(p *api.Position) bool { return p.Unbilled })
}

// latestStop returns the price of the latest stop of a symbol's position, or 0 if it has none.
func (a *futuresAccount) latestStop(symbol string) float64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	c := a.symbols[symbol]
	if same(c.own, 0) {
		return 0
	}
	return c.ladder.stops[c.ladder.held].StopPrice.InexactFloat64()
}

// isPastStop reports whether stopCloses has yet to be decided.
func (a *futuresAccount) isPastStop() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.ContainsFunc(a.w.symbols, func(symbol string) bool { return a.symbols[symbol].ladder.past != 0 })
}

// checkFees compares the fees of the positions with the journal.
func (r *ladderRun) checkFees(positions []*api.Position) {
	shown := make(map[string]float64)
	for _, p := range positions {
		shown[p.Symbol] += p.FeesPaid.InexactFloat64()
	}
	for _, symbol := range r.symbols {
		if c := r.venue.futures.of(symbol); r.applies("fees", c.shared) {
			r.expect("fees", same(shown[symbol], c.fees), "the positions of %s have paid fees of %v, want %v", symbol, shown[symbol], c.fees)
		}
	}
}

// countDeals counts the kinds of deals that the run has had.
func (r *ladderRun) countDeals() {
	for _, symbol := range r.symbols {
		b := r.books[symbol]
		for id := range r.venue.futures.of(symbol).ladder.legs {
			for kind, applies := range map[checkertest.Rule]bool{
				fullLadder: id.leg == len(b.distances), trailedDeal: id.leg == 0 && b.trails, gatedDeal: id.leg == 0 && b.gated,
			} {
				if applies {
					r.checks(kind)
				}
			}
		}
	}
}

package simulation_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/node/checkertest"
)

var crashSize = flag.Int("crash", 0, "let all prices pass the stops of this many deals, or of 3 grids for each 10, during a failover")

const (
	// placingBound is how long the books may take to place their orders. Binance takes 300 purchases a minute.
	placingBound = 30 * time.Minute
	// readingBound is how long the new owners may take to store all orders. That has the lowest priority in the request limit.
	readingBound = 5 * time.Minute
)

// crashRun is a run with -crash. It uses the market, the commands and the alerts of a matrixRun that has no cells.
type crashRun struct {
	*matrixRun
	checkertest.Crash
	pinned  bool // one node has all symbols
	crashed atomic.Bool
	resting atomic.Int64 // limit buy orders that the exchange has accepted
}

// runCrash runs deals in odd seeds, and grids in even ones. Pairs of seeds take turns: three nodes that share the symbols, a single
// node that restarts, and three nodes of which one has all symbols.
func runCrash(w *world) error {
	if onPerpetuals() || *crashSize > 26*26 {
		return errors.New("-crash needs a spot protocol, and at most 676 deals")
	}
	r := &crashRun{matrixRun: &matrixRun{world: w}}
	r.CrashLoad, r.OKX = checkertest.CrashDeals(*crashSize), atOKX()
	if w.seed%2 == 0 {
		r.CrashLoad = checkertest.CrashGrids(*crashSize)
	}
	layout := (w.seed - 1) / 2 % 3
	r.single, r.pinned = layout == 1, layout == 2
	if err := r.openMarket(); err != nil {
		return err
	}
	return r.play(func() {
		defer background(r.makeTrades)()
		defer background(w.watchProblems)()
		r.startNodes()
		r.placeOrders()
		r.failOver()
		r.awaitSales()
		r.checkStored()
	})
}

func (r *crashRun) openMarket() error {
	for _, name := range r.Names() {
		s, err := rulesOf(name)
		if err != nil {
			return err
		}
		s.Filters.StepSize, s.Filters.MinQuantity = decimal.New(1, -4), decimal.New(1, -4)
		r.Rules = append(r.Rules, s)
	}
	if r.single {
		r.addMachines(1)
	} else {
		r.addMachines(3)
	}
	r.market = &scriptedMarket{money: 1_000_000, unanswered: func(sentOrder, bool) {}, journal: func(e sim.JournalEntry) {
		if e.Event == sim.JournalOrder && e.Side == exchange.Buy && e.Type != exchange.Market {
			r.resting.Add(1)
		}
	}}
	return r.open(r.Rules)
}

// makeTrades repeats the current price until ctx is canceled.
func (r *crashRun) makeTrades(ctx context.Context) {
	for r.tradeAll(); exchange.Sleep(ctx, tradeEvery+1) == nil; {
		r.tradeAll()
	}
}

func (r *crashRun) tradeAll() {
	price := checkertest.PriceBeforeCrash
	if r.crashed.Load() {
		price = checkertest.PriceAfterCrash
	}
	for _, symbol := range r.symbols {
		r.trade(symbol, decimal.RequireFromString(price).InexactFloat64())
	}
}

func (r *crashRun) startNodes() {
	r.configure = func(c *node.Config) {
		c.Profile = "lan"
		alertByTelegram(c)
	}
	for _, name := range r.names {
		r.machines[name].start()
		time.Sleep(r.randomDuration("next node", 100*time.Millisecond, 200*time.Millisecond))
		r.await("there is a leader", func() bool { return r.raft.leaderName() != "" })
	}
	time.Sleep(startBound) // until all nodes can take symbols
	r.owner = r.names[r.randomInt("victim", len(r.names))]
	r.insist(http.MethodPatch, "/symbols", fields{"symbols": r.symbols, "change": fields{"streaming": true}}, nil)
	if r.pinned {
		r.pin()
	} else {
		r.insist(http.MethodPost, "/cluster/assign", fields{"symbols": r.symbols}, nil)
	}
	time.Sleep(startBound)
}

// placeOrders starts the books, and waits until the exchange has all their buy orders.
func (r *crashRun) placeOrders() {
	began := r.now()
	for _, symbol := range r.symbols {
		r.insist(http.MethodPatch, "/symbols/"+symbol, bookChange(r.Settings.Book, r.Settings), nil)
	}
	orders := int64(r.Symbols * r.BuyOrders)
	r.awaitWithin(placingBound, "all buy orders rest", func() bool { return r.resting.Load() >= orders })
	r.report("%d buy orders rest after %.0f s", orders, (r.now() - began).Seconds())
	time.Sleep(r.randomDuration("before the crash", 10*time.Second, 70*time.Second)) // at any second of the request limit's minute
}

// failOver kills the owner, lets the prices fall, and waits for the takeover.
func (r *crashRun) failOver() {
	if !r.pinned {
		r.owner = r.recorder.ownerOf(r.symbols[r.randomInt("victim", len(r.symbols))])
	}
	r.Orphans = slices.DeleteFunc(slices.Clone(r.symbols), func(s string) bool { return r.recorder.ownerOf(s) != r.owner })
	r.recorder.disturb()
	r.mu.Lock()
	r.faults++
	r.venue.overLimit = 0
	r.mu.Unlock()
	r.machines[r.owner].crash(killed)
	r.logf("market: all prices fall to %s", checkertest.PriceAfterCrash)
	r.crashed.Store(true)
	r.tradeAll()
	if r.single {
		time.Sleep(5 * time.Second)
		r.machines[r.owner].start()
	} else {
		r.await("a symbol has a new owner", func() bool {
			return slices.ContainsFunc(r.Orphans, func(s string) bool { return !slices.Contains([]string{r.owner, ""}, r.recorder.ownerOf(s)) })
		})
	}
	r.Takeover = r.venue.now()
}

func (r *crashRun) journal() []sim.JournalEntry {
	r.recorder.mu.Lock()
	defer r.recorder.mu.Unlock()
	return slices.Clip(r.recorder.journal)
}

// awaitSales waits for the sales and checks them. It keeps waiting after their deadline, to report the delay.
func (r *crashRun) awaitSales() {
	time.Sleep(checkertest.SaleTime)
	r.checkTold()
	for time.Since(r.Takeover) < r.Bound()+readingBound && len(r.Unsold(r.journal())) > 0 {
		time.Sleep(time.Second)
	}
	time.Sleep(checkertest.SaleTime) // for the alert
	r.mu.Lock()
	if i := slices.IndexFunc(r.alerts, func(l line) bool { return strings.HasPrefix(l.text, "CRITICAL: not sold") }); i >= 0 {
		r.Alerted = r.began.Add(r.alerts[i].at)
	}
	r.Refused = r.venue.overLimit
	r.mu.Unlock()
	result, violations := r.Judge(r.journal())
	r.report("%s", result)
	for _, rule := range crashRules {
		r.checks(rule)
	}
	for _, v := range violations {
		r.recorder.addViolation(string(v.Rule), "%s", v.Text)
	}
}

var crashRules = []checkertest.Rule{checkertest.SalesBegin, checkertest.SalesEnd, checkertest.NoLimitExceeded}

// checkTold checks the rule sold-or-told of evidence_test.go.
func (r *crashRun) checkTold() {
	r.checks("sold-or-told")
	for _, m := range r.runningMachines() {
		var o api.Overview
		r.must(r.callAPI(context.Background(), m, http.MethodGet, "/overview", nil, &o))
		untold := slices.DeleteFunc(r.Unsold(r.journal()), func(symbol string) bool {
			return slices.ContainsFunc(o.Issues, func(i api.Issue) bool { return i.Symbol == symbol && i.Severity == api.Critical })
		})
		if len(untold) > 0 {
			r.recorder.addViolation("sold-or-told", "%v after the takeover, %s has no critical problem with %d unsold symbols, such as %s",
				checkertest.SaleTime, m.name, len(untold), untold[0])
		}
	}
}

// checkStored compares the balances and the databases with the journal, after the dead node has returned.
func (r *crashRun) checkStored() {
	r.machines[r.owner].start()
	time.Sleep(readingBound)
	for _, name := range r.names {
		r.machines[name].crash(killed)
		r.turns.awaitIdle() // until everything that depended on the node has noticed
	}
	r.must(r.recorder.checkFinalState(nil))
}

// report prints a measurement, also without the timeline.
func (r *crashRun) report(format string, args ...any) {
	fmt.Printf("seed %d, %d nodes: %s\n", r.seed, len(r.names), fmt.Sprintf(format, args...))
}

// noteOverLimit counts an answer that refuses a request for a rate limit. OKX can do that with the status 200.
func (v *venue) noteOverLimit(status int, body string) {
	if status == http.StatusTooManyRequests || status == http.StatusTeapot || strings.Contains(body, `ode":"50061"`) {
		v.w.mu.Lock()
		defer v.w.mu.Unlock()
		v.overLimit++
	}
}

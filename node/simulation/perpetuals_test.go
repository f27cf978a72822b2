package simulation_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"runtime/debug"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/storage/replicated"
)

// TestPerpetuals runs the first seeds with perpetuals on paper.
func TestPerpetuals(t *testing.T) {
	useProtocol(t, paperOKX)
	defer func(n int) { *seeds = n }(*seeds)
	*seeds = 3
	if build, ok := debug.ReadBuildInfo(); ok && slices.Contains(build.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		*seeds = 1 // it takes ten times as long
	}
	if *worker == "" {
		startWorkers(t)
	} else {
		runWorkerSeeds(t)
	}
}

// These are the phases of a run with perpetuals.
const (
	fundingHour = 8 * time.Hour
	tradingFrom = fundingHour - 20*time.Second
	quietStart  = 25 * time.Second // before tradingFrom, for the first entries
	tradingTime = 35 * time.Second
	// billsWait is how long an ended position expects bills, if no rate is awaited.
	billsWait = 75 * time.Second
	// billsBound is the time until all bills are booked. A missing rate is awaited for ten minutes.
	billsBound = 13 * time.Minute
)

// reversingScript holds a position in the direction of the last candle.
const reversingScript = "entry, exit = close >= open, close < open\nsell_short(entry = exit, exit = entry)\n"

// perpetualRun is a run in which three nodes trade perpetuals, while their owners keep failing.
type perpetualRun struct {
	*matrixRun
	injector *faultInjector
	hours    int   // the number of funding times
	money    int64 // see scriptedMarket

	mu    sync.Mutex // guards the tapes' contents
	tapes map[string]*tape
	// These get a symbol, if failOwner is waiting.
	rateRead, gapped chan string
}

func newPerpetualRun(w *world) *perpetualRun {
	r := &perpetualRun{
		matrixRun: &matrixRun{world: w, matrixPlan: matrixPlan{varied: true}}, hours: 1,
		injector: &faultInjector{w: w, random: rand.New(rand.NewPCG(w.seed, 1))}, tapes: make(map[string]*tape),
		rateRead: make(chan string), gapped: make(chan string),
	}
	r.configure = func(c *node.Config) {
		c.Profile = "lan"
		if r.userTrades() {
			alertByTelegram(c)
		}
	}
	return r
}

func runPerpetuals(w *world) error {
	r := newPerpetualRun(w)
	if w.seed%8 == 2 {
		r.hours = 3
	}
	time.Sleep(tradingFrom - 3*time.Minute) // the script needs candles
	if err := r.openMarket(); err != nil {
		return err
	}
	return r.play(func() {
		if onFutures() {
			defer r.prepareFutures()()
		}
		for _, symbol := range r.symbols {
			defer background(func(ctx context.Context) { r.makeTrades(ctx, symbol) })()
		}
		time.Sleep(tradingFrom - quietStart - r.now())
		r.formCluster()
		r.startBooks()
		if r.userTrades() && r.seed%2 == 0 {
			r.tradeBeforeEntry()
		}
		time.Sleep(tradingFrom - r.now())
		if r.tradeWithFaults(); r.hours > 1 {
			outage := tradingFrom + time.Duration(r.hours-1)*time.Hour - r.now()
			r.noteFailure(r.names, outage)
			r.killAll()
			time.Sleep(outage)
			r.endOutage()
			r.tradeWithFaults()
		}
		r.injector.heal()
		r.insist(http.MethodPost, "/halt", fields{"level": "sell"}, nil)
		if !onFutures() {
			r.judge(r.awaitBills())
			return
		}
		r.awaitLateOrders()
		r.judgeAccount(r.awaitBills())
	})
}

// sincePhase returns the time since the latest phase with gaps and faults began. There is one around each full hour.
func (r *perpetualRun) sincePhase() time.Duration {
	return (r.now() + fundingHour - tradingFrom) % time.Hour
}

func (r *perpetualRun) tradeWithFaults() {
	defer background(r.sendSignals)()
	r.injectFaults()
}

// injectFaults causes faults of the line, the exchange and the nodes until the phase ends.
func (r *perpetualRun) injectFaults() {
	injector := func(stream uint64) *faultInjector {
		return &faultInjector{w: r.world, random: rand.New(rand.NewPCG(r.seed, stream+uint64(r.now()/time.Hour)))}
	}
	defer background(func(ctx context.Context) { injector(100).keepDisturbingLine(ctx) })()
	if onFutures() {
		defer background(func(ctx context.Context) { r.disturbExchange(ctx, injector(0)) })()
	}
	for r.sincePhase() < tradingTime {
		r.failOwner()
	}
}

func (r *perpetualRun) openMarket() error {
	var rules []exchange.Symbol
	for i := range 4 {
		s, err := rulesOf(fmt.Sprintf("COIN%dUSDT", i))
		if err != nil {
			return err
		}
		s.Filters.StepSize, s.Filters.MinQuantity = decimal.New(1, -3), decimal.New(1, -3)
		rules, r.tapes[s.Name] = append(rules, s), &tape{leverage: 4 + r.randomInt("leverage of "+s.Name, 3), rates: r.drawRates(s.Name)}
	}
	r.addMachines(3)
	r.market = &scriptedMarket{
		journal: func(e sim.JournalEntry) {
			r.recorder.addViolation("paper", "the exchange got the order %s", e.ClientOrderID)
		},
		unanswered: func(sentOrder, bool) {}, step: r.noteTakeover, rates: r.serveRates, money: r.money,
	}
	return r.open(rules)
}

// drawRates returns a symbol's hourly funding rates. A third of them are late or missing.
func (r *perpetualRun) drawRates(symbol string) (rates []rate) {
	for hour := range r.hours {
		at, name := fundingHour+time.Duration(hour)*time.Hour, fmt.Sprint("rate ", hour, " of ", symbol)
		f := rate{at: at, published: at, value: float64(2*r.randomInt(name, 300)-299) / 1e5}
		if r.randomInt(name+" is late", 3) == 0 {
			f.published += r.randomDuration("delay of "+name, time.Second, 90*time.Second)
			f.missing = r.seed%40 == 0 // rarely, because the wait is expensive
		}
		rates = append(rates, f)
	}
	return rates
}

func (r *perpetualRun) serveRates(answer http.ResponseWriter, request *http.Request) {
	r.mu.Lock()
	defer r.mu.Unlock()
	id, list := request.FormValue("instId"), []wire.FundingRate{}
	for _, f := range slices.Backward(r.tapes[wire.Symbol(id)].rates) {
		if !f.missing && f.published <= r.now() {
			list = append(list, wire.FundingRate{InstID: id, Time: fmt.Sprint(r.began.Add(f.at).UnixMilli()), Realized: strconv.FormatFloat(f.value, 'f', -1, 64)})
		}
	}
	if len(list) > 0 {
		offer(r.rateRead, wire.Symbol(id))
	}
	_ = json.NewEncoder(answer).Encode(fields{"code": wire.CodeOK, "data": list}) // it is in memory
}

// makeTrades moves a price within 2 % of a level. A change of level is a gap that liquidates one direction, whatever the
// position's leverage and funding. A third of the gaps are over with the next trade.
func (r *perpetualRun) makeTrades(ctx context.Context, symbol string) {
	random, level := rand.New(rand.NewPCG(r.seed, r.hash(symbol))), 0
	for exchange.Sleep(ctx, time.Duration(200e6+random.IntN(2500e6))) == nil {
		if idle := r.sincePhase(); idle > 3*time.Minute && idle < 56*time.Minute && random.IntN(40) > 0 { // to save time
			continue
		}
		next := level
		if r.sincePhase() < tradingTime && random.IntN(16) == 0 {
			offer(r.gapped, symbol)
			if next = 1 - level; random.IntN(3) > 0 {
				level = next
			}
		}
		price := math.Round([]float64{100, 150}[next]*(98+4*random.Float64())) / 100
		r.logf("market: %s is at %v", symbol, price)
		r.mu.Lock()
		t := r.tapes[symbol]
		t.trades = append(t.trades, tick{r.now().Truncate(time.Millisecond), price}) // as OKX reports it
		r.mu.Unlock()
		r.trade(symbol, price)
	}
}

// startBooks gives the first symbol to a script, and each other one to a portfolio.
func (r *perpetualRun) startBooks() {
	for i, symbol := range r.symbols {
		settings := fields{"budget": "1000", "leverage": r.tapes[symbol].leverage, "pause": "0s"}
		if exit := []string{"", "", "stop_loss", "trailing_stop", "take_profit"}[r.randomInt("exit of "+symbol, 5)]; exit != "" {
			settings[exit] = "0.025"
		}
		if i > 0 {
			r.insist(http.MethodPost, fmt.Sprintf("/baskets/p%d/start", i), fields{"weights": fields{symbol: r.drawWeight()}, "trading": settings}, nil)
			continue
		}
		settings["status"], settings["strategy"] = "on", r.addScript(reversingScript)
		r.insist(http.MethodPatch, "/symbols/"+symbol, fields{"book": "script", "trading": settings}, nil)
	}
}

// sendSignals opens and reverses the portfolios' positions.
func (r *perpetualRun) sendSignals(ctx context.Context) {
	for n := 0; exchange.Sleep(ctx, r.randomDuration("next signal", 0, 6*time.Second)) == nil; n++ {
		i, weight := 1+n%(len(r.symbols)-1), r.drawWeight()
		signal := fields{"request_id": fmt.Sprint(int64(r.now())), "weights": fields{r.symbols[i]: weight}}
		_ = r.call(http.MethodPost, fmt.Sprintf("/baskets/p%d/signals", i), signal, nil) // it may be lost
	}
}

func (r *perpetualRun) drawWeight() string { return []string{"0.1", "-0.1"}[r.randomInt("weight", 2)] }

// failOwner takes a symbol's owner away for a while: at a random time, or within milliseconds of an order, a gap or a funding rate.
func (r *perpetualRun) failOwner() {
	f, ordered := r.injector, make(chan string)
	drawn := f.randomSymbol()
	r.recorder.onNext(hook{r.recorder.ownerOf(drawn), orderCommitted}, func() { offer(ordered, drawn) })
	symbol := drawn
	select {
	case symbol = <-[]chan string{nil, ordered, r.gapped, r.rateRead}[f.random.IntN(4)]:
	case <-time.After(f.randomDuration(time.Second, 8*time.Second)):
	}
	time.Sleep(f.randomDuration(1, 15*time.Millisecond))
	m, d := r.machines[r.recorder.ownerOf(symbol)], f.randomDuration(time.Second, 10*time.Second)
	if m == nil {
		return
	}
	r.faults++
	victims := []string{m.name}
	switch f.random.IntN(8) {
	case 0:
		m.stopProcess()
		defer m.resume()
	case 1:
		f.cutLinks(d, "disconnected from the other nodes", m, f.random.IntN(3), func(other string) bool { return other != venueName })
	case 2:
		d *= 2
		f.cutLinks(d, "disconnected from the exchange", m, 0, func(other string) bool { return other == venueName })
	case 3:
		f.callAPI("/cluster/pin", fields{"symbols": r.symbols, "node": f.other(m.name)})
	case 4:
		victims, d = r.names, 3*d
		fallthrough
	default:
		for _, name := range victims {
			r.kill(name)
			defer func() {
				time.Sleep(f.randomDuration(time.Millisecond, 200*time.Millisecond))
				r.machines[name].start()
			}()
		}
	}
	if r.noteFailure(victims, d); r.userTrades() && r.randomInt("user replaces", 2) == 0 {
		r.replaceByHand()
	}
	time.Sleep(d + 1) // wait for the partition to heal
}

func offer(to chan<- string, symbol string) {
	select {
	case to <- symbol:
	default:
	}
}

// noteFailure notes that the nodes fail for a time, so that their symbols may be about to fail over.
func (r *perpetualRun) noteFailure(nodes []string, d time.Duration) {
	if onFutures() {
		r.venue.futures.blind(d + failoverBound)
	}
	for symbol, t := range r.tapes {
		if slices.Contains(nodes, r.recorder.ownerOf(symbol)) {
			r.mu.Lock()
			t.failed = r.now()
			r.mu.Unlock()
		}
	}
}

// noteTakeover ends a failover when a book is opened in a new epoch.
func (r *perpetualRun) noteTakeover(s *replicated.StepChange) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if t := r.tapes[s.Symbol]; s.Epoch > t.epoch {
		if t.failed != 0 {
			t.failovers = append(t.failovers, failover{t.failed, r.now()})
		}
		t.epoch, t.failed = s.Epoch, 0
	}
}

// awaitBills waits until all positions have ended and expect no more bills, and returns them. Meanwhile the symbols move
// once more, so that a new owner restores ended positions.
func (r *perpetualRun) awaitBills() []*api.Position {
	bound := actBound
	if onFutures() { // an order without an answer holds back the next one
		bound += outcomeBound
	}
	r.awaitPositions("open", bound, func(p *api.Position) bool { return p.End == 0 })
	time.Sleep(billsWait)
	r.owner = r.injector.other(r.recorder.ownerOf(r.symbols[0]))
	r.pin()
	return r.awaitPositions("unbilled", billsBound, func(p *api.Position) bool { return p.Unbilled })
}

// awaitPositions returns all positions once none is in a state.
func (r *perpetualRun) awaitPositions(state string, bound time.Duration, is func(*api.Position) bool) []*api.Position {
	for began := r.now(); ; {
		time.Sleep(settleTime + (r.now()-began)/4)
		var all []*api.Position
		r.insist(http.MethodGet, "/positions?all=true&limit=1000", nil, &all)
		i := slices.IndexFunc(all, is)
		if i < 0 {
			return all
		}
		if r.now()-began > bound {
			r.must(fmt.Errorf("position %d of %s is still %s after %v", all[i].Number, all[i].Symbol, state, bound))
		}
	}
}

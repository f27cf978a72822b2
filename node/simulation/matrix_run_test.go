package simulation_test

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/storage/replicated"
)

// matrixPlan says which cells a run has.
type matrixPlan struct {
	rows    []protection
	columns []matrixFault
	varied  bool // the seed chooses the timing and the variants of the faults
	single  bool // one node instead of three
}

func (p matrixPlan) faultNames() string {
	var names []string
	for _, f := range p.columns {
		names = append(names, f.name)
	}
	return strings.Join(names, " + ")
}

// matrixRun is a run in which each row has its own symbol.
type matrixRun struct {
	*world
	matrixPlan
	cells       []*cell
	profileName string
	owner       string        // of all symbols, until the faults
	scripts     []string      // sources, by version
	backup      string        // the file for a restore
	down        []*machine    // they come back
	ready       time.Duration // the end of an outage, or of the wait after a restore
	alerts      []line        // guarded by the world's mu
	undo        func()        // ends a fault that would keep the nodes from stopping; may be nil
	heartbeats  int           // guarded by the world's mu
}

const (
	// clusterStart leaves scripts enough closed candles, and the setup enough time before the next one closes.
	clusterStart = 3*time.Minute + 18*time.Second
	tradeEvery   = 2 * time.Second
	// verdictBound ends a run in which a protection never becomes due.
	verdictBound = 4 * time.Minute
)

// setupError ends a run that cannot get as far as its trigger.
type setupError struct{ error }

func (r *matrixRun) must(err error) {
	if err != nil {
		panic(setupError{err})
	}
}

func (r *matrixRun) await(what string, done func() bool) { r.awaitWithin(startBound, what, done) }

func (r *matrixRun) awaitWithin(bound time.Duration, what string, done func() bool) {
	for began := r.now(); !done(); time.Sleep(100 * time.Millisecond) {
		if r.now()-began > bound {
			r.must(fmt.Errorf("waited %v until %s", bound, what))
		}
	}
}

// choose returns a number in [0,n), which is 0 unless the run is varied.
func (r *matrixRun) choose(what string, n int) int {
	if !r.varied {
		return 0
	}
	return r.randomInt(what, n)
}

// pause waits for d, or for a part of it if the run is varied.
func (r *matrixRun) pause(d time.Duration) { time.Sleep(d - time.Duration(r.choose("pause", int(d)))) }

// run runs the plan in an empty world, and records a violation for each cell that fails.
func (p matrixPlan) run(w *world) error {
	r := &matrixRun{world: w, matrixPlan: p, profileName: "lan"}
	if err := r.openMarket(); err != nil {
		return err
	}
	return r.play(func() {
		defer background(r.makeTrades)()
		r.startNodes()
		r.protect()
		r.beginFaults()
		r.approachTrigger()
		for _, f := range r.columns {
			if f.trigger != nil {
				f.trigger(r)
			}
		}
		for _, c := range r.cells {
			c.move(c.prices.trigger)
			defer background(c.use)()
		}
		r.endOutage()
		r.judge()
		if r.undo != nil {
			r.undo()
		}
	})
}

// play calls steps, and ends the world. It returns the error that steps has passed to must.
func (r *matrixRun) play(steps func()) (err error) {
	defer func(before http.RoundTripper) { http.DefaultTransport = before }(http.DefaultTransport)
	http.DefaultTransport = receiver{r}
	defer r.end()
	defer func() {
		switch p := recover().(type) {
		case nil:
		case setupError:
			err = p
		default:
			panic(p)
		}
	}()
	steps()
	if onFutures() {
		r.judgeOverreaches()
	}
	return nil
}

// openMarket creates the cells, and starts an exchange with their symbols.
func (r *matrixRun) openMarket() error {
	var rules []exchange.Symbol
	bySymbol := make(map[string]*cell)
	for i, p := range r.rows {
		c := &cell{run: r, book: fmt.Sprint("row", i), oracle: oracle{protection: &p, clock: r.now, logf: r.logf, quiet: p.name != liquidationRow}}
		c.price, c.open, c.logged = 100, make(map[int64]sim.JournalEntry), make(map[string]exchange.Status)
		for _, f := range r.columns {
			if c.quiet = c.quiet && f.quiet; f.excused != nil {
				c.excuses = append(c.excuses, f.excused)
			}
		}
		bases := []string{strings.ToUpper(strings.NewReplacer(" ", "", "-", "").Replace(p.name))}
		if bases[0] = fmt.Sprintf("%.8s%d", bases[0], i); p.elsewhere {
			bases = append(bases, fmt.Sprint("OTHER", i))
		}
		for _, base := range bases {
			s, err := rulesOf(base + cmp.Or(p.quote, "USDT"))
			if err != nil {
				return err
			}
			s.Filters.StepSize, s.Filters.MinQuantity = decimal.New(1, -3), decimal.New(1, -3)
			c.symbol, c.buys, bySymbol[s.Name], rules = cmp.Or(c.symbol, s.Name), s.Name, c, append(rules, s)
		}
		r.cells = append(r.cells, c)
	}
	if r.single {
		r.addMachines(1)
	} else {
		r.addMachines(3)
	}
	r.market = &scriptedMarket{
		journal: func(e sim.JournalEntry) { bySymbol[e.Symbol].record(e) },
		step:    func(s *replicated.StepChange) { bySymbol[s.Symbol].recordStep(s) },
		unanswered: func(o sentOrder, processed bool) {
			if !processed {
				bySymbol[o.InstID].noteLost(o, r.hasOtherCoins())
			}
		},
		otherCoins: slices.ContainsFunc(r.columns, func(f matrixFault) bool { return f.otherCoins }),
	}
	if onFutures() {
		r.market.journal, r.market.step = func(e sim.JournalEntry) { bySymbol[e.Symbol].recordFutures(e) }, nil
	}
	return r.open(rules)
}

// makeTrades repeats the last prices until ctx is canceled.
func (r *matrixRun) makeTrades(ctx context.Context) {
	for exchange.Sleep(ctx, tradeEvery+1) == nil {
		for _, c := range r.cells {
			c.move(0)
		}
	}
}

func (r *matrixRun) trade(symbol string, price float64) { r.tradeQuantity(symbol, price, 1e12) }

func (r *matrixRun) tradeQuantity(symbol string, price float64, quantity exchange.Units) {
	t := exchange.Trade{ID: 1, Time: exchange.MicrosOf(r.venue.now()), Price: exchange.MustParseUnits(fmt.Sprint(price)), Quantity: quantity}
	if last, _ := r.venue.engine.Trades(symbol, 0, 1); len(last) > 0 { // Trade has the same errors
		t.ID += last[0].ID
	}
	if onFutures() {
		r.venue.futures.noteTrade(symbol, price)
	}
	if err := r.venue.engine.Trade(t.Event(symbol)); err != nil {
		r.recorder.addViolation("exchange", "%v", err)
	}
}

// startNodes starts the cluster, and gives all symbols to one node. Unless the run is varied, that is not the leader.
func (r *matrixRun) startNodes() {
	for _, f := range r.columns {
		if f.setUp != nil {
			f.setUp(r)
		}
	}
	r.configure = func(c *node.Config) {
		c.Profile = r.profileName
		alertByTelegram(c)
		if r.single {
			c.Alerts.HeartbeatURL = exchange.Secret(c.Alerts.TelegramURL + heartbeatPath)
		}
	}
	time.Sleep(clusterStart)
	if !r.backups { // a run with a restore needs this time
		time.Sleep(backupEvery + restoredBound)
	}
	r.formCluster()
	if r.single {
		time.Sleep(time.Minute) // for the first heartbeat
	}
}

// alertByTelegram has a node send its alerts to the receiver.
func alertByTelegram(c *node.Config) {
	c.Alerts.Node, c.Alerts.Location = c.Name, time.UTC
	c.Alerts.TelegramURL, c.Alerts.TelegramToken, c.Alerts.TelegramChats = "https://"+c.Name+".invalid", "1:token", []int64{1}
}

func (r *matrixRun) formCluster() {
	for _, name := range r.names {
		r.machines[name].start()
		time.Sleep(r.randomDuration("next node", 100*time.Millisecond, 200*time.Millisecond))
		r.await("there is a leader", func() bool { return r.raft.leaderName() != "" })
	}
	r.owner = r.names[min(1-r.choose("owner", 2), len(r.names)-1)]
	r.insist(http.MethodPatch, "/symbols", fields{"symbols": r.symbols, "change": fields{"streaming": true}}, nil)
	r.pin()
	r.await(r.owner+" has all symbols", func() bool {
		return !slices.ContainsFunc(r.symbols, func(s string) bool { return r.recorder.ownerOf(s) != r.owner })
	})
}

func (r *matrixRun) pin() {
	r.insist(http.MethodPost, "/cluster/pin", fields{"symbols": r.symbols, "node": r.owner}, nil)
}

// protect buys the coins, and sets up the protections.
func (r *matrixRun) protect() {
	assets := fields{}
	limits := fields{"assets": assets}
	// A position with a maximum age is bought last, or it could reach that while a far exchange delays the other rows' commands.
	ages := func(c *cell) int { return strings.Count(c.name, "max age") }
	for _, c := range slices.SortedStableFunc(slices.Values(r.cells), func(a, b *cell) int { return ages(a) - ages(b) }) {
		c.start()
		if protocol == okxFutures { // a node's share of the rate limit allows about one entry a second
			c.awaitHolding(5)
		}
		if maps.Copy(limits, c.limits); c.assetLimits != nil {
			assets[c.quote] = c.assetLimits
		}
	}
	for _, c := range r.cells {
		c.awaitHolding(5)
	}
	r.insist(http.MethodPut, "/limits", limits, nil)
	for _, c := range r.cells {
		if c.prepare != nil {
			c.prepare(c)
		}
		if c.cancels {
			r.insist(http.MethodPost, "/orders", c.probeOrder(), nil)
		}
	}
	time.Sleep(time.Second) // for the stop orders
	if onPerpetuals() {
		time.Sleep(10 * time.Second) // until the prices are reported; a spot row does that with a manual order
	}
	if r.backups {
		var err error
		r.backup, err = r.keepBackup()
		r.must(err)
	}
	for _, c := range r.cells {
		if c.later != nil {
			c.later(c)
		}
	}
	time.Sleep(settleTime)
}

func (r *matrixRun) beginFaults() {
	for _, c := range r.cells {
		c.observe(func() { c.hadExitOrders = c.hasExitOrders() })
	}
	for _, f := range r.columns {
		r.logf("fault: %s", f.name)
		if r.faults++; f.begin != nil {
			f.begin(r)
		}
	}
	for _, c := range r.cells {
		c.arm()
	}
}

// approachTrigger moves the prices around the close of a candle. Then it gives a cluster that has come back the time to
// spoil a protection. In half of the varied runs, the trigger comes before that.
func (r *matrixRun) approachTrigger() {
	r.pause(2 * time.Second)
	if slices.ContainsFunc(r.cells, func(c *cell) bool { return c.prices.atClose != 0 }) {
		for _, c := range r.cells {
			c.move(c.prices.atClose)
		}
		time.Sleep(time.Minute - r.now()%time.Minute + time.Second)
		for _, c := range r.cells {
			c.move(c.prices.afterClose)
		}
	}
	if r.choose("early trigger", 2) == 0 {
		r.endOutage()
		time.Sleep(r.ready - r.now())
		if r.backups && slices.ContainsFunc(r.cells, func(c *cell) bool { return c.rests }) {
			r.pause(actBound) // a trader may not touch a stop order at once
		}
	}
	r.pause(10 * time.Second)
}

func (r *matrixRun) endOutage() {
	for _, m := range r.down {
		time.Sleep(r.randomDuration("next node", 100*time.Millisecond, time.Second))
		m.start()
		if r.ready = r.now(); r.backups { // the wait after the restore begins again
			r.ready += outcomeWait
		}
	}
	r.down = nil
}

// judge waits until all verdicts are final, and records them.
func (r *matrixRun) judge() {
	violations := make([]string, len(r.cells))
	for end, waiting := r.now()+verdictBound, true; waiting && r.now() < end; {
		time.Sleep(time.Second)
		r.mu.Lock()
		alerts := r.alerts
		r.mu.Unlock()
		waiting = false
		for i, c := range r.cells {
			c.lookAtWait()
			var final bool
			violations[i], final = c.verdict(r.ready, alerts)
			waiting = waiting || !final
		}
	}
	for i, c := range r.cells {
		if rule, text, failed := strings.Cut(violations[i], ": "); failed {
			r.recorder.addViolation(rule, "[%s | %s] %s", c.title(), r.faultNames(), text)
		}
	}
}

package simulation_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/storage/replicated"
)

// history is what an owner does, and what happens meanwhile. It depends only on its seed, so any of its actions can be left out.
type history struct {
	protocol   protocolName
	bnb        bool          // the account pays its fees in BNB, which the owner buys
	faults     bool          // there are three nodes, and faults
	long       bool          // its script opens long positions in a perpetual
	saved      bool          // the owner has coins before any node runs
	sellsLast  bool          // it ends with an emergency sale, after which all strategies have to buy again
	delay      time.Duration // of its start, so that funding is due during it
	strategies []*ownStrategy
	actions    []action
}

func (h *history) perpetuals() bool {
	return slices.Contains([]protocolName{paperOKX, binanceFutures, okxFutures}, h.protocol)
}

// action is a step of a history.
type action struct {
	number  int
	meaning string // what the owner means, or what happens
	routes  []string
	do      func(*ownerRun)
	wait    time.Duration // until the next action
}

// strategyKind is a way of trading.
type strategyKind int

const (
	builtIn strategyKind = iota
	scripted
	manualOrders
	weighted
	rotating // a basket that trades the most active symbols
)

// ownStrategy is something that the owner trades with. It has a book in each of its symbols.
type ownStrategy struct {
	kind    strategyKind
	name    string
	base    string // the built-in strategy of its books, or "" for a script or a portfolio
	symbols []int  // indexes of ownerCoins
	given   bool   // a rotating basket is given its symbols
	// With -deals, dca can start by an RSI, and have over 20 safety orders.
	awaitsRSI, manyOrders bool
	short                 bool // it is dca-short
	// ends is set for the strategy of -grids, which gets a stop price and a take-profit price.
	ends bool
}

func (s *ownStrategy) isBasket() bool { return s.kind == weighted || s.kind == rotating }
func (s *ownStrategy) hasScript() bool {
	return s.kind == scripted || s.kind == rotating && s.base == ""
}

// followsCandles reports whether it can trade when a candle closes. A rotating basket has days of one minute.
func (s *ownStrategy) followsCandles() bool {
	return s.kind == scripted || s.kind == rotating || s.awaitsRSI || s.base == "trend" || s.base == "reversion"
}

var (
	ownerCoins = []string{"LTC", "SOL"}
	// builtInParams make each built-in strategy trade within minutes.
	builtInParams = map[string]fields{
		"naive":     {"chunks": "2", "profit_target": "0.06", "buy_down_interval": "0.02", "rebuy_interval": "0.05"},
		"grid":      {"levels": "3", "width": "0.2"},
		"dca":       {"safety_orders": "2", "deviation": "0.03", "profit_target": "0.12"},
		"trend":     {"minutes": "1", "fast": "2", "slow": "3"},
		"reversion": {"minutes": "1", "period": "2", "buy_below": "60", "sell_above": "80"},
	}
)

// dice draws the values of a history. They are few, so that they coincide.
type dice struct {
	// The other actions of a seed do not depend on what these draw, so that the seeds of mutants last.
	money  *rand.Rand // reinvesting, and pauses after losses
	events *rand.Rand // events, and the legs and targets of scripts
	*rand.Rand
	history *history
	flags   []exitFlags // that the owner has given so far
}

func pick[T any](d *dice, values ...T) T { return values[d.IntN(len(values))] }
func (d *dice) oneIn(n int) bool         { return d.IntN(n) == 0 }

// drawHistory returns the history of a seed. Every fifth has faults.
func drawHistory(seed uint64) history {
	h := history{faults: seed%5 == 0, long: *moving && seed%2 == 0}
	d := &dice{Rand: rand.New(rand.NewPCG(seed, 64)), history: &h, money: rand.New(rand.NewPCG(seed, 68))}
	d.events = rand.New(rand.NewPCG(seed, 72))
	switch paper := d.oneIn(6); {
	case onFutures():
		h.protocol = protocol
	case *control:
		h.protocol, h.bnb = protocol, protocol == binanceSpot && d.oneIn(5)
	case paper && !*deals && !*grids && !*ownCoins:
		h.protocol = paperOKX
	case d.oneIn(2):
		h.protocol = okxSpot
	default:
		h.protocol, h.bnb = binanceSpot, d.oneIn(5)
	}
	kinds, add := actionKinds(), func(k *actionKind, s *ownStrategy) {
		a := action{routes: k.routes, wait: pick[time.Duration](d, 0, 1, 1, 4, 4, 4, 8, 20) * time.Second}
		a.meaning, a.do = k.draw(d, s)
		h.actions = append(h.actions, a)
	}
	for range pick(d, 1, 1, 2) {
		if s := d.strategy(); s != nil {
			h.strategies = append(h.strategies, s)
			add(&kinds[slices.IndexFunc(kinds, func(k actionKind) bool { return k.starts && k.fits(&h, s) })], s)
		}
	}
	if *patient {
		d.drawPatiently()
		return d.finish(seed)
	}
	for i := range kinds { // each owner has habits
		kinds[i].weight *= pick(d, 1, 1, 1, 4)
	}
	draw := func(s *ownStrategy, wanted func(*actionKind) bool) *actionKind { return d.kind(kinds, s, wanted) }
	// After an action the market often moves, and the owner often has second thoughts.
	for count := 12 + d.IntN(6); len(h.actions) < count; {
		s := pick(d, h.strategies...)
		k := draw(s, func(*actionKind) bool { return true })
		if add(k, s); !d.oneIn(3) {
			add(draw(s, func(k *actionKind) bool { return k.market }), s)
		}
		if len(k.routes) > 0 && d.oneIn(2) {
			add(k, s)
		}
	}
	d.Rand, kinds = d.events, eventKinds()
	for range 3 {
		s, at := pick(d, h.strategies...), len(h.strategies)+d.IntN(len(h.actions)-len(h.strategies))
		later := slices.Clone(h.actions[at:])
		if h.actions = h.actions[:at]; s.kind == manualOrders && d.oneIn(2) {
			add(&limitOrders, s)
		}
		if d.oneIn(4) {
			add(&targets, s)
		}
		add(draw(s, func(*actionKind) bool { return true }), s)
		h.actions = append(h.actions, later...)
	}
	if d.Rand = rand.New(rand.NewPCG(seed, 76)); !d.oneIn(3) {
		at := len(h.strategies) + d.IntN(len(h.actions)-len(h.strategies))
		later := slices.Clone(h.actions[at:])
		h.actions = h.actions[:at]
		add(&lineFaults, pick(d, h.strategies...))
		h.actions = append(h.actions, later...)
	}
	if d.Rand, kinds = rand.New(rand.NewPCG(seed, 80)), futuresKinds(); onFutures() {
		h.delay = pick[time.Duration](d, 26, 27) * time.Minute
		for range 4 { // more often early, beside a position
			s, at := pick(d, h.strategies...), len(h.strategies)+d.IntN(1+d.IntN(len(h.actions)-len(h.strategies)))
			later := slices.Clone(h.actions[at:])
			h.actions = h.actions[:at]
			add(draw(s, func(*actionKind) bool { return true }), s)
			h.actions = append(h.actions, later...)
		}
	}
	return d.finish(seed)
}

// finish adds the actions of dca, -moving, -deals, -grids, -control and -own, the edits, and sometimes a last one that no node sees.
// It numbers all.
func (d *dice) finish(seed uint64) history {
	if *moving || *deals {
		d.drawSwings(seed)
	}
	if *deals {
		d.drawDealEvents(seed)
	}
	if !*patient {
		d.drawDealCommands(seed)
	}
	if *grids {
		d.drawEndEvents(seed)
	}
	if *control {
		d.drawControl(seed)
	}
	if *ownCoins {
		d.drawGifts(seed)
	}
	undisturbed := *patient || seed%4 == 1 // an edit has an order replaced, which can hide that it was outdated
	edits := d.history.canEdit() && !undisturbed
	if edits {
		d.drawEdits(seed)
	}
	h := *d.history
	d.Rand = rand.New(rand.NewPCG(seed, 96))
	if s := pick(d, h.strategies...); !h.perpetuals() && !*patient && (s.base == "dca" || d.oneIn(3)) {
		meaning, do := drawUnseenSale(d, s)
		h.actions = append(h.actions, action{meaning: meaning, do: do})
		edits = false // that sale leaves no order
	}
	h.sellsLast = !*patient && d.oneIn(2) // a patient owner has drawPause
	if edits && d.oneIn(2) {
		meaning, do := drawUnseenEdit(d)
		h.actions = append(h.actions, action{meaning: meaning, do: do})
	}
	for n := range h.actions {
		h.actions[n].number = n
	}
	return h
}

// kind draws one of the wanted kinds of action that fit a strategy.
func (d *dice) kind(kinds []actionKind, s *ownStrategy, wanted func(*actionKind) bool) *actionKind {
	var choices []*actionKind
	for i := range kinds {
		if k := &kinds[i]; k.fits(d.history, s) && wanted(k) {
			choices = append(choices, slices.Repeat([]*actionKind{k}, k.weight)...)
		}
	}
	return pick(d, choices...)
}

// strategy returns another strategy, or nil if it cannot trade beside the earlier one.
func (d *dice) strategy() *ownStrategy {
	h := d.history
	s := &ownStrategy{kind: pick(d, builtIn, builtIn, scripted, scripted, scripted, manualOrders, manualOrders, weighted, weighted, weighted, rotating), symbols: []int{pick(d, 0, 0, 1)}}
	bases := slices.Sorted(maps.Keys(builtInParams))
	if h.perpetuals() { // each has only one book
		s.kind, s.symbols, bases = pick(d, builtIn, scripted, weighted, weighted, weighted), []int{len(h.strategies)}, []string{"trend", "reversion"}
	}
	if *moving && len(h.strategies) == 0 {
		s.kind = scripted
	}
	isDeal := *deals && len(h.strategies) == 0
	if isDeal {
		s.kind, bases = pick(d, builtIn, builtIn, rotating), []string{"dca"}
		s.awaitsRSI, s.manyOrders = d.oneIn(3), d.oneIn(4)
	}
	if isDeal && h.perpetuals() {
		s.kind, s.short = builtIn, d.oneIn(2)
	}
	if *grids && len(h.strategies) == 0 {
		s.kind, s.ends = builtIn, true
		bases = []string{"grid", "grid", "grid", "grid", "dca", "naive"}
	}
	if *ownCoins && len(h.strategies) == 0 {
		bases = d.takesCoins(s)
	}
	switch s.kind {
	case builtIn:
		s.base = pick(d, bases...)
		s.name = s.base
		if s.short {
			s.name = short.dealStrategy()
		}
	case scripted:
		s.name = "mine"
	case manualOrders:
		s.name = "manual"
	case weighted:
		if s.name = "mix"; !h.perpetuals() && d.oneIn(2) {
			s.symbols = []int{0, 1}
		}
	case rotating:
		s.name, s.base, s.symbols = "active", pick(d, "dca", "naive", ""), []int{0, 1}
		if isDeal {
			s.base = "dca"
		}
		s.given = s.base == "dca" // another draw would change the histories of all seeds with a basket
	}
	if slices.ContainsFunc(h.strategies, func(other *ownStrategy) bool { return other.name == s.name }) {
		return nil
	}
	return s
}

// describe returns the history as lines for a report.
func (h history) describe() []string {
	lines := []string{fmt.Sprintf("%s, fees in BNB %t, faults %t, emergency sale at the end %t", h.protocol, h.bnb, h.faults, h.sellsLast)}
	for _, a := range h.actions {
		lines = append(lines, fmt.Sprintf("%2d. %s; wait %v", a.number, a.meaning, a.wait))
	}
	return lines
}

// ownerRun carries out a history.
type ownerRun struct {
	*matrixRun
	history
	judge    *judge
	routes   []string          // of the present action
	requests int               // counts the requests with an id
	secret   string            // of the portfolio's webhook
	logged   map[string]string // the last status of each paper order; guarded by the recorder's mu
	restored bool
	hurries  bool           // a patient owner's next command does not wait
	faulty   sync.WaitGroup // faults that have yet to end

	beginWith func(change) // takes the next change in place of apply; may be nil
	gift      *gift        // the latest that was accepted
}

const (
	// ownerStart leaves strategies enough closed candles, and a basket enough days of one minute.
	ownerStart = 32*time.Minute + 10*time.Second
	// restartBound is the time until a cluster trades again after its nodes have returned, and failoverBound after one has failed.
	restartBound, failoverBound = 15 * time.Second, 10 * time.Second
	// endBound limits the wait for what is due at the end of a history.
	endBound = 2 * time.Minute
)

func (h history) run(w *world) error {
	r := &ownerRun{matrixRun: &matrixRun{world: w, matrixPlan: matrixPlan{varied: true}}, history: h, logged: make(map[string]string)}
	if err := r.openMarket(); err != nil {
		return err
	}
	return r.play(func() {
		time.Sleep(h.delay)
		for r.now() < h.delay+ownerStart-time.Minute {
			for _, symbol := range r.symbols[:len(ownerCoins)] { // a basket leaves out stablecoins
				r.trade(symbol, 103)
			}
			r.repeatPrices()
			time.Sleep(time.Minute)
		}
		defer background(r.runMarket)()
		time.Sleep(h.delay + ownerStart - r.now())
		if onFutures() {
			lag := r.drawHabits()
			r.judge.observe(func() { r.judge.incomeFails = lag > 0 })
			defer r.venue.futures.run()()
		}
		if withLadders() {
			r.prepareLadder()
		}
		if h.saved {
			r.acquire(h.strategies[0], savedCoins)
		}
		r.startNodes()
		defer r.faulty.Wait()
		defer r.judge.report()
		for _, a := range h.actions {
			r.awaitComparison()
			r.logf("owner: %d. %s", a.number, a.meaning)
			r.routes = a.routes
			a.do(r)
			if r.pass(a.wait); r.judge.failed() {
				return
			}
		}
		r.faulty.Wait()
		r.awaitRules()
		r.judge.checkEarlierLosses()
		r.checkBuying()
		r.awaitRules()
		if onFutures() {
			r.closeAndCount()
		}
	})
}

// awaitRules waits until the judge has decided all that is due.
func (r *ownerRun) awaitRules() {
	r.pass(quietTime + time.Second)
	for end := r.now() + endBound; r.judge.waits() && r.now() < end; {
		r.pass(quietTime + time.Second)
	}
}

func (r *ownerRun) openMarket() error {
	coins := ownerCoins
	if r.bnb {
		coins = append(slices.Clip(coins), "BNB")
	}
	var rules []exchange.Symbol
	for _, coin := range coins {
		s, err := rulesOf(coin + "USDT")
		if err != nil {
			return err
		}
		f := &s.Filters
		f.TickSize, f.MinPrice, f.StepSize, f.MinQuantity, f.MaxNumAlgoOrders = decimal.New(1, -2), decimal.New(1, -2), decimal.New(1, -3), decimal.New(1, -3), 100
		if r.history.protocol == binanceSpot { // stopsHold wants every stop at the exchange; the matrix has a band that refuses some
			f.AskMultiplierDown = decimal.New(2, -1)
		}
		if coin == "BNB" { // so that fees leave less than its position would sell
			f.StepSize = decimal.New(1, -5)
		}
		rules = append(rules, s)
	}
	r.addMachines(map[bool]int{false: 1, true: 3}[r.history.faults])
	r.judge = newJudge(r.world, &r.history, rules, r.deliveredAlerts)
	r.readWarnings()
	r.market = &scriptedMarket{
		journal: r.judge.record, step: r.recordStep, fees: &feeSource{bnb: r.bnb}, partialFills: true, logged: r.judge.noteLogged,
		unanswered: func(sentOrder, bool) { r.judge.orderUnanswered() },
	}
	if err := r.open(rules); err != nil {
		return err
	}
	r.recorder.endLog() // its rules expect neither an owner nor another seller
	r.changeVenue(func(v *venue) { v.shortOf["BNBUSDT"] = true })
	return nil
}

func (r *ownerRun) deliveredAlerts() []line {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.alerts
}

// recordStep makes journal entries of a step's orders, since a paper order exists only in the log. It reads none of the book's amounts.
func (r *ownerRun) recordStep(s *replicated.StepChange) {
	for _, p := range s.Positions {
		for _, o := range p.Orders {
			before, known := r.logged[o.ClientID]
			if o.Status == "" || before == string(o.Status) {
				continue
			}
			r.logged[o.ClientID] = string(o.Status)
			e := sim.JournalEntry{Event: sim.JournalOrder, Symbol: s.Symbol, ClientOrderID: o.ClientID, Side: o.Side, Type: o.Type, StopPrice: o.StopPrice,
				Quantity: o.OriginalQuantity, Status: exchange.New, Leverage: o.Leverage}
			if !known {
				r.judge.record(e)
			}
			if e.Event, e.Status = sim.JournalCancel, o.Status; o.ExecutedQuantity.IsPositive() {
				e.Event, e.Quantity, e.Price = sim.JournalFill, o.ExecutedQuantity, o.QuoteQuantity.Div(o.ExecutedQuantity)
			}
			if o.Status.Done() {
				r.judge.record(e)
			}
		}
	}
}

// runMarket lets the judge look at each second, and repeats the prices every other second.
func (r *ownerRun) runMarket(ctx context.Context) {
	for n := 0; exchange.Sleep(ctx, time.Second+1) == nil; n++ {
		r.judge.prolongUnwatched()
		r.judge.look()
		if n%2 == 0 {
			r.repeatPrices()
		}
	}
}

func (r *ownerRun) repeatPrices() {
	for _, symbol := range r.symbols {
		if price, quiet := r.judge.price(symbol); !quiet {
			r.trade(symbol, price)
		}
	}
}

// avoidClose waits if a candle is closing, so that the candle of the next trade is certain.
func (r *ownerRun) avoidClose() {
	if second := (r.now() + time.Second) % time.Minute; second < 2*time.Second {
		time.Sleep(2*time.Second - second)
	}
}

// move makes a trade at a new price.
func (r *ownerRun) move(symbol string, price float64) {
	r.awaitComparison()
	r.avoidClose()
	r.judge.setPrice(symbol, price)
	r.trade(symbol, price)
}

func (r *ownerRun) startNodes() {
	r.backups = slices.ContainsFunc(r.actions, func(a action) bool { return strings.HasPrefix(a.meaning, restoreMeaning) })
	r.configure = func(c *node.Config) {
		c.Profile, c.SignalHTTP = "lan", signalAddress
		alertByTelegram(c)
	}
	for _, name := range r.names {
		r.machines[name].start()
		time.Sleep(r.randomDuration("next node", 100*time.Millisecond, 200*time.Millisecond))
		r.await("there is a leader", func() bool { return r.raft.leaderName() != "" })
	}
	time.Sleep(time.Second)
	r.judge.observe(func() { r.judge.interrupt("the cluster starts", 8*time.Second) })
	if r.bnb {
		r.insist(http.MethodPost, "/orders", fields{"symbol": "BNBUSDT", "side": "BUY", "spend": "30", "request_id": "fees"}, nil)
	}
}

// pass sleeps for d. If nothing has happened for quietTime by then, it checks the figures.
func (r *ownerRun) pass(d time.Duration) {
	if d <= quietTime {
		time.Sleep(d)
		return
	}
	time.Sleep(d - 100*time.Millisecond)
	var f figures
	began, m := r.now(), r.runningMachines()
	if len(m) == 0 || !r.judge.isQuiet(began) {
		return
	}
	get := func(path string, answer any) error {
		return r.callAPI(context.Background(), m[0], http.MethodGet, path, nil, answer)
	}
	if cmp.Or(get("/positions", &f.positions), get("/overview", &f.overview), get("/baskets", &f.baskets)) == nil && r.judge.isQuiet(began) {
		r.judge.checkFigures(&f)
	}
}

// send sends a command until a node has accepted or refused it. repeated reports whether an earlier attempt may have had an effect.
func (r *ownerRun) send(method, path string, body, answer any) (repeated bool, err error) {
	matches := func(route string) bool {
		return regexp.MustCompile("^" + regexp.MustCompile(`\{\w+\}`).ReplaceAllString(route, "[^/]+") + "$").MatchString(method + " " + path)
	}
	if method != http.MethodGet && !strings.HasPrefix(path, signalsPath) && !slices.ContainsFunc(r.routes, matches) {
		r.must(fmt.Errorf("%s %s is not among the routes of its action", method, path))
	}
	switch {
	case method == http.MethodGet, slices.ContainsFunc(idleRoutes, matches):
		return r.repeat(method, path, body, answer)
	case slices.ContainsFunc(forecastRoutes, matches):
		return r.sendCompared(method, path, body, answer)
	default:
		return r.sendUnforeseen(method, path, body, answer)
	}
}

// repeat is send without the judge.
func (r *ownerRun) repeat(method, path string, body, answer any) (repeated bool, err error) {
	for began := r.now(); ; repeated = true {
		err = r.call(method, path, body, answer)
		if refused, ok := errors.AsType[*api.StatusError](err); err == nil || ok && refused.Status < http.StatusInternalServerError {
			return repeated, err
		}
		if r.now()-began > 30*time.Second {
			return true, err
		}
		time.Sleep(time.Second)
	}
}

// command sends a command that means a change for some books, and reports whether it was accepted.
func (r *ownerRun) command(books []*ownBook, mean func(*intent), method, path string, body, answer any) bool {
	r.awaitRest()
	settle := r.judge.begin(books, mean)
	repeated, err := r.send(method, path, body, answer)
	settle(err == nil, repeated)
	return err == nil
}

func (r *ownerRun) requestID() string {
	r.requests++
	return fmt.Sprint("r", r.requests)
}

// positionsOf returns the open positions of a book, as the node lists them.
func (r *ownerRun) positionsOf(b *ownBook) (open []*api.Position) {
	_, _ = r.send(http.MethodGet, "/positions?symbol="+b.market.name, nil, &open) // then there is nothing to act on
	return slices.DeleteFunc(open, func(p *api.Position) bool { return p.Book != b.strategy.name })
}

// during calls end after d to stop a fault. It does not block.
func (r *ownerRun) during(d time.Duration, end func()) {
	r.world.faults++
	r.judge.disturb(d)
	r.faulty.Go(func() {
		time.Sleep(d)
		end()
	})
}

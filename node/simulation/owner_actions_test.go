package simulation_test

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/http"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// actionKind is something that an owner does, or that happens to one.
type actionKind struct {
	weight int  // how often it is drawn
	starts bool // it can be a strategy's first action
	market bool // it moves a price
	// needsRest keeps it from interrupting orders in flight. A book that loses its node stops wherever it is.
	needsRest bool
	routes    []string // all that it may call, apart from GET
	fits      func(*history, *ownStrategy) bool
	// draw returns what the owner means, and the function that does it.
	draw func(*dice, *ownStrategy) (string, func(*ownerRun))
}

func ofKinds(kinds ...strategyKind) func(*history, *ownStrategy) bool {
	return func(_ *history, s *ownStrategy) bool { return slices.Contains(kinds, s.kind) }
}

func anyone(*history, *ownStrategy) bool          { return true }
func withAccount(h *history, _ *ownStrategy) bool { return h.protocol != paperOKX }

var settingsRoutes = []string{
	"PATCH /symbols/{symbol}", "POST /symbols/start", "PATCH /baskets/{name}", "POST /baskets/{name}/start", "POST /strategies",
}

func actionKinds() []actionKind {
	withFaults := func(h *history, _ *ownStrategy) bool { return h.faults }
	withScript := func(_ *history, s *ownStrategy) bool { return s.hasScript() }
	symbols := []string{"PATCH /symbols/{symbol}", "PATCH /symbols"}
	usesCandles := func(_ *history, s *ownStrategy) bool {
		return s.hasScript() || s.base == "trend" || s.base == "reversion"
	}
	configured := ofKinds(builtIn, scripted, weighted, rotating)
	return []actionKind{
		{weight: 3, fits: configured, draw: drawStart, routes: settingsRoutes, starts: true},
		{weight: 8, fits: ofKinds(manualOrders), draw: drawPurchase, routes: []string{"POST /orders", "PATCH /symbols/{symbol}"}, starts: true},
		{weight: 7, fits: anyone, draw: drawExits, routes: settingsRoutes},
		{weight: 2, fits: configured, draw: drawOtherSettings, routes: settingsRoutes},
		{weight: 7, fits: withScript, draw: drawVersion, routes: settingsRoutes},
		{weight: 3, fits: anyone, draw: drawStop, routes: slices.Concat(symbols, stopRoutes)},
		{weight: 8, fits: ofKinds(manualOrders), draw: drawSale, routes: []string{"POST /orders"}},
		{weight: 2, fits: anyone, draw: drawClose, routes: []string{"POST /positions/close", "POST /orders/cancel", "POST /reconcile"}},
		{weight: 14, fits: ofKinds(weighted), draw: drawSignal, routes: []string{"POST /baskets/{name}/signals", "POST /baskets/{name}/secret"}},
		{weight: 2, fits: anyone, draw: drawHalt, routes: []string{"POST /halt", "POST /halt/unclaimed"}},
		{weight: 4, fits: anyone, draw: drawLimits, routes: []string{"PUT /limits"}},
		{weight: 2, fits: withAccount, draw: drawAtExchange, routes: []string{"POST /positions/close"}},
		{weight: 2, fits: anyone, draw: drawUnrelated, routes: append(symbols, "DELETE /strategies/{name}", "POST /allow-real-money", "POST /cluster/assign")},
		{weight: 4, fits: func(h *history, _ *ownStrategy) bool { return h.bnb }, draw: drawFeeCoins, routes: []string{"POST /reconcile", "POST /positions/close"}},
		{weight: 1, fits: withAccount, draw: drawRestore, routes: []string{"POST /halt", "POST /orders", "POST /positions/adopt", "POST /positions/release"}},
		{weight: 6, fits: anyone, draw: drawMove, market: true},
		{weight: 5, fits: usesCandles, draw: drawCandle, market: true},
		{weight: 1, fits: anyone, draw: drawRestart},
		{weight: 16, fits: withFaults, draw: drawFault},
		{weight: 2, fits: withFaults, draw: drawHandover,
			routes: []string{"POST /cluster/pin", "POST /cluster/drain", "POST /cluster/undrain", "POST /cluster/rebalance", "POST /cluster/transfer-leader"}},
	}
}

// exitFlags draws some exits. The owner often repeats earlier ones.
func (d *dice) exitFlags() exitFlags {
	if len(d.flags) > 0 && d.oneIn(3) {
		return pick(d, d.flags...)
	}
	loss, distance := pick(d, 0.05, 0.05, 0.3), pick(d, 0.03, 0.1)
	d.flags = append(d.flags, pick(d, exitFlags{"stop_loss": loss}, exitFlags{"stop_loss": loss}, exitFlags{"stop_loss": loss}, exitFlags{"stop_loss": 0},
		exitFlags{"trailing_stop": distance}, exitFlags{"trailing_stop": distance, "trailing_from": 0.05}, exitFlags{"trailing_stop": distance, "trailing_from": 0.05, "stop_loss": loss},
		pick(d, exitFlags{"take_profit": 0.06}, exitFlags{"max_age": 45}, exitFlags{"trailing_stop": 0})))
	return d.flags[len(d.flags)-1]
}

func (d *dice) script() ownScript {
	s := ownScript{sells: pick(d, "never", "below", "crossing", "crossing"), exits: pick(d, nil, exitFlags{"stop_loss": 0.05}, exitFlags{"stop_loss": 0.05},
		exitFlags{"stop_loss": 0.3}, exitFlags{"trailing_stop": 0.1, "trailing_from": 0.05})}
	if d.history.perpetuals() {
		s.short = d.history.sellsShort()
		return d.movingScript(s)
	}
	if s.decides = d.oneIn(2); s.decides && d.oneIn(6) {
		s.sells = pick(d, "fails", "loops")
	}
	if d.oneIn(5) {
		s.stop = 88
	}
	s.target, s.legs = d.events.IntN(4) == 0, s.decides && d.events.IntN(2) == 0
	return d.movingScript(s)
}

// change is a change of a strategy's settings.
type change struct {
	starts  bool
	flags   exitFlags
	script  *ownScript
	trading fields // further settings of its books
	basket  fields // further settings of a basket, which need its start
	mean    func(*intent)
	weights []float64 // of a portfolio's symbols
	// budget is the new budget, or 0. reinvest turns reinvesting on or off, unless it is nil.
	budget   float64
	reinvest *bool
	// viaStart uses a basket's start, although the owner means only the settings.
	viaStart bool
	stored   bool  // its exits are in the log already
	gift     *gift // of a start; may be nil
}

func sellsByItself(s *ownStrategy) bool {
	return s.base == "dca" || s.base == "naive" || s.base == "grid"
}

// takenBy returns the exits without trailing_from where dca refuses it, and followRefusal does not store it.
func (f exitFlags) takenBy(s *ownStrategy) exitFlags {
	taken := maps.Clone(f)
	if s.base == "dca" && (s.isBasket() || onFutures()) {
		delete(taken, "trailing_from")
	}
	return taken
}

// fieldsFor returns the exits as a strategy's settings. dca and naive get a table, since a plain take-profit would set profit_target.
func (f exitFlags) fieldsFor(s *ownStrategy) fields {
	trading := f.fields()
	if profit := f["take_profit"]; profit > 0 && (s.base == "dca" || s.base == "naive") {
		delete(trading, "take_profit")
		trading["take_profit_table"] = fmt.Sprint("0s=", profit)
	}
	return trading
}

// apply sends a change, and tells the judge what it means.
func (r *ownerRun) apply(s *ownStrategy, c change) {
	if begin := r.beginWith; begin != nil {
		r.beginWith = nil
		begin(c)
		return
	}
	r.awaitRest()
	c.flags = c.flags.takenBy(s)
	books, trading := r.judge.booksOf(s), c.flags.fieldsFor(s)
	if maps.Copy(trading, c.trading); !c.starts && !r.judge.exists(books[0]) {
		return
	}
	if c.script != nil {
		var stored struct{ Name string }
		if _, err := r.send(http.MethodPost, "/strategies", fields{"name": "mine", "source": c.script.source()}, &stored); err != nil {
			if refused, ok := errors.AsType[*api.StatusError](err); ok && refused.Status == http.StatusBadRequest {
				r.must(err) // otherwise the history would test nothing
			}
			return
		}
		trading["strategy"] = "mine"
	}
	if c.budget > 0 {
		trading["budget"] = fmt.Sprint(c.budget)
	}
	if c.reinvest != nil {
		trading["reinvest"] = *c.reinvest
	}
	fund := r.judge.fund(s, c.budget, c.reinvest)
	asked := func(i *intent) { i.flags = i.flags.with(c.flags) }
	mean := func(i *intent) {
		if asked(i); c.script != nil {
			i.script = *c.script
		}
		if params, given := trading["params"].(fields); given && s.base == "dca" {
			i.params = i.params.with(params)
		}
		if fund(i); c.mean != nil {
			c.mean(i)
		}
	}
	loosens, start := r.judge.loosens(books, asked, mean), func(i *intent) { i.status, i.selling = running, false }
	settles := []func(bool, bool){r.judge.begin(books, mean)}
	mayStart := c.starts || s.isBasket() && c.viaStart
	var settleStarts []func(bool, bool)
	if mayStart {
		for n := range books {
			settleStarts = append(settleStarts, r.judge.begin(books[n:n+1], func(i *intent) { mean(i); start(i) }))
		}
		r.judge.restart(books)
		r.judge.rebalance(books)
	}
	for n, weight := range c.weights {
		settles = append(settles, r.judge.begin(books[n:n+1], func(i *intent) { mean(i); start(i); i.weight, i.sold = weight, 0 }))
	}
	warnings, effects, repeated, err := r.sendSettings(s, c, trading)
	if c.gift != nil {
		r.giftAnswered(c.gift, err)
	}
	if mayStart {
		r.judge.rebalance(books)
	}
	for _, settle := range settles {
		settle(err == nil, repeated)
	}
	unknown := len(effects.Books) == 0 && len(effects.Unknown) > 0 // the forecast may have failed
	for n, settle := range settleStarts {
		settle(err == nil && (c.starts || restarts(&effects, books[n])), repeated || unknown)
	}
	if err == nil && !repeated && loosens && r.judge.holds(books) {
		r.judge.checkWarned(warnings)
	}
	if err != nil && ineffectiveExit.MatchString(err.Error()) {
		r.followRefusal(s, c)
	}
}

func (r *ownerRun) sendSettings(s *ownStrategy, c change, trading fields) (_ []string, _ api.Effects, repeated bool, err error) {
	var answer struct {
		Warnings []string
		Settings []struct{ Warnings []string }
		Failed   map[string]string
		Effects  api.Effects
	}
	switch symbol, body := r.symbols[s.symbols[0]], (fields{"trading": trading}); {
	case s.isBasket() && (c.starts || c.viaStart):
		if maps.Copy(body, c.basket); s.given && c.starts {
			body["symbols"] = r.symbols[:len(s.symbols)]
		}
		weights := fields{}
		for n, weight := range c.weights {
			weights[r.symbols[s.symbols[n]]], body["weights"] = fmt.Sprint(weight), weights
		}
		repeated, err = r.sendStart("/baskets/"+s.name+"/start", body, c.gift, &answer)
	case s.isBasket():
		repeated, err = r.send(http.MethodPatch, "/baskets/"+s.name, body, &answer)
	case c.starts:
		body["symbols"], body["book"], body["store"] = []string{symbol}, s.name, false
		if repeated, err = r.sendStart("/symbols/start", body, c.gift, &answer); err == nil && len(answer.Settings) == 0 {
			err = errors.New(answer.Failed[symbol])
		} else if err == nil {
			answer.Warnings = answer.Settings[0].Warnings
		}
	default:
		body["book"] = s.name
		repeated, err = r.send(http.MethodPatch, "/symbols/"+symbol, body, &answer)
	}
	return shownWarnings(&answer.Effects, answer.Warnings), answer.Effects, repeated, err
}

// shownWarnings returns what clients show as the warnings of an answer. That includes the effects with a concern.
func shownWarnings(effects *api.Effects, warnings []string) []string {
	if effects == nil {
		return warnings
	}
	for _, b := range effects.Books {
		if len(b.Concerns) > 0 {
			warnings = append(warnings, b.Text)
		}
	}
	return warnings
}

func (d *dice) weight(s *ownStrategy) float64 {
	weight := pick(d, 0.1, 0.4, 0.45, 0.5) * float64(3-len(s.symbols))
	if d.history.perpetuals() && d.oneIn(5) {
		return -weight
	}
	return weight
}

func drawStart(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	budget, pause := pick(d, 1000.0, 1000, 2000), pick(d, "0s", "0s", "1h")
	drift := s.kind == weighted && !d.history.perpetuals() && d.oneIn(3)
	c := change{starts: true, budget: budget, reinvest: d.reinvest(s), trading: fields{"pause": pause}, basket: fields{}}
	lossPauses := s.kind != weighted && d.money.IntN(8) == 0
	if c.trading["max_losses"] = "0"; lossPauses {
		c.trading["max_losses"] = "1"
	}
	c.mean = func(i *intent) {
		i.pauses, i.drifts, i.lossPauses, i.leverage = pause != "0s", drift, lossPauses, ownerLeverage
	}
	if !d.oneIn(5) {
		c.flags = d.exitFlags()
	}
	if d.history.perpetuals() {
		c.trading["leverage"] = ownerLeverage
	}
	switch {
	case s.hasScript():
		c.script = new(d.script())
	case s.kind == weighted:
		c.basket["drift"] = map[bool]string{false: "0", true: "0.05"}[drift]
		for range s.symbols {
			c.weights = append(c.weights, d.weight(s))
		}
	default:
		c.trading["strategy"], c.trading["params"] = s.base, builtInParams[s.base]
	}
	if *deals && s.base == "dca" {
		d.drawDeal(&c, s)
	}
	if s.ends {
		return d.drawEndingStart(c, s)
	}
	if s.kind == rotating {
		c.basket = fields{"top": pick(d, 1, 2), "hold": pick(d, 1, 2), "minutes": 1, "without": []string{"BNB"}}
	}
	if s.given {
		delete(c.basket, "top")
		delete(c.basket, "without")
	}
	return fmt.Sprintf("start %s in %v with %s, %v %v %v, script %+v, weights %v", s.name, s.symbols, c.money(), c.flags, c.trading, c.basket, c.script, c.weights),
		func(r *ownerRun) { r.apply(s, c) }
}

func drawExits(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	c := change{flags: d.exitFlags(), viaStart: s.isBasket() && d.oneIn(2)}
	return fmt.Sprintf("change the exits of %s to %v, with its start: %t", s.name, c.flags, c.viaStart), func(r *ownerRun) { r.apply(s, c) }
}

func drawOtherSettings(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	budget := pick(d, 500.0, 1000, 2000)
	c := change{budget: budget, reinvest: d.reinvest(s), trading: fields{}, viaStart: s.kind == weighted}
	if c.reinvest != nil && d.money.IntN(3) > 0 {
		c.budget = 0
	}
	if s.base == "dca" && d.oneIn(2) {
		c.trading["params"] = fields{"deviation": "0.06"}
	}
	return fmt.Sprintf("change %s to %s, %v", s.name, c.money(), c.trading), func(r *ownerRun) { r.apply(s, c) }
}

func drawVersion(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	c := change{script: new(d.script())}
	if d.oneIn(2) {
		c.flags = d.exitFlags()
	}
	return fmt.Sprintf("give %s the script %+v, with %v", s.name, *c.script, c.flags), func(r *ownerRun) { r.apply(s, c) }
}

var stopRoutes = []string{
	"POST /baskets/{name}/finish", "POST /baskets/{name}/stop", "POST /baskets/{name}/stop-now", "DELETE /baskets/{name}",
	"POST /positions/close",
}

func drawStop(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	how, all := pick(d, "stop", "stop", "finish", "stop and sell", "remove"), d.oneIn(3)
	if s.isBasket() && d.oneIn(2) {
		return how + " the basket " + s.name, func(r *ownerRun) { r.stopBasket(s, how) }
	}
	return fmt.Sprintf("%s %s in its first symbol; all books there: %t", how, s.name, all), func(r *ownerRun) { r.stopBook(s, how, all) }
}

// stopBook is drawStop's action for a strategy's first symbol.
func (r *ownerRun) stopBook(s *ownStrategy, how string, all bool) {
	b := r.judge.booksOf(s)[0]
	books, body, path := []*ownBook{b}, fields{"book": s.name, "trading": fields{"status": "stopping"}}, "/symbols/"+b.market.name
	mean := func(i *intent) { i.status = stopped }
	switch {
	case how == "remove":
		r.command(books, (*intent).remove, http.MethodPatch, path, fields{"book": s.name, "remove_book": true}, nil)
		return
	case how == "finish":
		body["trading"], mean = fields{"status": "shutdown"}, (*intent).finish
	case all:
		delete(body, "book")
		books = r.judge.booksIn(b.market)
	}
	var answer struct {
		Warnings []string
		Effects  *api.Effects
	}
	accepted := r.command(books, mean, http.MethodPatch, path, body, &answer)
	r.judge.notStopped(books, shownWarnings(answer.Effects, answer.Warnings))
	if accepted && how == "stop and sell" {
		for _, p := range r.positionsOf(b) {
			r.close(b, p)
		}
	}
}

// remove leaves only what concerns the whole cluster.
func (i *intent) remove() { *i = intent{halt: i.halt, budgetLimit: i.budgetLimit, limited: i.limited} }

// stopBasket is drawStop's action for a whole basket.
func (r *ownerRun) stopBasket(s *ownStrategy, how string) {
	books, path := r.judge.booksOf(s), "/baskets/"+s.name
	switch how {
	case "stop":
		r.command(books, func(i *intent) { i.status = stopped }, http.MethodPost, path+"/stop-now", fields{}, nil)
	case "stop and sell":
		mean := func(i *intent) { i.status, i.selling, i.weight = min(i.status, finishing), true, 0 }
		r.command(books, mean, http.MethodPost, path+"/stop-now", fields{"sell": true}, nil)
	case "finish":
		mean := func(i *intent) {
			if i.status != stopped {
				i.finish()
			}
		}
		r.command(books, mean, http.MethodPost, path+"/finish", nil, nil)
	default:
		r.command(books, func(i *intent) { i.status, i.keepsDeal = min(i.status, finishing), false }, http.MethodPost, path+"/stop", nil, nil)
	}
	if how == "remove" && r.command(books, (*intent).remove, http.MethodDelete, path, nil, nil) && s.kind == weighted {
		r.judge.observe(func() {
			for _, b := range books {
				b.cash = 0 // a new portfolio of that name begins with its budget
			}
		})
	}
}

// close closes a position. The strategy may open another.
func (r *ownerRun) close(b *ownBook, p *api.Position) {
	confirm := r.judge.orderSale(b, func(number int, l *lot) bool {
		if number == p.Lot && !l.mayExit {
			l.mayExit, l.mayExitAt = true, r.judge.now
		}
		l.closed = l.closed || number == p.Lot
		return number == p.Lot
	})
	r.judge.observe(func() {
		b.closed[p.Number] = false
		b.mayPause = b.mayPause || anyIntent(b.inForce(r.judge.now), func(i *intent) bool { return i.pauses }) // also without a fill
	})
	defer r.judge.withdraw(b)()
	_, err := r.send(http.MethodPost, "/positions/close", api.PositionRequest{Symbol: p.Symbol, Book: p.Book, Number: p.Number}, nil)
	r.judge.observe(func() {
		if b.closed[p.Number] = err == nil; err == nil {
			b.ceiling, b.previous, b.reopens = nil, nil, false // also between the closing and the reopening of a resize
		}
	})
	confirm(err == nil)
}

func drawClose(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	n, how := d.IntN(100), pick(d, "close a position", "close a position", "cancel an order", "compare the account with the books")
	return how + " of " + s.name, func(r *ownerRun) {
		b := r.judge.booksOf(s)[n%len(s.symbols)]
		switch open := r.positionsOf(b); {
		case strings.HasPrefix(how, "compare"):
			r.reconcile()
		case len(open) == 0:
		case how == "close a position":
			r.close(b, open[n%len(open)])
		default:
			if orders := slices.DeleteFunc(open[n%len(open)].Orders, func(o strategy.Order) bool { return !o.Live() }); len(orders) > 0 {
				defer r.judge.withdraw(b)()
				if onFutures() {
					r.venue.futures.noteUsersCancel(orders[0].ClientID)
				}
				_, _ = r.send(http.MethodPost, "/orders/cancel", api.CancelRequest{Symbol: b.market.name, ClientID: orders[0].ClientID}, nil) // it means nothing for the rules
			}
		}
	}
}

func (r *ownerRun) reconcile() {
	var all []api.Difference
	if r.call(http.MethodPost, "/reconcile", nil, &all) == nil {
		r.judge.checkTransfers(all)
	}
}

func drawFeeCoins(d *dice, _ *ownStrategy) (string, func(*ownerRun)) {
	sells := d.oneIn(2)
	return fmt.Sprintf("compare the account with the books; sell the BNB first: %t", sells), func(r *ownerRun) {
		if r.reconcile(); sells {
			_, _ = r.send(http.MethodPost, "/positions/close", api.PositionRequest{Symbol: "BNBUSDT", Book: "manual"}, nil) // it may be sold already
			time.Sleep(8 * time.Second)
			r.reconcile()
		}
	}
}

func drawPurchase(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	factors, flags := pick(d, []float64{0}, []float64{0}, []float64{0.98}, []float64{0.99, 0.91}), exitFlags(nil)
	if d.oneIn(2) {
		flags = d.exitFlags()
	}
	return fmt.Sprintf("buy in %v at %v times the price, and set the exits %v", s.symbols, factors, flags), func(r *ownerRun) {
		for _, factor := range factors {
			r.buy(s, factor)
		}
		if flags != nil {
			r.apply(s, change{flags: flags})
		}
	}
}

// buy places a manual order at a factor times the price, or else at the market.
func (r *ownerRun) buy(s *ownStrategy, factor float64) {
	_, _ = r.buyWith(s, factor, nil, nil) // the judge has the outcome
}

// buyWith is buy with further fields.
func (r *ownerRun) buyWith(s *ownStrategy, factor float64, more fields, answer any) (repeated bool, err error) {
	books := r.judge.booksOf(s)
	order := fields{"symbol": books[0].market.name, "side": "BUY", "spend": "500", "request_id": r.requestID()}
	maps.Copy(order, more)
	if price, _ := r.judge.price(books[0].market.name); factor > 0 {
		order["price"] = fmt.Sprintf("%.2f", factor*price)
	}
	r.judge.restart(books)
	settle := r.judge.begin(books, func(i *intent) { i.status, i.budget = running, 1 })
	repeated, err = r.send(http.MethodPost, "/orders", order, answer)
	settle(err == nil, true) // a refused order can have started the book
	return repeated, err
}

func drawSale(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	quantity, factor := pick(d, "", "2"), pick(d, 0, 1.07, 1.4)
	if d.oneIn(3) {
		quantity, factor = "", 0
	}
	return fmt.Sprintf("sell %q of the manual coins at %v times the price", quantity, factor), func(r *ownerRun) { r.sell(s, quantity, factor) }
}

// sell is like buy. Without a quantity, it sells all coins.
func (r *ownerRun) sell(s *ownStrategy, quantity string, factor float64) {
	b := r.judge.booksOf(s)[0]
	order := fields{"symbol": b.market.name, "side": "SELL", "request_id": r.requestID()}
	if price, _ := r.judge.price(b.market.name); factor > 0 {
		order["price"] = fmt.Sprintf("%.2f", factor*price)
		r.judge.observe(func() { b.prices = append(b.prices, factor*price) })
	}
	if quantity != "" {
		order["quantity"] = quantity
	}
	all := quantity == "" && factor == 0
	confirm := r.judge.orderSale(b, func(_ int, l *lot) bool { l.mayPlan = true; return all })
	var answer struct{ Warnings []string }
	replaced := r.judge.replaceSales(b)
	repeated, err := r.send(http.MethodPost, "/orders", order, &answer)
	replaced()
	confirm(err == nil && !repeated && !slices.ContainsFunc(answer.Warnings, warnsOfKeptCoins.MatchString))
}

func drawSignal(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	weights := make(map[int]float64)
	for n := range s.symbols {
		if n == 0 || d.oneIn(2) {
			weights[n] = pick(d, 0, d.weight(s), d.weight(s), d.weight(s), d.weight(s))
		}
	}
	webhook := d.oneIn(3)
	if webhook && d.oneIn(3) {
		return "sell with a webhook message that cannot be read", func(r *ownerRun) {
			if path := r.webhook(s); path != "" {
				_, err := r.send(http.MethodPost, path, fields{"request_id": r.requestID(), "symbol": r.symbols[s.symbols[0]], "action": "sell"}, nil)
				r.judge.webhookAnswered(s, err)
			}
		}
	}
	return fmt.Sprintf("signal the weights %v; as a webhook: %t", weights, webhook), func(r *ownerRun) {
		books, path, named := r.judge.booksOf(s), "/baskets/"+s.name+"/signals", fields{}
		if webhook {
			path = cmp.Or(r.webhook(s), path)
		}
		body := fields{"request_id": r.requestID(), "symbol": books[0].market.name, "weight": weights[0]}
		if len(weights) > 1 {
			body = fields{"request_id": body["request_id"], "weights": named}
		}
		var settles []func(bool, bool)
		for n := range len(weights) {
			named[books[n].market.name] = weights[n]
			settles = append(settles, r.judge.begin(books[n:n+1], func(i *intent) { i.weight = weights[n] }))
		}
		r.judge.rebalance(books)
		var answer struct{ Fate, Reason string }
		repeated, err := r.send(http.MethodPost, path, body, &answer)
		outdated := strings.Contains(answer.Reason, "was set later")
		for _, settle := range settles {
			settle(err == nil && !outdated, repeated || outdated)
		}
		if r.judge.rebalance(books); strings.HasPrefix(path, signalsPath) && !repeated {
			r.judge.webhookAnswered(s, err)
		}
	}
}

// webhook returns the path of a portfolio's webhook, or "" if it has none.
func (r *ownerRun) webhook(s *ownStrategy) string {
	if r.secret == "" {
		var answer api.SignalSecret
		if _, err := r.send(http.MethodPost, "/baskets/"+s.name+"/secret", nil, &answer); err != nil {
			return ""
		}
		r.secret = answer.Secret
	}
	return signalsPath + s.name + "/" + r.secret
}

func drawHalt(d *dice, _ *ownStrategy) (string, func(*ownerRun)) {
	level, resumes := pick(d, "halt", "sell", ""), pick[time.Duration](d, 0, 5, 15)*time.Second
	return fmt.Sprintf("set the halt to %q, and resume after %v unless that is 0", level, resumes), func(r *ownerRun) {
		if r.halt(level) && level != "" {
			_, _ = r.send(http.MethodPost, "/halt/unclaimed", nil, nil) // as the command does
		}
		if level != "" && resumes > 0 {
			r.pass(resumes)
			r.halt("")
		}
	}
}

func (r *ownerRun) halt(level string) bool {
	r.awaitRest()
	if level == "" {
		r.judge.resume()
		defer r.judge.resume()
	}
	return r.command(r.judge.booksOf(nil), func(i *intent) {
		if i.halt = level; level == "sell" {
			i.weight = 0
		}
	}, http.MethodPost, "/halt", fields{"level": level}, nil)
}

func drawLimits(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	both := map[string]float64{"daily_loss": 30, "drawdown": 50}
	limits := pick(d, both, both, both, map[string]float64{"drawdown": 50}, map[string]float64{"daily_loss": 30}, map[string]float64{"budget": 800}, nil)
	if len(limits) == 0 || d.oneIn(2) {
		return fmt.Sprintf("set the limits %v", limits), func(r *ownerRun) { r.setLimits(limits) }
	}
	rest, removed := maps.Clone(limits), pick(d, slices.Sorted(maps.Keys(limits))...)
	delete(rest, removed)
	return fmt.Sprintf("set the limits %v, and remove %s after a dip of the price", limits, removed), func(r *ownerRun) {
		r.setLimits(limits)
		r.moveBriefly(r.symbols[s.symbols[0]], 0.8)
		r.pass(12 * time.Second)
		r.setLimits(rest)
	}
}

func (r *ownerRun) setLimits(limits map[string]float64) { r.setLimitsWith(limits, nil) }

// setLimitsWith is setLimits with further limits that belong to no asset.
func (r *ownerRun) setLimitsWith(limits map[string]float64, more fields) {
	r.awaitRest()
	r.judge.observe(func() { r.judge.limits.set(limits) })
	body := fields{"assets": fields{"USDT": exitFlags(limits).fields()}}
	maps.Copy(body, more)
	mean := func(i *intent) { i.budgetLimit, i.limited = limits["budget"], len(limits) > 0 }
	if !r.command(r.judge.booksOf(nil), mean, http.MethodPut, "/limits", body, nil) {
		r.judge.observe(func() { r.judge.limits.unobservable = true })
	}
}

func drawAtExchange(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	then := pick(d, "do nothing else", "sell everything there", "sell everything there and release the positions")
	if onFutures() && d.oneIn(2) {
		quantity := pick(d, 1.0, -1, 200, -200)
		return fmt.Sprintf("trade %v in %v at the exchange", quantity, s.symbols[:1]), func(r *ownerRun) {
			r.judge.share(r.judge.markets[s.symbols[0]])
			r.tradeByHand(r.symbols[s.symbols[0]], quantity)
		}
	}
	sells := strings.HasPrefix(then, "sell")
	return fmt.Sprintf("cancel all orders in %v at the exchange, and %s", s.symbols[:1], then), func(r *ownerRun) {
		open := r.positionsOf(r.judge.booksOf(s)[0])
		if !r.cancelAtExchange(s, sells) {
			return
		}
		for _, p := range open {
			if strings.Contains(then, "release") && p.Held.IsPositive() {
				_, _ = r.send(http.MethodPost, "/positions/close", api.PositionRequest{Symbol: p.Symbol, Book: p.Book, Number: p.Number, Release: true}, nil) // it may have ended
			}
		}
	}
}

// cancelAtExchange cancels all orders in a strategy's first symbol. With sells, it then sells the coins.
func (r *ownerRun) cancelAtExchange(s *ownStrategy, sells bool) (sold bool) {
	m, engine := r.judge.markets[s.symbols[0]], r.venue.engine
	symbol := m.name
	withdrawn := r.judge.withdraw(r.judge.booksIn(m)...)
	all := sim.CancelRequest{Account: account, Ref: exchange.OrderRef{Symbol: symbol}, UserAgent: browser}
	_, _ = engine.CancelAll(all) // there may be none
	withdrawn()
	rules, err := engine.Symbol(symbol)
	r.must(err)
	if other := r.judge.otherCoins(m); sells && other > 0 {
		r.orderOwn(m, exchange.Sell, rules.FloorQuantity(decimal.New(int64(other*1e6), -6)), 0)
	}
	quantity := rules.FloorQuantity(engine.Free(account, ownerCoins[s.symbols[0]]))
	if onFutures() {
		quantity = engine.Position(account, symbol).Size
	}
	if !sells || quantity.Abs().InexactFloat64() < 1 {
		return false
	}
	r.changeVenue(func(v *venue) { v.shortOf[symbol] = true })
	r.judge.sellOutside(m)
	order := exchange.OrderRequest{Symbol: symbol, ClientID: r.requestID(), Side: exchange.Sell, Type: exchange.Market,
		Quantity: quantity.Abs(), ReduceOnly: onFutures()}
	if quantity.IsNegative() {
		order.Side = exchange.Buy
	}
	_, err = engine.Place(sim.PlaceRequest{Account: account, Order: order})
	r.must(err)
	return true
}

func drawUnrelated(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	what := pick(d, "collect_trade_events", "aggregating", "streaming", "assigned", "script", "real money")
	return "turn off or remove what does not concern trading: " + what, func(r *ownerRun) {
		m := r.judge.markets[s.symbols[0]]
		switch what {
		case "script":
			_, _ = r.send(http.MethodDelete, "/strategies/mine", nil, nil) // it is refused while a book has it
		case "real money":
			_, _ = r.send(http.MethodPost, "/allow-real-money", nil, nil) // there is none
		case "streaming", "assigned":
			r.switchMarket(m, what, false)
			r.move(m.name, 92)
			r.pass(40 * time.Second)
			r.switchMarket(m, what, true)
		default:
			_, _ = r.send(http.MethodPatch, "/symbols", fields{"symbols": r.symbols, "change": fields{what: false}}, nil)
		}
	}
}

// switchMarket turns "streaming" or "assigned" off or on.
func (r *ownerRun) switchMarket(m *ownMarket, what string, on bool) {
	method, path, body := http.MethodPatch, "/symbols/"+m.name, fields{what: on}
	if what == "assigned" {
		method, path, body = http.MethodPost, "/cluster/assign", fields{"symbols": []string{m.name}, "unassign": !on}
	}
	r.awaitRest()
	r.judge.unwatch(m, patience)
	repeated, err := r.send(method, path, body, nil)
	r.judge.observe(func() { m.switchedOff = !on && (err == nil || repeated) })
}

func drawMove(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	symbol, factor, briefly := pick(d, s.symbols...), pick(d, 0.72, 0.9, 0.9, 0.93, 0.96, 1.03, 1.08, 1.08, 1.08, 1.12, 1.3), d.oneIn(5)
	return fmt.Sprintf("the price of %s changes by the factor %v; only for half a minute: %t", ownerCoins[symbol], factor, briefly), func(r *ownerRun) {
		if briefly {
			r.moveBriefly(r.symbols[symbol], factor)
		} else {
			r.moveBy(r.symbols[symbol], factor)
		}
	}
}

// moveBy changes a price by a factor, and returns the former one. A price that would go too far returns to 100.
func (r *ownerRun) moveBy(symbol string, factor float64) (before float64) {
	before, _ = r.judge.price(symbol)
	price := math.Round(before*factor*100) / 100
	if price < 50 || price > 170 {
		price = 100
	}
	r.move(symbol, price)
	return before
}

func (r *ownerRun) moveBriefly(symbol string, factor float64) {
	before := r.moveBy(symbol, factor)
	r.pass(30 * time.Second)
	r.move(symbol, before)
}

func drawCandle(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	price, quiet := pick(d, 96.0, 96, 96, 100, 104), pick[time.Duration](d, 0, 0, 50)*time.Second
	return fmt.Sprintf("a candle of %s closes at %v, and nothing trades for %v", ownerCoins[s.symbols[0]], price, quiet), func(r *ownerRun) {
		m := r.judge.markets[s.symbols[0]]
		r.pass((2*time.Minute - 3*time.Second - r.now()%time.Minute) % time.Minute)
		r.move(m.name, price)
		r.judge.observe(func() { m.quietUntil = r.judge.now + quiet })
		r.pass(5*time.Second + quiet)
	}
}

func drawRestart(d *dice, _ *ownStrategy) (string, func(*ownerRun)) {
	down := pick[time.Duration](d, 1, 8) * time.Second
	return fmt.Sprintf("kill all nodes, and start them after %v", down), func(r *ownerRun) {
		r.faulty.Wait()
		r.judge.blind(down + restartBound)
		r.judge.orderUnanswered()
		r.killAll()
		time.Sleep(down)
		r.endOutage()
		time.Sleep(restartBound / 2)
	}
}

func drawFault(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	what := pick(d, "sales are refused", "sales are refused", "stop orders are refused", "cancellations are lost", "its node is killed",
		"its node is killed before its next order", "its node is killed before its next order", "trades do not arrive")
	lasts := pick[time.Duration](d, 40, 130, 130) * time.Second
	return fmt.Sprintf("fault for %s: %s, for %v", s.name, what, lasts), func(r *ownerRun) {
		switch what {
		case "sales are refused":
			r.breakVenue(lasts, func(v *venue) *bool { return &v.refusesSales })
		case "stop orders are refused":
			r.breakVenue(lasts, func(v *venue) *bool { return &v.refusesStops })
		case "cancellations are lost":
			r.breakVenue(lasts, func(v *venue) *bool { return &v.losesCancels })
		case "trades do not arrive":
			r.judge.blind(failoverBound)
			for _, m := range r.judge.markets {
				r.judge.unwatch(m, lasts)
			}
			r.breakStreams(tradeStreams, true, r.names...)
			r.during(lasts, func() { r.changeVenue(func(v *venue) { clear(v.silenced) }) })
		default:
			r.killOwner(r.symbols[s.symbols[0]], strings.HasSuffix(what, "order"), lasts)
		}
	}
}

func (r *ownerRun) breakVenue(d time.Duration, fault func(*venue) *bool) {
	r.changeVenue(func(v *venue) { *fault(v) = true })
	r.during(d, func() { r.changeVenue(func(v *venue) { *fault(v) = false }) })
}

// killOwner kills the node of a symbol, at once or when the log has its next order within a time. It returns soon.
func (r *ownerRun) killOwner(symbol string, beforeOrder bool, within time.Duration) {
	m, ordered := r.machines[r.recorder.ownerOf(symbol)], make(chan string, 1)
	if m == nil {
		return
	}
	if r.world.faults++; beforeOrder {
		r.recorder.onNext(hook{m.name, orderCommitted}, func() { offer(ordered, symbol) })
	} else {
		ordered <- symbol
	}
	r.faulty.Go(func() {
		select {
		case <-ordered:
		case <-time.After(within):
			return
		}
		if len(r.runningMachines()) < len(r.names) {
			return // the others would lose their quorum
		}
		r.judge.blind(failoverBound)
		r.judge.orderUnanswered()
		m.crash(killed)
		time.Sleep(20 * time.Second)
		r.judge.blind(commandLag) // symbols return
		m.start()
	})
}

func drawHandover(d *dice, _ *ownStrategy) (string, func(*ownerRun)) {
	how, to := pick(d, "pin", "drain", "rebalance", "transfer-leader"), pick(d, "n1", "n2", "n3")
	return fmt.Sprintf("move symbols or the leadership with %s %s", how, to), func(r *ownerRun) {
		r.judge.blind(commandLag)
		body := map[string]any{"pin": fields{"symbols": r.symbols, "node": to}, "drain": fields{"node": to}, "transfer-leader": fields{"node": to}}[how]
		if _, err := r.send(http.MethodPost, "/cluster/"+how, body, nil); err == nil && how == "drain" {
			time.Sleep(2 * time.Second)
			_, _ = r.send(http.MethodPost, "/cluster/undrain", body, nil) // the rules hold anyway
		}
		r.judge.blind(commandLag)
	}
}

const restoreMeaning = "restore a backup"

func drawRestore(d *dice, s *ownStrategy) (string, func(*ownerRun)) {
	after := pick(d, "the price falls", "the price falls", "the owner halts and sells", "the owner halts and sells", "the owner buys and adopts", "the owner buys and releases")
	return restoreMeaning + ", after which " + after, func(r *ownerRun) {
		if r.faulty.Wait(); r.restored {
			return
		}
		r.restored = true
		began := r.now()
		backup, err := r.keepBackup()
		r.must(err)
		m, halted, unclaimed := r.judge.markets[s.symbols[0]], false, strings.Contains(after, "buys")
		switch {
		case unclaimed:
			r.judge.untrack(m)
			_, _ = r.send(http.MethodPost, "/orders", fields{"symbol": m.name, "side": "BUY", "spend": "100", "request_id": r.requestID()}, nil)
		case strings.Contains(after, "halts"):
			halted = r.halt("sell")
		default:
			r.moveBy(m.name, 0.965)
		}
		time.Sleep(2 * time.Second)
		r.judge.loseMembers(began)
		r.judge.restore(halted)
		if !halted {
			r.judge.resume()
		}
		for _, name := range r.names {
			r.kill(name)
		}
		r.must(r.startRestored(backup, halted, r.names...))
		if r.pass(outcomeWait + restartBound); unclaimed {
			_, _ = r.send(http.MethodPost, "/positions/"+strings.TrimSuffix(after[strings.LastIndex(after, " ")+1:], "s"), fields{"symbol": m.name}, nil) // a book may have them
		}
	}
}

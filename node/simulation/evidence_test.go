package simulation_test

import (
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
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// The rules in this file compare the exchange's journal with what users are told. They do not ask the books, whose claims
// they test.

// outcome returns what has to become of the coins of a symbol. Faults that have ended can leave an order with an unknown
// outcome, or too few coins.
func (e *lastingRun) outcome(symbol string) crashOutcome {
	least := soldQuietly
	if e.undecided || e.w.venue.lacksCoins(symbol) {
		least = soldOrTold
	}
	for _, f := range e.faults {
		if _, err := e.w.venue.engine.Symbol(symbol); f.name != delisting || err != nil {
			least = min(least, f.outcome)
		}
	}
	return least
}

// unreadable reports whether no node can read the exchange.
func (e *lastingRun) unreadable() bool {
	return slices.ContainsFunc(e.faults, func(f lastingFault) bool { return f.outcome == shownUnprotected })
}

func (e *lastingRun) violate(rule, format string, args ...any) {
	e.w.recorder.addViolation(rule, "with %s, %s", e.w.lastingNames(), fmt.Sprintf(format, args...))
}

// checkSoldOrTold checks the coins that have been beyond their stop for evidenceBound, and reports whether the rules hold.
//
// Rule sold-or-told: they are sold, or every node has a critical problem that names their symbol. Rule sold: they are sold
// if the faults allow that.
func (e *lastingRun) checkSoldOrTold() (holds bool) {
	w := e.w
	left := make(map[string]map[string]decimal.Decimal)
	for _, symbol := range w.symbols {
		rules := e.rules[symbol]
		w.checks("sold-or-told")
		w.applies("sold", e.outcome(symbol) < sold)
		if unsold := w.recorder.ledger(&rules).unsold(&rules, e.price(symbol), w.now()-evidenceBound); len(unsold) > 0 {
			left[symbol] = unsold
		}
	}
	if len(left) == 0 {
		return true
	}
	late, issues := (w.now() - e.crashed).Round(time.Second), make(map[string][]api.Issue)
	for _, m := range w.runningMachines() {
		var o api.Overview
		if err := w.callAPI(context.Background(), m, http.MethodGet, "/overview", nil, &o); err != nil {
			w.logf("operator: gets no overview at %s: %v", m.name, err)
		}
		issues[m.name] = o.Issues
	}
	holds = true
	for _, symbol := range slices.Sorted(maps.Keys(left)) {
		silent := slices.DeleteFunc(slices.Sorted(maps.Keys(issues)), func(node string) bool {
			return slices.ContainsFunc(issues[node], func(i api.Issue) bool { return i.Symbol == symbol && i.Severity == api.Critical })
		})
		switch {
		case len(silent) > 0:
			e.violate("sold-or-told", "%v after the crash, books of %s hold %v, and %v have no critical problem with it", late, symbol, left[symbol], silent)
			holds = false
		case e.outcome(symbol) >= sold:
			e.violate("sold", "%v after the crash, books of %s hold %v", late, symbol, left[symbol])
			holds = false
		}
	}
	return holds
}

// expectUnprotected checks the rule shown-unprotected: evidenceBound after the exchange has become unreadable, every node
// shows all positions as unprotected. Only a book that is too small to be sold at its stop needs no protection.
func (e *lastingRun) expectUnprotected() {
	e.judging.Go(func() {
		time.Sleep(evidenceBound)
		for _, m := range e.w.runningMachines() {
			var positions []*api.Position
			if err := e.w.callAPI(context.Background(), m, http.MethodGet, "/positions", nil, &positions); err != nil {
				e.violate("shown-unprotected", "%s shows no positions: %v", m.name, err)
			}
			held := make(map[bookKey]decimal.Decimal)
			for _, p := range positions {
				held[bookKey{p.Symbol, p.Book}] = held[bookKey{p.Symbol, p.Book}].Add(p.Held)
			}
			for _, p := range positions {
				e.w.checks("shown-unprotected")
				if p.Held.Sign() <= 0 || p.Protection.State == strategy.Unprotected {
					continue
				}
				rules, exits := e.rules[p.Symbol], strategy.Exits{StopLoss: stopLoss}
				if p.Protection.State != strategy.NoStopLoss || rules.Sellable(held[bookKey{p.Symbol, p.Book}], exits.StopLossPrice(p.AveragePrice())) {
					e.violate("shown-unprotected", "%s shows position %d of %s %s as %+v after %v", m.name, p.Number, p.Symbol, p.Book, *p.Protection, evidenceBound)
					break
				}
			}
		}
	})
}

// checkPauses checks the rule no-buy-orders for the pause: evidenceBound after a book has sold at its stop-loss, it has no
// buy order that was accepted before. A restored cluster may not send requests at first, and knows no pause of a lost book.
func (e *lastingRun) checkPauses() {
	for _, symbol := range e.w.symbols {
		rules, paused := e.rules[symbol], make(map[string]time.Duration)
		positions := e.w.recorder.ledger(&rules).positions
		for _, p := range positions {
			if since, known := paused[p.book]; p.stopped > 0 && p.book != lostBook && (!known || p.stopped < since) {
				paused[p.book] = p.stopped
			}
		}
		for _, p := range positions {
			since, known := paused[p.book]
			for _, o := range p.buying {
				if known && o.accepted <= since && e.w.now() >= max(since, e.sendsFrom)+evidenceBound {
					e.violate("no-buy-orders", "%s of %s %s is open %v after a stop-loss", o.clientID, symbol, p.book, (e.w.now() - since).Round(time.Second))
				}
			}
		}
	}
}

// scope is what a limit applies to. An empty field stands for all.
type scope struct{ symbol, book string }

// usage is what limits count.
type usage struct {
	cost      decimal.Decimal // of coins and buy orders
	positions int
	buying    []string // ids of the buy orders
	opening   []string // those of positions that have bought nothing
}

func (u usage) String() string {
	return fmt.Sprintf("%s USDT, %d positions", u.cost.Round(2), u.positions)
}

// usage returns what a scope uses at least, with the buy orders that were accepted until a time. It values coins at the
// price, which has only fallen. Limits cannot count a book that a restore has lost.
func (e *lastingRun) usage(s scope, until time.Duration) (u usage) {
	for _, symbol := range e.w.symbols {
		if s.symbol != "" && s.symbol != symbol {
			continue
		}
		rules, price := e.rules[symbol], e.price(symbol)
		l := e.w.recorder.ledger(&rules)
		held := l.soldByHand.Neg()
		for _, p := range l.positions {
			if s.book != "" && s.book != p.book || p.book == lostBook {
				continue
			}
			held = held.Add(p.held)
			buying := slices.DeleteFunc(p.buying, func(o openBuy) bool { return o.accepted > until })
			if len(buying) > 0 || l.soldByHand.IsZero() && rules.Sellable(p.held, price) && p.held.GreaterThan(p.bought.Shift(-1)) {
				u.positions++
			}
			for _, o := range buying {
				u.cost, u.buying = u.cost.Add(o.unspent), append(u.buying, o.clientID)
				if p.bought.IsZero() {
					u.opening = append(u.opening, o.clientID)
				}
			}
		}
		u.cost = u.cost.Add(decimal.Max(held, decimal.Zero).Mul(price))
	}
	return u
}

// limitSlack is the factor by which open orders may exceed a budget.
var limitSlack = decimal.New(101, -2)

// checkLimit checks the rule no-buy-orders for a limit that was lowered evidenceBound ago: the buy orders from before that
// are still open fit in it.
func (e *lastingRun) checkLimit(s scope, most usage, lowered time.Duration) {
	e.w.checks("no-buy-orders")
	switch u := e.usage(s, lowered); {
	case most.cost.Sign() > 0 && u.cost.GreaterThan(most.cost.Mul(limitSlack)) && len(u.buying) > 0:
		e.violate("no-buy-orders", "%v after the budget of %+v was lowered to %s, it uses %v, and %v are open", evidenceBound, s, most.cost, u, u.buying)
	case most.positions > 0 && u.positions > most.positions && len(u.opening) > 0:
		e.violate("no-buy-orders", "%v after the limit was lowered to %d positions, there are %d, and %v are open", evidenceBound, most.positions, u.positions, u.opening)
	}
}

const (
	// overviewEvery is the interval at which a user looks at the problems. They stay until the next check, for 5 seconds.
	overviewEvery = 4*time.Second + 1
	// calmBound is how long after a disturbance a problem that it has caused may be shown.
	calmBound = 12 * time.Second
	// answerBound is how long the log may lack the outcome of an order that has arrived in time.
	answerBound = 3 * time.Second
)

// checkProblems are the kinds of problems that the check reports, and positionProblems all that concern positions.
var (
	checkProblems    = []string{"orders differ", "coins differ", "not sold"}
	positionProblems = append(slices.Clip(checkProblems), "unprotected")
)

// watchProblems checks the rule no-false-alarm until ctx is canceled: while orders and fills arrive in time and sales
// succeed, no node reports a problem with positions. It holds in all runs.
func (w *world) watchProblems(ctx context.Context) {
	reported := make(map[string]bool)
	for turn := 0; exchange.Sleep(ctx, overviewEvery) == nil; turn++ {
		up := w.runningMachines()
		if len(up) == 0 || !w.applies("no-false-alarm", !w.recorder.calm("")) {
			continue
		}
		var o api.Overview
		m := up[turn%len(up)]
		if err := w.callAPI(ctx, m, http.MethodGet, "/overview", nil, &o); err != nil {
			continue // the node is being killed
		}
		for _, i := range o.Issues {
			if w.isFalseAlarm(i) && !reported[i.Kind+i.Symbol] {
				reported[i.Kind+i.Symbol] = true
				w.recorder.addViolation("no-false-alarm", "with %s, %s reports %q: %s", w.lastingNames(), m.name, i.Kind, i.Text)
			}
		}
	}
}

// isFalseAlarm reports whether nothing has happened that could be the reason for a problem with positions.
func (w *world) isFalseAlarm(i api.Issue) bool {
	switch {
	case !slices.Contains(positionProblems, i.Kind) || !w.recorder.calm(i.Symbol):
		return false
	case i.Kind == "orders differ":
		return true
	case (i.Kind == "not sold" || strings.Contains(i.Text, "has no answer")) && w.recorder.salesWait(i.Symbol):
		return false
	default:
		return !w.missesCoins(i.Symbol)
	}
}

// missesCoins reports whether others have sold coins of a symbol, and the account has less than the log's books hold.
func (w *world) missesCoins(symbol string) bool {
	rules, err := w.venue.engine.Symbol(symbol)
	if err != nil || !w.venue.lacksCoins(symbol) {
		return false
	}
	var missing decimal.Decimal
	for _, b := range w.venue.engine.Account(account).Balances {
		if b.Asset == rules.BaseAsset {
			missing = b.Free.Add(b.Locked).Neg()
		}
	}
	r := w.recorder
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, book := range allBooks {
		missing = missing.Add(r.remainders[bookKey{symbol, book}])
		for _, p := range r.positions[bookKey{symbol, book}] {
			missing = missing.Add(p.Held)
		}
	}
	return missing.Sign() > 0
}

// disturbances knows until when orders or fills were late, sales have failed, or coins were missing. The recorder's mu guards it.
type disturbances struct {
	lasting bool
	until   map[string]time.Duration // by symbol; "" for all
	waited  map[string]time.Duration // by symbol: until when an order had an unknown outcome, for more than answerBound
	failing map[bookKey]bool         // books whose last market sale has failed
}

// disturb records a disturbance of all symbols that does not end.
func (r *recorder) disturb() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.disturbed.lasting = true
}

// disturbUntil records a disturbance of a symbol, or of all if it is empty.
func (r *recorder) disturbUntil(symbol string, until time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.disturbed.until[symbol] = max(r.disturbed.until[symbol], until)
}

// recordSale notes whether the market sale in an entry has failed.
func (d *disturbances) recordSale(e *sim.JournalEntry, now time.Duration) {
	if e.Side != exchange.Sell || e.Type.HasPrice() {
		return
	}
	book := bookKey{e.Symbol, bookOf(&exchange.Order{Symbol: e.Symbol, ClientID: e.ClientOrderID})}
	switch {
	case e.Type == exchange.Market && (e.Event == sim.JournalReject || e.Event == sim.JournalExpire):
		d.failing[book] = true
	case e.Status == exchange.Filled && d.failing[book]:
		delete(d.failing, book)
		d.until[e.Symbol] = max(d.until[e.Symbol], now)
	}
}

// salesWait reports whether a symbol has had an order with an unknown outcome within calmBound. A trader waits a minute for
// such an order, and cannot sell its coins meanwhile.
func (r *recorder) salesWait(symbol string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for p, since := range r.unknown {
		if p.symbol == symbol && r.w.now()-since > answerBound {
			return true
		}
	}
	until, had := r.disturbed.waited[symbol]
	return had && r.w.now() < until+calmBound
}

// calm reports whether a symbol has had no disturbance for calmBound. If it is empty, only those of all symbols count.
func (r *recorder) calm(symbol string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	d := &r.disturbed
	for book := range d.failing {
		if book.symbol == symbol {
			return false
		}
	}
	return !d.lasting && r.w.now() >= max(d.until[""], d.until[symbol])+calmBound
}

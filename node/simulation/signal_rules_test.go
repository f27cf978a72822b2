package simulation_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
	"hedgehog/strategy/trader"
)

// clockSlack is how far the times that nodes give to signals and exits can be from the exchange's: a signal without a time has
// a second, and nodes estimate the clock.
const clockSlack = 2 * exchange.Second

// signalLog is what the rules about signals need besides the exchange's journal. It takes nothing from portfolio.State.
type signalLog struct {
	answers []answeredSignal
	// causes are the commands that may lead to one trade in each of their symbols, in the order of the log.
	causes []cause
	// planned has the step of each order that the log has taken, by client order id.
	planned map[string]plannedOrder
	// exits has the earliest time of a step with the exit of a position.
	exits map[positionKey]exchange.Micros
	// writtenOff has the value of the coins that positions have counted as sold elsewhere.
	writtenOff map[positionKey]decimal.Decimal
	// stopped has the symbols that a user has stopped. What their books trade then is for no signal.
	stopped []string
	// resumes reports whether the next start follows a stop. Otherwise it may not lead to a trade.
	resumes bool
}

func newSignalLog() signalLog {
	return signalLog{planned: make(map[string]plannedOrder), exits: make(map[positionKey]exchange.Micros), writtenOff: make(map[positionKey]decimal.Decimal)}
}

type answeredSignal struct {
	sent api.Signal
	api.SignalAnswer
}

// cause is the first copy of a signal in the log, a start of the basket after a stop, prices that may show a drift, or
// the emergency sale.
type cause struct {
	index     uint64
	committed exchange.Micros
	signal    *replicated.SignalChange // nil for the others
	onlySells bool
}

func (c *cause) concerns(o *modelOrder) bool {
	if c.signal == nil || c.signal.Whole {
		return !c.onlySells || o.Side == exchange.Sell
	}
	_, named := c.signal.Weights[o.Symbol]
	return named
}

type plannedOrder struct {
	index   uint64
	task    int64
	sendBy  exchange.Micros
	missing bool   // its trader has given it up
	closed  uint64 // index of the step with its end and its fills; 0: none
}

// signalCommitted notes a committed command. The caller holds r.mu.
func (r *recorder) signalCommitted(index uint64, c replicated.Command) {
	l := &r.signals
	if c.Settings != nil && strings.Contains(string(c.Settings.Trading), string(strategy.Stopping)) {
		l.stopped = append(l.stopped, c.Settings.Symbols...)
	}
	known := c.Signal != nil && slices.ContainsFunc(l.causes, func(k cause) bool { return k.signal != nil && k.signal.ID == c.Signal.ID })
	starts, sells := c.Basket != nil && !c.Basket.Stop, c.Halt != nil && c.Halt.Level == strategy.HaltSell
	if c.Signal != nil && !known || starts && l.resumes || c.Marks != nil && r.w.hasDrift() || sells {
		l.causes = append(l.causes, cause{index, exchange.MicrosOf(r.w.venue.now()), c.Signal, sells})
	}
	l.resumes = !starts && (l.resumes || c.Basket != nil || c.Settings != nil && len(c.Settings.Trading) > 0)
}

// stepApplied notes a step of the basket with weights.
func (l *signalLog) stepApplied(index uint64, s *replicated.StepChange) {
	for _, p := range s.Positions {
		key := positionKey{bookKey{s.Symbol, s.Book}, p.Number}
		if _, known := l.exits[key]; p.Exit != "" && !known {
			l.exits[key] = s.Time
		}
		l.writtenOff[key] = decimal.Max(l.writtenOff[key], p.Withdrawn.Mul(s.Price))
		for _, o := range p.Orders {
			k := cmp.Or(l.planned[o.ClientID], plannedOrder{index: index, task: s.Progress.Task, sendBy: o.SendBy})
			k.missing = k.missing || o.State == strategy.Missing
			if k.closed == 0 && o.State == strategy.Closed {
				k.closed = index
			}
			l.planned[o.ClientID] = k
		}
	}
}

// modelApplied handles a start or a stop of the basket with weights that a node has applied. The caller holds r.mu.
func (r *recorder) modelApplied(node string, index uint64, c *replicated.BasketChange) {
	s := r.w.modelSettings()
	if c.Stop {
		s.Status = strategy.Shutdown
	}
	for _, symbol := range r.w.symbols {
		r.bookChanged(exchange.MicrosOf(r.w.venue.now()), node, index, symbol, s)
	}
}

// modelOrder is an order of the basket with weights according to the journal.
type modelOrder struct {
	sim.JournalEntry // of its acceptance
	plannedOrder
	id       trader.OrderID
	filled   bool
	divided  bool            // the exchange has rejected a sale of the book before
	first    exchange.Micros // time of its first fill; 0: none
	quantity decimal.Decimal // that it has added to the base asset, after commissions
	cash     decimal.Decimal // that it has added to the quote asset
}

func (o *modelOrder) String() string { return fmt.Sprint(o.Symbol, " ", o.Side, " ", o.ClientOrderID) }

// isGivenUp reports whether the exchange has accepted the order over a minute after its deadline. Nothing is promised for
// such an order, so the rules leave it out, and the summary counts it.
func (o *modelOrder) isGivenUp() bool { return o.Time > o.sendBy+exchange.Minute }

func (o *modelOrder) isExit() bool { return o.id.Leg > strategy.MaxLeg }

// isRestOf reports whether the order is the next part of a sale that the exchange did not take whole, planned when the log
// had the fills of the part before.
func (o *modelOrder) isRestOf(before *modelOrder) bool {
	return o.Side == exchange.Sell && before.divided && before.closed != 0 && before.closed <= o.index
}

// modelOrders returns the accepted orders of the basket with weights, oldest first.
func (r *recorder) modelOrders() []*modelOrder {
	return r.readModel(func(*modelOrder, *sim.JournalEntry) {})
}

// readModel is modelOrders, and calls filled after each fill.
func (r *recorder) readModel(filled func(*modelOrder, *sim.JournalEntry)) (all []*modelOrder) {
	r.mu.Lock()
	defer r.mu.Unlock()
	byID, rejected := make(map[string]*modelOrder), make(map[string]bool)
	for _, e := range r.journal {
		switch o := byID[e.ClientOrderID]; {
		case bookOf(&exchange.Order{Symbol: e.Symbol, ClientID: e.ClientOrderID}) != modelName:
		case e.Event == sim.JournalReject && e.Side == exchange.Sell:
			rejected[e.Symbol] = true
		case e.Event == sim.JournalOrder && o == nil:
			o = &modelOrder{JournalEntry: e, plannedOrder: r.signals.planned[e.ClientOrderID], divided: rejected[e.Symbol]}
			o.id, _ = trader.ParseOrderID(e.ClientOrderID) // bookOf has done it
			all, byID[e.ClientOrderID] = append(all, o), o
		case e.Event == sim.JournalFill && o != nil:
			o.record(&e)
			filled(o, &e)
		}
	}
	return all
}

func (o *modelOrder) record(fill *sim.JournalEntry) {
	quantity, cash := amountsOf(fill)
	o.quantity, o.cash, o.filled = o.quantity.Add(quantity), o.cash.Add(cash), fill.Status == exchange.Filled
	if o.first == 0 {
		o.first = fill.Time
	}
}

// amountsOf returns what a fill adds to the base asset and to the quote asset.
func amountsOf(fill *sim.JournalEntry) (quantity, cash decimal.Decimal) {
	quantity, cash = fill.Quantity, fill.Price.Mul(fill.Quantity).Neg()
	if fill.Side == exchange.Sell {
		quantity, cash = quantity.Neg(), cash.Neg()
	}
	switch {
	case fill.CommissionAsset == "USDT":
		cash = cash.Sub(fill.Commission)
	case strings.HasPrefix(fill.Symbol, fill.CommissionAsset):
		quantity = quantity.Sub(fill.Commission)
	}
	return quantity, cash
}

// checkFates checks that each signal that a node has answered is stored once, with a number and a final fate that stay.
func (l *signalLog) checkFates(w *world, stored []portfolio.Record) {
	w.checks("signal-ends")
	for _, a := range l.answers {
		switch i := slices.IndexFunc(stored, func(r portfolio.Record) bool { return r.ID == a.ID }); {
		case i < 0:
			w.recorder.addViolation("signal-ends", "signal %d was answered, and is not stored", a.Number)
		case stored[i].Number != a.Number:
			w.recorder.addViolation("executed-once", "signal %s was number %d, and is now %d", a.ID, a.Number, stored[i].Number)
		case a.Fate != portfolio.Accepted && a.Fate != stored[i].Fate || stored[i].Fate == portfolio.Accepted:
			w.recorder.addViolation("signal-ends", "signal %d was %s, and is now %s", a.Number, a.Fate, stored[i].Fate)
		}
	}
}

// checkOnce checks that nothing is traded for a task after one of its orders is filled, nor for a cause in a symbol after a
// purchase is. A sale can still be for the cause before the latest one.
func (l *signalLog) checkOnce(w *world, orders []*modelOrder) {
	type key struct {
		symbol string
		cause  uint64
	}
	bought, done := make(map[key]*modelOrder), make(map[int64]*modelOrder)
	orders = slices.Clone(orders)
	slices.SortStableFunc(orders, func(a, b *modelOrder) int { return int(a.index) - int(b.index) })
	for _, o := range orders {
		if o.isExit() || o.first == 0 || !w.applies("executed-once", o.isGivenUp()) {
			continue
		}
		k := key{symbol: o.Symbol}
		for _, c := range l.causes {
			if c.index < o.index && c.concerns(o) {
				k.cause = c.index
			}
		}
		if before := bought[k]; k.cause == 0 || before != nil {
			w.recorder.addViolation("executed-once", "%s has no signal of its own: the latest one, at index %d, has led to %v", o, k.cause, before)
		}
		if before := done[o.task]; before != nil && !o.isRestOf(before) {
			w.recorder.addViolation("executed-once", "%s is for task %d, which %s has carried out", o, o.task, before)
		}
		if o.filled {
			done[o.task] = o
		}
		if o.Side == exchange.Buy && o.filled {
			bought[k] = o
		}
	}
}

// checkCash checks that no purchase spends more than the budget and the sales before it.
func (l *signalLog) checkCash(w *world) {
	cash := modelBudget
	for _, value := range l.writtenOff {
		cash = cash.Add(value.Mul(decimal.New(101, -2))) // the price of its step is not quite that of the write-off
	}
	var overspent []string
	w.recorder.readModel(func(o *modelOrder, fill *sim.JournalEntry) {
		if _, change := amountsOf(fill); o.Side == exchange.Sell || w.applies("within-cash", o.isGivenUp()) {
			if cash = cash.Add(change); cash.IsNegative() {
				overspent = append(overspent, fmt.Sprint(o, " leaves ", cash))
			}
		}
	})
	if len(overspent) > 0 {
		w.recorder.addViolation("within-cash", "%s", overspent[0])
	}
}

// checkExits checks that a symbol is bought again after an exit only for a signal that was sent and stored after it.
//
// An order that was given up can fill its position when later ones have begun. So the numbers of positions alone do not show
// what came first. If a later position has had its exit by then, that of the earlier one sets no weight.
func (l *signalLog) checkExits(w *world, orders []*modelOrder) {
	for _, exit := range orders {
		overtakes := func(o *modelOrder) bool {
			return o.isExit() && o.Symbol == exit.Symbol && o.id.Number > exit.id.Number && o.first != 0 && o.first < exit.first
		}
		if !exit.isExit() || exit.first == 0 || !w.applies("stays-out", exit.isGivenUp() || slices.ContainsFunc(orders, overtakes)) {
			continue
		}
		at := exit.first
		if decided, ok := l.exits[positionKey{bookKey{exit.Symbol, modelName}, exit.id.Number}]; ok {
			at = min(at, decided)
		}
		for _, o := range orders {
			isNew := func(c cause) bool {
				s := c.signal
				return s != nil && s.Weights[o.Symbol].Sign() > 0 && c.index < o.index && c.committed > at-clockSlack && (s.Time == 0 || s.Time > at-clockSlack)
			}
			follows := o.id.Number > exit.id.Number && o.Time >= at
			if o.Symbol == exit.Symbol && o.Side == exchange.Buy && follows && !slices.ContainsFunc(l.causes, isNew) {
				w.recorder.addViolation("stays-out", "%s follows the exit %s without a new signal", o, exit)
				return
			}
		}
	}
}

// checkTraded checks that what the signals say they have traded adds up to the fills.
func (l *signalLog) checkTraded(w *world, orders []*modelOrder, stored []portfolio.Record) {
	if slices.ContainsFunc(stored, func(r portfolio.Record) bool { return r.Fate == portfolio.Accepted }) {
		return
	}
	for _, symbol := range w.symbols {
		var traded decimal.Decimal
		for _, r := range stored {
			traded = traded.Add(r.Traded[symbol])
		}
		if held := heldOf(orders, symbol); w.applies("traded-adds-up", slices.Contains(l.stopped, symbol) || w.venue.lacksCoins(symbol)) && !traded.Equal(held) {
			w.recorder.addViolation("traded-adds-up", "the signals have traded %s of %s, and the fills %s", traded, symbol, held)
		}
	}
}

func heldOf(orders []*modelOrder, symbol string) (held decimal.Decimal) {
	for _, o := range orders {
		if o.Symbol == symbol {
			held = held.Add(o.quantity)
		}
	}
	return held
}

// checkShares checks that the basket holds the weights of a signal that is done, unless an exit has sold since it was sent, or
// coins are missing.
func (w *world) checkShares(weights map[string]decimal.Decimal, sent time.Duration) {
	orders, value, worth := w.recorder.modelOrders(), modelBudget, make(map[string]decimal.Decimal)
	for _, o := range orders {
		if o.isExit() && o.first.Time().After(w.began.Add(sent-time.Second)) {
			return
		}
		value = value.Add(o.cash)
	}
	for _, symbol := range w.symbols {
		trades, err := w.venue.engine.Trades(symbol, 0, 1)
		if err != nil || !w.applies("reaches-weights", w.venue.lacksCoins(symbol)) {
			return
		}
		worth[symbol] = heldOf(orders, symbol).Mul(trades[0].Price.Decimal())
		value = value.Add(worth[symbol])
	}
	for _, symbol := range w.symbols {
		if share := worth[symbol].Div(value); share.Sub(weights[symbol]).Abs().GreaterThan(decimal.New(2, -2)) {
			w.recorder.addViolation("reaches-weights", "%s has the share %s after a signal with the weight %s is done", symbol, share.Round(4), weights[symbol])
		}
	}
}

// count returns how often the events have happened that the rules are about.
func (l *signalLog) count(orders []*modelOrder, stored []portfolio.Record) map[string]int {
	counts := make(map[string]int)
	add := func(what string, happened bool) {
		if happened {
			counts[what]++
		}
	}
	for _, r := range stored {
		add("signals", !r.Own())
		add("signals "+string(r.Fate), !r.Own())
	}
	for _, a := range l.answers {
		add("repetitions", a.Duplicate)
	}
	for _, o := range orders {
		add("orders for signals", !o.isExit() && o.first != 0)
		add("exits", o.isExit() && o.first != 0)
		add("orders accepted after their deadline", !o.isExit() && o.Time > o.sendBy)
		add("orders accepted over a minute after it", !o.isExit() && o.isGivenUp())
	}
	for _, o := range l.planned {
		add("orders given up", o.missing)
	}
	return counts
}

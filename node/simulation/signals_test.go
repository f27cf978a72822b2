package simulation_test

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
)

// modelName is the name of the basket with weights that a run with -signals has.
const modelName = "model"

// fateBound is how long a signal may stay accepted without faults: an order can be undecided, and a trader pauses up to 32
// seconds after refused ones.
const fateBound = outcomeBound + 45*time.Second

// modelBudget is the budget of the basket with weights.
var modelBudget = decimal.NewFromInt(900)

// hasDrift reports whether the basket with weights rebalances by itself.
func (w *world) hasDrift() bool { return w.seed%3 == 0 }

// modelSettings returns the settings of its books. Their stop-losses are reached within seconds.
func (w *world) modelSettings() strategy.Settings {
	s := strategy.DefaultSettings(modelName)
	s.Strategy, s.Status, s.Budget, s.Pause, s.StopLoss = portfolio.Name, strategy.On, modelBudget, 0, decimal.New(2, -3)
	if w.seed%5 == 0 {
		s.TakeProfit, s.BuyTimeout = decimal.New(3, -3), strategy.Duration(3*time.Second)
	}
	return s
}

// modelStart returns the request that starts the basket, or starts it again.
func (w *world) modelStart() api.BasketChange {
	c := api.BasketChange{Symbols: w.symbols, Trading: bookChange("", w.modelSettings()).Trading}
	if w.hasDrift() {
		c.Drift = new(decimal.New(1, -2))
	}
	return c
}

// startModel starts the basket with weights, if the run has one.
func (w *world) startModel() error {
	if !*withSignals {
		return nil
	}
	return w.retryAPI(w.machines[w.names[0]], http.MethodPost, "/baskets/"+modelName+"/start", w.modelStart())
}

// sender is a client that sends signals: new ones, repetitions, and ones that it has held back.
type sender struct {
	*client
	made []api.Signal
}

// act sends one random request to a random node. The request may fail.
func (s *sender) act() {
	w := s.w
	m := w.machines[w.names[s.random.IntN(len(w.names))]]
	switch n := s.random.IntN(20); {
	case n == 0:
		w.logf("%s: stops the basket at %s: %s", s.name, m.name, outcome(w.callAPI(context.Background(), m, http.MethodPost, "/baskets/"+modelName+"/stop", nil, nil)))
	case n < 4: // the administrator stops symbols, too
		err := w.callAPI(context.Background(), m, http.MethodPost, "/baskets/"+modelName+"/start", w.modelStart(), nil)
		w.logf("%s: starts the basket at %s: %s", s.name, m.name, outcome(err))
	case n < 7:
		s.made = append(s.made, s.draw())
	case n < 13 && len(s.made) > 0:
		_, _ = w.sendSignal(s.name, m, s.made[s.random.IntN(len(s.made))])
	default:
		s.made = append(s.made, s.draw())
		_, _ = w.sendSignal(s.name, m, s.made[len(s.made)-1])
	}
}

// draw returns a new signal. It has an id, a time or both.
func (s *sender) draw() (signal api.Signal) {
	w, kind := s.w, s.random.IntN(3)
	if kind != 0 {
		signal.RequestID = fmt.Sprintf("%s-%d", s.name[len(s.name)-1:], len(s.made))
	}
	if kind != 1 {
		signal.Time = w.venue.now().UTC()
	}
	if s.random.IntN(3) == 0 {
		signal.Symbol, signal.Position = w.symbols[s.random.IntN(len(w.symbols))], []string{"long", "flat"}[s.random.IntN(2)]
		return signal
	}
	signal.Weights = make(map[string]decimal.Decimal)
	left := 10
	for n, i := range s.random.Perm(len(w.symbols)) {
		tenths := s.random.IntN(left + 1)
		if n == len(w.symbols)-1 && s.random.IntN(3) > 0 { // no cash is left, so purchases need the sales
			tenths = left
		}
		signal.Weights[w.symbols[i]], left = decimal.New(int64(tenths), -1), left-tenths
	}
	return signal
}

// sendSignal sends a signal to a node, and has the recorder expect its fate if the node answers.
func (w *world) sendSignal(by string, m *machine, s api.Signal) (a api.SignalAnswer, err error) {
	err = w.callAPI(context.Background(), m, http.MethodPost, "/baskets/"+modelName+"/signals", s, &a)
	if err != nil {
		w.logf("%s: sends %+v to %s: %s", by, s, m.name, outcome(err))
		return a, err
	}
	w.logf("%s: sends %+v to %s: signal %d is %s %s, duplicate %t", by, s, m.name, a.Number, a.Fate, a.Reason, a.Duplicate)
	w.recorder.mu.Lock()
	defer w.recorder.mu.Unlock()
	w.recorder.signals.answers = append(w.recorder.signals.answers, answeredSignal{s, a})
	return a, nil
}

// storedSignals returns all signals of the basket, newest first.
func (w *world) storedSignals() (all []portfolio.Record, err error) {
	return all, w.callAPI(context.Background(), w.machines[w.names[0]], http.MethodGet, "/baskets/"+modelName+"/signals?limit=1000", nil, &all)
}

// awaitFates waits until no signal is accepted any more, and reports whether that has happened in time.
func (w *world) awaitFates() bool {
	var open []portfolio.Record
	undone := false
	for began := w.now(); w.now()-began < fateBound; time.Sleep(w.randomDuration("operator looks at the signals", 400*time.Millisecond, 600*time.Millisecond)) {
		all, err := w.storedSignals()
		if open = slices.DeleteFunc(all, func(r portfolio.Record) bool { return r.Fate != portfolio.Accepted }); err == nil && len(open) == 0 {
			return true
		}
		if w.now()-began > fillBound/3 && !undone { // a halt or a limit whose request timed out can take effect late
			w.logf("operator: undoes the changes of users again: %s", outcome(w.resetUserChanges()))
			undone = true
		}
	}
	w.recorder.addViolation("signal-ends", "%v after the faults, these signals have no fate: %+v", fateBound, open)
	return false
}

// finishSignals follows the faults. The open signals have to end, and a new one has to reach its weights. Then stop-losses get
// some seconds, in which no signal is sent, and an old one arrives after them.
func (w *world) finishSignals() error {
	if !*withSignals || !w.awaitFates() {
		return nil
	}
	if err := w.startModel(); err != nil {
		return err
	}
	first, weights := w.machines[w.names[0]], make(map[string]decimal.Decimal)
	for _, symbol := range w.symbols {
		weights[symbol] = decimal.New(2, -1)
	}
	sent := w.now()
	last, err := w.sendSignal(operator, first, api.Signal{RequestID: "last", Weights: weights})
	if err != nil || !w.awaitFates() { // a stop whose request timed out can take effect late
		return nil
	}
	all, err := w.storedSignals()
	if err != nil {
		return err
	}
	if r := all[0]; r.Number == last.Number && r.Fate == portfolio.Done && r.Reason == "" {
		w.checkShares(weights, sent)
	}
	late := api.Signal{Time: w.venue.now().UTC(), Weights: weights}
	time.Sleep(12 * time.Second)
	_, _ = w.sendSignal(operator, first, late)
	w.awaitFates()
	return nil
}

// checkSignals checks the rules of signal_rules_test.go at the end of a run, when nothing is traded any more.
func (w *world) checkSignals() error {
	if !*withSignals {
		return nil
	}
	w.recorder.mu.Lock()
	answers := slices.Clone(w.recorder.signals.answers)
	w.recorder.mu.Unlock()
	before := len(w.recorder.modelOrders())
	for i, a := range slices.Backward(answers) {
		if !slices.ContainsFunc(answers[:i], func(b answeredSignal) bool { return b.ID == a.ID }) {
			_, _ = w.sendSignal(operator, w.machines[w.names[i%len(w.names)]], a.sent)
		}
	}
	time.Sleep(settleTime)
	orders := w.recorder.modelOrders()
	for _, o := range orders[before:] {
		w.recorder.addViolation("executed-once", "%s follows the repetition of all signals", o)
	}
	stored, err := w.storedSignals()
	if err != nil {
		return err
	}
	w.recorder.mu.Lock()
	l := w.recorder.signals
	w.recorder.mu.Unlock()
	l.checkFates(w, stored)
	l.checkOnce(w, orders)
	l.checkCash(w)
	l.checkExits(w, orders)
	l.checkTraded(w, orders, stored)
	l.answers = answers // without the repetitions above
	w.signalCounts = l.count(orders, stored)
	return nil
}

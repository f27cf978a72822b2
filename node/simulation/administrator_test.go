package simulation_test

import (
	"context"
	"net/http"

	"hedgehog/node/api"
	"hedgehog/strategy"
)

// administrator is a client that assigns, pins and rebalances symbols, and turns their
// trading off and on.
type administrator struct{ *client }

// act sends one random request to a random node. The request may fail.
func (a *administrator) act() {
	w, symbol := a.w, a.w.symbols[a.random.IntN(len(a.w.symbols))]
	m, target := w.machines[w.names[a.random.IntN(len(w.names))]], w.names[a.random.IntN(len(w.names))]
	path, body := "/cluster/pin", map[string]any{"symbols": []string{symbol}, "node": target}
	switch a.random.IntN(6) {
	case 0:
		body["node"] = ""
	case 1, 2:
		path = "/cluster/assign"
	case 3:
		path, body = "/cluster/rebalance", map[string]any{}
	case 4:
		a.turnOff(m, symbol, []strategy.Status{strategy.Shutdown, strategy.Stopping}[a.random.IntN(2)])
		return
	case 5:
		a.turnOn(m, symbol)
		return
	}
	err := w.callAPI(context.Background(), m, http.MethodPost, path, body, nil)
	w.logf("%s: POST %s %v at %s: %s", a.name, path, body, m.name, outcome(err))
}

// turnOff shuts down or stops the trading of the symbol.
func (a *administrator) turnOff(m *machine, symbol string, to strategy.Status) {
	w := a.w
	w.shutDown(symbol)
	err := w.callAPI(context.Background(), m, http.MethodPatch, "/symbols/"+symbol, statusChange(to), nil)
	w.logf("%s: changes the trading of %s to %s at %s: %s", a.name, symbol, to, m.name, outcome(err))
	if err != nil {
		w.doubt(symbol)
	}
}

// turnOn turns the trading of the symbol on.
func (a *administrator) turnOn(m *machine, symbol string) {
	w := a.w
	method, path, body := http.MethodPatch, "/symbols/"+symbol, any(statusChange(strategy.On))
	if *withSignals { // the only book is the basket's
		method, path, body = http.MethodPost, "/baskets/"+modelName+"/start", w.modelStart()
	}
	err := w.callAPI(context.Background(), m, method, path, body, nil)
	w.logf("%s: turns the trading of %s on at %s: %s", a.name, symbol, m.name, outcome(err))
	if err == nil {
		w.turnedOn(symbol)
	}
}

// A symbol's trading may be off after a shutdown was requested, until a request to turn
// it on has succeeded. After a shutdown request with an unknown outcome, it may be
// turned off at any later time.
const (
	surelyOn = iota
	shutDown
	doubtful
)

// shutDown records that a shutdown of the symbol's trading is requested.
func (w *world) shutDown(symbol string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.off[symbol] = max(w.off[symbol], shutDown)
}

// doubt records that a shutdown has an unknown outcome.
func (w *world) doubt(symbol string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.off[symbol] = doubtful
}

// turnedOn records that the symbol's trading was acknowledged to be on.
func (w *world) turnedOn(symbol string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.off[symbol] == shutDown {
		w.off[symbol] = surelyOn
	}
}

// mayBeOff reports whether the symbol's trading may be off.
func (w *world) mayBeOff(symbol string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.off[symbol] != surelyOn
}

// resetUserChanges undoes limits, halts, pins, drains and shutdowns that users have requested during
// the faults. It does not touch a symbol whose trading was acknowledged to be on: that
// must still be on.
func (w *world) resetUserChanges() error {
	first := w.machines[w.names[0]]
	if err := w.retryAPI(first, http.MethodPut, "/limits", strategy.DefaultLimits()); err != nil {
		return err
	}
	if err := w.retryAPI(first, http.MethodPost, "/halt", api.Halt{}); err != nil {
		return err
	}
	for _, name := range w.names {
		if err := w.retryAPI(first, http.MethodPost, "/cluster/undrain", map[string]any{"node": name}); err != nil {
			return err
		}
	}
	for _, symbol := range w.symbols {
		if err := w.retryAPI(first, http.MethodPost, "/cluster/pin", map[string]any{"symbols": []string{symbol}, "node": ""}); err != nil {
			return err
		}
		if !w.mayBeOff(symbol) || *withSignals { // signals have to end in a stopped basket too
			continue
		}
		if err := w.retryAPI(first, http.MethodPatch, "/symbols/"+symbol, statusChange(strategy.On)); err != nil {
			return err
		}
	}
	return nil
}

package simulation_test

import (
	"fmt"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim/binanceserver"
)

// The faults of futures that both the seeds and the random owner draw.

// futuresFault is a fault of the server that can be turned on and off.
type futuresFault struct {
	name   string
	orders bool // it can make orders fail; otherwise bills are late
	set    func(f *binanceserver.Faults, on bool)
}

var (
	ignoredSettings = futuresFault{"ignores settings", true, func(f *binanceserver.Faults, on bool) { f.SettingsIgnored = on }}
	serverFaults    = []futuresFault{
		ignoredSettings,
		{"refuses market orders with -4131", true, func(f *binanceserver.Faults, on bool) { f.OutsidePriceBand = on }},
		{"refuses the list of income", false, func(f *binanceserver.Faults, on bool) { f.IncomeRefused = on }},
	}
)

// lasts causes the fault for a time. It does not block.
func (f futuresFault) lasts(w *world, d time.Duration) {
	begin, end := func(v *binanceserver.Faults) { f.set(v, true) }, func(v *binanceserver.Faults) { f.set(v, false) }
	(&faultInjector{w: w}).serverFault(d, f.name, begin, end)
}

// drawHabits lets the seed choose how the exchange behaves throughout a run. Funding is due each hour.
func (r *matrixRun) drawHabits() (incomeLag time.Duration) {
	incomeLag = []time.Duration{0, 0, 20 * time.Second, 150 * time.Second}[r.choose("income lag", 4)]
	r.venue.changeFaults(func(f *binanceserver.Faults) {
		f.FundingInterval, f.FundingDelay = time.Hour, r.randomDuration("funding delay", 0, 5*time.Second)
		f.FundingRate = decimal.New(int64(2*r.randomInt("rate", 300)-299), -5)
		f.IncomeLag, f.IncomeInSeconds = incomeLag, r.choose("income in seconds", 2) == 0
	})
	return incomeLag
}

// atExchange takes the result of a change at the exchange.
func (w *world) atExchange(err error) {
	if err != nil {
		w.recorder.addViolation("exchange", "%v", err)
	}
}

// setMark makes the mark price differ from the last price by a fraction.
func (w *world) setMark(symbol string, shift float64) {
	w.logf("the mark price of %s differs by %v", symbol, shift)
	w.atExchange(w.venue.engine.ShiftMark(symbol, decimal.RequireFromString(fmt.Sprint(shift))))
	if a := w.venue.futures; a != nil {
		a.noteMark(symbol, shift)
	}
}

func (w *world) holdStops(symbol string, held bool) {
	w.logf("the stops of %s trigger: %t", symbol, !held)
	w.atExchange(w.venue.engine.HoldStops(symbol, held))
}

func (w *world) announceDelisting(symbol string) {
	w.logf("the exchange announces the delisting of %s", symbol)
	s, err := w.venue.engine.Symbol(symbol)
	w.atExchange(err)
	s.Delisting = exchange.MicrosOf(w.venue.now().Add(24 * time.Hour))
	w.atExchange(w.venue.engine.SetSymbol(s))
	w.venue.futures.mu.Lock()
	defer w.venue.futures.mu.Unlock()
	if c := w.venue.futures.symbols[symbol]; c.announced == 0 {
		c.announced = w.now()
	}
}

func (w *world) settleSymbol(symbol string) {
	w.logf("the exchange settles %s", symbol)
	w.atExchange(w.venue.engine.Settle(symbol))
}

func (f *faultInjector) breakServer() {
	serverFaults[f.random.IntN(len(serverFaults))].lasts(f.w, f.randomDuration(time.Second, 15*time.Second))
}

// driftMark moves a mark price for some seconds: beyond a stop-loss, or beyond a margin stop.
func (f *faultInjector) driftMark() {
	symbol := f.randomSymbol()
	f.w.setMark(symbol, []float64{-0.13, -0.06, 0.06, 0.13}[f.random.IntN(4)])
	f.after(f.randomDuration(time.Second, 25*time.Second), func() { f.w.setMark(symbol, 0) })
}

func (f *faultInjector) holdStops() {
	symbol := f.randomSymbol()
	f.w.holdStops(symbol, true)
	f.after(f.randomDuration(time.Second, 25*time.Second), func() { f.w.holdStops(symbol, false) })
}
